import type { Steps } from '../../../base/steps.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  Compression,
  type CompressionName,
  LOG_OVERHEAD,
  RecordBatch,
} from './batch.ts';
import { decompressInPieces } from './compression.ts';
import { joinInSteps, packPieces } from './compression-steps.ts';
import { packedBody } from './records.ts';

export interface RepackOptions {
  readonly codec: CompressionName;
  readonly level: number | undefined;
  readonly unpackedLimitBytes: number;
  readonly packedLimitBytes: number;
}

/**
 * A magic 2 batch with the same records in another codec; undefined when it gets too large. Takes many steps, each of which
 * yields how many microseconds it took, about, and no memory for what is unpacked. Throws the errors of `compression.ts`.
 */
export function* repack(batch: RecordBatch, options: RepackOptions): Steps<RecordBatch | undefined> {
  const pieces = decompressInPieces(batch.compression, packedBody(batch), 2, options.unpackedLimitBytes);
  const parts = yield* packPieces(pieces, { magic: 2, ...options }, options.packedLimitBytes);
  const bytes = yield* joinInSteps([batch.bytes().subarray(0, BATCH_OVERHEAD), ...parts]);
  if (bytes.length > options.packedLimitBytes) return undefined;
  const otherAttributes = bytes.readInt16BE(BatchField.attributes) & ~Compression[batch.compression];
  bytes.writeInt16BE(otherAttributes | Compression[options.codec], BatchField.attributes);
  bytes.writeInt32BE(bytes.length - LOG_OVERHEAD, BatchField.length);
  const repacked = new RecordBatch(bytes, 0, bytes.length, 2);
  repacked.updateCrc();
  return repacked;
}
