import { ClassicGroup, type GroupState } from './classic-group.ts';
import type { GroupStore } from './group-store.ts';
import type { ModernGroup } from './modern-group.ts';
import type { ModernGroupKind } from './modern-records.ts';

/** What it takes to bring a group to life, and each of its members. */
const GROUP_US = 4;
const MEMBER_US = 4;

/**
 * The groups of one partition as they live, on top of what the log says of them. A consumer group that has offsets stands here
 * twice: its members in the store, and a classic group that nobody has joined for its offsets.
 */
export class GroupTable {
  private readonly table = new Map<string, ClassicGroup>();
  private readonly store: GroupStore;
  private readonly kinds: readonly ModernGroupKind[];

  /** Groups of epochs that are not of `kinds` are passed over, as Apache 3.9 does with all. */
  constructor(store: GroupStore, kinds: readonly ModernGroupKind[]) {
    this.store = store;
    this.kinds = kinds;
  }

  /** Where the log has a classic group of that id too, a coordinator that knew no others has given it the id. */
  findModernGroup(groupId: string): ModernGroup | undefined {
    for (const kind of this.kinds) {
      const group = this.store.modernGroups[kind].get(groupId);
      if (group !== undefined) return this.store.groups.has(groupId) ? undefined : group;
    }
    return undefined;
  }

  get modernGroups(): ModernGroup[] {
    const all = this.kinds.flatMap((kind) => [...this.store.modernGroups[kind].values()]);
    return all.filter((group) => this.findModernGroup(group.groupId) === group);
  }

  get all(): ClassicGroup[] {
    return [...this.table.values()];
  }

  find(groupId: string): ClassicGroup | undefined {
    return this.table.get(groupId);
  }

  /** The group, brought into being Empty when it does not exist. */
  obtain(groupId: string, nowMs: number): ClassicGroup {
    const known = this.table.get(groupId);
    if (known !== undefined) return known;
    const group = new ClassicGroup(groupId, nowMs);
    this.table.set(groupId, group);
    return group;
  }

  /** Makes the groups that the loaded log describes, in steps for a {@link Pace}. */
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

  /** Whether the log has nothing of the group. */
  isUnwritten(groupId: string): boolean {
    return !this.store.groups.has(groupId) && !this.store.hasOffsets(groupId);
  }

  /** Forgets a group that was made for a request and of which nothing has come. */
  dropIfUnused(group: ClassicGroup): void {
    const unused =
      group.is('Empty') &&
      group.generation === 0 &&
      group.pendingMembers.size === 0 &&
      !group.hasOffsetsInFlight &&
      this.isUnwritten(group.groupId);
    if (unused) this.forget(group);
  }

  /** After a deletion: the group is gone when the log has nothing of it any more, else it is there again. */
  finishDeletion(group: ClassicGroup, before: number | undefined): void {
    if (!group.is('Dead') || this.table.get(group.groupId) !== group) return;
    if (this.isUnwritten(group.groupId)) this.forget(group);
    else group.reviveEmpty(before);
  }

  /** Whether a commit or a transaction under way is about to change an offset of the group. */
  isUnstable(group: ClassicGroup, topic: string, partition: number): boolean {
    return (
      group.offsetInFlight(topic, partition) || this.store.hasPendingOffset(group.groupId, topic, partition)
    );
  }

  countIn(state: GroupState): number {
    let count = 0;
    for (const group of this.table.values()) if (group.is(state)) count++;
    return count;
  }

  private forget(group: ClassicGroup): void {
    if (this.table.get(group.groupId) === group) this.table.delete(group.groupId);
  }
}
