import { parseMarkingNumbers } from '../../../src/base/exact-json.ts';
import type {
  TableDescription,
  TextRow,
} from '../../../src/connect/connectors/postgres-source/tables/table-events.ts';

/** A record as JsonConverter wrote it, without the values that differ between two runs. */
export interface ComparedEvent {
  readonly key: unknown;
  readonly value: unknown;
}

export type EventsByTopic = Record<string, ComparedEvent[]>;

/** What PostgreSQL sent, and the events that Debezium made of it. */
export interface DebeziumRecording {
  readonly snapshot: readonly { table: TableDescription; rows: TextRow[] }[];
  /** The pgoutput messages in base64. A relation message comes with its description from the catalog. */
  readonly wal: readonly { lsn: string; data: string; table?: TableDescription }[];
  readonly runs: readonly { settings: Record<string, string>; events: EventsByTopic }[];
}

const TIMES = ['ts_ms', 'ts_us', 'ts_ns'];

function mask(object: Record<string, unknown>, names: readonly string[]): void {
  for (const name of names) object[name] &&= 'masked';
}

type Row = Record<string, unknown>;

/** Our `timetz` keeps its offset, and Debezium's is the same time in UTC. */
function timesToUtc(row: Row): void {
  for (const [name, value] of Object.entries(row)) {
    const [, time, fraction = '', offset] = /^([\d:]{8})(\.\d+)?([+-][\d:]{5})$/.exec(`${value}`) ?? [];
    if (time)
      row[name] = `${new Date(`2000-01-01T${time}${offset}`).toISOString().slice(11, 19)}${fraction}Z`;
  }
}

export function comparedEvent(key: Buffer | null, value: Buffer | null): ComparedEvent {
  // The recording has the text of these numbers.
  const long = { mayOccur: /\d/, isKept: (text: string) => text.length >= 16 };
  const parse = (bytes: Buffer | null): unknown => bytes && parseMarkingNumbers(bytes.toString(), long);
  const event = parse(value) as {
    payload: Record<'source', Row> & Partial<Record<'before' | 'after', Row>>;
  } | null;
  if (event !== null) {
    for (const row of [event.payload.before, event.payload.after]) timesToUtc(row ?? {});
    mask(event.payload, TIMES);
    mask(event.payload.source, [...TIMES, 'version', 'sequence', 'txId', 'lsn']);
  }
  return { key: parse(key), value: event };
}

/** Where Debezium is inconsistent and we are not, by topic prefix. The manual lists these. */
export const KNOWN_DIFFERENCES: Readonly<Record<string, readonly string[]>> = {
  plain: [],
  texts: [`/texts.public.types/2/value/payload/after/c10_money: ours "-12.30", Debezium's "-12.3"`],
  doubles: [`/doubles.public.toasted/1/value/payload/after/b: ours "unchanged", Debezium's null`],
};

/** The paths at which two JSON values differ. */
export function differences(ours: unknown, theirs: unknown, path = ''): string[] {
  if (ours === theirs) return [];
  if (!(ours && theirs && typeof ours === 'object' && typeof theirs === 'object')) {
    const text = (value: unknown): string => `${JSON.stringify(value)}`.slice(0, 150);
    return [`${path}: ours ${text(ours)}, Debezium's ${text(theirs)}`];
  }
  const [left, right] = [ours, theirs] as [Record<string, unknown>, Record<string, unknown>];
  const label = typeof left.field === 'string' ? `(${left.field})` : '';
  return Object.keys({ ...left, ...right }).flatMap((key) =>
    differences(left[key], right[key], `${path}${label}/${key}`),
  );
}
