import { getOrPut } from '../../../base/get-or-put.ts';
import type { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Clock } from '../../../env/clock.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { Rebalancer } from './classic/rebalancer.ts';
import { groupWriteError, modernWriteError } from './state/append-errors.ts';
import { type ClassicGroup, CONSUMER_PROTOCOL_TYPE } from './state/classic-group.ts';
import type { GroupConfig } from './state/group-config.ts';
import type { GroupStore, StoredOffset } from './state/group-store.ts';
import type { GroupTable } from './state/group-table.ts';
import type { GroupResult, Sweep } from './state/group-timers.ts';
import type { ModernGroup } from './state/modern-group.ts';
import type { GroupRecord } from './state/records.ts';
import type { OffsetDeleteResult, TopicPartitions } from './state/results.ts';
import type { WriteGate } from './state/write-gate.ts';

interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Partitions to be removed, as keys of {@link partitionKey}. */
type PartitionsToRemove = Map<string, TopicPartition>;

/** Partitions that exist no more, by topic. */
type Gone = ReadonlyMap<string, ReadonlySet<number>>;

/** What is to go of one group, and whether the group goes when nothing is left of it. */
interface GroupRemoval {
  readonly group: ClassicGroup;
  readonly doomed: PartitionsToRemove;
  readonly bury: boolean;
}

/** What a portion of a sweep may take, and what looking at a group and an offset and removing one do. */
const PORTION_US = 2000;
const GROUP_US = 1;
const OFFSET_US = 0.1;
const REMOVED_US = 8;

function partitionKey(topic: string, partition: number): string {
  return `${partition}/${topic}`;
}

/**
 * How committed offsets and their groups go: OffsetDelete, DeleteGroups, deleted topics, expiry, as Kafka 3.9's
 * `GroupMetadataManager` does it.
 *
 * Departure: deleting a group also removes offsets that are under way. Kafka forgets them, and a restart brings them
 * back.
 */
export class OffsetRemoval {
  private readonly config: GroupConfig;
  private readonly clock: Clock;
  private readonly store: GroupStore;
  private readonly groups: GroupTable;
  private readonly rebalancer: Rebalancer;
  private readonly pace: TimeSlicer;
  private readonly gate: WriteGate;
  /** Groups that may have offsets of topics that have been deleted, and those topics. */
  private readonly toForget = new Map<ClassicGroup, Gone[]>();
  /** Offsets in them whose tombstones are under way, or could not be written. */
  private readonly forgotten = new WeakSet<StoredOffset>();

  constructor(options: {
    config: GroupConfig;
    clock: Clock;
    store: GroupStore;
    groups: GroupTable;
    rebalancer: Rebalancer;
    pace: TimeSlicer;
    gate: WriteGate;
  }) {
    this.gate = options.gate;
    this.config = options.config;
    this.clock = options.clock;
    this.store = options.store;
    this.groups = options.groups;
    this.rebalancer = options.rebalancer;
    this.pace = options.pace;
  }

  /** Deletes a group with all its offsets. */
  deleteGroup(groupId: string, respond: (error: number) => void): GroupResult {
    const modernGroup = this.groups.findModernGroup(groupId);
    if (modernGroup !== undefined) return this.deleteConsumerGroup(modernGroup, respond);
    const group = this.groups.find(groupId);
    if (group === undefined || !group.is('Empty')) {
      const isGone = group === undefined || group.is('Dead');
      respond(isGone ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.NON_EMPTY_GROUP);
      return undefined;
    }
    this.rebalancer.forgetPending(group);
    const removal = this.removal([{ group, doomed: this.allOf(group), bury: true }]);
    if (removal === undefined) {
      respond(ErrorCode.NONE);
      return undefined;
    }
    return {
      ...removal,
      committed: (error) => {
        respond(groupWriteError(error));
        return undefined;
      },
    };
  }

  private deleteConsumerGroup(consumers: ModernGroup, respond: (error: number) => void): GroupResult {
    if (consumers.kind !== 'consumer' || !consumers.isEmpty) {
      // A share group has come since the coordinator looked: its state has to go first.
      respond(consumers.isEmpty ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NON_EMPTY_GROUP);
      return undefined;
    }
    const group = this.groups.find(consumers.groupId);
    const offsets =
      group?.is('Empty') === true
        ? this.removal([{ group, doomed: this.allOf(group), bury: true }])
        : undefined;
    return this.gate.hold(consumers.groupId, {
      ...offsets,
      records: [...(offsets?.records ?? []), ...consumers.tombstones()],
      splittable: true,
      committed: (error) => {
        respond(modernWriteError(error));
        return undefined;
      },
    });
  }

  /** Deletes single offsets: any of an empty group, those of topics nobody reads of a group of consumers. */
  deleteOffsets(
    groupId: string,
    asked: readonly TopicPartitions[],
    respond: (result: OffsetDeleteResult) => void,
  ): GroupResult {
    const modernGroup = this.groups.findModernGroup(groupId);
    const group =
      modernGroup?.kind === 'consumer'
        ? this.groups.obtain(groupId, this.clock.nowMs())
        : this.groups.find(groupId);
    if (group === undefined || group.is('Dead') || modernGroup?.kind === 'share') {
      respond({ error: ErrorCode.GROUP_ID_NOT_FOUND, topics: [] });
      return undefined;
    }
    if (!group.is('Empty') && group.protocolType !== CONSUMER_PROTOCOL_TYPE) {
      respond({ error: ErrorCode.NON_EMPTY_GROUP, topics: [] });
      return undefined;
    }
    const isRead = this.readTopicsOf(group);
    const doomed: PartitionsToRemove = new Map();
    const errors = asked.map(({ topic, partitions }) => {
      const error = isRead(topic) ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE;
      if (error === ErrorCode.NONE) {
        for (const partition of partitions) this.markIfPresent(doomed, group, topic, partition);
      }
      return { topic, partitions, error };
    });
    const answer = (failure: number): void =>
      respond({
        error: groupWriteError(failure),
        topics: errors.map(({ topic, partitions, error }) => ({
          topic,
          partitions: partitions.map((partition) => ({ partition, error })),
        })),
      });
    const removal = this.removal([{ group, doomed, bury: true }]);
    if (removal === undefined) {
      answer(ErrorCode.NONE);
      return undefined;
    }
    return {
      ...removal,
      committed: (error) => {
        answer(error);
        return undefined;
      },
    };
  }

  /**
   * The topics' partitions exist no more, and neither should offsets in them. {@link OffsetRemoval.forgetTopics} removes
   * them, and {@link OffsetRemoval.forgetTopicsOf} before anybody asks for them.
   */
  partitionsDeleted(deleted: readonly TopicPartitions[]): void {
    const gone = new Map(deleted.map(({ topic, partitions }) => [topic, new Set(partitions)]));
    for (const group of this.groups.all) {
      if (!group.is('Dead')) getOrPut(this.toForget, group, () => []).push(gone);
    }
  }

  /** Whether the group may have offsets of topics that have been deleted. */
  mustForget(groupId: string): boolean {
    const group = this.toForget.size === 0 ? undefined : this.groups.find(groupId);
    return group !== undefined && this.toForget.has(group);
  }

  /** To come before offsets of the group are read or written: a topic may have been made anew. */
  forgetTopicsOf(groupId: string): GroupResult {
    const group = this.groups.find(groupId);
    const gone = group === undefined ? undefined : this.toForget.get(group);
    return group === undefined || gone === undefined ? undefined : this.removal([this.forget(group, gone)]);
  }

  /** Whether what it counted is gone: nobody is to see it, for the topic may have been made anew. */
  isForgotten(offset: StoredOffset): boolean {
    return this.forgotten.has(offset);
  }

  /** Removes the offsets of deleted topics from all groups. */
  forgetTopics(): Sweep {
    return this.inPortions(this.toForget, ([group, gone]) => this.forget(group, gone));
  }

  /** Goes by what the group has: thousands of topics may be deleted at once, and there may be thousands of groups. */
  private forget(group: ClassicGroup, gone: readonly Gone[]): GroupRemoval {
    this.toForget.delete(group);
    const doomed: PartitionsToRemove = new Map();
    if (!group.is('Dead')) {
      for (const each of this.everyOffset(group)) {
        const { topic, partition } = each;
        if (!gone.some((topics) => topics.get(topic)?.has(partition) === true)) continue;
        doomed.set(partitionKey(topic, partition), each);
        const offset = this.store.offset(group.groupId, topic, partition);
        if (offset !== undefined) this.forgotten.add(offset);
      }
    }
    return { group, doomed, bury: doomed.size > 0 };
  }

  /** Removes offsets whose retention is over, and empty groups that have no offsets left. */
  *expire(): Generator<GroupResult, GroupResult> {
    // Retries what could not be written after loading.
    yield* this.deleteDisabledGroups();
    const removalOf = (group: ClassicGroup) => ({ group, doomed: this.expired(group), bury: true });
    const last = yield* this.inPortions(this.living(), removalOf);
    if (!this.groups.modernGroups.some((group) => this.isAbandoned(group))) return last;
    yield last;
    for (const group of this.groups.modernGroups) {
      if (!this.isAbandoned(group)) continue;
      this.pace.spend(REMOVED_US);
      yield this.gate.hold(group.groupId, { records: group.tombstones() });
    }
    return undefined;
  }

  /** Whether the log has consumer groups although `group.coordinator.rebalance.protocols` lacks `consumer`. */
  get hasDisabledGroups(): boolean {
    return !this.config.epochKinds.includes('consumer') && this.store.modernGroups.consumer.size > 0;
  }

  /**
   * Deletes those groups and keeps their offsets. Apache 3.9 would never delete their members, and 4.x would load them again.
   * Share groups stay: their progress would be lost with them.
   */
  *deleteDisabledGroups(): Generator<GroupResult, undefined> {
    if (!this.hasDisabledGroups) return;
    for (const group of this.store.modernGroups.consumer.values()) {
      const classic = this.groups.find(group.groupId);
      const isInUse = classic !== undefined && (classic.generation > 0 || !classic.is('Empty'));
      // These tombstones must not follow a classic group's record: see `Rebalancer.recordsOf`.
      if (isInUse || this.store.groups.has(group.groupId)) continue;
      const records = group.tombstones();
      this.pace.spend(records.length * REMOVED_US);
      yield { records, splittable: true };
    }
  }

  /** A consumer group without members and offsets. Share groups stay until they are deleted, as in Apache 4.3. */
  private isAbandoned(group: ModernGroup): boolean {
    const { groupId } = group;
    const isThere = group.kind === 'consumer' && this.groups.findModernGroup(groupId) === group;
    return isThere && group.isEmpty && this.gate.isOpen(groupId) && this.groups.find(groupId) === undefined;
  }

  /** Tells whether members of the group read a topic. */
  private readTopicsOf(group: ClassicGroup): (topic: string) => boolean {
    const consumers = this.groups.findModernGroup(group.groupId);
    if (consumers?.knowsSubscriptions === false) return () => true;
    const topics = consumers?.subscribedTopics();
    return (topic) => topics?.has(topic) ?? (!group.is('Empty') && group.isSubscribedTo(topic));
  }

  /** All groups of this moment, without those that are gone when it is their turn. */
  private *living(): Generator<ClassicGroup, void> {
    for (const group of this.groups.all) {
      if (!group.is('Dead') && this.groups.find(group.groupId) === group) yield group;
    }
  }

  /** Group by group, each whole, so that nobody sees the half of it. */
  private *inPortions<E>(
    entries: Iterable<E>,
    removalOf: (entry: E) => GroupRemoval,
  ): Generator<GroupResult, GroupResult> {
    let plan: GroupRemoval[] = [];
    let leftUs = PORTION_US;
    for (const entry of entries) {
      const each = removalOf(entry);
      plan.push(each);
      const lookedUs = GROUP_US + this.store.countOffsets(each.group.groupId) * OFFSET_US;
      this.pace.spend(lookedUs);
      leftUs -= lookedUs + each.doomed.size * REMOVED_US;
      if (leftUs > 0) continue;
      yield this.removal(plan);
      plan = [];
      leftUs = PORTION_US;
    }
    return this.removal(plan);
  }

  private expired(group: ClassicGroup): PartitionsToRemove {
    const doomed: PartitionsToRemove = new Map();
    const since = this.retentionStart(group);
    if (since === undefined) return doomed;
    const nowMs = this.clock.nowMs();
    const isRead = this.readTopicsOf(group);
    for (const [topic, partitions] of this.store.offsets(group.groupId)) {
      if (isRead(topic)) continue;
      for (const [partition, offset] of partitions) {
        const over =
          offset.expireTimestampMs === -1
            ? nowMs - since(offset) >= this.config.offsetsRetentionMs
            : nowMs >= offset.expireTimestampMs;
        if (over && !this.groups.isUnstable(group, topic, partition)) {
          doomed.set(partitionKey(topic, partition), { topic, partition });
        }
      }
    }
    return doomed;
  }

  /**
   * From when on the retention of a group's offsets counts (KIP-211); undefined when they do not expire now. Groups
   * with members keep what those read; groups that never had any count from each commit. So does what was committed after
   * the last member had left, by an operator who resets offsets say: Apache's coordinators (3.9) count from when the group
   * became empty, and delete what was set a moment ago.
   */
  private retentionStart(group: ClassicGroup): ((offset: StoredOffset) => number) | undefined {
    const consumers = this.groups.findModernGroup(group.groupId);
    // Apache 4.3 counts from each commit: a quiet group that is stopped for some minutes loses its offsets.
    if (consumers?.isEmpty === true)
      return (offset) => Math.max(consumers.assignedAtMs, Number(offset.commitTimestampMs));
    if (group.protocolType === null) return (offset) => Number(offset.commitTimestampMs);
    if (group.is('Empty'))
      return (offset) => Math.max(group.stateTimestampMs ?? 0, Number(offset.commitTimestampMs));
    const isKnown = group.protocolType === CONSUMER_PROTOCOL_TYPE && group.knowsSubscriptions;
    return isKnown && group.is('Stable') ? (offset) => Number(offset.commitTimestampMs) : undefined;
  }

  private markIfPresent(
    doomed: PartitionsToRemove,
    group: ClassicGroup,
    topic: string,
    partition: number,
  ): void {
    const present =
      this.store.offset(group.groupId, topic, partition) !== undefined ||
      this.groups.isUnstable(group, topic, partition);
    if (present) doomed.set(partitionKey(topic, partition), { topic, partition });
  }

  private allOf(group: ClassicGroup): PartitionsToRemove {
    const doomed: PartitionsToRemove = new Map();
    for (const each of this.everyOffset(group)) doomed.set(partitionKey(each.topic, each.partition), each);
    return doomed;
  }

  /** All offsets of a group: committed, in open transactions, and on their way to the log. One may come twice. */
  private *everyOffset(group: ClassicGroup): Generator<TopicPartition, void> {
    for (const [topic, partitions] of this.store.offsets(group.groupId)) {
      for (const partition of partitions.keys()) yield { topic, partition };
    }
    yield* this.store.pendingPartitions(group.groupId);
    yield* group.offsetsInFlight();
  }

  /**
   * The tombstones of offsets, and of the groups that are left without any (`bury`). Such a group is Dead until the log
   * has taken them, so that nobody joins what is about to go; it comes back when they could not be written.
   */
  private removal(plan: readonly GroupRemoval[]): GroupResult {
    const records: GroupRecord[] = [];
    const buried: { group: ClassicGroup; before: number | undefined }[] = [];
    for (const { group, doomed, bury } of plan) {
      for (const { topic, partition } of doomed.values()) {
        records.push({ type: 'offset', group: group.groupId, topic, partition, value: null });
      }
      // Its tombstone would stand behind the records of a group that is taking its place.
      if (!bury || this.gate.isWriting(group.groupId) || !this.isBareWithout(group, doomed)) continue;
      buried.push({ group, before: group.stateTimestampMs });
      group.transitionTo('Dead', this.clock.nowMs());
      // A group that never had a generation has no record of its own, unless another coordinator wrote one.
      if (group.generation > 0 || this.store.groups.has(group.groupId))
        records.push({ type: 'group', group: group.groupId, value: null });
      if (this.store.groups.has(group.groupId)) records.push(...this.store.leftovers(group.groupId));
    }
    if (records.length === 0 && buried.length === 0) return undefined;
    this.pace.spend(records.length * REMOVED_US);
    return {
      records,
      splittable: true,
      settled: () => {
        for (const { group, before } of buried) this.groups.finishDeletion(group, before);
      },
    };
  }

  /** Whether an empty group would have nothing left without these offsets. */
  private isBareWithout(group: ClassicGroup, doomed: PartitionsToRemove): boolean {
    if (!group.is('Empty') || group.pendingMembers.size > 0) return false;
    for (const { topic, partition } of this.everyOffset(group)) {
      if (!doomed.has(partitionKey(topic, partition))) return false;
    }
    return true;
  }
}
