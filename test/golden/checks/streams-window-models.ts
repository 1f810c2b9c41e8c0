// Windowed aggregations over plain lists. See streams-models.ts.
import { bytesOf, type Params, type Text, type TraceInput } from './streams-format.ts';

export type Aggregate = string | number;

export interface Fold {
  readonly initial: Aggregate;
  add(aggregate: Aggregate, input: TraceInput): Aggregate;
}

export interface WindowRow {
  readonly key: string;
  readonly window: readonly [number, number];
  readonly value: Aggregate;
  readonly ts: number;
}

/** What one record changes. */
export interface WindowChanges {
  readonly updated: readonly WindowRow[];
  readonly closed: readonly WindowRow[];
}

const NO_CHANGES: WindowChanges = { updated: [], closed: [] };

export function byBytes(first: Text, second: Text): number {
  return Buffer.compare(bytesOf(first ?? ''), bytesOf(second ?? ''));
}

function inClosingOrder(rows: readonly WindowRow[]): WindowRow[] {
  return rows.toSorted(
    (x, y) => x.window[1] - y.window[1] || x.window[0] - y.window[0] || byBytes(x.key, y.key),
  );
}

/** With `faulty`, a window is lost once its start is more than the retention before the newest start. */
export function hoppingModel(
  params: Params,
  fold: Fold,
  faulty: boolean,
): (input: TraceInput) => WindowChanges {
  const { size, advance = size, grace } = params;
  const rows = new Map<string, WindowRow>();
  const emitted = new Set<WindowRow>();
  // Each input of a cogroup has its own stream time.
  const times = new Map<string, number>();
  let newest = -1;
  return (input) => {
    const { topic, key, ts } = input;
    if (key === null) return NO_CHANGES;
    const now = Math.max(times.get(topic) ?? -1, ts);
    times.set(topic, now);
    const updated: WindowRow[] = [];
    for (
      let start = Math.floor(Math.max(0, ts - size + advance) / advance) * advance;
      start <= ts;
      start += advance
    ) {
      if (start + size <= now - grace) continue;
      const old = faulty && start <= newest - size - grace ? undefined : rows.get(`${start} ${key}`);
      const value = fold.add(old?.value ?? fold.initial, input);
      const row: WindowRow = { key, window: [start, start + size], value, ts: Math.max(ts, old?.ts ?? 0) };
      rows.set(`${start} ${key}`, row);
      updated.push(row);
      newest = Math.max(newest, start);
    }
    const closed = [...rows.values()].filter((row) => row.window[1] <= now - grace && !emitted.has(row));
    for (const row of closed) emitted.add(row);
    return {
      updated,
      closed: inClosingOrder(closed.filter((row) => !faulty || row.window[0] >= newest - size - grace)),
    };
  };
}

export interface SessionChanges extends WindowChanges {
  /** The sessions that the updated one has replaced. */
  readonly merged: readonly WindowRow[];
}

/**
 * Records that are at most the gap apart share a session. With `faulty`, a session is not extended in its last
 * millisecond, and it expires with its store's segment.
 */
export function sessionModel(
  { gap, grace }: Params,
  fold: Fold,
  merge: (first: Aggregate, second: Aggregate) => Aggregate,
  faulty: boolean,
): (input: TraceInput) => SessionChanges {
  const segment = (time: number): number =>
    Math.floor(time / Math.max(Math.floor((gap + grace) / 2), 60_000));
  let rows: WindowRow[] = [];
  let now = -1;
  let newest = -1;
  return (input) => {
    const { key, ts } = input;
    if (key === null) return { ...NO_CHANGES, merged: [] };
    now = Math.max(now, ts);
    const closeTime = now - grace - gap;
    const near = inClosingOrder(rows).filter(
      ({ key: own, window: [start, end] }) =>
        own === key && end >= ts - gap && start <= ts + gap && (!faulty || end > newest - gap - grace),
    );
    const start = Math.min(ts, ...near.map((row) => row.window[0]));
    const end = Math.max(ts, ...near.map((row) => row.window[1]));
    if (end < closeTime) return { ...NO_CHANGES, merged: [] };
    const value = fold.add(near.map((row) => row.value).reduce(merge, fold.initial), input);
    const updated: WindowRow = { key, window: [start, end], value, ts: end };
    rows = rows.filter(
      (row) => !near.includes(row) && !(row.key === key && row.window[0] === start && row.window[1] === end),
    );
    rows.push(updated);
    newest = Math.max(newest, end);
    const closed = rows.filter(
      (row) => row.ts < closeTime && (!faulty || segment(row.ts) >= segment(newest - gap - grace)),
    );
    rows = rows.filter((row) => row.ts >= closeTime);
    return { updated: [updated], merged: start === end ? [] : near, closed: inClosingOrder(closed) };
  };
}

/** Sliding windows by their definition: one ends on each record, and one starts after it unless it is empty. */
export class SlidingModel {
  /** The keys that had a record after the window that ends on it had closed. */
  readonly lateKeys = new Set<Text>();
  readonly #params: Params;
  readonly #fold: Fold;
  readonly #seen: TraceInput[] = [];
  readonly #open = new Map<string, WindowRow>();
  #now = -1;

  constructor(params: Params, fold: Fold) {
    this.#params = params;
    this.#fold = fold;
  }

  /** The aggregate of the records so far in any window. Undefined if it has none. */
  window(key: string, start: number): WindowRow | undefined {
    const end = start + this.#params.size;
    const inside = this.#seen.filter((input) => input.key === key && input.ts >= start && input.ts <= end);
    if (inside.length === 0) return undefined;
    const value = inside.reduce(this.#fold.add, this.#fold.initial);
    return { key, window: [start, end], value, ts: Math.max(...inside.map(({ ts }) => ts)) };
  }

  process(input: TraceInput): WindowChanges {
    const { key, value, ts } = input;
    const { size, grace } = this.#params;
    if (key === null || value === null) return NO_CHANGES;
    this.#now = Math.max(this.#now, ts);
    const firstOpen = this.#now - grace - size;
    if (ts < firstOpen) return NO_CHANGES;
    if (Math.max(0, ts - size) < firstOpen) this.lateKeys.add(key);
    this.#seen.push(input);
    const own = this.#seen.filter((seen) => seen.key === key);
    const updated: WindowRow[] = [];
    for (const start of new Set(own.flatMap((seen) => [Math.max(0, seen.ts - size), seen.ts + 1]))) {
      if (start < firstOpen || (this.#open.has(`${start} ${key}`) && (ts < start || ts > start + size)))
        continue;
      const row = this.window(key, start);
      if (row === undefined) continue;
      this.#open.set(`${start} ${key}`, row);
      updated.push(row);
    }
    // A record that changes no window is dropped as late.
    if (updated.length === 0) this.#seen.pop();
    const closed = [...this.#open.values()].filter((row) => row.window[0] < firstOpen);
    for (const row of closed) this.#open.delete(`${row.window[0]} ${row.key}`);
    return { updated, closed: inClosingOrder(closed) };
  }
}
