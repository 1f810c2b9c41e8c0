import { assert } from '../../../base/assert.ts';
import { writeInt16, writeInt32 } from '../../../base/big-endian.ts';
import type { ByteWriter } from '../../../base/byte-writer.ts';
import { type Int64, subtractInt64, writeBigInt64, writeInt64 } from '../../../base/int64.ts';
import type { Steps } from '../../../base/steps.ts';
import {
  BATCH_OVERHEAD,
  BatchField,
  CONTROL_BIT,
  Compression,
  type CompressionName,
  DELETE_HORIZON_BIT,
  LOG_OVERHEAD,
  NO_LEADER_EPOCH,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  RecordBatch,
  TIMESTAMP_TYPE_BIT,
  TRANSACTIONAL_BIT,
} from './batch.ts';
import { BodyWriter } from './body-writer.ts';
import { compress } from './compression.ts';
import { AT_ONCE_BYTES, compressInSteps, joinInSteps } from './compression-steps.ts';
import {
  type RecordDraft,
  type RecordHeader,
  writeRecord,
  writeRecordContent,
  writeRecordFrom,
} from './record.ts';

export interface BatchOptions {
  baseOffset?: number;
  leaderEpoch?: number;
  compression?: CompressionName;
  /** See `compress`. */
  compressionLevel?: number | undefined;
  producerId?: bigint;
  producerEpoch?: number;
  baseSequence?: number;
  transactional?: boolean;
  control?: boolean;
  /**
   * Sets LogAppendTime: every record gets this timestamp through the batch's maximum timestamp and an
   * attribute bit. The records' deltas keep the producer's values.
   */
  logAppendTimeMs?: Int64;
  deleteHorizonMs?: Int64;
  /** The last offset, when it is beyond the last record's (compaction keeps it). */
  lastOffset?: number;
  /** The maximum timestamp of a batch that has no records. */
  maxTimestamp?: Int64;
}

/** Builds one magic 2 batch. Records without an explicit offset get consecutive offsets. */
export class RecordBatchBuilder {
  private readonly options: BatchOptions;
  private readonly baseOffset: number;
  private readonly body: BodyWriter;
  private baseTimestamp: Int64 | undefined;
  private maxTimestamp: Int64 = NO_TIMESTAMP;
  private lastOffset: number;
  private records = 0;

  constructor(options: BatchOptions = {}, initialBytes?: number) {
    this.body = new BodyWriter(initialBytes);
    this.options = options;
    this.baseOffset = options.baseOffset ?? 0;
    this.lastOffset = this.baseOffset - 1;
    this.baseTimestamp = options.deleteHorizonMs;
  }

  get count(): number {
    return this.records;
  }

  /** Size of the batch so far, before compression. */
  get uncompressedBytes(): number {
    return BATCH_OVERHEAD + this.body.length;
  }

  append(draft: RecordDraft, offset = this.lastOffset + 1): this {
    const timestampDelta = this.add(draft.timestamp, offset);
    writeRecord(this.body.next(), timestampDelta, offset - this.baseOffset, draft);
    return this;
  }

  /** Appends a record from another batch; `content` is its encoded key, value and headers. */
  appendContent(timestamp: Int64, offset: number, content: Uint8Array): void {
    const timestampDelta = this.add(timestamp, offset);
    writeRecordContent(this.body.next(), timestampDelta, offset - this.baseOffset, content);
  }

  /** Appends a record with at most one header, and empties the writers of its key and value. */
  appendFrom(timestamp: Int64, key: ByteWriter, value: ByteWriter | null, header?: RecordHeader): void {
    const timestampDelta = this.add(timestamp, this.lastOffset + 1);
    writeRecordFrom(this.body.next(), timestampDelta, this.lastOffset - this.baseOffset, key, value, header);
  }

  /** Returns the timestamp relative to the batch's. */
  private add(timestamp: Int64, offset: number): Int64 {
    assert(offset > this.lastOffset, 'an offset is not above the previous offset');
    this.baseTimestamp ??= timestamp;
    if (timestamp > this.maxTimestamp) this.maxTimestamp = timestamp;
    this.lastOffset = offset;
    this.records++;
    return subtractInt64(timestamp, this.baseTimestamp);
  }

  build(): Buffer {
    const { compression = 'none', compressionLevel } = this.options;
    const compressed = compress(compression, this.body.toBuffer(), 2, compressionLevel);
    const batch = Buffer.allocUnsafe(BATCH_OVERHEAD + compressed.length);
    compressed.copy(batch, BATCH_OVERHEAD);
    this.writeHeader(batch);
    return batch;
  }

  /** Like {@link build}, but yields periodically for a large batch. */
  *buildInSteps(): Steps<Buffer> {
    if (this.body.length <= AT_ONCE_BYTES) return this.build();
    const { compression: codec = 'none', compressionLevel: level } = this.options;
    const compressed = yield* compressInSteps(this.body.parts(), { codec, magic: 2, level });
    const batch = yield* joinInSteps([Buffer.allocUnsafe(BATCH_OVERHEAD), ...compressed]);
    this.writeHeader(batch);
    return batch;
  }

  private writeHeader(batch: Buffer): void {
    const { options } = this;
    const lastOffset = options.lastOffset ?? this.lastOffset;
    const maxTimestamp = this.records === 0 ? options.maxTimestamp : options.logAppendTimeMs;
    writeInt64(batch, BatchField.baseOffset, this.baseOffset);
    writeInt32(batch, BatchField.length, batch.length - LOG_OVERHEAD);
    writeInt32(batch, BatchField.leaderEpoch, options.leaderEpoch ?? NO_LEADER_EPOCH);
    batch.writeInt8(2, BatchField.magic);
    writeInt16(batch, BatchField.attributes, attributes(options));
    writeInt32(batch, BatchField.lastOffsetDelta, lastOffset - this.baseOffset);
    writeInt64(batch, BatchField.baseTimestamp, this.baseTimestamp ?? NO_TIMESTAMP);
    writeInt64(batch, BatchField.maxTimestamp, maxTimestamp ?? this.maxTimestamp);
    writeBigInt64(batch, BatchField.producerId, options.producerId ?? NO_PRODUCER_ID);
    writeInt16(batch, BatchField.producerEpoch, options.producerEpoch ?? NO_PRODUCER_EPOCH);
    writeInt32(batch, BatchField.baseSequence, options.baseSequence ?? NO_SEQUENCE);
    writeInt32(batch, BatchField.count, this.records);
    new RecordBatch(batch, 0, batch.length, 2).updateCrc();
  }
}

function attributes(options: BatchOptions): number {
  let bits: number = Compression[options.compression ?? 'none'];
  if (options.logAppendTimeMs !== undefined) bits |= TIMESTAMP_TYPE_BIT;
  if (options.transactional === true) bits |= TRANSACTIONAL_BIT;
  if (options.control === true) bits |= CONTROL_BIT;
  if (options.deleteHorizonMs !== undefined) bits |= DELETE_HORIZON_BIT;
  return bits;
}

/** One batch of these records. */
export function buildBatch(drafts: Iterable<RecordDraft>, options: BatchOptions = {}): Buffer {
  const builder = new RecordBatchBuilder(options);
  for (const draft of drafts) builder.append(draft);
  return builder.build();
}
