import { pause } from '../../../../base/pause.ts';
import type { StoredRecord } from '../../../../clients/kafka/consumer/record-json.ts';
import { KafkaError } from '../../../../clients/kafka/kafka-error.ts';
import type { Cursor, ShownRecord, TailStep } from '../../../api/records.ts';
import { type Reading, reportOf } from './reading.ts';
import { cursorOf, givenCursor, type Lane, lanesAt, scan } from './scan.ts';
import { IN_LIST, shownRecord } from './shown-record.ts';

const STEP_MS = 250;
const RECORDS_IN_STEP = 100;
const DESCRIBE_EVERY_MS = 5000;
/** A broker that has died stays the leader until its session has run out. */
const BEARS_FAILURES_MS = 60_000;

/** Reads every record that comes, so that the count is exact, and hands on as many as a page can show. */
export async function* tail(reading: Reading, after: Cursor | undefined): AsyncGenerator<TailStep> {
  const { log, filter, schemas } = reading;
  const { clock, timers } = log.env;
  let cursor = after ?? cursorOf(await lanesAt(log, 'newest'), givenCursor(log, 'newest'));
  let newest: ShownRecord[] = [];
  let matched = 0;
  let toldAtMs = clock.monotonicMs();
  let describedAtMs = toldAtMs;

  const step = (lanes: readonly Lane[]): TailStep => {
    const [records, skipped] = [newest, matched - newest.length];
    [newest, matched, toldAtMs, cursor] = [[], 0, clock.monotonicMs(), cursorOf(lanes, cursor)];
    return { records, skipped, cursor, ...reportOf(reading, lanes) };
  };

  const take = async (records: readonly StoredRecord[]): Promise<void> => {
    const matches = await filter.pick(records);
    matched += matches.length;
    const all = [...newest, ...matches.slice(-RECORDS_IN_STEP)].sort((a, b) => a.timestamp - b.timestamp);
    newest = [];
    for (const one of all.slice(-RECORDS_IN_STEP))
      newest.push('isCut' in one ? one : await shownRecord(one, schemas, IN_LIST));
  };

  yield step([]);
  for (let failsSinceMs: number | undefined; ; ) {
    let lanes: Lane[] = [];
    try {
      lanes = await lanesAt(log, { after: cursor });
      for await (const { records } of scan(log, lanes)) {
        await take(records);
        if (clock.monotonicMs() - toldAtMs >= 2 * STEP_MS) yield step(lanes);
      }
      failsSinceMs = undefined;
    } catch (error) {
      failsSinceMs ??= clock.monotonicMs();
      const mayPass = error instanceof KafkaError && error.retriable;
      if (!mayPass || clock.monotonicMs() - failsSinceMs > BEARS_FAILURES_MS) throw error;
    }
    yield step(lanes);
    await pause(timers, STEP_MS, log.signal);
    if (failsSinceMs === undefined && clock.monotonicMs() - describedAtMs < DESCRIBE_EVERY_MS) continue;
    await log.describe();
    describedAtMs = clock.monotonicMs();
  }
}
