import { unpinned } from '../../../../base/own-bytes.ts';
import type { Clock } from '../../../../env/clock.ts';
import type { Log } from '../../../../env/log.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import type { CoordinatorResult } from '../../shard.ts';
import type { Rebalancer } from '../classic/rebalancer.ts';
import { type ClassicGroup, CONSUMER_PROTOCOL_TYPE } from '../state/classic-group.ts';
import type { GroupConfig } from '../state/group-config.ts';
import { NO_BYTES } from '../state/group-member.ts';
import type { GroupStore } from '../state/group-store.ts';
import type { GroupTable } from '../state/group-table.ts';
import { ModernGroup } from '../state/modern-group.ts';
import type { MemberProfile, ModernGroupKind } from '../state/modern-records.ts';
import {
  addPartition,
  eachPartition,
  hasPartition,
  heldSince,
  NO_PARTITIONS,
  type Partitions,
} from '../state/partitions.ts';
import { NO_PROFILE } from '../state/profile.ts';
import type { GroupRecord, StoredGroup, StoredMember } from '../state/records.ts';
import { Draft } from './draft.ts';
import { readAssignment, readSubscription, writeAssignment, writeSubscription } from './embedded-protocol.ts';
import { idTaken, notOfKind, Refusal } from './requests.ts';

export interface ConversionDependencies {
  readonly config: GroupConfig;
  readonly clock: Clock;
  readonly log: Log;
  readonly store: GroupStore;
  readonly groups: GroupTable;
  readonly rebalancer: Rebalancer;
  readonly image: () => ClusterImage;
}

interface Convert {
  readonly memberId: string;
  readonly profile: MemberProfile;
  readonly assigned: Partitions;
  /** The partitions that the member owned at its last JoinGroup. */
  readonly claimed: Partitions;
}

/**
 * The protocols that all classic members support, in the first member's order. Undefined if there is no
 * classic member.
 */
export function commonProtocols(group: ModernGroup): ReadonlySet<string> | undefined {
  let common: ReadonlySet<string> | undefined;
  for (const { classic } of group.members.values()) {
    if (classic === null) continue;
    const names = new Set(classic.protocols.map(({ name }) => name));
    common = common === undefined ? names : new Set([...common].filter((name) => names.has(name)));
  }
  return common;
}

/**
 * Creates consumer and share groups, and converts between classic and consumer groups. A conversion deletes
 * the old group and creates the new one in a single write. In-memory state is updated once that is committed.
 */
export class Conversions {
  private readonly deps: ConversionDependencies;

  constructor(deps: ConversionDependencies) {
    this.deps = deps;
  }

  /**
   * Opens a draft of the group with this id and type. With `mayCreate`, creates or upgrades the group if
   * possible.
   */
  open(kind: ModernGroupKind, groupId: string, mayCreate: boolean): Draft | Refusal {
    const { groups, store } = this.deps;
    const known = groups.findModernGroup(groupId);
    if (known !== undefined) return known.kind === kind ? new Draft(known) : idTaken(groupId, kind);
    const classic = groups.find(groupId);
    if (classic?.is('Dead') === true && mayCreate) return new Refusal(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    if (!mayCreate || (classic !== undefined && kind === 'share'))
      return classic === undefined ? notOfKind(groupId, kind, false) : idTaken(groupId, kind);
    const draft = new Draft(new ModernGroup(kind, groupId));
    draft.records.push(...store.leftovers(groupId));
    if (classic === undefined) return draft;
    const refusal = classic.size > 0 ? this.upgrade(draft, classic) : undefined;
    return refusal ?? this.succeed(draft, classic);
  }

  /**
   * Call once the draft is certain to be written. Restarts a classic rebalance that is about to assign
   * partitions, because the consumer group would not know of them.
   */
  commitTo(draft: Draft, memberId: string): void {
    const classic = this.deps.groups.find(draft.group.groupId);
    if (classic?.is('CompletingRebalance') === true)
      this.deps.rebalancer.prepare(classic, 'a member of the consumer protocol joins', {
        cause: 'member-joined',
        memberId,
      });
  }

  /**
   * Replaces an empty consumer group with an empty classic group, keeping the time from which offset
   * retention counts.
   */
  replaceWithClassic(group: ModernGroup): CoordinatorResult<GroupRecord> {
    const { groups, store, clock } = this.deps;
    const { groupId } = group;
    const currentStateTimestampMs = group.assignedAtMs > 0 ? group.assignedAtMs : clock.nowMs();
    const nobody = { generation: 0, protocol: null, leader: null, members: [] };
    const value = { protocolType: CONSUMER_PROTOCOL_TYPE, currentStateTimestampMs, ...nobody };
    return {
      records: [...group.tombstones(), { type: 'group', group: groupId, value }],
      settled: () => {
        if (store.groups.get(groupId) === value)
          groups.obtain(groupId, currentStateTimestampMs).become(value);
      },
    };
  }

  private succeed(draft: Draft, classic: ClassicGroup): Draft {
    const { groups, rebalancer, log } = this.deps;
    const { groupId } = classic;
    draft.records.unshift({ type: 'group', group: groupId, value: null });
    draft.whenSettled = () => {
      if (groups.findModernGroup(groupId) === undefined) return;
      log.info('a classic group has become a consumer group', { group: groupId, members: classic.size });
      rebalancer.dissolve(classic);
      groups.dropIfUnused(classic);
    };
    return draft;
  }

  private upgrade(draft: Draft, classic: ClassicGroup): Refusal | undefined {
    const converts = this.convertsOf(classic);
    if (typeof converts === 'string') {
      const message = `The classic group ${classic.groupId} cannot become a consumer group while it has members: ${converts}.`;
      return new Refusal(ErrorCode.GROUP_ID_NOT_FOUND, message);
    }
    const epoch = Math.max(classic.generation, draft.group.epoch);
    // During a rebalance, members that keep their partitions have no assignment. Apache 4.3 uses only
    // assignments, and may reassign partitions that are still being consumed.
    const taken = new Map<string, Set<number>>();
    const owned = converts.map(() => new Map<string, Set<number>>());
    for (const source of ['assigned', 'claimed'] as const) {
      for (const [i, convert] of converts.entries()) {
        for (const [topicId, partition] of eachPartition(convert[source])) {
          if (hasPartition(taken, topicId, partition)) continue;
          for (const all of [taken, owned[i] ?? taken]) addPartition(all, topicId, partition);
        }
      }
    }
    draft.write({ type: 'epoch', value: { epoch, metadataHash: 0n } });
    draft.write({ type: 'target-epoch', value: { epoch, timestampMs: 0 } });
    for (const [i, { memberId, profile }] of converts.entries()) {
      const partitions = owned[i] ?? NO_PARTITIONS;
      const assigned = heldSince(partitions, epoch);
      const progress = {
        epoch,
        previousEpoch: epoch,
        state: 'stable',
        assigned,
        revoking: NO_PARTITIONS,
      } as const;
      draft.write({ type: 'profile', memberId, value: profile });
      draft.write({ type: 'target', memberId, value: partitions });
      draft.write({ type: 'progress', memberId, value: progress });
    }
    return undefined;
  }

  /** Converts a classic group's members, or returns the reason why that is impossible. */
  private convertsOf(classic: ClassicGroup): Convert[] | string {
    const { config, store, image } = this.deps;
    if (!config.mayUpgrade) return 'group.consumer.migration.policy forbids it';
    if (classic.protocolType !== CONSUMER_PROTOCOL_TYPE) return 'they do not use the consumer protocol type';
    if (classic.size > config.consumerMaxSize) return 'their number exceeds group.consumer.max.size';
    // The log still has the last assignments while a rebalance has cleared them in memory.
    const last = store.groups.get(classic.groupId)?.members ?? [];
    if (last.some(({ assignment }) => readAssignment(assignment, image())?.hasUserData))
      return 'their assignor puts user data in the assignments';
    const converts: Convert[] = [];
    for (const member of classic.members) {
      const { memberId, protocols, sessionTimeoutMs, clientId, clientHost, rebalanceTimeoutMs } = member;
      const protocol = protocols.find(({ name }) => name === classic.protocolName) ?? protocols[0];
      const subscription = readSubscription(protocol?.metadata ?? NO_BYTES, image());
      const assignment = readAssignment(member.assignment, image());
      if (subscription === undefined || assignment === undefined)
        return 'their subscriptions or assignments cannot be parsed';
      const { topicNames, rackId, owned } = subscription;
      const own = {
        clientId,
        clientHost,
        rackId,
        topicNames,
        rebalanceTimeoutMs,
        instanceId: member.groupInstanceId,
      };
      const profile = { ...NO_PROFILE, ...own, classic: { sessionTimeoutMs, protocols } };
      converts.push({ memberId, profile, assigned: assignment.partitions, claimed: owned });
    }
    return converts;
  }

  /**
   * Converts the group to classic if the draft leaves only classic members, and returns the affected member
   * ids. They rebalance immediately, because none knows that it is the leader. The record still includes
   * `goneId`, as a classic group's record does after a member leaves, so that after a failover its session
   * expiry triggers that rebalance.
   */
  downgrade(draft: Draft, goneId: string): string[] {
    const { config, groups, store, rebalancer, log } = this.deps;
    const { group } = draft;
    const { groupId } = group;
    const [protocol] = commonProtocols(group) ?? [];
    const isClassic = [...group.members.values()].every(({ classic }) => classic !== null);
    if (protocol === undefined || !isClassic || !config.mayDowngrade || group.members.size > config.maxSize)
      return [];
    // Use the generation that members already know, so that they can keep committing.
    const value = this.asClassic(group, protocol, goneId, Math.max(draft.base.epoch, group.assignmentEpoch));
    draft.records.splice(0, Infinity, ...draft.base.tombstones(), { type: 'group', group: groupId, value });
    draft.whenSettled = () => {
      if (store.groups.get(groupId) !== value) return;
      log.info('a consumer group has become a classic group', {
        group: groupId,
        members: group.members.size,
      });
      const classic = groups.obtain(groupId, value.currentStateTimestampMs);
      classic.become(value);
      if (!group.members.has(goneId)) classic.remove(goneId);
      for (const member of classic.members) rebalancer.touch(classic, member);
      rebalancer.prepare(
        classic,
        'the last member of the consumer protocol left',
        draft.trigger ?? { cause: 'member-left', memberId: goneId },
      );
    };
    return [...draft.base.members.keys()];
  }

  private asClassic(group: ModernGroup, protocol: string, goneId: string, generation: number): StoredGroup {
    const { image, clock } = this.deps;
    const members = Array.from(group.members, ([memberId, profile]): StoredMember => {
      const subscription =
        profile.classic?.protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES;
      return {
        memberId,
        groupInstanceId: profile.instanceId,
        clientId: profile.clientId,
        clientHost: profile.clientHost,
        rebalanceTimeoutMs: profile.rebalanceTimeoutMs,
        sessionTimeoutMs: profile.classic?.sessionTimeoutMs ?? 0,
        subscription,
        assignment: unpinned(writeAssignment(group.progressOf(memberId).assigned, subscription, image())),
      };
    });
    const [leader] = members;
    if (leader !== undefined && !group.members.has(goneId)) {
      const nothing = {
        subscription: writeSubscription([]),
        assignment: NO_BYTES,
        clientId: '',
        clientHost: '',
      };
      members.push({ ...leader, ...nothing, memberId: goneId, groupInstanceId: null });
    }
    return {
      protocolType: CONSUMER_PROTOCOL_TYPE,
      generation,
      protocol,
      leader: leader?.memberId ?? null,
      currentStateTimestampMs: clock.nowMs(),
      members,
    };
  }
}
