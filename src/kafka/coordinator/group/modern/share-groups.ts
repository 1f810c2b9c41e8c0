import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import type { ClusterImage } from '../../../metadata/cluster-image.ts';
import { zeroUuid } from '../../../metadata/model.ts';
import type { GroupConfig } from '../state/group-config.ts';
import type { GroupResult } from '../state/group-timers.ts';
import type { ModernGroup } from '../state/modern-group.ts';
import type { KeptStates } from '../state/modern-records.ts';
import {
  addPartition,
  eachPartition,
  hasPartition,
  listPartitions,
  NO_PARTITIONS,
  type Partitions,
  partitionsOf,
} from '../state/partitions.ts';
import { NO_PROFILE, sortedNames } from '../state/profile.ts';
import type { Conversions } from './conversions.ts';
import type { Draft } from './draft.ts';
import { checkCapacity, checkEpoch, type ModernMembers, unknownMember } from './modern-members.ts';
import {
  type HeartbeatResult,
  JOIN_EPOCH,
  Refusal,
  type Respond,
  respondNow,
  type ShareHeartbeat,
} from './requests.ts';

export interface ShareGroupsDependencies {
  readonly config: GroupConfig;
  readonly members: ModernMembers;
  readonly conversions: Conversions;
  readonly image: () => ClusterImage;
}

/** What is to be asked of the share coordinators, now that the group's log says so. */
export interface StateOrder {
  readonly stateEpoch: number;
  readonly partitions: Partitions;
}

/** The partitions of these topics for which the group keeps no state yet. */
export function lackingStates(
  group: ModernGroup,
  topicNames: Iterable<string>,
  image: ClusterImage,
): Partitions {
  const lacking = new Map<string, Set<number>>();
  for (const name of topicNames) {
    const topic = image.topic(name);
    if (topic === undefined || topic.id === zeroUuid) continue;
    const kept = group.keptStates.initialized.get(topic.id);
    if (kept?.size === topic.partitions.size) continue;
    for (const partition of topic.partitions.keys()) {
      if (kept?.has(partition) !== true) addPartition(lacking, topic.id, partition);
    }
  }
  return lacking;
}

function union(...parts: readonly Partitions[]): Partitions {
  return partitionsOf(listPartitions(...parts));
}

function only(all: Partitions, isKept: (topicId: string, partition: number) => boolean): Partitions {
  const kept = new Map<string, Set<number>>();
  for (const each of eachPartition(all)) if (isKept(...each)) addPartition(kept, ...each);
  return kept;
}

/**
 * Share groups (KIP-932) as their coordinator sees them: members, and for which partitions state is kept. That state is made
 * and deleted elsewhere, in three steps of which the first and the last are here: the log says that it is about to happen, it
 * happens, the log says that it has. So no state is left that the log does not know of, and none is assigned that is not there.
 */
export class ShareGroups {
  private readonly parts: ShareGroupsDependencies;

  constructor(parts: ShareGroupsDependencies) {
    this.parts = parts;
  }

  heartbeat(request: ShareHeartbeat, respond: Respond<HeartbeatResult>): GroupResult {
    const { members, conversions, config } = this.parts;
    const { groupId, memberId, memberEpoch, clientId, clientHost, subscribedTopicNames } = request;
    const joins = memberEpoch === JOIN_EPOCH;
    const draft = conversions.open('share', groupId, joins);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    const { group } = draft;
    const before = group.members.get(memberId);
    if (before === undefined && !joins) return respondNow(respond, unknownMember(group, memberId));
    if (memberEpoch < JOIN_EPOCH) {
      members.remove(draft, [memberId], 'left');
      return members.write(draft, respond, {
        memberId,
        memberEpoch,
        heartbeatIntervalMs: 0,
        assignment: null,
      });
    }
    const refusal =
      checkCapacity(group, memberId, config.shareMaxSize) ??
      checkEpoch(group, memberId, memberEpoch, NO_PARTITIONS);
    if (refusal !== undefined) return respondNow(respond, refusal);
    const topicNames =
      subscribedTopicNames === null ? (before?.topicNames ?? []) : sortedNames(subscribedTopicNames);
    const rackId = request.rackId ?? before?.rackId ?? null;
    members.applyHeartbeat(
      draft,
      memberId,
      { ...NO_PROFILE, clientId, clientHost, rackId, topicNames },
      { owned: null, sight: 'all' },
    );
    const report = { memberEpoch, owned: null, isFull: subscribedTopicNames !== null };
    return members.respondToHeartbeat(draft, memberId, report, respond);
  }

  /** For what members read and has no state. */
  beginInitializing(groupId: string, respond: Respond<StateOrder>): GroupResult {
    const draft = this.parts.conversions.open('share', groupId, false);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    const { group } = draft;
    const partitions = lackingStates(group, group.subscribedTopics(), this.parts.image());
    return this.order(draft, partitions, respond);
  }

  /** For partitions whose start an operator sets. The group is made if there is none. */
  beginAltering(groupId: string, partitions: Partitions, respond: Respond<StateOrder>): GroupResult {
    const draft = this.openEmpty(groupId, true);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    const { isBlank, epoch, metadataHash } = draft.group;
    if (isBlank) draft.write({ type: 'epoch', value: { epoch, metadataHash } });
    return this.order(draft, partitions, respond);
  }

  finishInitializing(groupId: string, done: Partitions, respond: Respond<null>): GroupResult {
    const draft = this.parts.conversions.open('share', groupId, false);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    const { initializing, initialized } = draft.group.keptStates;
    this.keep(draft, {
      initializing: only(initializing, (...each) => !hasPartition(done, ...each)),
      initialized: union(initialized, done),
    });
    return this.parts.members.write(draft, respond, null);
  }

  /** For these topics, or all. Answers with the partitions that may have state. */
  beginDeleting(
    groupId: string,
    topicIds: ReadonlySet<string> | 'all',
    respond: Respond<Partitions>,
  ): GroupResult {
    const draft = this.openEmpty(groupId, false);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    const { initializing, initialized, deleting } = draft.group.keptStates;
    const image = this.parts.image();
    const unfinished = Array.from(deleting, (topicId) => ({
      topicId,
      partitions: [...(image.topicById(topicId)?.partitions.keys() ?? [])],
    }));
    const isMeant = (topicId: string) => topicIds === 'all' || topicIds.has(topicId);
    const toDelete = only(union(initializing, initialized, partitionsOf(unfinished)), isMeant);
    this.keep(draft, {
      initializing: only(initializing, (topicId) => !isMeant(topicId)),
      initialized: only(initialized, (topicId) => !isMeant(topicId)),
      deleting: new Set([...deleting, ...toDelete.keys()]),
    });
    return this.parts.members.write(draft, respond, toDelete);
  }

  /** The state of these topics is gone, or the topics are. */
  forgetTopics(groupId: string, topicIds: ReadonlySet<string>, respond: Respond<null>): GroupResult {
    const draft = this.parts.conversions.open('share', groupId, false);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    const { initializing, initialized, deleting } = draft.group.keptStates;
    const stays = (topicId: string) => !topicIds.has(topicId);
    this.keep(draft, {
      initializing: only(initializing, stays),
      initialized: only(initialized, stays),
      deleting: new Set([...deleting].filter(stays)),
    });
    return this.parts.members.write(draft, respond, null);
  }

  /** Once its state is gone. */
  deleteGroup(groupId: string, respond: Respond<null>): GroupResult {
    const draft = this.openEmpty(groupId, false);
    if (draft instanceof Refusal) return respondNow(respond, draft);
    draft.records.push(...draft.group.tombstones());
    return this.parts.members.write(draft, respond, null);
  }

  private openEmpty(groupId: string, mayCreate: boolean): Draft | Refusal {
    const draft = this.parts.conversions.open('share', groupId, mayCreate);
    if (draft instanceof Refusal || draft.group.isEmpty) return draft;
    return new Refusal(
      ErrorCode.NON_EMPTY_GROUP,
      `Group ${groupId} has members: stop them first. One that was killed stays until its session ends (share.session.timeout.ms).`,
    );
  }

  private order(draft: Draft, partitions: Partitions, respond: Respond<StateOrder>): GroupResult {
    const { epoch, metadataHash, keptStates } = draft.group;
    const { initializing, initialized, deleting } = keptStates;
    // An earlier order may still arrive, when members have begun: it must be refused then. Apache 4.3 uses one epoch for both.
    const wasOrdered = (each: readonly [string, number]) =>
      hasPartition(initializing, ...each) || hasPartition(initialized, ...each) || deleting.has(each[0]);
    if ([...eachPartition(partitions)].some(wasOrdered))
      draft.write({ type: 'epoch', value: { epoch: epoch + 1, metadataHash } });
    if (partitions.size > 0) {
      const stillDeleting = new Set([...deleting].filter((topicId) => !partitions.has(topicId)));
      this.keep(draft, { initializing: union(initializing, partitions), deleting: stillDeleting });
    }
    return this.parts.members.write(draft, respond, { stateEpoch: draft.group.epoch, partitions });
  }

  private keep(draft: Draft, change: Partial<KeptStates>): void {
    const states = { ...draft.group.keptStates, ...change };
    const image = this.parts.image();
    const topicIds = [...states.initializing.keys(), ...states.initialized.keys(), ...states.deleting];
    const names = new Map(
      topicIds.map((id) => [id, image.topicById(id)?.name ?? states.names.get(id) ?? '']),
    );
    draft.write({ type: 'kept-states', value: { ...states, names } });
  }
}
