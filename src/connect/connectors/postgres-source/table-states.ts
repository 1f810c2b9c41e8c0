import type { OffsetMap, SourcePosition } from '../../core/record.ts';
import { type CaptureConfig, isSnapshotRequested, qualified, type TableName } from './config.ts';
import type { InsertBoundary } from './insert-boundary.ts';

/** A selected table whose changes the publication sends. */
interface CapturedTable extends TableName {
  readonly oid: number;
  /** Changes when the table leaves the publication and joins it again. */
  readonly membership: string;
  /** The partitions that may have brought rows with them. */
  readonly attached: readonly string[];
  readonly partitions: readonly number[];
}

/** Where a table's snapshot continues. */
export interface ScanPosition {
  /** Identifies the order of the rows. In another order, the snapshot starts again. */
  readonly order: string;
  /** The last row's values in that order. */
  readonly after: readonly string[];
}

interface TableState {
  readonly oid: number;
  readonly membership: string;
  /** The last `snapshot.request.id` that started a snapshot. */
  readonly request: string;
  readonly status: 'pending' | 'done';
  readonly position?: ScanPosition | undefined;
  readonly rows: number;
  readonly attached: readonly string[];
  readonly partitions: readonly number[];
  /** Set from when a table joins the capture until the keys of its streamed inserts have been looked up. */
  readonly unconfirmedKeys?: readonly string[] | undefined;
  /** Not all of those keys could be looked up. */
  readonly needsStatistics?: boolean | undefined;
  /** The attached partitions that the snapshot is limited to. Empty for the whole table. */
  readonly scope: readonly string[];
  /** Keys to read again, because an update moved a row there without sending its TOAST values. */
  readonly movedKeys: readonly (readonly string[])[];
  /** The topic has earlier rows, and deletes may be missing since. */
  readonly hasGap: boolean;
  /** The table's columns and file at the last search for migrations. */
  readonly fingerprint?: string | undefined;
  /** Undefined until it is read for this snapshot. Null if the table has none, or has been updated since. */
  readonly boundary?: InsertBoundary | null | undefined;
}

function encode(state: TableState): OffsetMap {
  const {
    oid,
    membership,
    fingerprint,
    request,
    status,
    position,
    rows,
    movedKeys,
    attached,
    scope,
    hasGap,
    partitions,
    unconfirmedKeys,
    needsStatistics,
    boundary,
  } = state;
  return {
    oid,
    membership,
    status,
    rows,
    ...(request !== '' && { request }),
    ...(position !== undefined && { order: position.order, after: JSON.stringify(position.after) }),
    ...(movedKeys.length > 0 && { moved_keys: JSON.stringify(movedKeys) }),
    ...(attached.length > 0 && { attached: JSON.stringify(attached) }),
    ...(scope.length > 0 && { scope: JSON.stringify(scope) }),
    ...(partitions.length > 0 && { partitions: JSON.stringify(partitions) }),
    ...(unconfirmedKeys !== undefined && { unconfirmed_keys: JSON.stringify(unconfirmedKeys) }),
    ...(needsStatistics && { needs_statistics: true }),
    ...(boundary && { inserts_from: boundary.txId, inserts_version: boundary.version }),
    ...(hasGap && { gap: true }),
    ...(fingerprint !== undefined && { fingerprint }),
  };
}

function listIn<T>(offset: OffsetMap, key: string): T[] {
  try {
    const list: unknown = JSON.parse(`${offset[key] ?? '[]'}`);
    if (Array.isArray(list)) return list;
  } catch {
    // The error below names the member.
  }
  throw new Error(`The offset needs a JSON array in "${key}". Correct the offset, or reset it.`);
}

function decode(offset: OffsetMap): TableState {
  const { oid, membership, request, status, order, rows, gap, fingerprint } = offset;
  const txId = Number(offset['inserts_from']);
  if (status !== 'pending' && status !== 'done')
    throw new Error('The offset of a table needs the "status" pending or done. Correct it, or reset it.');
  return {
    oid: Number(oid ?? 0),
    membership: `${membership ?? ''}`,
    request: `${request ?? ''}`,
    status,
    position: typeof order === 'string' ? { order, after: listIn(offset, 'after') } : undefined,
    rows: Number(rows ?? 0),
    movedKeys: listIn(offset, 'moved_keys'),
    attached: listIn(offset, 'attached'),
    scope: listIn(offset, 'scope'),
    partitions: listIn(offset, 'partitions'),
    unconfirmedKeys: 'unconfirmed_keys' in offset ? listIn(offset, 'unconfirmed_keys') : undefined,
    needsStatistics: offset['needs_statistics'] === true,
    hasGap: gap === true,
    boundary: txId > 0 ? { txId, version: `${offset['inserts_version']}` } : undefined,
    fingerprint: typeof fingerprint === 'string' ? fingerprint : undefined,
  };
}

/** Whether a source partition has the state of tables, and not the position in the log. */
export const isTablePartition = (partition: OffsetMap): boolean => 'table' in partition;

/** Throws if a user's offset for such a partition cannot be read. */
export function checkTableOffset(partition: OffsetMap, offset: OffsetMap): void {
  if (partition['table'] === TABLE_LIST) listIn(offset, 'tables');
  else decode(offset);
}

/** The partition that lists the captured tables. A table that is missing there has left the capture. */
const TABLE_LIST = '*';

const UNREAD = {
  status: 'pending',
  rows: 0,
  movedKeys: [],
  attached: [],
  partitions: [],
  scope: [],
  hasGap: false,
} as const;

/** Which tables have had their snapshot. Each table has a source partition, which is written only when its state changes. */
export class TableStates {
  /** False for the offsets of Debezium and of releases without table state. */
  readonly isStored: boolean;
  /** Whether the table filters differ from those of the stored offsets. */
  readonly hasNewFilters: boolean;
  /** Whether the slot is older than the tables that join from now on. */
  hasSlot = false;
  private readonly config: CaptureConfig;
  private readonly stored: (partition: OffsetMap) => OffsetMap | undefined;
  private readonly filters: string;
  private readonly states = new Map<string, TableState>();
  private readonly unsaved = new Map<string, OffsetMap>();
  private listed: ReadonlySet<string>;
  private savedList: string | undefined;

  constructor(config: CaptureConfig, stored: (partition: OffsetMap) => OffsetMap | undefined) {
    const { schemaIncludeList, schemaExcludeList, tableIncludeList, tableExcludeList } = config;
    this.config = config;
    this.stored = stored;
    this.filters = JSON.stringify([schemaIncludeList, schemaExcludeList, tableIncludeList, tableExcludeList]);
    const list = stored(this.partition(TABLE_LIST));
    this.isStored = list !== undefined;
    this.hasNewFilters = list?.['filters'] !== this.filters;
    this.listed = new Set(list && listIn<string>(list, 'tables'));
    if (!this.hasNewFilters) this.savedList = `${list?.['tables']}`;
  }

  get(name: string): TableState | undefined {
    const known = this.states.get(name);
    if (known !== undefined) return known;
    const offset = this.stored(this.partition(name));
    if (offset !== undefined) this.states.set(name, decode(offset));
    return this.states.get(name);
  }

  update(name: string, change: Partial<TableState>): void {
    const state = this.get(name);
    if (state !== undefined) this.set(name, { ...state, ...change });
  }

  /** The stream has a change of a table before `reconcile` has seen it. Its state has no membership yet. */
  addUnlisted(name: string, oid: number): void {
    this.set(name, { ...UNREAD, oid, membership: '', request: '', unconfirmedKeys: [] });
  }

  /** Starts the table's snapshot from its first row. */
  restart(name: string): void {
    this.update(name, {
      status: 'pending',
      position: undefined,
      rows: 0,
      movedKeys: [],
      scope: [],
      boundary: undefined,
    });
  }

  /**
   * Compares the tables with their states. A table that is new gets a snapshot unless `needsNoSnapshot` says so. Returns the
   * names of the known tables whose snapshot starts again.
   */
  reconcile<T extends CapturedTable>(tables: readonly T[], needsNoSnapshot: (table: T) => boolean): string[] {
    const restarted: string[] = [];
    for (const table of tables) {
      const name = qualified(table);
      const { oid, membership, attached, partitions } = table;
      const stored = this.get(name);
      const old = stored?.oid === oid && stored.membership === '' ? undefined : stored;
      const request = isSnapshotRequested(this.config, table) ? this.config.snapshotRequestId : '';
      const isRequested = request !== '' && request !== old?.request;
      const isContinuous = old?.oid === oid && old.membership === membership && this.listed.has(name);
      if (isContinuous && !isRequested) {
        this.setPartitions(name, old, partitions);
        if (this.attach(name, old, attached)) restarted.push(name);
        continue;
      }
      if (old !== undefined) restarted.push(name);
      const isDone = old?.oid !== oid && !isRequested && needsNoSnapshot(table);
      const hasGap = old !== undefined && !isContinuous;
      const keys = hasGap ? undefined : stored?.unconfirmedKeys;
      this.set(name, {
        ...UNREAD,
        oid,
        membership,
        request: request || (old?.request ?? ''),
        status: isDone ? 'done' : 'pending',
        attached,
        partitions,
        hasGap,
        unconfirmedKeys: isDone ? undefined : (keys ?? (this.hasSlot && !isContinuous ? [] : undefined)),
        needsStatistics: !isDone && old === undefined && stored?.needsStatistics,
      });
    }
    this.listed = new Set(tables.map(qualified));
    const list = JSON.stringify([...this.listed]);
    if (list !== this.savedList) this.unsaved.set(TABLE_LIST, { tables: list, filters: this.filters });
    this.savedList = list;
    return restarted;
  }

  /** The offsets that have changed since the last call. */
  takeChanges(): SourcePosition[] {
    const changes = [...this.unsaved].map(([name, sourceOffset]) => ({
      sourcePartition: this.partition(name),
      sourceOffset,
    }));
    this.unsaved.clear();
    return changes;
  }

  /** PostgreSQL sends no deletes for the rows of a partition that is dropped or detached. */
  private setPartitions(name: string, old: TableState, partitions: readonly number[]): void {
    if (`${partitions}` === `${old.partitions}`) return;
    const current = new Set(partitions);
    const sendsDeletes = !this.config.skippedOperations.includes('d');
    const hasGap = old.hasGap || (sendsDeletes && old.partitions.some((each) => !current.has(each)));
    this.update(name, { partitions, hasGap });
  }

  /** Returns true if there are new partitions to read. */
  private attach(name: string, old: TableState, attached: readonly string[]): boolean {
    if (`${attached}` === `${old.attached}`) return false;
    const known = new Set(old.attached);
    const added = attached.filter((each) => !known.has(each));
    this.update(name, { attached });
    if (added.length === 0) return false;
    const isWhole = old.status === 'pending' && old.scope.length === 0;
    const scope = isWhole ? [] : [...old.scope, ...added];
    this.update(name, { status: 'pending', position: undefined, rows: 0, scope });
    return true;
  }

  private set(name: string, state: TableState): void {
    this.states.set(name, state);
    this.unsaved.set(name, encode(state));
  }

  private partition(table: string): OffsetMap {
    return { server: this.config.topicPrefix, table };
  }
}
