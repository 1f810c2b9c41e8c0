import type { LogReadResult, ReadIsolation } from '../../../src/kafka/log/common/log-types.ts';
import { batchesIn, type RecordBatch } from '../../../src/wire/kafka/records/batch.ts';
import type { LogRecord } from '../../../src/wire/kafka/records/record.ts';
import { readBatch } from '../../../src/wire/kafka/records/records.ts';

export interface ExpectedRecord {
  offset: number;
  timestamp: number;
  timestampType: string;
  leaderEpoch?: number;
  keyHex: string | null;
  valueHex: string | null;
  headers?: { key: string; valueHex: string | null }[];
}

export interface ReadRecord {
  batch: RecordBatch;
  record: LogRecord;
}

/** What is read of a log, here or from a broker. */
export type ReadResult = Pick<LogReadResult, 'bytes' | 'chunks' | 'abortedTransactions'>;

export type Reader = (startOffset: number, isolation: ReadIsolation) => ReadResult | Promise<ReadResult>;

/** The first batch that failed its checksum, once there was one. */
export interface Damage {
  batch?: RecordBatch;
}

/** Reads up to the first damaged batch, as a consumer that checks them. */
export function untilDamage(read: Reader, damage: Damage): Reader {
  return async (startOffset, isolation) => {
    const { chunks, abortedTransactions } = await read(startOffset, isolation);
    const batches = chunks.flatMap((chunk) => [...batchesIn(chunk)]);
    const bad = batches.find((batch) => !batch.isValid());
    if (bad !== undefined) damage.batch = bad;
    const sound = batches.slice(0, bad && batches.indexOf(bad)).map((batch) => batch.bytes());
    const bytes = sound.reduce((sum, batch) => sum + batch.length, 0);
    return { bytes, chunks: sound, abortedTransactions };
  };
}

/** Reads a log from an offset as a consumer does, skipping control batches and, if asked, aborted ones. */
export async function readAll(
  startOffset: number,
  isolation: ReadIsolation,
  read: Reader,
): Promise<ReadRecord[]> {
  const records: ReadRecord[] = [];
  let next = startOffset;
  for (;;) {
    const result = await read(next, isolation);
    if (result.bytes === 0) return records;
    const aborted = [...(result.abortedTransactions ?? [])];
    const open = new Set<bigint>();
    for (const batch of result.chunks.flatMap((chunk) => [...batchesIn(chunk)])) {
      for (const each of aborted.filter(({ firstOffset }) => firstOffset <= batch.lastOffset)) {
        open.add(each.producerId);
        aborted.splice(aborted.indexOf(each), 1);
      }
      const isAborted = batch.isTransactional && open.has(batch.producerId);
      if (batch.isControl) open.delete(batch.producerId);
      else if (!isAborted) {
        for (const record of readBatch(batch)) if (record.offset >= next) records.push({ batch, record });
      }
      next = batch.nextOffset;
    }
  }
}

export function describeRecord({ batch, record }: ReadRecord): ExpectedRecord {
  const hex = (bytes: Buffer | null) => bytes?.toString('hex') ?? null;
  return {
    offset: record.offset,
    timestamp: Number(record.timestamp),
    timestampType: batch.timestampType,
    ...(batch.leaderEpoch < 0 ? {} : { leaderEpoch: batch.leaderEpoch }),
    keyHex: hex(record.key),
    valueHex: hex(record.value),
    ...(record.headers.length === 0
      ? {}
      : { headers: record.headers.map(({ key, value }) => ({ key, valueHex: hex(value) })) }),
  };
}

/** As describeRecord gives it: without what is absent. */
export function normalize(record: ExpectedRecord): ExpectedRecord {
  const { headers = [], leaderEpoch = -1, timestampType, ...rest } = record;
  return {
    ...rest,
    timestampType,
    ...(leaderEpoch < 0 ? {} : { leaderEpoch }),
    ...(headers.length === 0 ? {} : { headers }),
  };
}
