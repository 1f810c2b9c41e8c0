/** Manages the directory that holds the secrets and client files. Only its owner can access it. */
import { join } from 'node:path';
import type { Disk } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import { JAAS_FILE_PROPERTY } from '../../security/sasl/jaas/jaas-file.ts';
import { DIGEST_MODULE } from '../../security/sasl/jaas/login-modules.ts';
import { pkcs12KeyStore, pkcs12TrustStore } from '../../security/tls/write-pkcs12.ts';
import { propertyLine } from '../../storage/properties.ts';
import { replaceFile } from '../../storage/replace-file.ts';
import { textOfFile } from '../../storage/text-file.ts';
import { StartError } from '../common/start-error.ts';
import { metricsTokenOf, parseSecrets, type Secrets, type UserSecrets } from './secrets.ts';
import type { ClusterSecurity, RegistryAccess, UserAccess } from './security-types.ts';
import { quoted } from './user-access.ts';

const SECRETS = 'secrets.json';
const PRIVATE_FILE = 0o600;
const PRIVATE_DIRECTORY = 0o700;
/** Java requires a truststore password. It protects nothing. */
export const TRUST_STORE_PASSWORD = 'changeit';

export function makePrivateDirectory(disk: Disk, path: string): void {
  disk.makeDirectory(path, PRIVATE_DIRECTORY);
  disk.setPermissions?.(path, PRIVATE_DIRECTORY);
}

function holds(disk: Disk, path: string, content: Buffer): boolean {
  return disk.stat(path) !== undefined && disk.readFile(path).equals(content);
}

export function writePrivateFile(disk: Disk, path: string, given: string | Buffer): void {
  const content = Buffer.from(given);
  if (holds(disk, path, content)) disk.setPermissions?.(path, PRIVATE_FILE);
  else replaceFile(disk, path, content, PRIVATE_FILE);
}

export function readSecrets(disk: Disk, directory: string): Secrets | undefined {
  const path = join(directory, SECRETS);
  if (disk.stat(path) === undefined) return undefined;
  const secrets = parseSecrets(textOfFile(disk.readFile(path)));
  if (secrets !== undefined) return secrets;
  throw new StartError(
    `${path} is damaged or from a newer version: restore it, or remove it to generate new passwords and a new CA`,
  );
}

export function writeSecrets(disk: Disk, directory: string, secrets: Secrets): void {
  makePrivateDirectory(disk, directory);
  writePrivateFile(disk, join(directory, SECRETS), `${JSON.stringify(secrets, null, 1)}\n`);
}

export function removeUserFiles(disk: Disk, directory: string, name: string): void {
  disk.removeDirectory(join(directory, 'users', name));
}

export function writeClientFiles(
  env: Env,
  directory: string,
  secrets: Secrets,
  security: ClusterSecurity,
): void {
  const { disk, random } = env;
  const ca = join(directory, 'ca.pem');
  writeStoreOf(disk, [ca, security.ca], join(directory, 'truststore.p12'), () =>
    pkcs12TrustStore(random, [security.ca], TRUST_STORE_PASSWORD),
  );
  writePrivateFile(disk, join(directory, 'metrics.token'), metricsTokenOf(secrets));
  makePrivateDirectory(disk, join(directory, 'users'));
  for (const user of secrets.users) writeUser(env, directory, user, security.user(user.name));
  const folder = join(directory, 'zookeeper');
  const jaas = join(folder, 'jaas.conf');
  const { username, password } = security.zookeeper().sasl;
  makePrivateDirectory(disk, folder);
  const entry = `${DIGEST_MODULE} required username=${quoted(username)} password=${quoted(password)};`;
  writePrivateFile(disk, jaas, `Client {\n  ${entry}\n};\n`);
  const settings = {
    'zookeeper.client.secure': 'true',
    'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
    'zookeeper.ssl.trustStore.location': ca,
    // Java's client rejects DIGEST-MD5 in FIPS mode.
    'zookeeper.fips-mode': 'false',
    [JAAS_FILE_PROPERTY]: jaas,
  };
  writePrivateFile(disk, join(folder, 'client.properties'), propertiesOf(settings));
}

/** Writes only what one user needs for TLS, with the given password for both stores. Returns the paths. */
export function writeTlsFiles(
  { disk, random }: Env,
  directory: string,
  { name, certificate, key, ca }: Record<'name' | 'certificate' | 'key' | 'ca', string>,
  password: string,
): Record<'ca' | 'certificate' | 'key' | 'trustStore' | 'keyStore', string> {
  const folder = join(directory, 'users', name);
  makePrivateDirectory(disk, folder);
  const write = (path: string, content: string | Buffer): string => {
    writePrivateFile(disk, path, content);
    return path;
  };
  return {
    ca: write(join(directory, 'ca.pem'), ca),
    certificate: write(join(folder, 'cert.pem'), certificate),
    key: write(join(folder, 'key.pem'), key),
    trustStore: write(join(directory, 'truststore.p12'), pkcs12TrustStore(random, [ca], password)),
    keyStore: write(
      join(folder, 'keystore.p12'),
      pkcs12KeyStore(random, { key, chain: [certificate] }, password),
    ),
  };
}

function writeUser({ disk, random }: Env, directory: string, user: UserSecrets, access: UserAccess): void {
  const folder = join(directory, 'users', user.name);
  const at = (name: string): string => join(folder, name);
  makePrivateDirectory(disk, folder);
  writePrivateFile(disk, at('password'), user.password);
  writePrivateFile(disk, at('key.pem'), access.key);
  writePrivateFile(disk, at('keystore.password'), user.storePassword);
  writeStoreOf(disk, [at('cert.pem'), access.certificate], at('keystore.p12'), () =>
    pkcs12KeyStore(random, user.identity, user.storePassword),
  );
  writePrivateFile(disk, at('client.properties'), propertiesOf(access.java));
  writeRegistryProperties(disk, folder, access.schemaRegistry, access.java);
  // kcat's config file allows only single-line values, so PEM content is referenced by path.
  const files: Readonly<Record<string, string>> = {
    'ssl.ca.pem': `ssl.ca.location=${join(directory, 'ca.pem')}`,
    'ssl.certificate.pem': `ssl.certificate.location=${at('cert.pem')}`,
    'ssl.key.pem': `ssl.key.location=${at('key.pem')}`,
  };
  const lines = Object.entries(access.librdkafka).map(([key, value]) => files[key] ?? `${key}=${value}`);
  writePrivateFile(disk, at('kcat.conf'), `${lines.join('\n')}\n`);
}

/**
 * Writes the settings of Confluent's serializers, after those of `kafka`. They are not in client.properties,
 * because that file may be used with another registry, which must not receive the password.
 */
export function writeRegistryProperties(
  disk: Disk,
  folder: string,
  access: RegistryAccess | undefined,
  kafka: UserAccess['java'] = {},
): void {
  const path = join(folder, 'schema-registry.properties');
  if (access === undefined) {
    if (disk.stat(path) !== undefined) disk.remove(path);
    return;
  }
  const settings = {
    ...kafka,
    'schema.registry.url': access.url,
    'basic.auth.credentials.source': 'USER_INFO',
    'basic.auth.user.info': `${access.auth.username}:${access.auth.password}`,
    'schema.registry.ssl.truststore.type': 'PEM',
    'schema.registry.ssl.truststore.certificates': access.ssl.ca,
  };
  writePrivateFile(disk, path, propertiesOf(settings));
}

/**
 * Writes a PEM file and its store. Building a store is slow and salts it again, so it is rebuilt only when
 * the certificate changes. The store is written before the certificate.
 */
function writeStoreOf(
  disk: Disk,
  [path, pem]: readonly [string, string],
  store: string,
  create: () => Buffer,
): void {
  const isCurrent = holds(disk, path, Buffer.from(pem)) && disk.stat(store) !== undefined;
  writePrivateFile(disk, store, isCurrent ? disk.readFile(store) : create());
  writePrivateFile(disk, path, pem);
}

function propertiesOf(settings: Readonly<Record<string, string>>): Buffer {
  const lines = Object.entries(settings).map(([key, value]) => propertyLine(key, value));
  return Buffer.from(`${lines.join('\n')}\n`, 'latin1');
}
