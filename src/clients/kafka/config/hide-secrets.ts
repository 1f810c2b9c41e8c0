import { camelCase } from '../../../base/config-keys/config-def.ts';
import { isSecretKey, shownValue } from '../../../security/secret-settings.ts';

const INSPECT = Symbol.for('nodejs.util.inspect.custom');

/** Returns a map that hides secret values when inspected. */
export function redactedMap(entries: Iterable<readonly [string, string]>): ReadonlyMap<string, string> {
  const map = new Map(entries);
  const shown = () => new Map([...map].map(([key, value]) => [key, shownValue(key, value)]));
  return Object.defineProperty(map, INSPECT, { value: shown });
}

/** Returns a copy whose secrets are readable by name but hidden from `inspect` and JSON. */
export function redactedValues<V extends object>(values: V, givenKeys: Iterable<string>): V {
  const copy = { ...values };
  for (const name of [...givenKeys].filter(isSecretKey).map(camelCase)) {
    if (!Object.hasOwn(values, name)) continue;
    Object.defineProperty(copy, name, { enumerable: false, get: () => Reflect.get(values, name) });
  }
  return Object.freeze(copy);
}
