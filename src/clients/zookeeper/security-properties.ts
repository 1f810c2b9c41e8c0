/** Security by the names of Java's client (`ZKClientConfig`, `ZooKeeperSaslClient` 3.9), and by a broker's. */
import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Env } from '../../env/env.ts';
import type { UserAndPassword } from '../../security/sasl/exchange.ts';
import { JAAS_FILE_PROPERTY, readJaasFile } from '../../security/sasl/jaas/jaas-file.ts';
import { userAndPasswordOf } from '../../security/sasl/jaas/login-modules.ts';
import type { JaasSections } from '../../security/sasl/jaas/parse.ts';
import { type SettingSource, settingOf } from '../../security/tls/store-settings.ts';
import { zooKeeperTlsSettings } from '../../security/tls/zookeeper-settings.ts';
import { handshakeOf, loginOf, type ZooKeeperSecurity } from './security.ts';

const PREFIX = 'zookeeper.ssl.';
const SECTION_PROPERTY = 'zookeeper.sasl.clientconfig';

type Properties = ReadonlyMap<string, string>;

/** Java reads every other word as false, which would turn a slip of the pen into a connection without protection. */
function flagOf(source: SettingSource, name: string): boolean | undefined {
  const given = source(name);
  const word = settingOf(name, given).value?.trim().toLowerCase();
  if (word === undefined || word === '') return undefined;
  if (word === 'true' || word === 'false') return word === 'true';
  throw new ConfigError(`${name} is ${given}: set it to true or false`, name);
}

/** Whom the section `Client` names, or that of `zookeeper.sasl.clientconfig`. Undefined where nobody is to log in. */
export function jaasUserOf(
  properties: Properties,
  jaas: JaasSections | undefined,
): UserAndPassword | undefined {
  if (flagOf((name) => properties.get(name), 'zookeeper.sasl.client') === false) return undefined;
  const named = properties.get(SECTION_PROPERTY);
  const section = named ?? 'Client';
  const entries = jaas?.get(section);
  if (entries !== undefined) return userAndPasswordOf(entries, `the JAAS section ${section}`);
  if (named === undefined) return undefined;
  throw new ConfigError(
    `${SECTION_PROPERTY} names the JAAS section ${named}, which is not there: let -D${JAAS_FILE_PROPERTY} name a file that has it`,
    SECTION_PROPERTY,
  );
}

/** By `zookeeper.client.secure` and `zookeeper.ssl.keyStore.location` and the like. */
async function handshakeOfProperties(env: Env, properties: Properties) {
  const source: SettingSource = (name) => properties.get(name);
  if (flagOf(source, 'zookeeper.client.secure') !== true) return undefined;
  const settings = await zooKeeperTlsSettings(env, source, { side: 'client', prefix: PREFIX });
  return handshakeOf(
    env,
    settings,
    flagOf(source, `${PREFIX}hostnameVerification`) === false ? 'chain' : 'host',
  );
}

/** By `zookeeper.ssl.client.enable` and `zookeeper.ssl.keystore.location` and the like. */
async function handshakeOfKafkaSettings(env: Env, source: SettingSource) {
  const settings = await zooKeeperTlsSettings(env, source, {
    side: 'client',
    prefix: PREFIX,
    spelling: 'kafka',
  });
  const algorithm = String(source(`${PREFIX}endpoint.identification.algorithm`) ?? 'HTTPS');
  return handshakeOf(env, settings, algorithm.trim().toUpperCase() === 'HTTPS' ? 'host' : 'chain');
}

/**
 * Reads the stores and the JAAS file that Java's system properties name. Where the `settings` of a broker, or of one of
 * Kafka's commands, turn TLS on, they are what counts for it. Rejects with a `ConfigError`.
 */
export async function loadZooKeeperSecurity(
  env: Env,
  properties: Properties,
  settings: SettingSource = () => undefined,
): Promise<ZooKeeperSecurity> {
  const user = jaasUserOf(properties, readJaasFile(env.disk, properties));
  const shakeHands = flagOf(settings, `${PREFIX}client.enable`)
    ? await handshakeOfKafkaSettings(env, settings)
    : await handshakeOfProperties(env, properties);
  return { shakeHands, logIn: user && loginOf(env, user) };
}
