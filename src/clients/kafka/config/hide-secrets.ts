import { camelCase } from '../../../base/config-keys/config-def.ts';
import { isSecretKey, shownValue } from '../../../security/secret-settings.ts';

const INSPECT = Symbol.for('nodejs.util.inspect.custom');

/** Settings that are printed without their secrets. */
export function redactedMap(entries: Iterable<readonly [string, string]>): ReadonlyMap<string, string> {
  const map = new Map(entries);
  const shown = () => new Map([...map].map(([key, value]) => [key, shownValue(key, value)]));
  return Object.defineProperty(map, INSPECT, { value: shown });
}

/** Values whose secrets can be asked for by name, and are neither printed nor in JSON. */
export function redactedValues<V extends object>(values: V, givenKeys: Iterable<string>): V {
  const copy = { ...values };
  for (const name of [...givenKeys].filter(isSecretKey).map(camelCase)) {
    if (!Object.hasOwn(values, name)) continue;
    Object.defineProperty(copy, name, { enumerable: false, get: () => Reflect.get(values, name) });
  }
  return Object.freeze(copy);
}
