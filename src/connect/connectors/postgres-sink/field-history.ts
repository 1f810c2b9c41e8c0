import type { Log } from '../../../env/log.ts';
import type { Schema } from '../../core/record.ts';
import type { Change } from './changes.ts';
import { partitionOf } from './pending-records.ts';

interface History {
  /** The latest schema of each partition, and its first offset. Another partition may still have older records. */
  readonly latest: Map<string, { schema: Schema; offset: number; fields: readonly string[] }>;
  readonly types: Map<string, string>;
  readonly retyped: Set<string>;
  readonly absent: Set<string>;
}

const MAX_HISTORIES = 10_000;
/** The limit of a PostgreSQL table. */
const MAX_FIELDS = 1600;

function typeOf({ type, name, parameters, items }: Schema): string {
  return items === undefined ? `${type} ${name} ${parameters?.scale}` : `${typeOf(items)}[]`;
}

/** Notices migrations of the source in the schemas of the records that a task writes. */
export class FieldHistory {
  private readonly log: Log;
  private readonly histories = new Map<string, History>();

  constructor(log: Log) {
    this.log = log;
  }

  observe(change: Change): void {
    const { record, table, action, keys, values, unchanged } = change;
    if (record.valueSchema === undefined || action === 'delete' || action === 'truncate') return;
    let history = this.of(change);
    const partition = partitionOf(record.original);
    const previous = history?.latest.get(partition);
    if (previous?.schema === record.valueSchema) return;
    if (history === undefined) {
      if (this.histories.size >= MAX_HISTORIES) this.histories.clear();
      history = { latest: new Map(), types: new Map(), retyped: new Set(), absent: new Set() };
      this.histories.set(`${record.topic} ${table}`, history);
    }
    const { types, retyped, absent } = history;
    const cells = new Map([...keys, ...values, ...unchanged].map(({ name, schema }) => [name, schema]));
    for (const [name, schema] of cells) {
      if (schema === undefined) continue;
      if (!types.has(name) && types.size < MAX_FIELDS) types.set(name, typeOf(schema));
      else if (types.has(name) && types.get(name) !== typeOf(schema)) retyped.add(name);
    }
    const { offset } = record.original;
    const fields = [...cells.keys()].filter((name) => types.has(name));
    history.latest.set(partition, { schema: record.valueSchema, offset, fields });
    // A batch that is tried again starts with older records.
    if (previous === undefined || offset < previous.offset) return;
    for (const name of previous.fields) {
      if (cells.has(name) || absent.has(name)) continue;
      absent.add(name);
      this.log.warn(
        `Records for ${table} lack the field ${name}, and its column keeps its values. If the source's column was dropped or renamed, do the same in this table`,
      );
    }
  }

  /** Whether the field has had more than one type since the task started. */
  isRetyped(change: Change, field: string): boolean {
    return this.of(change)?.retyped.has(field) ?? false;
  }

  private of({ record, table }: Change): History | undefined {
    return this.histories.get(`${record.topic} ${table}`);
  }
}
