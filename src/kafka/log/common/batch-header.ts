import type { Int64 } from '../../../base/int64.ts';
import {
  CONTROL_BIT,
  incrementSequence,
  type Magic,
  NO_SEQUENCE,
  type RecordBatch,
  TRANSACTIONAL_BIT,
} from '../../../wire/kafka/records/batch.ts';
import { type EndTransactionMarker, readEndTransactionMarker } from '../../../wire/kafka/records/control.ts';
import { readBatch } from '../../../wire/kafka/records/records.ts';

interface Marker extends EndTransactionMarker {
  readonly timestamp: Int64;
}

/** The fields of a batch that an append needs, decoded once. {@link RecordBatch} decodes a field on every access. */
export interface BatchHeader {
  readonly magic: Magic;
  readonly sizeInBytes: number;
  readonly baseOffset: number;
  readonly lastOffset: number;
  readonly leaderEpoch: number;
  readonly maxTimestamp: Int64;
  readonly hasProducerId: boolean;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly lastSequence: number;
  readonly isTransactional: boolean;
  readonly isControl: boolean;
  /** Set if the batch is a producer's commit or abort marker. */
  readonly marker: Marker | undefined;
}

/** Throws MalformedError for an unreadable marker. */
export function headerOf(batch: RecordBatch): BatchHeader {
  const { magic, baseOffset, lastOffsetDelta, baseSequence, hasProducerId } = batch;
  const attributes = magic === 2 ? batch.attributes : 0;
  const isControl = (attributes & CONTROL_BIT) !== 0;
  return {
    magic,
    sizeInBytes: batch.sizeInBytes,
    baseOffset,
    lastOffset: baseOffset + lastOffsetDelta,
    leaderEpoch: batch.leaderEpoch,
    maxTimestamp: batch.maxTimestamp,
    hasProducerId,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence,
    lastSequence:
      baseSequence === NO_SEQUENCE ? NO_SEQUENCE : incrementSequence(baseSequence, lastOffsetDelta),
    isTransactional: (attributes & TRANSACTIONAL_BIT) !== 0,
    isControl,
    marker: isControl && hasProducerId ? markerOf(batch) : undefined,
  };
}

/** The cleaner may have removed the marker and left an empty batch. Other control records end no transaction. */
function markerOf(batch: RecordBatch): Marker | undefined {
  for (const record of readBatch(batch)) {
    const marker = readEndTransactionMarker(record);
    return marker && { timestamp: record.timestamp, ...marker };
  }
  return undefined;
}
