import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { TopicPartition } from '../../../../../../src/clients/kafka/cluster/cluster-metadata.ts';
import type {
  GroupSubscription,
  MemberSubscription,
} from '../../../../../../src/clients/kafka/consumer/assignors/assignor.ts';
import {
  type AssignorName,
  assignorsOf,
} from '../../../../../../src/clients/kafka/consumer/assignors/known-assignors.ts';
import {
  decodeAssignment,
  encodeSubscription,
} from '../../../../../../src/clients/kafka/consumer/group/consumer-protocol.ts';
import { cooperativeSticky } from '../../../../../../src/clients/kafkajs/common/cooperative-assigner.ts';
import { roundRobin } from '../../../../../../src/clients/kafkajs/common/round-robin-assigner.ts';
import type { PartitionAssigner } from '../../../../../../src/clients/kafkajs/types/consumer.ts';
import { SimRandom } from '../../../../../../src/env/sim/sim-random.ts';
import { sweepSize } from '../../../../../support/seeds.ts';

/** The partitions of each member, in the order of the members. */
type Shares = (readonly TopicPartition[])[];
type Assign = (group: GroupSubscription) => Shares | Promise<Shares>;

const SEEDS = sweepSize(300, 100);
const TOPICS = ['a', 'b', 'c'];
const RACKS = ['east', 'west', 'north'];
const nameOf = ({ topic, partition }: TopicPartition) => `${topic}-${partition}`;

/** Members claim any partitions: of other members, of topics that they have left, and some that do not exist. */
function drawGroup(seed: number): GroupSubscription {
  const random = new SimRandom(seed);
  const some = <T>(all: readonly T[], chance: number) => all.filter(() => random.chance(chance));
  const common = random.chance(0.5) ? some(TOPICS, 0.7) : undefined;
  const hasRacks = random.chance(0.3);
  const claimable = TOPICS.flatMap((topic) =>
    Array.from({ length: 8 }, (_, partition) => ({ topic, partition })),
  );
  const members = Array.from({ length: 1 + random.below(5) }, (_, index) => ({
    memberId: `member-${index}`,
    groupInstanceId: null,
    topics: common ?? some(TOPICS, 0.6),
    ownedPartitions: some(claimable, random.below(4) / 5),
    generationId: random.below(4) - 1,
    rackId: hasRacks ? (RACKS[random.below(4)] ?? null) : null,
    userData: null,
  }));
  const existing = some(TOPICS, 0.9).filter((topic) => members.some(({ topics }) => topics.includes(topic)));
  const drawPartitions = () =>
    Array.from({ length: 1 + random.below(7) }, (_, partition) => ({
      partition,
      replicaRacks: some(RACKS, 0.5),
    }));
  return { topics: new Map(existing.map((topic) => [topic, drawPartitions()])), members };
}

function native(name: AssignorName): Assign {
  const create = () => assignorsOf([name])[0] ?? assert.fail();
  const subscriptionOf = (member: MemberSubscription): MemberSubscription => {
    const assignor = create();
    assignor.onAssignment?.({ partitions: member.ownedPartitions, userData: null }, member.generationId);
    return { ...member, userData: assignor.userData?.(new Set(member.topics)) ?? null };
  };
  return ({ topics, members }) => {
    const shares = create().assign({ topics, members: members.map(subscriptionOf) });
    return members.map(({ memberId }) => shares.get(memberId)?.partitions ?? []);
  };
}

function facade(create: PartitionAssigner): Assign {
  return async ({ topics, members }) => {
    const findTopicPartitionMetadata = (topic: string) =>
      (topics.get(topic) ?? []).map(({ partition }) => ({ partitionId: partition }));
    const assigner = create({ cluster: { findTopicPartitionMetadata } } as Parameters<PartitionAssigner>[0]);
    const shares = await assigner.assign({
      topics: [...(members[0]?.topics ?? [])],
      members: members.map((one) => ({ memberId: one.memberId, memberMetadata: encodeSubscription(one) })),
    });
    return members.map(({ memberId }) => {
      const share = shares.find((one) => one.memberId === memberId);
      return share === undefined ? [] : decodeAssignment(share.memberAssignment).partitions;
    });
  };
}

function assertComplete({ topics }: GroupSubscription, shares: Shares): void {
  const all = [...topics].flatMap(([topic, list]) => list.map(({ partition }) => `${topic}-${partition}`));
  assert.deepEqual(shares.flat().map(nameOf).sort(), all.sort());
}

function assertSubscribed({ members }: GroupSubscription, shares: Shares): void {
  for (const [index, share] of shares.entries()) {
    for (const { topic } of share) assert.ok(members[index]?.topics.includes(topic), 'not subscribed');
  }
}

function assertBalanced({ members }: GroupSubscription, shares: Shares): void {
  if (new Set(members.map(({ topics }) => topics.join())).size > 1) return;
  const counts = shares.map(({ length }) => length);
  assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `the members have ${counts} partitions`);
}

/** A member gets a partition that is new to it only if no other member claims it. */
function assertRevokedFirst({ members }: GroupSubscription, shares: Shares): void {
  const claims = members.map(({ ownedPartitions }) => ownedPartitions.map(nameOf));
  const all = shares.flat().map(nameOf);
  assert.equal(new Set(all).size, all.length);
  for (const [index, share] of shares.entries()) {
    for (const name of share.map(nameOf)) {
      assert.ok(claims[index]?.includes(name) || !claims.flat().includes(name), `${name} is not revoked`);
    }
  }
}

async function forEachGroup(check: (group: GroupSubscription) => Promise<void>): Promise<void> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    await check(drawGroup(seed)).catch((cause) => assert.fail(new Error(`seed ${seed}`, { cause })));
  }
}

describe('with stale and conflicting ownership', () => {
  for (const [name, assign, isEven] of [
    ['range', native('range'), false],
    ['roundrobin', native('roundrobin'), true],
    ['sticky', native('sticky'), true],
    ["the facade's roundRobin", facade(roundRobin), true],
  ] as const) {
    it(`${name} gives each existing partition to one subscriber`, () =>
      forEachGroup(async (group) => {
        const shares = await assign(group);
        assertSubscribed(group, shares);
        assertComplete(group, shares);
        if (isEven) assertBalanced(group, shares);
      }));
  }

  for (const [name, assign] of [
    ['cooperative-sticky', native('cooperative-sticky')],
    ["the facade's cooperativeSticky", facade(cooperativeSticky)],
  ] as const) {
    it(`${name} moves a partition only after its revocation, and then assigns all`, () =>
      forEachGroup(async (first) => {
        let group = first;
        for (let generationId = 3; ; generationId++) {
          const shares = await assign(group);
          assertSubscribed(group, shares);
          assertRevokedFirst(group, shares);
          const revokes = group.members.some(({ ownedPartitions }, index) =>
            ownedPartitions.some((owned) => !shares[index]?.map(nameOf).includes(nameOf(owned))),
          );
          if (!revokes) {
            assertComplete(group, shares);
            return assertBalanced(group, shares);
          }
          assert.ok(generationId < 10, 'the rebalances do not end');
          const members = group.members.map((member, index) => ({
            ...member,
            generationId,
            ownedPartitions: shares[index] ?? [],
          }));
          group = { ...group, members };
        }
      }));
  }
});
