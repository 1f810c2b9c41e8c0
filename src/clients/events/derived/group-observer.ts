import { isDeepStrictEqual } from 'node:util';
import { getOrPut } from '../../../base/collections.ts';
import type { EventBody, GroupMemberState } from '../../../events/event.ts';
import { rebalanceResult } from '../../../events/rebalance-result.ts';
import type { AdminCall } from '../../kafka/admin/admin-call.ts';
import {
  describeClassicGroups,
  describeConsumerGroups,
  describeShareGroups,
} from '../../kafka/admin/describe-groups.ts';
import type {
  ClassicGroupDescription,
  ConsumerGroupDescription,
  GroupListing,
  ShareGroupDescription,
} from '../../kafka/admin/group-description.ts';
import { listGroupsOf } from '../../kafka/admin/groups.ts';
import { isKafkaError, KafkaError } from '../../kafka/common/kafka-error.ts';
import type { RecordDerived } from './observed-history.ts';

type Description = ClassicGroupDescription | ConsumerGroupDescription | ShareGroupDescription;

/** A group outside a rebalance. */
interface Assignment {
  readonly generation: number;
  readonly members: readonly GroupMemberState[];
}

interface ObservedGroup {
  listing: GroupListing;
  coordinator: number;
  /** Whether it was there at the first observation. */
  readonly isOld: boolean;
  /** The number of the observation that last described it. 0 if it is due. */
  describedIn: number;
  isRebalancing: boolean;
  assignment?: Assignment;
}

/** Groups take turns if there are more. Those whose listed state has changed come first. */
const MAX_DESCRIBED_GROUPS = 200;
const SETTLED_STATES: readonly string[] = ['Stable', 'Empty'];
const OBSERVED_TYPES: readonly (string | undefined)[] = [undefined, 'Classic', 'Consumer', 'Share'];

/** Derives the rebalances and deletions of the groups whose coordinators keep no events. */
export class GroupObserver {
  readonly #groups = new Map<string, ObservedGroup>();
  #observations = 0;

  /** `isComplete`: all brokers respond, so a group that is not listed may be deleted. Rejects with a KafkaError. */
  async observe(
    call: AdminCall,
    brokerIds: readonly number[],
    isComplete: boolean,
    record: RecordDerived,
  ): Promise<void> {
    const listed = await this.#list(call, brokerIds);
    const number = ++this.#observations;
    const due = [...this.#groups.values()]
      .filter(({ listing: { groupId, state }, describedIn }) =>
        listed.has(groupId) ? state !== 'Empty' || describedIn === 0 : isComplete,
      )
      .sort((a, b) => a.describedIn - b.describedIn)
      .slice(0, MAX_DESCRIBED_GROUPS);
    const outcomes = await describeAll(call, due);
    let failure: KafkaError | undefined;
    for (const group of due) {
      const { groupId } = group.listing;
      const outcome = outcomes.get(groupId);
      const server = { kind: 'broker', id: group.coordinator } as const;
      if (outcome === undefined) continue;
      group.describedIn = number;
      if (
        outcome instanceof KafkaError ? isKafkaError(outcome, 'GROUP_ID_NOT_FOUND') : outcome.state === 'Dead'
      ) {
        // A listed group has only changed its type.
        if (listed.has(groupId)) continue;
        this.#groups.delete(groupId);
        record(server, { type: 'group-deleted', cause: 'unknown', group: groupId });
      } else if (outcome instanceof KafkaError) failure ??= outcome;
      // Its new coordinator keeps events.
      else if (!brokerIds.includes(outcome.coordinator?.id ?? group.coordinator))
        this.#groups.delete(groupId);
      else {
        const event = update(group, outcome);
        if (event !== undefined) record(server, event);
      }
    }
    if (failure !== undefined) throw failure;
  }

  restart(): void {
    this.#observations = 0;
    for (const [id, { listing, coordinator }] of this.#groups)
      this.#groups.set(id, { listing, coordinator, isOld: true, describedIn: 0, isRebalancing: false });
  }

  /** Returns the listed ids. Groups that have been empty since they were first listed are not observed. */
  async #list(call: AdminCall, brokerIds: readonly number[]): Promise<Set<string>> {
    const lists = await Promise.all(
      brokerIds.map(async (coordinator) => ({
        coordinator,
        listings: await listGroupsOf(call, coordinator, {}),
      })),
    );
    const listed = new Set<string>();
    const isOld = this.#observations === 0;
    for (const { coordinator, listings } of lists) {
      for (const listing of listings) {
        const { groupId, state, type } = listing;
        if (!OBSERVED_TYPES.includes(type) || (state === 'Empty' && !this.#groups.has(groupId))) continue;
        listed.add(groupId);
        const group = getOrPut(this.#groups, groupId, () => ({
          listing,
          coordinator,
          isOld,
          describedIn: 0,
          isRebalancing: false,
        }));
        if (group.listing.state !== state) group.describedIn = 0;
        group.listing = listing;
        group.coordinator = coordinator;
      }
    }
    return listed;
  }
}

async function describeAll(
  call: AdminCall,
  groups: readonly ObservedGroup[],
): Promise<Map<string, Description | KafkaError>> {
  const idsOf = (wanted: string): string[] =>
    groups
      .filter(({ listing }) => (listing.type ?? 'Classic') === wanted)
      .map(({ listing }) => listing.groupId);
  const [classic, consumer, share] = await Promise.all([
    describeClassicGroups(call, idsOf('Classic'), {}).settled(),
    describeConsumerGroups(call, idsOf('Consumer'), {}).settled(),
    describeShareGroups(call, idsOf('Share'), {}).settled(),
  ]);
  return new Map<string, Description | KafkaError>([...classic, ...consumer, ...share]);
}

/** Notes a group's description, and returns the event that it shows, if any. */
function update(observed: ObservedGroup, description: Description): EventBody | undefined {
  const { groupId: group } = description;
  const { isRebalancing: wasRebalancing, assignment: before, isOld } = observed;
  observed.isRebalancing = !isSettled(description);
  if (observed.isRebalancing)
    return wasRebalancing
      ? undefined
      : { type: 'rebalance-started', cause: 'unknown', group, memberId: null };
  const after = assignmentOf(description);
  observed.assignment = after;
  if (!wasRebalancing && isDeepStrictEqual(before, after)) return undefined;
  const { generation, members } = after;
  const isFirst = isOld && before === undefined;
  const result = rebalanceResult(isFirst ? members : (before?.members ?? []), members);
  if (isFirst && !wasRebalancing)
    return { type: 'group-loaded', cause: 'first-observation', group, generation, ...result };
  const isOpaque = 'protocolType' in description && description.protocolType !== 'consumer';
  const moves = isFirst || isOpaque ? ({ movesUnknown: true } as const) : {};
  return { type: 'rebalance-completed', cause: 'unknown', group, generation, ...result, ...moves };
}

/** A share group is Stable even while its members have not received their assignments. */
function isSettled(description: Description): boolean {
  if (!SETTLED_STATES.includes(description.state)) return false;
  if ('protocolType' in description || 'type' in description) return true;
  return description.members.every(({ memberEpoch }) => memberEpoch === description.groupEpoch);
}

/** Sorted, because brokers list members and partitions in any order. */
function assignmentOf(description: Description): Assignment {
  const members = description.members.map(({ memberId, clientId, assignment: assigned }) => {
    const byTopic = new Map<string, number[]>();
    for (const { topic, partition } of assigned) getOrPut(byTopic, topic, () => []).push(partition);
    const assignment = [...byTopic]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([topic, partitions]) => ({ topic, partitions: partitions.sort((a, b) => a - b) }));
    return { memberId, clientId, assignment };
  });
  return {
    // DescribeGroups has no generation.
    generation: ('groupEpoch' in description ? description.groupEpoch : undefined) ?? -1,
    members: members.sort((a, b) => (a.memberId < b.memberId ? -1 : 1)),
  };
}
