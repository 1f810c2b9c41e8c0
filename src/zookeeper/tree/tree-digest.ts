import { crc32 } from 'node:zlib';
import type { StatPersisted } from '../../wire/zookeeper/data.ts';

/** DigestCalculator.DIGEST_VERSION of ZooKeeper 3.9. */
export const DIGEST_VERSION = 2;

/** ZooDefs.ZOOKEEPER_NODE_SUBTREE */
const UNCOUNTED_PREFIX = '/zookeeper/';
const STAT_BYTES = 60;
const TWO_POW_32 = 0x1_0000_0000;

/** What counts of a node is put together here, if it fits: each call of the checksum costs more than its bytes. */
const scratch = Buffer.alloc(8192);
const statBytes = Buffer.alloc(STAT_BYTES);
const statView = new DataView(statBytes.buffer, statBytes.byteOffset);

/**
 * A node's share of the tree digest: CRC-32 over path, data and stat (DigestCalculator). Nodes below
 * /zookeeper count nothing, for servers change them on their own.
 */
export function nodeDigest(path: string, data: Buffer | null, stat: StatPersisted): number {
  if (path.startsWith(UNCOUNTED_PREFIX)) return 0;
  const name = path === '/' ? '' : path;
  const dataBytes = data?.length ?? 0;
  writeStat(stat);
  if (3 * name.length + dataBytes + STAT_BYTES > scratch.length) {
    const ofName = crc32(name);
    return crc32(statBytes, data === null || dataBytes === 0 ? ofName : crc32(data, ofName));
  }
  const nameBytes = scratch.write(name);
  if (data !== null) scratch.set(data, nameBytes);
  scratch.set(statBytes, nameBytes + dataBytes);
  return crc32(scratch.subarray(0, nameBytes + dataBytes + STAT_BYTES));
}

function writeStat(stat: StatPersisted): void {
  writeLong(0, stat.czxid);
  writeLong(8, stat.mzxid);
  writeLong(16, stat.pzxid);
  writeLong(24, stat.ctime);
  writeLong(32, stat.mtime);
  statView.setInt32(40, stat.version);
  statView.setInt32(44, stat.cversion);
  statView.setInt32(48, stat.aversion);
  statView.setBigInt64(52, stat.ephemeralOwner);
}

function writeLong(at: number, value: number): void {
  statView.setInt32(at, Math.floor(value / TWO_POW_32));
  statView.setUint32(at + 4, value >>> 0);
}

/**
 * The sum of all node digests, modulo 2^64 (AdHash): equal trees have equal digests, and one change costs two
 * additions. Kept as two halves, for sums of 32-bit numbers need no bigint.
 */
export class TreeDigest {
  private high = 0;
  private low = 0;

  get value(): bigint {
    return BigInt.asIntN(64, (BigInt(this.high) << 32n) + BigInt(this.low));
  }

  add(digest: number): void {
    this.low += digest;
    if (this.low >= TWO_POW_32) {
      this.low -= TWO_POW_32;
      this.high++;
    }
  }

  remove(digest: number): void {
    this.low -= digest;
    if (this.low < 0) {
      this.low += TWO_POW_32;
      this.high--;
    }
  }

  clear(): void {
    this.high = 0;
    this.low = 0;
  }
}
