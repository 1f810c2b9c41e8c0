import type { SinkRecord } from '../../core/record.ts';
import { SNAPSHOTS_TABLE } from '../postgres/offsets-table.ts';
import type { markerOf } from '../postgres/replica-protocol.ts';

export type Marker = NonNullable<ReturnType<typeof markerOf>>;

/** A record for a replica table. */
export interface Entry {
  readonly record: SinkRecord;
  readonly marker: Marker | undefined;
  /** Undefined if the source is not in replica mode. */
  readonly generation: number | undefined;
}

/** The source's key and columns, by their names in the copy. */
export interface Layout {
  readonly key: readonly string[];
  readonly columns: readonly { readonly name: string; readonly type: string; readonly modifier: number }[];
}

interface PartitionState {
  /** The offset of the start marker. */
  readonly start: number;
  /** `interrupted` means that the sink may have missed records since the start marker. */
  phase: 'reading' | 'interrupted' | 'ended';
}

/** What the target database stores about one replica table. */
export interface ReplicaState {
  readonly topic: string;
  source?: string;
  /** Another topic or source table that is written to the same table. */
  sharedWith?: string;
  /** 0 before the first snapshot. */
  generation: number;
  partitionCount: number;
  partitions: Record<number, PartitionState>;
  isOpen: boolean;
  /** The copy's key types, if it had rows when the snapshot started. Only then are keys noted, and their hashes depend on the types. */
  notedKeyTypes?: string | undefined;
  layout?: Layout;
  /** Lasts until the next snapshot starts. `noKey` can outlast its table, so `problemOf` ignores it. */
  problem?: keyof typeof PROBLEMS | 'noKey' | undefined;
}

const PROBLEMS = {
  noMode:
    'may keep deleted rows, because its records have no generation: set replica.mode=true on the source',
  incomplete:
    'may differ from its source, because the sink has not read its latest snapshot completely, or has missed later changes: request a snapshot',
  retyped: 'may keep deleted rows, because its key was altered during a snapshot: request another snapshot',
};

export function initialState(topic: string): ReplicaState {
  return { topic, generation: 0, partitionCount: 0, partitions: {}, isOpen: false };
}

export const notesKeys = (state: ReplicaState): boolean => state.isOpen && state.notedKeyTypes !== undefined;

export function problemOf(table: string, state: ReplicaState): string | undefined {
  const { topic, source, sharedWith } = state;
  // The end marker may be among the missed records.
  const isInterrupted = Object.values(state.partitions).some(({ phase }) => phase === 'interrupted');
  const problem = isInterrupted ? 'incomplete' : state.problem;
  if (sharedWith === undefined)
    return problem && problem !== 'noKey' ? `The table ${table} ${PROBLEMS[problem]}.` : undefined;
  return `Snapshots remove no rows from ${table}, because it has records of both ${source ?? topic} and ${sharedWith}: give each its own table, delete the table's row in ${SNAPSHOTS_TABLE}, and request a snapshot of both, which removes the other's rows from this table.`;
}

/** A snapshot of one source table must not remove the rows of another. */
export function noteOrigin(state: ReplicaState, { record, marker }: Entry): void {
  if (record.original.topic !== state.topic) state.sharedWith ??= record.original.topic;
  else if (marker !== undefined) {
    const { name, db, schema, table } = marker.source;
    const source = `${name}/${db}.${schema}.${table}`;
    state.source ??= source;
    if (state.source !== source) state.sharedWith ??= source;
  }
  if (state.sharedWith !== undefined) state.isOpen = false;
}

export function beginGeneration(
  state: ReplicaState,
  marker: Marker,
  notedKeyTypes: string | undefined,
): void {
  state.generation = marker.generation;
  state.partitionCount = marker.partitions;
  state.partitions = {};
  state.isOpen = marker.key.length > 0;
  state.problem = state.isOpen ? undefined : 'noKey';
  state.notedKeyTypes = notedKeyTypes;
}

/** Leaves out the records that precede the newest start marker of their partition, which may not have arrived yet. */
export function currentEntries(state: ReplicaState, entries: readonly Entry[]): Entry[] {
  const started = new Set<number>();
  return entries.filter(({ record, marker, generation = 0 }) => {
    const { topic, partition, offset } = record.original;
    if (state.sharedWith !== undefined || topic !== state.topic) return true;
    if (marker?.phase === 'start' && generation === state.generation) started.add(partition);
    return (
      generation >= state.generation ||
      partition >= state.partitionCount ||
      started.has(partition) ||
      offset > (state.partitions[partition]?.start ?? Infinity)
    );
  });
}

/** Applies the current entries that were written. Returns true if they complete a snapshot of which no record was missed. */
export function advance(state: ReplicaState, entries: readonly Entry[]): boolean {
  for (const { record, marker, generation } of entries) {
    if (generation === undefined) state.problem = 'noMode';
    else if (generation !== state.generation) state.problem = 'incomplete';
    else if (marker !== undefined) applyMarker(state, marker, record.original);
  }
  const ended = Object.values(state.partitions).filter(({ phase }) => phase === 'ended');
  if (!state.isOpen || ended.length < state.partitionCount) return false;
  state.isOpen = false;
  return true;
}

function applyMarker(
  state: ReplicaState,
  marker: Marker,
  { partition, offset }: SinkRecord['original'],
): void {
  const known = state.partitions[partition];
  if (marker.phase === 'start') {
    state.partitions[partition] = { start: known?.start ?? offset, phase: 'reading' };
    return;
  }
  if (!state.isOpen) return;
  // A partition that was added during the snapshot has rows, but no start marker.
  if (known === undefined || known.phase === 'interrupted' || marker.partitions !== state.partitionCount) {
    state.isOpen = false;
    state.problem = 'incomplete';
  } else known.phase = 'ended';
}
