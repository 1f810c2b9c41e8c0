import { groupCodec } from '../../../src/kafka/coordinator/group/group-codec.ts';
import type { GroupConfig } from '../../../src/kafka/coordinator/group/state/group-config.ts';
import { NO_BYTES } from '../../../src/kafka/coordinator/group/state/group-member.ts';
import type {
  GroupRecord,
  StoredGroup,
  StoredMember,
} from '../../../src/kafka/coordinator/group/state/records.ts';
import type {
  JoinRequest,
  JoinResult,
  MemberProtocol,
} from '../../../src/kafka/coordinator/group/state/results.ts';
import { prefixed } from '../../../src/kafka/coordinator/stored-record.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../src/wire/kafka/stored/consumer-protocol.ts';
import { encodeRecord } from './encode-record.ts';
import { errorName, GROUP, GroupHarness, Surroundings, type Watched } from './group-harness.ts';

export const ORDERS: string = Surroundings.idOf('orders');

/** A coordinator whose cluster has the topics `orders`, with two partitions, and `audit`, with one. */
export async function withTopics(config: Partial<GroupConfig> = {}): Promise<GroupHarness> {
  const harness = await GroupHarness.started({ initialRebalanceDelayMs: 0, ...config });
  harness.around.setTopic('orders', 2);
  harness.around.setTopic('audit', 1);
  return harness;
}

/** Appends records that another coordinator wrote, and loads the log. */
export function loadRecords(harness: GroupHarness, ...records: GroupRecord[]): Promise<void> {
  harness.log.appendRaw(
    buildBatch(records.map((record) => ({ timestamp: 0, ...encodeRecord(groupCodec, record) }))),
  );
  return harness.failOver();
}

/** A classic member's subscription. `owned` are partitions of `orders`. */
export function offer(
  name = 'range',
  owned: readonly number[] = [],
  topics: readonly string[] = ['orders'],
): MemberProtocol {
  const ownedPartitions = [{ topic: 'orders', partitions: owned }];
  return { name, metadata: prefixed(1, ConsumerProtocolSubscription.at(1), { topics, ownedPartitions }) };
}

/** A classic member's assignment of partitions of `orders`. */
export function assignmentOf(partitions: readonly number[], userData: Buffer | null = null): Buffer {
  const assignedPartitions = partitions.length === 0 ? [] : [{ topic: 'orders', partitions }];
  return prefixed(1, ConsumerProtocolAssignment.at(1), { assignedPartitions, userData });
}

/** The record of a classic group in generation 5. Its first member is the leader. */
export function classicRecord(
  members: Readonly<Record<string, Partial<StoredMember>>>,
  changes: Partial<StoredGroup> = {},
): GroupRecord {
  const stored = Object.entries(members).map(([memberId, member]) => ({
    memberId,
    groupInstanceId: null,
    clientId: 'client',
    clientHost: '/127.0.0.1',
    rebalanceTimeoutMs: 60_000,
    sessionTimeoutMs: 10_000,
    subscription: offer().metadata,
    assignment: NO_BYTES,
    ...member,
  }));
  const value = {
    protocolType: 'consumer',
    generation: 5,
    protocol: 'range',
    leader: stored[0]?.memberId ?? null,
    currentStateTimestampMs: -1,
    members: stored,
    ...changes,
  };
  return { type: 'group', group: GROUP, value };
}

/** Sends JoinGroup with a subscription to `orders`, and runs the turn. A new member needs no second request. */
export async function joinAs(
  harness: GroupHarness,
  memberId: string,
  over: Partial<JoinRequest> = {},
): Promise<Watched<JoinResult>> {
  const response = harness.join({ memberId, protocols: [offer()], requireKnownMemberId: false, ...over });
  await harness.pass(0);
  return response;
}

/** The name of a response's error. A response without an error code counts as NONE. */
export function outcomeOf(response: object | undefined): string {
  return errorName(response && ('error' in response ? Number(response.error) : 0));
}

/** The member ids of the group, whatever its type. */
export function membersOf({ shard }: GroupHarness): string[] {
  return [
    ...(shard.findModernGroup(GROUP)?.members.keys() ??
      shard.describe(GROUP).members.map(({ memberId }) => memberId)),
  ];
}

/** The type and state of each group. */
export function listedBy({ coordinator }: GroupHarness): string {
  return coordinator
    .list([], [])
    .groups.map(({ groupType, state }) => `${groupType} ${state}`)
    .join(', ');
}
