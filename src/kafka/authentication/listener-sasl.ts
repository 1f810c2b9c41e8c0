import { ConfigError } from '../../base/config-keys/config-error.ts';
import { javaStringHash } from '../../base/java-string-hash.ts';
import type { Env } from '../../env/env.ts';
import type { ClientLogin, ServerMechanism } from '../../security/sasl/common/exchange.ts';
import type { JaasSections } from '../../security/sasl/jaas/parse.ts';
import { KAFKA_MECHANISMS, kafkaClientLogin, kafkaServerMechanism } from '../../security/sasl/kafka-sasl.ts';
import type { ScramLookup } from '../../security/sasl/scram.ts';
import { listOf, settingOf } from '../../security/tls/store-settings.ts';
import type { ListenerSource } from './listener-source.ts';

const ENABLED = 'sasl.enabled.mechanisms';
const INTER_BROKER = 'sasl.mechanism.inter.broker.protocol';
const MAX_REAUTH = 'connections.max.reauth.ms';

export interface EnabledMechanism {
  readonly server: ServerMechanism;
  /** `connections.max.reauth.ms`; sessions have no such end unless it is positive. */
  readonly maxSessionMs: number;
}

/** How a listener has its clients log in. */
export interface ListenerSasl {
  /** By name, in the order in which they are told to clients. */
  readonly mechanisms: ReadonlyMap<string, EnabledMechanism>;
  /** `sasl.server.max.receive.size` */
  readonly maxFrameBytes: number;
}

/** What the logins of all listeners of a broker go by. */
export interface SaslDependencies {
  readonly systemProperties: ReadonlyMap<string, string>;
  readonly jaasFile: JaasSections | undefined;
  readonly scramLookup: ScramLookup;
}

/** Its mechanisms are still to be prepared. Throws ConfigError. */
export function listenerSasl(env: Env, source: ListenerSource, parts: SaslDependencies): ListenerSasl {
  const { setting, listenerName: listener } = source;
  const names = listOf(settingOf(ENABLED, setting(ENABLED))) ?? [];
  if (names.length === 0 || names.includes('GSSAPI')) {
    const problem =
      names.length === 0 ? 'no mechanism' : 'GSSAPI (Kerberos, the default), which is not supported';
    throw new ConfigError(
      `listener ${listener} has ${problem}: set ${source.nameOf(ENABLED)} to some of ${KAFKA_MECHANISMS.join(', ')}`,
      ENABLED,
    );
  }
  const enabled = inOrderOfHashSet(names).map((mechanism): [string, EnabledMechanism] => [
    mechanism,
    {
      server: kafkaServerMechanism(env, { mechanism, listener, setting, ...parts }),
      maxSessionMs: Number(setting(`${mechanism.toLowerCase()}.${MAX_REAUTH}`) ?? setting(MAX_REAUTH)),
    },
  ]);
  const limit = Number(setting('sasl.server.max.receive.size'));
  // As in Apache's NetworkReceive; the bytes of all logins together stay bounded.
  const maxFrameBytes = limit === -1 ? 0x7fff_ffff : limit;
  return { mechanisms: new Map(enabled), maxFrameBytes };
}

/** How this broker logs in at the same listener of others. Throws ConfigError. */
export function interBrokerLogin(
  env: Env,
  source: ListenerSource,
  { mechanisms }: ListenerSasl,
  mechanism: string,
  parts: SaslDependencies,
): ClientLogin {
  const { setting, listenerName: listener } = source;
  if (!mechanisms.has(mechanism)) {
    throw new ConfigError(
      `${INTER_BROKER} must be included in ${ENABLED} when SASL is used for inter-broker communication: it is ${mechanism}, set it to ${[...mechanisms.keys()].join(' or ')}`,
      INTER_BROKER,
    );
  }
  return kafkaClientLogin(env, { mechanism, listener, setting, ...parts });
}

/** Clients show the list as they get it. */
function inOrderOfHashSet(names: readonly string[]): string[] {
  const binOf = (name: string) => (javaStringHash(name) ^ (javaStringHash(name) >>> 16)) & 15;
  return [...new Set(names)].sort((left, right) => binOf(left) - binOf(right));
}
