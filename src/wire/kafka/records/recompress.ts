import type { Steps } from '../../../base/steps.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  Compression,
  type CompressionName,
  LOG_OVERHEAD,
  RecordBatch,
  TIMESTAMP_TYPE_BIT,
  TRANSACTIONAL_BIT,
} from './batch.ts';
import { compress, decompressInChunks } from './compression.ts';
import { AT_ONCE_BYTES, compressChunks, joinInSteps } from './compression-steps.ts';
import { rawBody } from './records.ts';
import { smallBody } from './scan-records.ts';

export interface RecompressOptions {
  readonly codec: CompressionName;
  readonly level: number | undefined;
  readonly unpackedLimitBytes: number;
  readonly maxCompressedBytes: number;
}

/**
 * Returns an uncompressed copy of a small compressed batch, so that scanning and recompressing it need only one
 * decompression. The copy has no valid checksum. Other batches are returned as they are.
 */
export function uncompressedIfSmall(batch: RecordBatch, limitBytes: number): RecordBatch {
  const body = batch.isCompressed ? smallBody(batch) : undefined;
  if (body === undefined || body.length > Math.min(limitBytes, AT_ONCE_BYTES)) return batch;
  return withCodec(Buffer.concat([headerOf(batch), body]), 'none');
}

/**
 * Recompresses a producer's magic 2 batch with another codec; returns undefined if the result is too large. Unless
 * the batch is small and uncompressed, it runs in steps that yield their approximate microseconds, without
 * buffering the decompressed data. Throws the errors of `compression.ts`.
 */
export function* recompress(batch: RecordBatch, options: RecompressOptions): Steps<RecordBatch | undefined> {
  const body = rawBody(batch);
  let bytes: Buffer;
  if (!batch.isCompressed && body.length <= AT_ONCE_BYTES) {
    bytes = Buffer.concat([headerOf(batch), compress(options.codec, body, 2, options.level)]);
  } else {
    const chunks = decompressInChunks(batch.compression, body, 2, options.unpackedLimitBytes);
    const parts = yield* compressChunks(chunks, { magic: 2, ...options }, options.maxCompressedBytes);
    bytes = yield* joinInSteps([headerOf(batch), ...parts]);
  }
  if (bytes.length > options.maxCompressedBytes) return undefined;
  const recompressed = withCodec(bytes, options.codec);
  recompressed.updateCrc();
  return recompressed;
}

function headerOf({ buffer, start }: RecordBatch): Buffer {
  return buffer.subarray(start, start + BATCH_OVERHEAD);
}

/** Adapts a copied header to its new body. Like Apache's rebuilt batches, it loses a delete horizon. */
function withCodec(bytes: Buffer, codec: CompressionName): RecordBatch {
  const kept = bytes.readInt16BE(BatchField.attributes) & (TIMESTAMP_TYPE_BIT | TRANSACTIONAL_BIT);
  bytes.writeInt16BE(kept | Compression[codec], BatchField.attributes);
  bytes.writeInt32BE(bytes.length - LOG_OVERHEAD, BatchField.length);
  return new RecordBatch(bytes, 0, bytes.length, 2);
}
