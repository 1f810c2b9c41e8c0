import { MalformedError } from '../../../base/malformed-error.ts';
import { batchesIn, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { readBatch } from '../../../wire/kafka/records/records.ts';
import { CHECK_REPLICAS } from '../common/damaged-records.ts';
import { KafkaError } from '../common/kafka-error.ts';
import { timestampFields } from '../common/timestamp-fields.ts';
import { AbortedTransactions } from '../consumer/fetch/aborted-transactions.ts';
import type { StoredRecord } from '../consumer/record-json.ts';
import type { Fetched, TopicLog } from './topic-log.ts';

const PARTITIONS_AT_ONCE = 256;
const FIRST_FETCH_BYTES = 64 * 1024;
const USUAL_FETCH_BYTES = 1024 * 1024;
const MAX_FETCH_BYTES = 8 * 1024 * 1024;
const FIRST_SPAN = 64;
const SLICE_RECORDS = 1000;
const SLICE_BYTES = 1024 * 1024;
/** Limits the records buffered for a backward scan. A compressed batch can hold millions. */
const MAX_REVERSED = 20_000;

/** The progress of a scan through one partition. */
export interface PartitionScan {
  readonly partition: number;
  start: number;
  end: number;
  /** The boundary between the offsets already returned and the rest. */
  position: number;
}

export interface Slice {
  readonly lane: PartitionScan;
  /** In scan order. Empty if the slice covered only markers, aborted records or a gap. */
  readonly records: readonly StoredRecord[];
}

interface Reader {
  readonly lane: PartitionScan;
  maxBytes: number;
  /** How many offsets before the position a backward step starts. Brokers can only read forward. */
  span: number;
  hasStepped: boolean;
}

export function offsetsLeft({ start, end, position }: PartitionScan, isBackwards: boolean): number {
  return Math.max(0, isBackwards ? position - start : end - position);
}

/**
 * Scans the partitions round-robin to their ends, while `isWanted` returns true for them. Holds one fetch
 * response and one decompressed batch at a time, and yields to the event loop after each slice.
 */
export async function* scan(
  log: TopicLog,
  lanes: readonly PartitionScan[],
  isBackwards = false,
  isWanted: (lane: PartitionScan) => boolean = () => true,
): AsyncGenerator<Slice> {
  const shouldContinue = ({ lane }: Reader) => offsetsLeft(lane, isBackwards) > 0 && isWanted(lane);
  let waiting = lanes
    .map((lane) => ({ lane, maxBytes: FIRST_FETCH_BYTES, span: FIRST_SPAN, hasStepped: false }))
    .filter(shouldContinue);
  while (waiting.length > 0) {
    const turn = waiting.splice(0, PARTITIONS_AT_ONCE);
    const responses = await log.fetch(
      turn.map((reader) => ({
        partition: reader.lane.partition,
        offset: fetchOffset(reader, isBackwards),
        maxBytes: reader.maxBytes,
      })),
    );
    const [unserved, served]: [Reader[], Reader[]] = [[], []];
    for (const reader of turn) {
      const { lane } = reader;
      const { position } = lane;
      const response = responses.get(lane.partition);
      if (!shouldContinue(reader)) continue;
      for (const records of response === undefined ? [] : step(log.topic, reader, response, isBackwards)) {
        yield { lane, records: log.redact === undefined ? records : records.map(log.redact) };
        await new Promise<void>((resolve) => log.env.timers.soon(resolve));
        log.signal.throwIfAborted();
        if (!shouldContinue(reader)) break;
      }
      (lane.position === position ? unserved : served).push(reader);
    }
    waiting = [...unserved, ...waiting, ...served].filter(shouldContinue);
  }
}

function fetchOffset({ lane, span }: Reader, isBackwards: boolean): number {
  return isBackwards ? Math.max(lane.start, lane.position - span) : lane.position;
}

/** Yields slices and advances the partition's position with each. */
function* step(
  topic: string,
  reader: Reader,
  response: Fetched,
  isBackwards: boolean,
): Generator<StoredRecord[]> {
  const { lane } = reader;
  try {
    const range = rangeOf(reader, response, isBackwards);
    if (range === undefined) return;
    let slice: StoredRecord[] = [];
    let bytes = 0;
    for (const batch of isBackwards ? range.batches.reverse() : range.batches) {
      const records = recordsOf(topic, lane.partition, batch, range);
      const last = isBackwards ? lastOf(records) : undefined;
      for (const record of last?.records.toReversed() ?? records) {
        slice.push(record);
        bytes += sizeOf(record);
        if (slice.length < SLICE_RECORDS && bytes < SLICE_BYTES) continue;
        lane.position = isBackwards ? record.offset : record.offset + 1;
        yield slice;
        [slice, bytes] = [[], 0];
      }
      if (last?.cutAt === undefined) continue;
      lane.position = last.cutAt;
      return yield slice;
    }
    lane.position = isBackwards ? range.low : range.high;
    yield slice;
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
    const where = `${topic}-${lane.partition} near offset ${lane.position}`;
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `${where}: ${error.message}: ${CHECK_REPLICAS}. To see the records after it, start at a later offset`,
    );
  }
}

/**
 * Returns the last records that fit the buffer limit. Those before offset `cutAt` are left for the next step.
 */
function lastOf(all: Iterable<StoredRecord>): { records: StoredRecord[]; cutAt: number | undefined } {
  const records: StoredRecord[] = [];
  let isCut = false;
  for (const record of all) {
    if (records.push(record) < 2 * MAX_REVERSED) continue;
    records.splice(0, MAX_REVERSED);
    isCut = true;
  }
  return { records, cutAt: isCut ? records[0]?.offset : undefined };
}

interface Range {
  readonly low: number;
  readonly high: number;
  /** Excludes transaction markers and aborted batches. */
  readonly batches: RecordBatch[];
}

/**
 * Returns the offset range next to the position that a response fully covers, or undefined if another fetch
 * is needed. Also sizes the next fetch.
 */
function rangeOf(reader: Reader, response: Fetched, isBackwards: boolean): Range | undefined {
  const { lane, maxBytes } = reader;
  const from = fetchOffset(reader, isBackwards);
  const bound = isBackwards ? lane.position : lane.end;
  const all = 'bytes' in response ? [...batchesIn(response.bytes)] : [];
  // Brokers return at least one whole batch, or nothing.
  if (all.length === 0 && 'bytes' in response && response.bytes.length > 0)
    throw new MalformedError('the response has no complete batch');
  const reached = 'bytes' in response ? (all.at(-1)?.nextOffset ?? from) : response.emptyUntil;
  const most = reached > from ? Math.max(maxBytes, USUAL_FETCH_BYTES) : MAX_FETCH_BYTES;
  reader.maxBytes = Math.min(most, 4 * maxBytes);
  if (reached <= from) return undefined;
  if (isBackwards && reached < bound) {
    reader.span = Math.min(bound - reached, reached - from);
    return undefined;
  }
  const inside = all.filter((_, at) => (all[at - 1]?.nextOffset ?? from) < bound);
  const aborted = new AbortedTransactions('bytes' in response ? response.aborted : []);
  const batches = inside.filter((batch) => !aborted.covers(batch));
  if (!isBackwards) return { low: from, high: Math.min(bound, reached), batches };
  // The first step may be the only one needed. Later steps take whole batches, to avoid decompressing a batch
  // repeatedly.
  const low = reader.hasStepped ? Math.max(lane.start, Math.min(from, all[0]?.baseOffset ?? from)) : from;
  const growth = Math.min(4, (0.75 * reader.maxBytes) / (inside.at(-1)?.end ?? 1));
  reader.span = Math.ceil((bound - low) * growth);
  reader.hasStepped = true;
  return { low, high: bound, batches };
}

function* recordsOf(topic: string, partition: number, batch: RecordBatch, { low, high }: Range) {
  batch.ensureValid();
  const { timestampType } = batch;
  for (const { offset, timestamp, key, value, headers } of readBatch(batch)) {
    if (offset >= high) return;
    if (offset >= low)
      yield { topic, partition, offset, timestampType, key, value, headers, ...timestampFields(timestamp) };
  }
}

export function sizeOf({ key, value, headers }: StoredRecord): number {
  let size = (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers) size += Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  return size;
}
