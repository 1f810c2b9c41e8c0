import { MalformedError } from '../../../base/malformed-error.ts';
import { batchesIn, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { readBatch } from '../../../wire/kafka/records/records.ts';
import { CHECK_REPLICAS } from '../common/damaged-records.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { RawRecord, RecordFactory } from '../consumer/fetch/record-decoder.ts';
import { recordFactory, type SyncRules } from '../consumer/fetch/record-factory.ts';
import type { ConsumerRecord, UnparsablePolicy, UnparsedRecord } from '../consumer/state/consumer-record.ts';
import type { AcknowledgeType } from './acknowledge-type.ts';
import type { Origin, SharePartition } from './share-partition.ts';

interface AcquiredRange {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryCount: number;
}

/** One partition's acquired records from a ShareFetch response. */
export interface AcquiredBatch extends Origin {
  readonly bytes: Buffer;
  readonly ranges: readonly AcquiredRange[];
}

export function isAcquiredIn(ranges: readonly AcquiredRange[], offset: number): boolean {
  return ranges.some(({ firstOffset, lastOffset }) => offset >= firstOffset && offset <= lastOffset);
}

export function offsetsIn(ranges: readonly AcquiredRange[]): Iterable<number> {
  return deliveryCounts(ranges).keys();
}

/** Decodes a delivered record again, without deserializers. */
export function rawRecordAt({ partition, bytes }: AcquiredBatch, offset: number): RawRecord {
  const range = { firstOffset: offset, lastOffset: offset, deliveryCount: 0 };
  const { items } = readAcquiredBy(partition, bytes, [range], { make: (raw) => raw, checkCrcs: false });
  const raw = items.find((item): item is RawRecord => !(item instanceof KafkaError));
  if (raw === undefined) throw new Error(`offset ${offset} is not in the batch that it came from`);
  return raw;
}

/** The decoded records of one partition, with errors in place of those that failed. */
interface Acquired<R> {
  readonly items: (R | KafkaError)[];
  /** Acknowledgements to send immediately: for gaps, and for records that are not delivered. */
  readonly verdicts: Map<number, AcknowledgeType | 'gap'>;
}

export type AcquiredRecords<K, V> = Acquired<ConsumerRecord<K, V>>;

/**
 * Decodes the acquired records from their batches (`ShareCompletedFetch` in 4.3). Offsets without a record
 * (compacted or control records) are gaps. A record that cannot be deserialized is released under the policy
 * `fail` and rejected under `skip`. Records of a corrupt batch are rejected.
 */
export function readAcquired<K, V>(
  partition: SharePartition,
  bytes: Buffer,
  ranges: readonly AcquiredRange[],
  rules: SyncRules<K, V> & { readonly checkCrcs: boolean },
): AcquiredRecords<K, V> {
  const make = recordFactory<K, V>(partition.topic, {
    ...rules,
    onUnparsable: sharePolicy(rules.onUnparsable),
  });
  return readAcquiredBy(partition, bytes, ranges, { make, checkCrcs: rules.checkCrcs });
}

/** Like {@link readAcquired}, with `make` converting each record. It may keep the {@link RawRecord}. */
export function readAcquiredBy<R>(
  partition: SharePartition,
  bytes: Buffer,
  ranges: readonly AcquiredRange[],
  rules: { readonly make: RecordFactory<R>; readonly checkCrcs: boolean },
): Acquired<R> {
  const counts = deliveryCounts(ranges);
  const acquired: Acquired<R> = { items: [], verdicts: new Map() };
  const { items, verdicts } = acquired;
  const { batches, damage } = split(bytes);
  for (const batch of batches) {
    if (batch.isControl) continue;
    const { timestampType, leaderEpoch } = batch;
    try {
      if (rules.checkCrcs) batch.ensureValid();
      for (const record of readBatch(batch)) {
        const deliveryCount = counts.get(record.offset);
        if (deliveryCount === undefined) continue;
        counts.delete(record.offset);
        takeInto(
          acquired,
          { timestampType, leaderEpoch, deliveryCount, ...record, ...partition },
          rules.make,
        );
      }
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      const where = `${partition.topic}-${partition.partition} from offset ${batch.baseOffset} on`;
      items.push(
        new KafkaError(
          'CORRUPT_MESSAGE',
          `${where}: ${error.message}; the records have been rejected; ${CHECK_REPLICAS}`,
          {
            cause: error,
          },
        ),
      );
      for (const offset of counts.keys()) {
        if (offset >= batch.baseOffset && offset <= batch.lastOffset) verdicts.set(offset, 'reject');
      }
    }
  }
  if (damage !== undefined) {
    const text = `${partition.topic}-${partition.partition}: ${damage.message}; the records have been released; ${CHECK_REPLICAS}`;
    items.push(new KafkaError('CORRUPT_MESSAGE', text, { cause: damage }));
  }
  const rest = damage === undefined ? 'gap' : 'release';
  for (const offset of counts.keys()) if (!verdicts.has(offset)) verdicts.set(offset, rest);
  return acquired;
}

/** Converts one record, and adds the result, an acknowledgement, or an error with an acknowledgement. */
export function takeInto<R>({ items, verdicts }: Acquired<R>, raw: RawRecord, make: RecordFactory<R>): void {
  try {
    const created = make(raw);
    if (created === undefined) verdicts.set(raw.offset, 'reject');
    else items.push(created);
  } catch (cause) {
    const text = 'onUnparsable has thrown, and the record has been released';
    items.push(cause instanceof KafkaError ? cause : new KafkaError('SERIALIZATION', text, { cause }));
    verdicts.set(raw.offset, 'release');
  }
}

export function sharePolicy(policy: UnparsablePolicy): UnparsablePolicy {
  return (record) => actionFor(record, policy);
}

/** Splits the bytes into batches, stopping at the first malformed one. */
function split(bytes: Buffer): { batches: RecordBatch[]; damage: MalformedError | undefined } {
  const batches: RecordBatch[] = [];
  try {
    for (const batch of batchesIn(bytes)) batches.push(batch);
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    return { batches, damage: error };
  }
  const isCutOff = batches.length === 0 && bytes.length > 0;
  return { batches, damage: isCutOff ? new MalformedError('the response has no complete batch') : undefined };
}

/** The delivery count of each acquired offset. */
function deliveryCounts(ranges: readonly AcquiredRange[]): Map<number, number> {
  const counts = new Map<number, number>();
  for (const { firstOffset, lastOffset, deliveryCount } of ranges) {
    for (let offset = firstOffset; offset <= lastOffset; offset++) counts.set(offset, deliveryCount);
  }
  return counts;
}

/** Applies the policy. `fail` does not block the partition: the record is released and redelivered. */
function actionFor(record: UnparsedRecord, policy: UnparsablePolicy): 'skip' | 'raw' {
  const action = typeof policy === 'function' ? policy(record) : policy;
  if (action !== 'fail') return action;
  const { topic, partition, offset, part, error } = record;
  throw new KafkaError(
    'SERIALIZATION',
    `the ${part} of ${topic}-${partition} at offset ${offset} does not parse, and the record has been released; set onUnparsable`,
    { cause: error.cause },
  );
}
