import type { Disk } from '../../env/disk.ts';
import { adler32 } from './adler32.ts';
import type { SnapshotFile } from './file-names.ts';
import { isDamage, readSnapshot, type SnapshotTarget } from './snapshot-reader.ts';

const SEAL_BYTES = 13;
const LAST_ZXID_BYTES = 8;
const DIGEST_BYTES = 20;

/** A target that discards the nodes, for reading only a snapshot's trailer. */
const NOTHING: SnapshotTarget = {
  beginRestore: () => undefined,
  restoreAcl: () => undefined,
  restoreNode: () => true,
  endRestore: () => undefined,
};

/**
 * The last transaction that a fuzzy snapshot may include. Releases before 3.9 record it only in the digest.
 * Undefined for files from before 3.6 and for damaged files.
 */
export async function snapshotEnd(
  disk: Disk,
  snapshot: SnapshotFile,
  maxBytes: number,
): Promise<number | undefined> {
  const end =
    snapshot.compression === 'none'
      ? await endInTail(disk, snapshot.path)
      : await endInStream(disk, snapshot, maxBytes);
  // If nothing was written recently, Apache's server stores a digest older than the snapshot.
  return end === undefined || end < snapshot.zxid ? undefined : end;
}

/**
 * Both possible final sections start with the zxid. The checksum identifies the section, because each seal
 * continues from the previous one.
 */
async function endInTail(disk: Disk, path: string): Promise<number | undefined> {
  const tail = Buffer.alloc(SEAL_BYTES + DIGEST_BYTES + SEAL_BYTES);
  const file = disk.open(path, 'read');
  try {
    const read = await file.readAsync(tail, Math.max(file.size() - tail.length, 0));
    if (read < tail.length) return undefined;
  } finally {
    file.close();
  }
  const lastSeal = tail.length - SEAL_BYTES;
  for (const bytes of [LAST_ZXID_BYTES, DIGEST_BYTES]) {
    const section = lastSeal - bytes;
    const sealBefore = section - SEAL_BYTES;
    const checksum = adler32(tail.subarray(sealBefore, lastSeal), tail.readUInt32BE(sealBefore + 4));
    if (checksum === tail.readUInt32BE(lastSeal + 4)) return Number(tail.readBigInt64BE(section));
  }
  return undefined;
}

async function endInStream(
  disk: Disk,
  snapshot: SnapshotFile,
  maxBytes: number,
): Promise<number | undefined> {
  try {
    const { lastProcessedZxid, digest } = await readSnapshot(disk, snapshot, NOTHING, maxBytes);
    return lastProcessedZxid ?? digest?.zxid;
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}
