import type { Steps } from '../../../base/steps.ts';
import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { RECOMPRESSED_BYTES_PER_US } from '../../../wire/kafka/records/compression-steps.ts';
import { bodyInSteps, RecordTally } from '../../../wire/kafka/records/read-in-steps.ts';
import { RecordScanner } from '../../../wire/kafka/records/record-scanner.ts';
import { rawBody } from '../../../wire/kafka/records/records.ts';

/**
 * Returns the decompressed body of a magic 2 batch. Small batches are charged to the time slice too, because
 * one read can return thousands of them.
 */
export function* bodyOf(batch: RecordBatch): Steps<Buffer> {
  if (!batch.isCompressed) return rawBody(batch);
  const body = yield* bodyInSteps(batch);
  yield body.length / RECOMPRESSED_BYTES_PER_US;
  return body;
}

/**
 * Visits records until the visitor returns false. Returns true if it never did. In a body that was scanned before,
 * the records that have a 0 in `selected` can be skipped.
 */
export function* everyRecord(
  body: Buffer,
  count: number,
  visit: (record: RecordScanner, index: number) => boolean,
  selected?: Uint8Array,
): Steps<boolean> {
  const scanner = new RecordScanner(body, count);
  const tally = new RecordTally();
  for (let index = 0; index < count; index++) {
    const from = scanner.position;
    if (selected !== undefined && selected[index] === 0) scanner.skipRecord();
    else if (scanner.next() && !visit(scanner, index)) return false;
    if (tally.add(scanner.position - from)) yield tally.take();
  }
  return true;
}
