/** Converts store bytes to TLS keys and certificates. Throws only {@link StoreError}. Import lazily. */
import type { KeyObject } from 'node:crypto';
import { MalformedError } from '../../base/malformed-error.ts';
import type { TlsIdentity } from '../../env/tls.ts';
import { textOfFile } from '../../storage/text-file.ts';
import { chooseKey, type KeyManager, type TlsSide } from './choose-key.ts';
import { TAG } from './der.ts';
import { readJks } from './jks.ts';
import { pemCertificates, pemKey } from './pem.ts';
import { readPkcs12 } from './pkcs12.ts';
import { type KeyEntry, pemOfKey, type Store, StoreError } from './store.ts';

const JKS_MAGIC = 'feedfeed';
const JCEKS_MAGIC = 'cececece';

function withStoreErrors<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    throw new StoreError('content', `is damaged (${error.message}): copy it again or recreate it`);
  }
}

const isBinary = (bytes: Buffer): boolean =>
  bytes.toString('hex', 0, 4) === JKS_MAGIC || (bytes[0] === TAG.sequence && (bytes[1] ?? 0) >= 0x80);

/** Detects the format, because Java opens JKS and PKCS12 under either type name. */
function readStore(bytes: Buffer, password: string | undefined): Store {
  const magic = bytes.toString('hex', 0, 4);
  if (magic === JKS_MAGIC) return readJks(bytes, password);
  if (magic === JCEKS_MAGIC) {
    throw new StoreError(
      'content',
      'is JCEKS, which is not supported: convert it to PKCS12 with keytool -importkeystore',
    );
  }
  if (bytes[0] === TAG.sequence) return readPkcs12(bytes, password);
  if (textOfFile(bytes).includes('---BEGIN')) throw new StoreError('type', 'is PEM');
  throw new StoreError(
    'content',
    'is neither JKS nor PKCS12: use a store created by keytool or openssl pkcs12',
  );
}

function textOf(pem: Buffer | string): string {
  if (typeof pem === 'string') return pem;
  if (isBinary(pem)) throw new StoreError('type', 'is not PEM but binary, as JKS and PKCS12 are');
  return textOfFile(pem);
}

function identityOf(key: KeyObject, chain: KeyEntry['chain']): TlsIdentity {
  if (!chain[0].checkPrivateKey(key)) {
    throw new StoreError('content', "does not begin with the private key's certificate: put that one first");
  }
  return { key: pemOfKey(key), chain: chain.map(String) };
}

/** Undefined for a client's store without keys: Java's client then connects without a certificate. */
export function readKeyStore(
  bytes: Buffer,
  {
    password,
    keyPassword,
    manager,
    side,
  }: { password: string; keyPassword?: string | undefined; manager: KeyManager; side?: TlsSide },
): TlsIdentity | undefined {
  return withStoreErrors(() => {
    const { keys } = readStore(bytes, password);
    if (keys.length === 0 && side === 'client') return undefined;
    const entry = chooseKey(keys, manager);
    if (entry !== undefined) return identityOf(entry.open(keyPassword ?? password), entry.chain);
    throw new StoreError(
      'content',
      'has no private key (RSA, EC or EdDSA) with a certificate: is it a trust store?',
    );
  });
}

/**
 * With `trustsOwn`, the certificates of key entries are also trusted, but not their issuers. Kafka does this;
 * ZooKeeper does not.
 */
export function readTrustStore(
  bytes: Buffer,
  { password, trustsOwn }: { password?: string | undefined; trustsOwn: boolean },
): string[] {
  return withStoreErrors(() => {
    const { keys, trusted } = readStore(bytes, password);
    const all = [...trusted, ...(trustsOwn ? keys.map((key) => key.chain[0]) : [])];
    // An empty list would mean Node's CAs.
    if (all.length > 0) return all.map(String);
    throw new StoreError('content', 'has no trusted certificate: add one with keytool -importcert');
  });
}

/** Returns the decrypted key. */
export function readPemKey(pem: Buffer | string, password: string | undefined): KeyObject {
  return withStoreErrors(() => pemKey(textOf(pem), password));
}

export function readPemIdentity(key: KeyObject, chain: Buffer | string): TlsIdentity {
  return withStoreErrors(() => identityOf(key, pemCertificates(textOf(chain))));
}

export function readPemCertificates(pem: Buffer | string): string[] {
  return withStoreErrors(() => pemCertificates(textOf(pem)).map(String));
}
