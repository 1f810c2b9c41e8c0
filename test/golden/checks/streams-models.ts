// Models of the topologies in which Kafka Streams 3.9 gives wrong results. They share no code with the library.
//
// 1. Emit on close loses final results when stream time jumps.
// 2. A left join with a global table drops a record that has a key, if the key to look up is null.
// 3. A foreign-key join takes a right value of zero bytes for a missing row.
// 4. A versioned store forgets a tombstone that replaces a key's only value at the same timestamp.
// 5. A lagging input of a windowed cogroup restarts a window that the store has expired.
// 6. New sliding windows can lack a record that was late for an earlier window, and some updates are sent twice.
// 7. A session is not extended by a record that is exactly the gap later, once stream time has reached that record.
// 8. A left or outer join reports a record that arrives within its grace period as unmatched, before its match can follow.
// 9. `repartition` drops records without a key.
//
// With `faulty`, a model has the faults other than 6 and must reproduce the trace, which shows that nothing else is corrected.
import { strict as assert } from 'node:assert';
import {
  add,
  bytesOf,
  even,
  fuse,
  linesOf,
  type Params,
  pair,
  ref,
  subtract,
  type Text,
  type TraceCase,
  type TraceHead,
  type TraceInput,
  type TraceRecord,
} from './streams-format.ts';
import { joinModel, type WaitingEntry } from './streams-join-model.ts';
import {
  type Aggregate,
  byBytes,
  type Fold,
  hoppingModel,
  SlidingModel,
  sessionModel,
  type WindowRow,
} from './streams-window-models.ts';

/** The records of one step in the topics that a fault can affect. */
type Topics = Record<string, readonly Omit<TraceRecord, 'topic'>[]>;
type Model = (
  params: Params,
  faulty: boolean,
  head: TraceHead,
) => (input: TraceInput, recorded: readonly TraceRecord[]) => Topics;

interface Version {
  readonly value: Text;
  readonly ts: number;
}

interface Result extends Version {
  readonly key: Text;
}

const hex = (...parts: (string | number)[]): string => Buffer.concat(parts.map(bytesOf)).toString('hex');
const logged = ({ key, value, ts }: Result) => ({
  keyHex: hex(key ?? ''),
  valueHex: value === null ? null : hex(value),
  ts,
});
const loggedWindow = ({ key, window, value, ts }: WindowRow) => ({
  keyHex: `${hex(key, window[0])}00000000`,
  valueHex: hex(value),
  ts,
});

function only(topics: readonly string[], part = ''): string {
  const [topic, ...others] = topics.filter((name) => name.toLowerCase().includes(part));
  assert(topic !== undefined && others.length === 0, `expected one topic with "${part}" among ${topics}`);
  return topic;
}

/** A table that is versioned if it has a history. */
class Rows {
  readonly versions = new Map<string, Version[]>();
  readonly #history: number | undefined;
  readonly #faulty: boolean;
  #now = -1;

  constructor(history?: number, faulty = false) {
    this.#history = history;
    this.#faulty = faulty;
  }

  get(key: Text, at = Infinity): Version | undefined {
    const all = (key === null ? undefined : this.versions.get(key)) ?? [];
    const readable = at < this.#now - (this.#history ?? 0) ? all.slice(-1) : all;
    const found = this.#history === undefined ? all.at(-1) : readable.findLast(({ ts }) => ts <= at);
    return found?.value === null ? undefined : found;
  }

  put({ key, value, ts }: TraceInput): 'refused' | 'latest' | number {
    if (key === null || ts < this.#now - (this.#history ?? Infinity)) return 'refused';
    this.#now = Math.max(this.#now, ts);
    const all = this.#history === undefined ? [] : (this.versions.get(key) ?? []);
    const isForgotten =
      this.#faulty && value === null && this.get(key)?.ts === ts && (all.at(-2)?.value ?? null) === null;
    const kept = [...all.filter((version) => version.ts !== ts), ...(isForgotten ? [] : [{ value, ts }])];
    this.versions.set(
      key,
      kept.sort((x, y) => x.ts - y.ts),
    );
    return kept.find((version) => version.ts > ts)?.ts ?? 'latest';
  }
}

function versionedLookup(isLeftJoin: boolean): Model {
  return ({ history, grace }, faulty) => {
    const rows = new Rows(history, faulty);
    const join = ({ key, value, ts }: TraceInput): Result[] => {
      const row = rows.get(key, ts);
      return isLeftJoin || row ? [{ key, value: pair(value, row?.value ?? null), ts }] : [];
    };
    let held: TraceInput[] = [];
    let now = -1;
    return (input) => {
      if (input.topic === 'b') rows.put(input);
      if (input.topic === 'b' || input.value === null) return { out: [] };
      if (grace === undefined || input.key === null || input.ts < now - grace) return { out: join(input) };
      now = Math.max(now, input.ts);
      const waiting = [...held, input].sort((x, y) => x.ts - y.ts || byBytes(x.key, y.key));
      held = waiting.filter(({ ts }) => ts > now - grace);
      return { out: waiting.filter(({ ts }) => ts <= now - grace).flatMap(join) };
    };
  };
}

const globalLeftJoin: Model = (_, faulty) => {
  const rows = new Rows();
  return (input) => {
    const { topic, key, value, ts } = input;
    if (topic === 'b') rows.put(input);
    if (topic === 'b' || value === null || (faulty && key !== null && ref(value) === null))
      return { out: [] };
    return { out: [{ key, value: pair(value, rows.get(ref(value))?.value ?? null), ts }] };
  };
};

const versionedTableJoin: Model = ({ history }, faulty) => {
  const [a, b] = [new Rows(history, faulty), new Rows(history, faulty)];
  return (input) => {
    const { topic, key, value, ts } = input;
    const partner = (topic === 'a' ? b : a).get(key);
    if ((topic === 'a' ? a : b).put(input) !== 'latest' || partner === undefined) return { out: [] };
    const joined = topic === 'a' ? pair(value, partner.value) : pair(partner.value, value);
    return { out: [{ key, value: value === null ? null : joined, ts: Math.max(ts, partner.ts) }] };
  };
};

const versionedProcessor: Model = ({ history }, faulty) => {
  const rows = new Rows(history, faulty);
  return (input) => {
    const { key, ts } = input;
    const was = rows.get(key, ts);
    return {
      out:
        key === null
          ? []
          : [{ key, value: pair(was ? `${was.value}@${was.ts}` : null, rows.put(input)), ts }],
    };
  };
};

const versionedGroups: Model = ({ history }, faulty, head) => {
  const rows = new Rows(history, faulty);
  const sums = new Map<string, { value: string; ts: number }>();
  const group = (value: Text): Text => (value === null ? null : even(value) ? 'even' : 'odd');
  return (input) => {
    const { value, ts } = input;
    const old = rows.get(input.key)?.value ?? null;
    const groups = rows.put(input) === 'latest' ? new Set([group(old), group(value)]) : [];
    const out: Result[] = [];
    const changes = [];
    for (const key of groups) {
      if (key === null) continue;
      const [removed = null, added = null] = [old, value].map((each) => (group(each) === key ? each : null));
      const before = sums.get(key);
      const rest =
        before === undefined ? '0' : removed === null ? before.value : subtract(before.value, removed);
      const sum = { value: added === null ? rest : add(rest, added), ts: Math.max(ts, before?.ts ?? 0) };
      sums.set(key, sum);
      out.push({ key, ...sum });
      // The last byte is 0 for an old value, 1 for a new one, and 2 for both, after the new one's length.
      const both = `${String.fromCharCode(2 * (added?.length ?? 0))}${added}${removed}\x02`;
      changes.push(
        logged({
          key,
          value: added === null ? `${removed}\x00` : removed === null ? `${added}\x01` : both,
          ts,
        }),
      );
    }
    return {
      out,
      [only(head.repartitionTopics)]: changes,
      [only(head.changelogTopics, 'sums')]: out.map(logged),
    };
  };
};

function foreignKeyJoin(isLeftJoin: boolean): Model {
  return (_, faulty, head) => {
    const [a, b] = [new Rows(), new Rows()];
    const responses = only(head.repartitionTopics, 'response');
    const referred = (key: Text): Text => ref(a.get(key)?.value ?? null);
    const result = (key: Text, ts: number): Result => {
      const [left, right] = [a.get(key), b.get(referred(key))];
      const found = faulty && right?.value === '' ? null : (right?.value ?? null);
      return { key, value: left && (found !== null || isLeftJoin) ? pair(left.value, found) : null, ts };
    };
    const results = (input: TraceInput): Result[] => {
      const { topic, key, value, ts } = input;
      const old = a.get(key)?.value ?? null;
      if ((topic === 'a' ? a : b).put(input) === 'refused') return [];
      if (topic === 'b')
        return [...a.versions.keys()]
          .sort(byBytes)
          .filter((left) => referred(left) === key)
          .map((left) => result(left, ts));
      const [was, is] = [ref(old), ref(value)];
      const isSent = isLeftJoin
        ? value !== null || old !== null
        : b.get(is) !== undefined || (was !== null && was !== is);
      return isSent ? [result(key, Math.max(ts, b.get(isLeftJoin ? is : (is ?? was))?.ts ?? 0))] : [];
    };
    // A response with a value of zero bytes has the flag 0x40.
    const flagged = (record: TraceRecord): TraceRecord => {
      const isEmpty = b.get(referred(Buffer.from(record.keyHex ?? '', 'hex').toString()))?.value === '';
      return isEmpty && !faulty ? { ...record, valueHex: `40${record.valueHex?.slice(2)}` } : record;
    };
    return (input, recorded) => {
      const out = results(input);
      const stored: Topics = isLeftJoin ? { [only(head.changelogTopics, 'joined')]: out.map(logged) } : {};
      return {
        out,
        [responses]: recorded.filter(({ topic }) => topic === responses).map(flagged),
        ...stored,
      };
    };
  };
}

const COUNT: Fold = { initial: 0, add: (count) => Number(count) + 1 };
const SUM: Fold = {
  initial: '0',
  add: (sum, { topic, value }) => (topic === 'a' ? add : subtract)(String(sum), value),
};

function hoppingWindows(fold: Fold, emitted: 'updated' | 'closed'): Model {
  return (params, faulty, head) => {
    const model = hoppingModel(params, fold, faulty);
    return (input) => {
      const changes = model(input);
      return { out: changes[emitted], [only(head.changelogTopics)]: changes.updated.map(loggedWindow) };
    };
  };
}

const addCounts = (first: Aggregate, second: Aggregate): number => Number(first) + Number(second);
const sessionKey = ({ key, window }: WindowRow): string => hex(key, window[1], window[0]);

/** With `suppressed`, the buffer's changelog is left out: see {@link withRecordedBuffer}. */
function sessions(fold: Fold, emitted: 'updated' | 'bytes' | 'closed' | 'suppressed'): Model {
  return (params, faulty, head) => {
    const merge = fold === COUNT ? addCounts : (x: Aggregate, y: Aggregate) => fuse(`${x}`, `${y}`);
    const model = sessionModel(params, fold, merge, faulty);
    let buffer: WindowRow[] = [];
    let now = -1;
    return (input) => {
      const { updated, merged, closed } = model(input);
      const changes = [...merged.map((row) => ({ ...row, value: null })), ...updated];
      const stored = changes.map(({ value, ...row }) => ({
        keyHex: sessionKey({ value: 0, ...row }),
        valueHex: value === null ? null : hex(value),
        ts: input.ts,
      }));
      const topics = { [only(head.changelogTopics, 'aggregate')]: stored };
      if (emitted === 'updated') return { out: changes, ...topics };
      if (emitted === 'closed') return { out: closed, ...topics };
      if (emitted === 'bytes')
        return {
          out: changes.map(({ value, ...row }) => ({
            keyHex: sessionKey({ value: 0, ...row }),
            value,
            ts: row.ts,
          })),
          ...topics,
        };
      const replaced = [...merged, ...updated].map(sessionKey);
      buffer = [...buffer.filter((row) => !replaced.includes(sessionKey(row))), ...updated];
      now = Math.max(now, ...updated.map(({ ts }) => ts));
      const lastFinalEnd = now - params.gap - params.grace - (faulty ? 0 : 1);
      const out = buffer
        .filter(({ ts }) => ts <= lastFinalEnd)
        .sort((x, y) => x.ts - y.ts || byBytes(sessionKey(x), sessionKey(y)));
      buffer = buffer.filter((row) => !out.includes(row));
      return { out, ...topics };
    };
  };
}

function streamJoin(isOuter: boolean, keyOf = ({ key }: TraceInput): Text => key): Model {
  const int32 = (value: number): string => value.toString(16).padStart(8, '0');
  const loggedEntry = ({ isLeft, key, ts, values }: WaitingEntry) => {
    const side = isLeft ? '01' : '00';
    const list = values.map((value) => int32(value.length + 1) + side + hex(value)).join('');
    return {
      keyHex: hex(ts) + side + hex(key),
      valueHex: values.length === 0 ? null : `01${int32(values.length)}${list}`,
    };
  };
  return (params, faulty, head) => {
    const model = joinModel(params, isOuter, faulty);
    return (input) => {
      const { results, entries } = model(input.topic === 'a' ? { ...input, key: keyOf(input) } : input);
      const waiting = entries.map((entry) => ({ ...loggedEntry(entry), ts: input.ts }));
      return { out: results, [only(head.changelogTopics, 'shared')]: waiting };
    };
  };
}

const repartitioned: Model = (_, faulty, head) => {
  return ({ value, ts }) => {
    const key = ref(value);
    const written = (text: Text) =>
      faulty && key === null
        ? []
        : [{ ...logged({ key, value: text, ts }), ...(key === null && { keyHex: null }) }];
    return {
      out: faulty && key === null ? [] : [{ key, value: `${value}!`, ts }],
      [only(head.repartitionTopics, 'kstream')]: written(value),
      [only(head.repartitionTopics, 'again')]: written(`${value}!`),
    };
  };
};

const MODELS: Readonly<Record<string, Model>> = {
  'cogroup-tumbling': hoppingWindows(SUM, 'updated'),
  'on-close-tumbling': hoppingWindows(COUNT, 'closed'),
  'on-close-hopping': hoppingWindows(SUM, 'closed'),
  'on-close-session': sessions(COUNT, 'closed'),
  'session-aggregate': sessions(SUM, 'updated'),
  'session-count-bytes': sessions(COUNT, 'bytes'),
  'suppress-session': sessions(COUNT, 'suppressed'),
  'stream-stream-left': streamJoin(false),
  'stream-stream-outer': streamJoin(true),
  'stream-stream-rekeyed': streamJoin(false, ({ value }) => ref(value)),
  repartition: repartitioned,
  'stream-global-left': globalLeftJoin,
  'foreign-key-inner': foreignKeyJoin(false),
  'foreign-key-left': foreignKeyJoin(true),
  'stream-table-versioned': versionedLookup(true),
  'stream-table-grace-inner': versionedLookup(false),
  'stream-table-grace-left': versionedLookup(true),
  'table-table-versioned': versionedTableJoin,
  'table-group-versioned': versionedGroups,
  'process-versioned': versionedProcessor,
};

const SLIDING: Readonly<Record<string, readonly [Fold, 'updated' | 'closed']>> = {
  'sliding-count': [COUNT, 'updated'],
  'sliding-aggregate': [SUM, 'updated'],
  'on-close-sliding': [COUNT, 'closed'],
};

/** The changelog that Kafka Streams lacks, in which sliding windows keep the records of fault 6. */
export function lateChangelog(head: TraceHead): string | undefined {
  return head.topology in SLIDING
    ? only(head.changelogTopics).replace(/-changelog$/, '-late-changelog')
    : undefined;
}

/** Returns the correct records of a step. `actual` decides only what neither the trace nor the definition does. */
type Correction = (
  input: TraceInput,
  recorded: readonly TraceRecord[],
  actual: readonly TraceRecord[],
) => readonly TraceRecord[];

function recordsOf(topics: Topics): TraceRecord[] {
  return Object.entries(topics).flatMap(([topic, records]) =>
    records.map((record) => ({ ...record, topic })),
  );
}

export function correctionOf(head: TraceHead, { params }: TraceCase): Correction {
  const sliding = SLIDING[head.topology];
  if (sliding !== undefined) return slidingCorrection(head, new SlidingModel(params, sliding[0]), sliding[1]);
  const model = MODELS[head.topology];
  if (model === undefined) return (_, recorded) => recorded;
  const [faulty, correct] = [model(params, true, head), model(params, false, head)];
  const correction: Correction = (input, recorded) => {
    const topics = faulty(input, recorded);
    const reproduced = recordsOf(topics);
    for (const topic of Object.keys(topics))
      assert.deepEqual(
        linesOf(reproduced, topic),
        linesOf(recorded, topic),
        `the model does not reproduce Apache's ${topic}`,
      );
    return [...recorded.filter(({ topic }) => !(topic in topics)), ...recordsOf(correct(input, recorded))];
  };
  return head.topology === 'suppress-session' ? withRecordedBuffer(head, correction) : correction;
}

/** Until a step's results first differ from the trace, the changelog of the `suppress` buffer must equal it too. */
function withRecordedBuffer(head: TraceHead, correction: Correction): Correction {
  const buffer = only(head.changelogTopics, 'final');
  let hasDiffered = false;
  return (input, recorded, actual) => {
    const expected = correction(input, recorded, actual);
    const others = (records: readonly TraceRecord[]): TraceRecord[] =>
      records.filter(({ topic }) => topic !== buffer);
    const lines = (records: readonly TraceRecord[]): string =>
      `${['out', only(head.changelogTopics, 'aggregate')].map((topic) => linesOf(records, topic))}`;
    // The entry of a merged session gives no result, but leaves the buffer a millisecond later too.
    const deletions = (records: readonly TraceRecord[]): number =>
      records.filter(({ topic, valueHex }) => topic === buffer && valueHex === null).length;
    hasDiffered ||= lines(expected) !== lines(recorded) || deletions(actual) < deletions(recorded);
    return hasDiffered ? [...others(expected), ...actual.filter(({ topic }) => topic === buffer)] : expected;
  };
}

function slidingCorrection(head: TraceHead, model: SlidingModel, emitted: 'updated' | 'closed'): Correction {
  const changelog = only(head.changelogTopics);
  const late = lateChangelog(head) ?? '';
  const startOf = ({ keyHex }: TraceRecord): number => Number.parseInt(keyHex?.slice(-24, -8) ?? '', 16);
  const [definedKeys, recordedKeys] = [new Set<unknown>(), new Set<unknown>()];
  return (input, recorded, actual) => {
    const changes = model.process(input);
    const lines = (records: readonly TraceRecord[]): string[] =>
      [...new Set(linesOf(records, changelog))].sort();
    const defined = recordsOf({ [changelog]: changes.updated.map(loggedWindow) });
    const isRecordedRight = lines(recorded).join() === lines(defined).join();
    assert(
      isRecordedRight || model.lateKeys.has(input.key),
      "the model differs from Apache's windows without a late record",
    );
    // The definition gives no order. Apache updates windows before it creates any, so its order applies unless it
    // has wrong windows, or creates one only now that it should have had before.
    const inStore = (records: readonly TraceRecord[]): TraceRecord[] =>
      records.filter(({ topic }) => topic === changelog);
    const isOrdered =
      isRecordedRight && defined.every(({ keyHex }) => definedKeys.has(keyHex) === recordedKeys.has(keyHex));
    for (const { keyHex } of defined) definedKeys.add(keyHex);
    for (const { keyHex } of inStore(recorded)) recordedKeys.add(keyHex);
    const order = inStore(isOrdered ? recorded : actual).map(startOf);
    const updated = changes.updated.toSorted(
      (x, y) => order.indexOf(x.window[0]) - order.indexOf(y.window[0]),
    );
    const kept = actual.filter(({ topic }) => topic === late && model.lateKeys.has(input.key));
    return recordsOf({
      out: emitted === 'closed' ? changes.closed : updated,
      [changelog]: updated.map(loggedWindow),
      [late]: kept
        .flatMap((record) => model.window(input.key ?? '', startOf(record)) ?? [])
        .map(loggedWindow),
    });
  };
}
