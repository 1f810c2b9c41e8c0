/** The source's side of replica-protocol.ts. */
import { createHash } from 'node:crypto';
import type { SourceRecord } from '../../../core/record.ts';
import { GENERATION_HEADER, SUPERSEDED } from '../../postgres/replica-protocol.ts';
import { type CaptureConfig, capturesColumn, qualified } from '../settings/config.ts';
import { type Origin, type TableDescription, withHeader } from '../tables/table-events.ts';
import type { Chunk } from './table-scan.ts';
import type { TableStates } from './table-states.ts';

/** Gives records the generation of their table, and ends a generation before a record that does not fit its marker. */
export class Generations {
  private readonly states: TableStates;
  private readonly config: CaptureConfig;
  private readonly shapes = new WeakMap<TableDescription, string>();
  /** Each description ends only one generation, so a lasting difference from the catalog cannot cause endless snapshots. */
  private readonly outdating = new WeakSet<TableDescription>();

  constructor(states: TableStates, config: CaptureConfig) {
    this.states = states;
    this.config = config;
  }

  /** Returns the start marker. The stream must have passed the position at which the chunk was read. */
  start({ name, table, events }: Chunk, serverTimeMs: number, origin: Origin): SourceRecord {
    const id = Math.max(serverTimeMs, (this.states.get(name).generation?.id ?? 0) + 1);
    this.states.update(name, { generation: { id, shape: this.shapeOf(table) } });
    return events.marker('start', id, origin);
  }

  /** `outdatedBecause` says why a replica cannot apply the record. */
  current(oid: number, table: TableDescription, outdatedBecause?: string): number {
    const name = qualified(table);
    const { phase, generation } = this.states.find(name, oid) ?? {};
    if (!generation || (phase?.name !== 'reading' && phase?.name !== 'streaming')) return SUPERSEDED;
    const fits = this.shapeOf(table) === generation.shape || this.outdating.has(table);
    if (fits && outdatedBecause === undefined) return generation.id;
    if (!fits) this.outdating.add(table);
    this.states.repeat(name, outdatedBecause ?? 'its columns have changed');
    return SUPERSEDED;
  }

  stamp(records: readonly SourceRecord[], generation: number): SourceRecord[] {
    return records.map((record) => withHeader(record, GENERATION_HEADER, `${generation}`));
  }

  private shapeOf(table: TableDescription): string {
    const known = this.shapes.get(table);
    if (known !== undefined) return known;
    const columns = table.columns
      .filter(({ name }) => table.key.includes(name) || capturesColumn(this.config, table, name))
      .map(({ name, type, isOptional, isNondeterministic }) => [
        name,
        type.name,
        type.modifier,
        isOptional,
        isNondeterministic,
      ]);
    const shape = createHash('sha256')
      .update(JSON.stringify([table.key, columns]))
      .digest('base64url');
    this.shapes.set(table, shape);
    return shape;
  }
}
