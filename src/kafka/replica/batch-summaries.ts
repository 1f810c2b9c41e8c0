import { addInt64 } from '../../base/int64.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { batchesOf, NO_TIMESTAMP, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import { isJavaReadable } from '../../wire/kafka/records/java-readable.ts';
import { RecordScanner } from '../../wire/kafka/records/record-scanner.ts';
import { rawBody } from '../../wire/kafka/records/records.ts';
import { smallBody } from '../../wire/kafka/records/scan-records.ts';

/**
 * What validation needs to know about well-formed records with consecutive offsets. It does not depend on the
 * topic's settings or the time, which may change while another thread computes it.
 */
export interface BatchSummary {
  /** Both ignore records without a timestamp, and are {@link NO_TIMESTAMP} if no record has one. */
  readonly minTimestamp: number;
  readonly maxTimestamp: number;
  readonly hasAllKeys: boolean;
}

/** Numbers per summary. Objects would take longer to pass between threads. */
const FIELDS = 3;
/** Limits how long a job of highly compressed batches delays the jobs behind it. */
const MAX_JOB_BODY_BYTES = 16 * 1024 * 1024;
/** Assumed for a batch without a summary, since it is unknown how much was decompressed. */
const UNKNOWN_BODY_BYTES = 2 * 1024 * 1024;

/**
 * Decompresses and scans consecutive magic 2 batches, for {@link summaryAt}. A batch that is large, malformed or
 * unusual gets no summary, so the main thread validates it and reports all errors.
 */
export function summarizeBatches(input: Uint8Array): Float64Array {
  const batches = batchesOf(Buffer.from(input.buffer, input.byteOffset, input.length));
  const summaries = new Float64Array(batches.length * FIELDS).fill(Number.NaN);
  let bodyBytes = 0;
  for (const [index, batch] of batches.entries()) {
    if (bodyBytes >= MAX_JOB_BODY_BYTES) break;
    try {
      const body = smallBody(batch);
      if (body !== undefined) summaries.set(summarize(batch, body), index * FIELDS);
      bodyBytes += body?.length ?? UNKNOWN_BODY_BYTES;
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      bodyBytes += UNKNOWN_BODY_BYTES;
    }
  }
  return summaries;
}

export function summaryAt(summaries: Float64Array, index: number): BatchSummary | undefined {
  const at = index * FIELDS;
  const minTimestamp = summaries[at] ?? Number.NaN;
  if (Number.isNaN(minTimestamp)) return undefined;
  return {
    minTimestamp,
    maxTimestamp: summaries[at + 1] ?? NO_TIMESTAMP,
    hasAllKeys: summaries[at + 2] === 1,
  };
}

/** Returns the summary's fields, or none. */
function summarize(batch: RecordBatch, body: Buffer): number[] {
  if (batch.timestampType === 'LogAppendTime') return [];
  const { baseTimestamp } = batch;
  const scanner = new RecordScanner(body, batch.count ?? 0);
  let minTimestamp = Number.POSITIVE_INFINITY;
  let maxTimestamp: number = NO_TIMESTAMP;
  let hasAllKeys = true;
  for (let index = 0; scanner.next(); index++) {
    const timestamp = addInt64(baseTimestamp, scanner.timestampDelta);
    if (scanner.offsetDelta !== index || typeof timestamp !== 'number' || timestamp < NO_TIMESTAMP) return [];
    if (timestamp !== NO_TIMESTAMP) minTimestamp = Math.min(minTimestamp, timestamp);
    maxTimestamp = Math.max(maxTimestamp, timestamp);
    hasAllKeys &&= scanner.hasKey;
  }
  if (body.length === 0 || !isJavaReadable(batch.compression, rawBody(batch), body)) return [];
  return [Math.min(minTimestamp, maxTimestamp), maxTimestamp, Number(hasAllKeys)];
}
