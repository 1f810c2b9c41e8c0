// A left or outer join of two streams over plain lists. See streams-models.ts.
import { type Params, pair, type Text, type TraceInput } from './streams-format.ts';
import { byBytes } from './streams-window-models.ts';

interface Seen {
  readonly isLeft: boolean;
  readonly key: string;
  readonly value: string;
  readonly ts: number;
}

/** The records of one side with equal keys and timestamps that wait for a match. No values means a deletion. */
export interface WaitingEntry extends Omit<Seen, 'value'> {
  readonly values: readonly string[];
}

export interface JoinChanges {
  readonly results: { readonly key: Text; readonly value: string; readonly ts: number }[];
  readonly entries: WaitingEntry[];
}

/**
 * An unmatched record is reported once its window and grace period have passed. With `faulty`, one that arrives after
 * its window but within the grace period is reported at once.
 */
export function joinModel(
  { before, after, grace }: Params,
  isOuter: boolean,
  faulty: boolean,
): (input: TraceInput) => JoinChanges {
  const seen: Seen[] = [];
  const newest = new Map<boolean, number>();
  let waiting: WaitingEntry[] = [];
  let now = -1;
  /** The timestamp whose window must close before Kafka Streams next looks at the waiting records. */
  let scanTime = Infinity;
  const endOf = (isLeft: boolean, ts: number): number => ts + (isLeft ? after : before);
  const isClosed = (isLeft: boolean, ts: number): boolean => endOf(isLeft, ts) + grace < now;

  return ({ topic, key, value, ts }) => {
    const isLeft = topic === 'a';
    const changes: JoinChanges = { results: [], entries: [] };
    const report = (one: Omit<Seen, 'key'> & { key: Text }, other: Text, at: number): void => {
      const joined = one.isLeft ? pair(one.value, other) : pair(other, one.value);
      changes.results.push({ key: one.key, value: joined, ts: at });
    };
    const remove = (entry: WaitingEntry): void => {
      waiting = waiting.filter((one) => one !== entry);
      changes.entries.push({ ...entry, values: [] });
    };
    const find = (one: Omit<Seen, 'value'>): WaitingEntry | undefined =>
      waiting.find((entry) => entry.isLeft === one.isLeft && entry.key === one.key && entry.ts === one.ts);
    const scan = (): void => {
      const open = new Set<boolean>();
      scanTime = Infinity;
      for (const entry of waiting.toSorted(
        (x, y) => x.ts - y.ts || Number(x.isLeft) - Number(y.isLeft) || byBytes(x.key, y.key),
      )) {
        for (const one of entry.values) {
          scanTime = entry.ts;
          if (open.size === 2) return;
          if (isClosed(entry.isLeft, entry.ts)) report({ ...entry, value: one }, null, entry.ts);
          else open.add(entry.isLeft);
        }
        if (isClosed(entry.isLeft, entry.ts)) remove(entry);
      }
    };

    now = Math.max(now, ts);
    if (value === null) return changes;
    const reportsUnmatched = isLeft || isOuter;
    if (key === null) {
      if (reportsUnmatched) report({ isLeft, key, value, ts }, null, ts);
      return changes;
    }
    if (ts === now && isClosed(isLeft, scanTime)) scan();
    const record = { isLeft, key, value, ts };
    const oldestKept = (newest.get(!isLeft) ?? -1) - Math.max(1, before + after + grace) + 1;
    const matches = seen
      .filter((one) => one.isLeft !== isLeft && one.key === key && one.ts >= oldestKept)
      .filter((one) => one.ts <= endOf(isLeft, ts) && ts <= endOf(one.isLeft, one.ts))
      .sort((x, y) => x.ts - y.ts);
    seen.push(record);
    newest.set(isLeft, Math.max(newest.get(isLeft) ?? -1, ts));
    for (const match of matches) {
      const entry = find(match);
      if (entry !== undefined) remove(entry);
      report(record, match.value, Math.max(ts, match.ts));
    }
    if (matches.length > 0 || !reportsUnmatched) return changes;
    if (faulty ? endOf(isLeft, ts) < now : isClosed(isLeft, ts)) report(record, null, ts);
    else {
      const earlier = find(record);
      const entry = { isLeft, key, ts, values: [...(earlier?.values ?? []), value] };
      waiting = [...waiting.filter((one) => one !== earlier), entry];
      changes.entries.push(entry);
      scanTime = Math.min(scanTime, ts);
    }
    return changes;
  };
}
