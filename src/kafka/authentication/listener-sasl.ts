import { ConfigError } from '../../base/config-keys/config-error.ts';
import { javaStringHash } from '../../base/java-hash.ts';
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
  /** `connections.max.reauth.ms`; applies only if positive. */
  readonly maxSessionMs: number;
}

/** A listener's SASL settings. */
export interface ListenerSasl {
  /** By name, in the order reported to clients. */
  readonly mechanisms: ReadonlyMap<string, EnabledMechanism>;
  /** `sasl.server.max.receive.size` */
  readonly maxFrameBytes: number;
}

/** SASL dependencies shared by all of a broker's listeners. */
export interface SaslDependencies {
  readonly systemProperties: ReadonlyMap<string, string>;
  readonly jaasFile: JaasSections | undefined;
  readonly scramLookup: ScramLookup;
}

/** The caller must still `prepare` the mechanisms. Throws ConfigError. */
export function listenerSasl(env: Env, source: ListenerSource, deps: SaslDependencies): ListenerSasl {
  const { setting, listenerName: listener } = source;
  const names = listOf(settingOf(ENABLED, setting(ENABLED))) ?? [];
  if (names.length === 0 || names.includes('GSSAPI')) {
    const problem =
      names.length === 0 ? 'no mechanism' : 'GSSAPI (Kerberos, the default), which is not supported';
    throw new ConfigError(
      `listener ${listener} has ${problem}: set ${source.nameOf(ENABLED)} to one or more of ${KAFKA_MECHANISMS.join(', ')}`,
      ENABLED,
    );
  }
  const enabled = inOrderOfHashSet(names).map((mechanism): [string, EnabledMechanism] => [
    mechanism,
    {
      server: kafkaServerMechanism(env, { mechanism, listener, setting, ...deps }),
      maxSessionMs: Number(setting(`${mechanism.toLowerCase()}.${MAX_REAUTH}`) ?? setting(MAX_REAUTH)),
    },
  ]);
  const limit = Number(setting('sasl.server.max.receive.size'));
  // -1 means unlimited, as in Apache's NetworkReceive. The total over unauthenticated connections is still
  // bounded.
  const maxFrameBytes = limit === -1 ? 0x7fff_ffff : limit;
  return { mechanisms: new Map(enabled), maxFrameBytes };
}

/** Creates the SASL client login for the same listener on other brokers. Throws ConfigError. */
export function interBrokerLogin(
  env: Env,
  source: ListenerSource,
  { mechanisms }: ListenerSasl,
  mechanism: string,
  deps: SaslDependencies,
): ClientLogin {
  const { setting, listenerName: listener } = source;
  if (!mechanisms.has(mechanism)) {
    throw new ConfigError(
      `${INTER_BROKER} must be included in ${ENABLED}, because brokers log in to each other with it: it is ${mechanism}, set it to ${[...mechanisms.keys()].join(' or ')}`,
      INTER_BROKER,
    );
  }
  return kafkaClientLogin(env, { mechanism, listener, setting, ...deps });
}

/** Matches the order of Apache's HashSet, because clients display the list as received. */
function inOrderOfHashSet(names: readonly string[]): string[] {
  const binOf = (name: string) => (javaStringHash(name) ^ (javaStringHash(name) >>> 16)) & 15;
  return [...new Set(names)].sort((left, right) => binOf(left) - binOf(right));
}
