/** Security by the names of Java's client (`ZKClientConfig`, `ZooKeeperSaslClient` 3.9), and by those of Kafka for it. */

import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Env } from '../../env/env.ts';
import { statAsync } from '../../env/off-thread.ts';
import { TlsError } from '../../env/tls.ts';
import type { UserAndPassword } from '../../security/sasl/common/exchange.ts';
import { JAAS_FILE_PROPERTY, readJaasFile } from '../../security/sasl/jaas/jaas-file.ts';
import { userAndPasswordOf } from '../../security/sasl/jaas/login-modules.ts';
import { withJdkSettings } from '../../security/tls/jdk-settings.ts';
import { jvmTrustStore, withJvmTrustStore } from '../../security/tls/store-settings.ts';
import { zooKeeperTlsSettings } from '../../security/tls/zookeeper-settings.ts';
import {
  type Handshake,
  handshakeOf,
  hostOrAddressHandshake,
  loginOf,
  type ZooKeeperSecurity,
} from './core/security.ts';

type Properties = ReadonlyMap<string, string>;

const PREFIX = 'zookeeper.ssl.';
const ENABLE = `${PREFIX}client.enable`;
const ALGORITHM = `${PREFIX}endpoint.identification.algorithm`;
const SECTION = 'zookeeper.sasl.clientconfig';

/** Kafka's settings, and the properties of Java's client that hold where they are not given. */
export const KAFKA_TLS_KEYS: Readonly<Record<string, string>> = {
  'zookeeper.clientCnxnSocket': 'zookeeper.clientCnxnSocket',
  [`${PREFIX}cipher.suites`]: `${PREFIX}ciphersuites`,
  [ENABLE]: 'zookeeper.client.secure',
  [`${PREFIX}crl.enable`]: `${PREFIX}crl`,
  [`${PREFIX}enabled.protocols`]: `${PREFIX}enabledProtocols`,
  [ALGORITHM]: `${PREFIX}hostnameVerification`,
  [`${PREFIX}keystore.location`]: `${PREFIX}keyStore.location`,
  [`${PREFIX}keystore.password`]: `${PREFIX}keyStore.password`,
  [`${PREFIX}keystore.type`]: `${PREFIX}keyStore.type`,
  [`${PREFIX}ocsp.enable`]: `${PREFIX}ocsp`,
  [`${PREFIX}protocol`]: `${PREFIX}protocol`,
  [`${PREFIX}truststore.location`]: `${PREFIX}trustStore.location`,
  [`${PREFIX}truststore.password`]: `${PREFIX}trustStore.password`,
  [`${PREFIX}truststore.type`]: `${PREFIX}trustStore.type`,
};

export interface LoadedSecurity extends ZooKeeperSecurity {
  /** Whether servers learn who this is, by a login or a certificate: only then can nodes be kept for their creator. */
  readonly isIdentified: boolean;
}

interface LoadedTls {
  readonly shakeHands: Handshake;
  readonly hasKey: boolean;
}

/** Whether {@link loadZooKeeperSecurity} looks after a property. */
export function isSecurityProperty(name: string): boolean {
  return /^zookeeper\.(ssl\.|sasl\.client|client\.secure$|clientCnxnSocket$|fips-mode$)/.test(name);
}

/** Reads the stores and the JAAS file that properties name, in either spelling. Rejects with a `ConfigError`. */
export async function loadZooKeeperSecurity(env: Env, properties: Properties): Promise<LoadedSecurity> {
  const user = userOf(env, properties);
  const isTls = flagOf(properties, ENABLE) ?? flagOf(properties, 'zookeeper.client.secure') ?? false;
  const tls = isTls ? await renewingHandshake(env, properties) : undefined;
  return {
    shakeHands: tls?.shakeHands,
    logIn: user && loginOf(env, user),
    isIdentified: user !== undefined || tls?.hasKey === true,
  };
}

/** Java reads every other word as false, which would turn a slip of the pen into a connection without protection. */
function flagOf(properties: Properties, name: string): boolean | undefined {
  const word = properties.get(name)?.trim().toLowerCase();
  if (word === undefined || word === '') return undefined;
  if (word === 'true' || word === 'false') return word === 'true';
  throw new ConfigError(`${name} is ${properties.get(name)}: set it to true or false`, name);
}

/** By Kafka's name. The files of passwords have none in Kafka: theirs is made alike. */
function propertyOf(properties: Properties, name: string): string | undefined {
  return properties.get(name) ?? properties.get(KAFKA_TLS_KEYS[name] ?? name.replace('store.', 'Store.'));
}

function userOf(env: Env, properties: Properties): UserAndPassword | undefined {
  if (flagOf(properties, 'zookeeper.sasl.client') === false) return undefined;
  const named = properties.get(SECTION);
  const section = named ?? 'Client';
  const entries = readJaasFile(env.disk, properties)?.get(section);
  if (entries !== undefined) return userAndPasswordOf(entries, `the JAAS section ${section}`);
  if (named === undefined) return undefined;
  throw new ConfigError(
    `${SECTION} names the JAAS section ${named}, which is not there: let -D${JAAS_FILE_PROPERTY} name a file that has it`,
    SECTION,
  );
}

async function readHandshake(env: Env, properties: Properties): Promise<LoadedTls> {
  // Errors are to name a setting as it is written.
  const isOfKafka = Object.entries(KAFKA_TLS_KEYS).some(([key, own]) => key !== own && properties.has(key));
  const configured = await zooKeeperTlsSettings(env, (name) => propertyOf(properties, name), {
    side: 'client',
    prefix: PREFIX,
    spelling: isOfKafka ? 'kafka' : 'zookeeper',
  });
  const flag = (name: string): string | undefined => properties.get(name);
  const settings = await withJdkSettings(
    env,
    await withJvmTrustStore(env, configured, flag, 'servers'),
    'client',
    flag,
  );
  const algorithm = properties.get(ALGORITHM)?.trim().toUpperCase();
  if (algorithm !== undefined && algorithm !== '' && algorithm !== 'HTTPS') {
    // Kafka turns the check off for every other word.
    throw new ConfigError(
      `${ALGORITHM} is ${properties.get(ALGORITHM)}: set it to HTTPS, or to nothing`,
      ALGORITHM,
    );
  }
  const checksHost =
    algorithm === undefined
      ? flagOf(properties, `${PREFIX}hostnameVerification`) !== false
      : algorithm !== '';
  // Public CAs certify addresses too, so with the system's CAs a forged DNS response would defeat the check.
  const acceptsAddress =
    settings.trusted !== undefined && properties.get('zookeeper.fips-mode')?.trim().toLowerCase() !== 'true';
  try {
    const shakeHands =
      checksHost && acceptsAddress
        ? hostOrAddressHandshake(env, settings, flagOf(properties, `${PREFIX}allowReverseDnsLookup`) === true)
        : handshakeOf(env, settings, checksHost ? 'host' : 'chain');
    return { shakeHands, hasKey: settings.identity !== undefined };
  } catch (error) {
    if (!(error instanceof TlsError)) throw error;
    throw new ConfigError(`the settings ${PREFIX}* cannot be used: ${error.message}`);
  }
}

/** Java's client reads its stores for every connection, and so outlives its certificate. Here when they have changed. */
async function renewingHandshake(env: Env, properties: Properties): Promise<LoadedTls> {
  const paths = [
    propertyOf(properties, `${PREFIX}keystore.location`),
    propertyOf(properties, `${PREFIX}truststore.location`) ||
      jvmTrustStore((name) => properties.get(name))?.location.value,
  ].flatMap((path) => path || []);
  const stampOf = async (): Promise<string> =>
    // What keeps a file from being looked at is told by the reading.
    JSON.stringify(await Promise.allSettled(paths.map((path) => statAsync(env.disk, path))));
  let stamp = await stampOf();
  let current = await readHandshake(env, properties);
  const shakeHands: Handshake = async (connection, to) => {
    const now = await stampOf();
    if (now !== stamp) {
      stamp = now;
      try {
        current = await readHandshake(env, properties);
      } catch (error) {
        if (!(error instanceof ConfigError)) throw error;
        env.log.warn(`TLS to ZooKeeper goes on with the stores as they were: ${error.message}`);
      }
    }
    return current.shakeHands(connection, to);
  };
  return { shakeHands, hasKey: current.hasKey };
}
