import { ByteWriter } from '../../base/byte-writer.ts';
import { BATCH_OVERHEAD, type CompressionName } from '../../wire/kafka/records/batch.ts';
import { type BatchOptions, RecordBatchBuilder } from '../../wire/kafka/records/builder.ts';
import { buildEndTransactionMarker } from '../../wire/kafka/records/control.ts';
import type { CoordinatorCodec, CoordinatorResult, InTransaction, TransactionEnd } from './shard.ts';

/** Maximum bytes that a record adds to a batch besides its key and value. */
const RECORD_OVERHEAD_BYTES = 21;
/** A batch's buffer is sized from its first record, which may be much larger than the others. */
const MAX_INITIAL_BYTES = 64 * 1024;
/** Enough for the key or value of most committed offsets. */
const TYPICAL_FIELD_BYTES = 128;

export interface EncodedBatch<R> {
  readonly records: readonly R[];
  readonly batch: Buffer;
}

interface Encoding<R> {
  readonly codec: CoordinatorCodec<R>;
  readonly compression: CompressionName;
}

/** Encodes a write as batches of at most `maxBytes`. A larger record gets its own batch. */
export function encodeBatches<R>(
  { records, transaction, end }: CoordinatorResult<R>,
  { codec, compression }: Encoding<R>,
  timestampMs: number,
  maxBytes: number,
): EncodedBatch<R>[] {
  if (end !== undefined) return [{ records: [], batch: encodeMarker(end, timestampMs) }];
  const key = new ByteWriter(TYPICAL_FIELD_BYTES);
  const value = new ByteWriter(TYPICAL_FIELD_BYTES);
  const builders: RecordBatchBuilder[] = [];
  let builder: RecordBatchBuilder | undefined;
  let bytes = 0;
  for (const record of records) {
    codec.write(record, key, value);
    const header = codec.headerOf?.(record);
    const headerBytes = header === undefined ? 0 : header.key.length + header.value.length + 2;
    const size = key.length + value.length + headerBytes + RECORD_OVERHEAD_BYTES;
    if (builder === undefined || bytes + size > maxBytes) {
      const initialBytes = Math.min(size * records.length + TYPICAL_FIELD_BYTES, maxBytes, MAX_INITIAL_BYTES);
      builder = new RecordBatchBuilder(batchOptions(compression, transaction), initialBytes);
      builders.push(builder);
      bytes = BATCH_OVERHEAD;
    }
    bytes += size;
    builder.appendFrom(timestampMs, key, value.length === 0 ? null : value, header);
  }
  let taken = 0;
  return builders.map((each) => {
    taken += each.count;
    return { records: records.slice(taken - each.count, taken), batch: each.build() };
  });
}

function batchOptions(compression: CompressionName, transaction: InTransaction | undefined): BatchOptions {
  if (transaction === undefined) return { compression };
  const { producerId, producerEpoch } = transaction;
  return { compression, producerId, producerEpoch, baseSequence: 0, transactional: true };
}

export function encodeMarker(end: TransactionEnd, timestampMs: number): Buffer {
  const { committed, coordinatorEpoch, producerId, producerEpoch } = end;
  const marker = { type: committed ? 'COMMIT' : 'ABORT', coordinatorEpoch } as const;
  return buildEndTransactionMarker(marker, { timestampMs, producerId, producerEpoch });
}
