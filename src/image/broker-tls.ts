/** The variables and paths with which the images find the broker's key stores. */
import { posix } from 'node:path';
import { ConfigError } from '../base/config-keys/config-error.ts';
import { brokerListeners, type Settings, setDefault } from './broker-listeners.ts';
import { type Container, requiredFile, secretOfFile } from './container.ts';
import type { Variables } from './variables.ts';

const SECRETS = '/etc/kafka/secrets';
const BITNAMI_CERTIFICATES = ['/bitnami/kafka/config/certs', '/opt/bitnami/kafka/config/certs'];

/** Apache's and Confluent's variables, which name files in /etc/kafka/secrets. */
export function takeSecretFiles(variables: Variables, container: Container, settings: Settings): void {
  for (const name of variables.names(
    /^KAFKA_SSL_(?:(?:KEY|TRUST)STORE_FILENAME|(?:KEY|KEYSTORE|TRUSTSTORE)_CREDENTIALS)$/,
  )) {
    const file = variables.take(name);
    if (file === undefined) continue;
    const path = posix.resolve(SECRETS, file);
    const subject = name.split('_')[2]?.toLowerCase();
    if (name.endsWith('_FILENAME')) {
      requiredFile(container, path, name);
      settings.set(`ssl.${subject}.location`, path);
    } else if (container.readFile(path) === undefined) {
      // The path is not shown, because users put the password itself in this variable by mistake.
      throw new ConfigError(
        `${name} names no file in ${SECRETS}: set it to the name of a file with the password`,
      );
    } else settings.set(`ssl.${subject}.password`, secretOfFile(container, path, name));
  }
}

function bitnamiFile(container: Container, name: string): string | undefined {
  return BITNAMI_CERTIFICATES.map((directory) => `${directory}/${name}`).find(
    (path) => container.readFile(path) !== undefined,
  );
}

function takeStoreType(variables: Variables, name: string): 'JKS' | 'PEM' {
  const type = variables.take(name)?.toUpperCase() ?? 'JKS';
  if (type === 'JKS' || type === 'PEM') return type;
  throw new ConfigError(`${name} is not a store type: set it to JKS or PEM`);
}

/** Bitnami's variables for TLS listeners. They stay untaken if no listener uses TLS. */
export function takeBitnamiTls(variables: Variables, container: Container, settings: Settings): void {
  const listeners = brokerListeners(settings).filter(({ protocol }) => protocol.endsWith('SSL'));
  if (listeners.length === 0) return;
  for (const { name } of listeners) {
    const clientAuth = variables.take(`KAFKA_TLS_${name}_CLIENT_AUTH`);
    setDefault(settings, `listener.name.${name.toLowerCase()}.ssl.client.auth`, clientAuth);
  }
  setDefault(settings, 'ssl.client.auth', variables.take('KAFKA_TLS_CLIENT_AUTH'));
  const type = takeStoreType(variables, 'KAFKA_TLS_TYPE');
  const password = variables.take('KAFKA_CERTIFICATE_PASSWORD');
  setDefault(settings, 'ssl.key.password', password);
  const extension = type.toLowerCase();
  const keyStore = bitnamiFile(container, `kafka.keystore.${extension}`);
  const trustStore =
    variables.take('KAFKA_TLS_TRUSTSTORE_FILE') ?? bitnamiFile(container, `kafka.truststore.${extension}`);
  if (trustStore !== undefined) {
    setDefault(settings, 'ssl.truststore.type', type);
    setDefault(settings, 'ssl.truststore.location', trustStore);
  }
  if (type === 'JKS') {
    setDefault(settings, 'ssl.keystore.password', password);
    if (settings.has('ssl.truststore.location')) setDefault(settings, 'ssl.truststore.password', password);
  }
  if (keyStore === undefined) {
    if ([...settings.keys()].some((key) => /ssl\.keystore\.(?:location|key)$/.test(key))) return;
    throw new ConfigError(
      `the listener ${listeners[0]?.name} uses TLS, but there is no key store: name one in ${SECRETS} with KAFKA_SSL_KEYSTORE_FILENAME, or mount kafka.keystore.${extension} in ${BITNAMI_CERTIFICATES[0]}`,
    );
  }
  setDefault(settings, 'ssl.keystore.type', type);
  // Bitnami's default, unlike Kafka's.
  setDefault(settings, 'ssl.client.auth', 'required');
  if (type === 'JKS') {
    setDefault(settings, 'ssl.keystore.location', keyStore);
    return;
  }
  const text = (path: string): string => requiredFile(container, path, 'KAFKA_TLS_TYPE').toString();
  setDefault(settings, 'ssl.keystore.certificate.chain', text(keyStore));
  setDefault(settings, 'ssl.keystore.key', text(keyStore.replace(/pem$/, 'key')));
}

/** Bitnami's variables for TLS to ZooKeeper. */
export function takeZooKeeperTls(variables: Variables, container: Container, settings: Settings): void {
  const set = (key: string, value: string | undefined): void =>
    setDefault(settings, `zookeeper.ssl.${key}`, value);
  const type = takeStoreType(variables, 'KAFKA_ZOOKEEPER_TLS_TYPE');
  const extension = type.toLowerCase();
  const keyStore = bitnamiFile(container, `zookeeper.keystore.${extension}`);
  if (type === 'PEM' && keyStore !== undefined && !container.readFile(keyStore)?.includes('PRIVATE KEY'))
    throw new ConfigError(
      `${keyStore} has no private key: append the content of zookeeper.keystore.key to it`,
    );
  set('client.enable', 'true');
  setDefault(settings, 'zookeeper.clientCnxnSocket', 'org.apache.zookeeper.ClientCnxnSocketNetty');
  set('keystore.location', keyStore);
  set('keystore.password', variables.take('KAFKA_ZOOKEEPER_TLS_KEYSTORE_PASSWORD'));
  set(
    'truststore.location',
    variables.take('KAFKA_ZOOKEEPER_TLS_TRUSTSTORE_FILE') ??
      bitnamiFile(container, `zookeeper.truststore.${extension}`),
  );
  set('truststore.password', variables.take('KAFKA_ZOOKEEPER_TLS_TRUSTSTORE_PASSWORD'));
  if (variables.takeBoolean('KAFKA_ZOOKEEPER_TLS_VERIFY_HOSTNAME') === false)
    set('endpoint.identification.algorithm', '');
}
