import { MalformedError } from '../../base/malformed-error.ts';
import type { Log } from '../../env/log.ts';
import { batchesIn, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import { readEndTransactionMarker } from '../../wire/kafka/records/control.ts';
import type { LogRecord } from '../../wire/kafka/records/record.ts';
import { firstOffset, readBatch } from '../../wire/kafka/records/records.ts';
import type { CoordinatorCodec, CoordinatorShard } from './shard.ts';

/** The shard and codec that a replay uses. */
export interface ReplayTarget<R> {
  readonly partition: number;
  readonly shard: Pick<CoordinatorShard<R, unknown>, 'replay' | 'replayEndTransaction'>;
  readonly codec: CoordinatorCodec<R>;
  readonly log: Log;
  /** Called after each batch with the offset at which an interrupted replay resumes. */
  readonly onReplayed?: (nextOffset: number) => void;
}

const REPLAY_US = 8;
/** The first records take longer, because V8 has not yet optimized the code that reads them. */
const WARM_UP_REPLAY_US = 48;
const WARM_UP_RECORDS = 30_000;
const RECORDS_PER_STEP = 32;

/** Estimates the time that one coordinator's replays take. */
export class ReplayCost {
  private replayed = 0;

  /** Returns the microseconds for the next `records` records. Each batch counts as one extra record. */
  next(records: number): number {
    this.replayed += records;
    return records * (this.replayed <= WARM_UP_RECORDS ? WARM_UP_REPLAY_US : REPLAY_US);
  }
}

/**
 * Replays whole batches into a shard, in steps for a {@link TimeSlicer}. Returns the offset after the last
 * batch, or undefined if there is none. Throws on a bad checksum or framing, because later data cannot be
 * trusted. Logs and skips a record that is malformed or of an unknown type (left by a rolled-back upgrade).
 */
export function* replayBatches<R>(
  buffer: Buffer,
  target: ReplayTarget<R>,
  cost: ReplayCost = new ReplayCost(),
): Generator<number, number | undefined> {
  let nextOffset: number | undefined;
  for (const batch of batchesIn(buffer)) {
    batch.ensureValid();
    if (batch.isControl) replayControl(batch, target);
    else yield* replayRecords(batch, target, cost);
    nextOffset = batch.nextOffset;
    target.onReplayed?.(nextOffset);
  }
  return nextOffset;
}

function replayControl<R>(batch: RecordBatch, target: ReplayTarget<R>): void {
  for (const record of readBatch(batch)) {
    const marker = readEndTransactionMarker(record);
    if (marker !== undefined) target.shard.replayEndTransaction(batch.producerId, marker.type === 'COMMIT');
  }
}

function* replayRecords<R>(
  batch: RecordBatch,
  target: ReplayTarget<R>,
  cost: ReplayCost,
): Generator<number, void> {
  const position = {
    baseOffset: firstOffset(batch),
    producerId: batch.isTransactional ? batch.producerId : undefined,
  };
  let records = 1;
  for (const stored of readBatch(batch)) {
    const record = decode(stored, target);
    if (record !== undefined) target.shard.replay(record, position);
    if (++records < RECORDS_PER_STEP) continue;
    yield cost.next(records);
    records = 0;
  }
  yield cost.next(records);
}

function decode<R>(
  { key, value, headers, offset }: LogRecord,
  { codec, log, partition }: ReplayTarget<R>,
): R | undefined {
  if (key === null) {
    log.error('skipping a record without a key', { partition, offset });
    return undefined;
  }
  try {
    const record = codec.decode(key, value, headers);
    if (record === undefined) log.warn('skipping a record of an unknown type', { partition, offset });
    return record;
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    log.error('skipping a record that cannot be read', { partition, offset, error: error.message });
    return undefined;
  }
}
