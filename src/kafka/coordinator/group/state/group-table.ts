import { ClassicGroup } from './classic-group.ts';
import type { GroupStore } from './group-store.ts';
import type { ModernGroup } from './modern-group.ts';
import type { ModernGroupKind } from './modern-records.ts';

/** Estimated microseconds to load a group, and each of its members. */
const GROUP_US = 4;
const MEMBER_US = 4;

/**
 * The live groups of one partition, on top of the stored state. A consumer group with offsets appears twice:
 * its members are in the store, and an empty classic group holds its offsets.
 */
export class GroupTable {
  private readonly table = new Map<string, ClassicGroup>();
  private readonly store: GroupStore;
  private readonly kinds: readonly ModernGroupKind[];

  /** Modern groups whose type is not in `kinds` are ignored, as Apache 3.9 does with all of them. */
  constructor(store: GroupStore, kinds: readonly ModernGroupKind[]) {
    this.store = store;
    this.kinds = kinds;
  }

  /**
   * A stored classic group with the same id wins: it was created by a coordinator that did not know modern
   * groups.
   */
  findModernGroup(groupId: string): ModernGroup | undefined {
    for (const kind of this.kinds) {
      const group = this.store.modernGroups[kind].get(groupId);
      if (group !== undefined) return this.store.groups.has(groupId) ? undefined : group;
    }
    return undefined;
  }

  get modernGroups(): ModernGroup[] {
    const groups: ModernGroup[] = [];
    for (const kind of this.kinds) {
      for (const group of this.store.modernGroups[kind].values())
        if (this.findModernGroup(group.groupId) === group) groups.push(group);
    }
    return groups;
  }

  get all(): ClassicGroup[] {
    return [...this.table.values()];
  }

  find(groupId: string): ClassicGroup | undefined {
    return this.table.get(groupId);
  }

  /** Returns the group, creating it as Empty if it does not exist. */
  obtain(groupId: string, nowMs: number): ClassicGroup {
    const known = this.table.get(groupId);
    if (known !== undefined) return known;
    const group = new ClassicGroup(groupId, nowMs);
    this.table.set(groupId, group);
    return group;
  }

  /** Creates the groups that the loaded log describes, in steps for a {@link TimeSlicer}. */
  *load(nowMs: number): Generator<number, void> {
    for (const [groupId, stored] of this.store.groups) {
      this.obtain(groupId, nowMs).become(stored);
      yield GROUP_US + stored.members.length * MEMBER_US;
    }
    for (const groupId of this.store.groupsWithOffsets()) {
      this.obtain(groupId, nowMs);
      yield GROUP_US;
    }
  }

  /** Whether the log has no records of the group. */
  isUnwritten(groupId: string): boolean {
    return !this.store.groups.has(groupId) && !this.store.hasOffsets(groupId);
  }

  /** Drops a group that was created for a request but has no members, offsets or records. */
  dropIfUnused(group: ClassicGroup): void {
    const unused =
      group.is('Empty') &&
      group.generation === 0 &&
      group.pendingMembers.size === 0 &&
      group.commitsInFlight.isEmpty &&
      this.isUnwritten(group.groupId);
    if (unused) this.forget(group);
  }

  /** Completes a deletion: drops the group if the log has no records of it, otherwise restores it. */
  finishDeletion(group: ClassicGroup, before: number | undefined): void {
    if (!group.is('Dead') || this.table.get(group.groupId) !== group) return;
    if (this.isUnwritten(group.groupId)) this.forget(group);
    else group.reviveEmpty(before);
  }

  /** Whether an in-flight commit or an open transaction may change this offset. */
  isUnstable(group: ClassicGroup, topic: string, partition: number): boolean {
    return (
      group.commitsInFlight.has(topic, partition) ||
      this.store.hasPendingOffset(group.groupId, topic, partition)
    );
  }

  private forget(group: ClassicGroup): void {
    if (this.table.get(group.groupId) === group) this.table.delete(group.groupId);
  }
}
