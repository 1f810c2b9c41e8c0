/** Reads Java's JKS store format. */
import { hash, type KeyObject, timingSafeEqual, type X509Certificate } from 'node:crypto';
import { ByteReader } from '../../base/byte-reader.ts';
import { javaStringHash } from '../../base/java-hash.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { Der } from './der.ts';
import {
  certificateOf,
  type KeyEntry,
  privateKeyOf,
  type Store,
  utf16be,
  wrongKeyPassword,
  wrongPassword,
} from './store.ts';

const KEY_ENTRY = 1;
const CERTIFICATE_ENTRY = 2;
const KEY_PROTECTOR = '1.3.6.1.4.1.42.2.17.1.1';
const DIGEST_BYTES = 20;
/** Part of the format. */
const DIGEST_WORDS = Buffer.from('Mighty Aphrodite');

const sha1 = (...parts: Buffer[]): Buffer => hash('sha1', Buffer.concat(parts), 'buffer');

/** Without a password, integrity is not checked, as in Java. */
export function readJks(bytes: Buffer, password: string | undefined): Store {
  const reader = new ByteReader(bytes, 4);
  const version = reader.int32();
  if (version !== 1 && version !== 2) throw new MalformedError(`unknown JKS version ${version}`);
  const certificate = (): X509Certificate => {
    if (version === 2) reader.skip(reader.uint16());
    return certificateOf(reader.bytes(reader.int32()));
  };
  const keys: KeyEntry[] = [];
  const trusted: X509Certificate[] = [];
  const count = reader.checkCount(reader.int32());
  for (let i = 0; i < count; i++) {
    const kind = reader.int32();
    const alias = reader.utf8(reader.uint16());
    reader.skip(8);
    if (kind === CERTIFICATE_ENTRY) trusted.push(certificate());
    else if (kind === KEY_ENTRY) {
      const info = reader.bytes(reader.int32());
      const [own, ...issuers] = Array.from({ length: reader.checkCount(reader.int32(), 4) }, certificate);
      if (own !== undefined)
        keys.push({ alias, chain: [own, ...issuers], open: (word) => openKey(info, word) });
    } else throw new MalformedError(`unknown JKS entry type ${kind}`);
  }
  if (password !== undefined) {
    const actual = sha1(utf16be(password), DIGEST_WORDS, bytes.subarray(0, bytes.length - reader.remaining));
    if (!timingSafeEqual(actual, reader.bytes(DIGEST_BYTES))) throw wrongPassword();
  }
  return { keys: inHashtableOrder(keys, count), trusted };
}

/** A `Hashtable` iterates its bins in reverse, and each bin newest first. */
function inHashtableOrder(keys: readonly KeyEntry[], entries: number): KeyEntry[] {
  let bins = 11;
  while (entries > Math.floor(bins * 0.75)) bins = 2 * bins + 1;
  const binOf = ({ alias }: KeyEntry): number => (javaStringHash(alias) & 0x7fff_ffff) % bins;
  return keys.toSorted((a, b) => binOf(a) - binOf(b)).reverse();
}

/** The format is a salt, the key XORed with a stream of digests, and a digest of the key. */
function openKey(info: Buffer, password: string): KeyObject {
  const parsed = Der.parse(info);
  const sealed = parsed.at(1).octets;
  if (parsed.at(0).at(0).oid !== KEY_PROTECTOR || sealed.length <= 2 * DIGEST_BYTES) {
    throw new MalformedError('a key does not use JKS key protection');
  }
  const secret = utf16be(password);
  const plain = Buffer.from(sealed.subarray(DIGEST_BYTES, -DIGEST_BYTES));
  let stream = sealed.subarray(0, DIGEST_BYTES);
  for (let at = 0; at < plain.length; at++) {
    if (at % DIGEST_BYTES === 0) stream = sha1(secret, stream);
    plain[at] = plain.readUInt8(at) ^ stream.readUInt8(at % DIGEST_BYTES);
  }
  if (!timingSafeEqual(sha1(secret, plain), sealed.subarray(-DIGEST_BYTES))) throw wrongKeyPassword();
  return privateKeyOf(plain);
}
