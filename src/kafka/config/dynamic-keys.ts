import { type ConfigDef, type ConfigDefs, long, MAX_LONG } from '../../base/config-keys/config-def.ts';
import { atLeast } from '../../base/config-keys/validators.ts';
import { allBrokerDefs, brokerDefs } from './broker-defs/index.ts';

/** Broker configs that can only be set dynamically: the replication throttle rates. */
export const dynamicOnlyDefs: ConfigDefs = {
  'leader.replication.throttled.rate': long(MAX_LONG, { valid: atLeast(0) }),
  'follower.replication.throttled.rate': long(MAX_LONG, { valid: atLeast(0) }),
  'replica.alter.log.dirs.io.max.bytes.per.second': long(MAX_LONG, { valid: atLeast(0) }),
};

/** Strips the prefix from `listener.name.NAME.key`; returns other keys unchanged. */
export function baseKey(key: string): string {
  return /^listener\.name\.[^.]*\.(.*)$/.exec(key)?.[1] ?? key;
}

export function hasListenerPrefix(key: string): boolean {
  return baseKey(key) !== key;
}

/** Keys of one setting in different units, in order of precedence. */
const synonymGroups: readonly (readonly string[])[] = [
  ['log.roll.ms', 'log.roll.hours'],
  ['log.roll.jitter.ms', 'log.roll.jitter.hours'],
  ['log.retention.ms', 'log.retention.minutes', 'log.retention.hours'],
];

/** Settings of a listener that are also kept per SASL mechanism: `listener.name.NAME.MECHANISM.key`. */
const mechanismKeys = [
  'sasl.jaas.config',
  'sasl.login.callback.handler.class',
  'sasl.login.class',
  'sasl.server.callback.handler.class',
  'connections.max.reauth.ms',
];

/** Strips the listener prefix and any mechanism prefix after it. */
export function definedKey(key: string): string {
  const base = baseKey(key);
  return base === key ? key : (mechanismKeys.find((mechanismKey) => base.endsWith(mechanismKey)) ?? base);
}

/** All keys from which a broker takes the value of `key`, most specific first. */
export function brokerSynonyms(key: string): readonly string[] {
  const group = synonymGroups.find((keys) => keys.includes(key));
  if (group !== undefined) return group;
  // The scheduler interval is only this key's default, not a synonym in both directions.
  if (key === 'log.flush.interval.ms') return [key, 'log.flush.scheduler.interval.ms'];
  return hasListenerPrefix(key) ? [key, definedKey(key)] : [key];
}

/** Whether the key can be changed while the broker runs. */
export function isDynamic(key: string): boolean {
  const definition = (allBrokerDefs as ConfigDefs)[key];
  return definition?.update !== undefined;
}

/** Whether the key can only be set for one broker, not as the default of all. */
export function isPerBroker(key: string): boolean {
  const definition: ConfigDef | undefined = (brokerDefs as ConfigDefs)[baseKey(key)];
  if (hasListenerPrefix(key)) return definition?.update !== 'cluster-wide';
  return definition?.update === 'per-broker';
}

/** Key and trust stores, which are set per listener. */
export function needsListenerPrefix(key: string): boolean {
  return /^ssl\.(key\.password|keystore\.(type|location|password|certificate\.chain|key)|truststore\.(type|location|password|certificates))$/.test(
    key,
  );
}
