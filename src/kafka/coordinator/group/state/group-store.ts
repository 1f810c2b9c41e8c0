import { getOrPut } from '../../../../base/collections.ts';
import type { RecordPosition } from '../../shard.ts';
import { ModernGroup } from './modern-group.ts';
import type { ModernGroupKind, ModernGroupRecord } from './modern-records.ts';
import type { CommittedOffset, GroupRecord, OffsetRecord, StoredGroup } from './records.ts';

/** A committed offset and the position of its record. */
export interface StoredOffset extends CommittedOffset {
  /** Base offset of the commit's batch. Between a transactional and a plain commit, the later one wins. */
  readonly recordOffset: number;
}

/** Offsets by topic and partition. */
export type OffsetTable = Map<string, Map<number, StoredOffset>>;

function put(tables: Map<string, OffsetTable>, record: OffsetRecord, offset: StoredOffset): void {
  const table = getOrPut(tables, record.group, () => new Map());
  getOrPut(table, record.topic, () => new Map()).set(record.partition, offset);
}

function remove(tables: Map<string, OffsetTable>, record: OffsetRecord): void {
  const table = tables.get(record.group);
  const partitions = table?.get(record.topic);
  if (table === undefined || partitions === undefined) return;
  partitions.delete(record.partition);
  if (partitions.size === 0) table.delete(record.topic);
  if (table.size === 0) tables.delete(record.group);
}

/**
 * The state stored in one partition of `__consumer_offsets`: each classic group's last generation, consumer
 * and share groups, committed offsets, and the offsets of open transactions. Only {@link GroupStore.replay}
 * and {@link GroupStore.replayEndTransaction} change it, so a broker that replays the log gets exactly the
 * state of the broker that wrote it.
 */
export class GroupStore {
  private readonly groupTable = new Map<string, StoredGroup>();
  private readonly offsetTables = new Map<string, OffsetTable>();
  /** Offsets that a transaction has written, by producer and then by group. */
  private readonly pending = new Map<bigint, Map<string, OffsetTable>>();
  private readonly modernTables = {
    consumer: new Map<string, ModernGroup>(),
    share: new Map<string, ModernGroup>(),
  };

  get modernGroups(): Readonly<Record<ModernGroupKind, ReadonlyMap<string, ModernGroup>>> {
    return this.modernTables;
  }

  /**
   * Tombstones for any consumer or share group stored under an id that another group has taken or is taking.
   */
  leftovers(groupId: string): ModernGroupRecord[] {
    return Object.values(this.modernTables).flatMap((table) => table.get(groupId)?.tombstones() ?? []);
  }

  get groups(): ReadonlyMap<string, StoredGroup> {
    return this.groupTable;
  }

  /** The groups that have offsets, in or outside of transactions. */
  *groupsWithOffsets(): IterableIterator<string> {
    yield* this.offsetTables.keys();
    for (const tables of this.pending.values()) yield* tables.keys();
  }

  offsets(group: string): ReadonlyMap<string, ReadonlyMap<number, StoredOffset>> {
    return this.offsetTables.get(group) ?? new Map();
  }

  /** Counts a group's committed offsets. */
  countOffsets(group: string): number {
    let count = 0;
    for (const partitions of this.offsetTables.get(group)?.values() ?? []) count += partitions.size;
    return count;
  }

  offset(group: string, topic: string, partition: number): StoredOffset | undefined {
    return this.offsetTables.get(group)?.get(topic)?.get(partition);
  }

  /** The partition's committed offset and those in open transactions. */
  offsetVersions(group: string, topic: string, partition: number): StoredOffset[] {
    const pending = [...this.pending.values()].map((tables) => tables.get(group)?.get(topic)?.get(partition));
    return [this.offset(group, topic, partition), ...pending].filter((each) => each !== undefined);
  }

  /** Whether an open transaction has written an offset for the partition. */
  hasPendingOffset(group: string, topic: string, partition: number): boolean {
    for (const tables of this.pending.values()) {
      if (tables.get(group)?.get(topic)?.has(partition)) return true;
    }
    return false;
  }

  /** The partitions that open transactions have written offsets for. */
  *pendingPartitions(group: string): IterableIterator<{ topic: string; partition: number }> {
    for (const tables of this.pending.values()) {
      for (const [topic, partitions] of tables.get(group) ?? []) {
        for (const partition of partitions.keys()) yield { topic, partition };
      }
    }
  }

  /** Whether the group has any offset, committed or in an open transaction. */
  hasOffsets(group: string): boolean {
    if (this.offsetTables.has(group)) return true;
    for (const tables of this.pending.values()) if (tables.has(group)) return true;
    return false;
  }

  replay(record: GroupRecord, position: RecordPosition): void {
    if (record.type === 'offset') this.replayOffset(record, position);
    else if (record.type !== 'group') this.replayModernRecord(record);
    else if (record.value === null) this.groupTable.delete(record.group);
    else this.groupTable.set(record.group, record.value);
  }

  private replayModernRecord(record: ModernGroupRecord): void {
    const table = this.modernTables[record.kind];
    const group = getOrPut(table, record.group, () => new ModernGroup(record.kind, record.group));
    group.apply(record);
    if (group.isBlank) table.delete(record.group);
  }

  private replayOffset(record: OffsetRecord, position: RecordPosition): void {
    const { value } = record;
    if (value === null) {
      remove(this.offsetTables, record);
      for (const [producerId, tables] of this.pending) {
        remove(tables, record);
        if (tables.size === 0) this.pending.delete(producerId);
      }
      return;
    }
    const offset: StoredOffset = {
      offset: value.offset,
      leaderEpoch: value.leaderEpoch,
      metadata: value.metadata,
      commitTimestampMs: value.commitTimestampMs,
      expireTimestampMs: value.expireTimestampMs,
      topicId: value.topicId,
      recordOffset: position.baseOffset,
    };
    if (position.producerId === undefined) {
      put(this.offsetTables, record, offset);
      return;
    }
    const tables = getOrPut(this.pending, position.producerId, () => new Map());
    put(tables, record, offset);
  }

  /** Ends the producer's transaction: its offsets take effect, unless a later commit has already been made. */
  replayEndTransaction(producerId: bigint, committed: boolean): void {
    const tables = this.pending.get(producerId);
    if (tables === undefined) return;
    this.pending.delete(producerId);
    if (!committed) return;
    for (const [group, table] of tables) {
      const target = getOrPut(this.offsetTables, group, () => new Map());
      for (const [topic, partitions] of table) mergeNewer(target, topic, partitions);
    }
  }
}

function mergeNewer(target: OffsetTable, topic: string, source: ReadonlyMap<number, StoredOffset>): void {
  const partitions = getOrPut(target, topic, () => new Map());
  for (const [partition, offset] of source) {
    const current = partitions.get(partition);
    if (current === undefined || current.recordOffset < offset.recordOffset)
      partitions.set(partition, offset);
  }
}
