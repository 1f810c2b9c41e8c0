import { readInt32 } from '../../../base/big-endian.ts';
import { BatchField, RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { batchSizeAt } from './batch-scan.ts';

/** The size of a commit or abort marker whose transaction still has records. */
export const MARKER_BYTES = 78;

/** The damaged bytes that recovery has skipped, and their offsets. */
export interface SkippedBatches {
  readonly from: number;
  /** The offset after them. */
  readonly to: number;
  /** The first bytes, at most those of a marker. */
  readonly head: Buffer;
  readonly sizeBytes: number;
  /** The intact batch that follows. */
  readonly next: RecordBatch | undefined;
}

/** For a batch that may be damaged. */
export function isMarker(batch: RecordBatch): boolean {
  if (batch.sizeInBytes !== MARKER_BYTES || batch.magic !== 2) return false;
  return (originalOf(batch.bytes(), { from: 0, to: 0 }) ?? batch).isControl;
}

/** False if the skipped bytes are too few, or are one larger batch by their offsets or by a field of its header. */
export function mayHaveMarker({ head, sizeBytes, from, to }: SkippedBatches): boolean {
  if (sizeBytes <= MARKER_BYTES) return sizeBytes === MARKER_BYTES && to > from;
  if (to - from <= 1 || batchSizeAt(head, 0) === sizeBytes) return false;
  return readInt32(head, BatchField.lastOffsetDelta) + 1 !== to - from;
}

/**
 * A copy of a damaged batch of a marker's size as it was written, if one changed byte explains its checksum. The chance
 * that other damage passes for this is 4 in a million. Its base offset is kept only if it is among `offsets`.
 */
export function originalOf(
  damaged: Buffer,
  offsets: Pick<SkippedBatches, 'from' | 'to'>,
): RecordBatch | undefined {
  if (damaged.length !== MARKER_BYTES) return undefined;
  const bytes = Buffer.from(damaged);
  const batch = new RecordBatch(bytes, 0, MARKER_BYTES, 2);
  const offset = bytes.readBigInt64BE(0);
  if (offset < offsets.from || offset >= offsets.to) batch.setBaseOffset(offsets.from);
  for (let at: number = BatchField.crc; at < MARKER_BYTES; at++) {
    for (let change = 0; change < 256; change++) {
      bytes[at] = damaged.readUInt8(at) ^ change;
      if (batch.computeCrc() === batch.crc) return batch;
    }
    bytes[at] = damaged.readUInt8(at);
  }
  return undefined;
}
