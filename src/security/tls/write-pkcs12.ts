/** Writes key and trust stores that Java can open. Import lazily: it loads the ASN.1 library. */
import { createHmac, createPrivateKey, hash, X509Certificate } from 'node:crypto';
import type { Random } from '../../env/random.ts';
import type { TlsIdentity } from '../../env/tls.ts';
import { ANY_USE } from './choose-key.ts';
import { element, integer, octets, oid, sequence, TAG } from './der.ts';
import { encryptKey, pkcs12Derive, pkcs12Secrets, WRITTEN_ITERATIONS } from './password-encryption.ts';
import { PKCS12_OID } from './pkcs12.ts';
import { utf16be } from './store.ts';

const attribute = (type: string, value: Buffer): Buffer => sequence(oid(type), element(TAG.set, value));
const named = (alias: string): Buffer => attribute(PKCS12_OID.friendlyName, element(TAG.bmp, utf16be(alias)));
const typed = (type: string, bytes: Buffer): Buffer =>
  sequence(oid(type), element(TAG.explicit, octets(bytes)));

function bag(type: string, value: Buffer, attributes: readonly Buffer[]): Buffer {
  const set = attributes.length === 0 ? [] : [element(TAG.set, ...attributes.toSorted(Buffer.compare))];
  return sequence(oid(type), element(TAG.explicit, value), ...set);
}

function certificateBag(pem: string, attributes: readonly Buffer[]): Buffer {
  return bag(PKCS12_OID.certificateBag, typed(PKCS12_OID.x509, new X509Certificate(pem).raw), attributes);
}

function pfx(random: Random, bags: readonly Buffer[], password: string | undefined): Buffer {
  const safes = sequence(typed(PKCS12_OID.data, sequence(...bags)));
  const signed = [integer(3), typed(PKCS12_OID.data, safes)];
  if (password === undefined) return sequence(...signed);
  const [secret] = pkcs12Secrets(password);
  const salt = random.bytes(16);
  const key = pkcs12Derive({ digest: 'sha256', secret, salt, iterations: WRITTEN_ITERATIONS }, 'mac');
  const mac = createHmac('sha256', key).update(safes).digest();
  const digest = sequence(sequence(oid(PKCS12_OID.sha256), element(TAG.null)), octets(mac));
  return sequence(...signed, sequence(digest, octets(salt), integer(WRITTEN_ITERATIONS)));
}

/** The store and the key share one password, which Java requires to be ASCII. */
export function pkcs12KeyStore(random: Random, identity: TlsIdentity, password: string): Buffer {
  const id = hash('sha1', identity.chain.join(''), 'buffer');
  const attributes = [named('key'), attribute(PKCS12_OID.localKeyId, octets(id))];
  const key = encryptKey(random, createPrivateKey(identity.key), password);
  const chain = identity.chain.map((pem, index) => certificateBag(pem, index === 0 ? attributes : []));
  return pfx(random, [bag(PKCS12_OID.shroudedKeyBag, key, attributes), ...chain], password);
}

/** The certificates are not encrypted, so the store also opens without its password. */
export function pkcs12TrustStore(random: Random, trusted: readonly string[], password?: string): Buffer {
  const mark = attribute(PKCS12_OID.trustedByJava, oid(ANY_USE));
  const bags = trusted.map((pem, index) => certificateBag(pem, [named(`ca-${index + 1}`), mark]));
  return pfx(random, bags, password);
}
