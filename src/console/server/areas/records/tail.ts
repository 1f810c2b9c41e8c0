import { pause } from '../../../../base/pause.ts';
import type { StoredRecord } from '../../../../clients/kafka/consumer/record-json.ts';
import { type PartitionScan, scan } from '../../../../clients/kafka/scan/scan.ts';
import type { Cursor, ShownRecord, TailStep } from '../../../api/records.ts';
import { cursorOf, givenCursor, partitionScansAt } from './origins.ts';
import { type Reading, reportOf } from './reading.ts';
import { IN_LIST, shownRecord } from './shown-record.ts';

const STEP_MS = 250;
const RECORDS_IN_STEP = 100;
const DESCRIBE_EVERY_MS = 5000;
const DESCRIBE_LEADERLESS_EVERY_MS = 500;

/** Reads every new record, so that counts are exact, but yields only as many as a page can show. */
export async function* tail(reading: Reading, after: Cursor | undefined): AsyncGenerator<TailStep> {
  const { log, filter, schemas } = reading;
  const { clock, timers } = log.env;
  log.follow();
  let cursor = after ?? cursorOf(await partitionScansAt(log, 'newest'), givenCursor(log, 'newest'));
  let newest: ShownRecord[] = [];
  let matched = 0;
  let reportedAtMs = clock.monotonicMs();
  let describedAtMs = reportedAtMs;

  const step = (lanes: readonly PartitionScan[]): TailStep => {
    const [records, skipped] = [newest, matched - newest.length];
    [newest, matched, reportedAtMs, cursor] = [[], 0, clock.monotonicMs(), cursorOf(lanes, cursor)];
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
  for (;;) {
    const lanes = await partitionScansAt(log, { after: cursor });
    for await (const { records } of scan(
      log,
      lanes,
      false,
      ({ partition }) => !log.leaderless.includes(partition),
    )) {
      await take(records);
      if (clock.monotonicMs() - reportedAtMs >= 2 * STEP_MS) yield step(lanes);
    }
    yield step(lanes);
    await pause(timers, STEP_MS, log.signal);
    const everyMs = log.leaderless.length > 0 ? DESCRIBE_LEADERLESS_EVERY_MS : DESCRIBE_EVERY_MS;
    if (clock.monotonicMs() - describedAtMs < everyMs) continue;
    await log.describe();
    describedAtMs = clock.monotonicMs();
  }
}
