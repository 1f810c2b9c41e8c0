import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  readSubscription,
  writeAssignment,
  writeSubscription,
} from '../../../../src/kafka/coordinator/group/modern/embedded-protocol.ts';
import type { GroupConfig } from '../../../../src/kafka/coordinator/group/state/group-config.ts';
import { NO_BYTES } from '../../../../src/kafka/coordinator/group/state/group-member.ts';
import type { StoredGroup, StoredMember } from '../../../../src/kafka/coordinator/group/state/records.ts';
import {
  type JoinRequest,
  joinError,
  type SyncRequest,
} from '../../../../src/kafka/coordinator/group/state/results.ts';
import { subscribedTopics } from '../../../../src/kafka/coordinator/group/state/subscription.ts';
import { prefixed } from '../../../../src/kafka/coordinator/stored-record.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ConsumerProtocolSubscription } from '../../../../src/wire/kafka/stored/consumer-protocol.ts';
import { EpochMember, settle } from '../../../support/kafka/epoch-members.ts';
import { errorName, GROUP, Surroundings } from '../../../support/kafka/group-harness.ts';
import {
  assignmentOf,
  classicRecord,
  joinAs,
  listedBy,
  loadRecords,
  membersOf,
  ORDERS,
  offer,
  outcomeOf,
  withTopics,
} from '../../../support/kafka/group-requests.ts';

const STATIC = { groupInstanceId: 'instance' };
const BROKEN = Buffer.from('x');

async function classic(
  members: Parameters<typeof classicRecord>[0],
  config: Partial<GroupConfig> = {},
  group: Partial<StoredGroup> = {},
) {
  const harness = await withTopics(config);
  await loadRecords(harness, classicRecord(members, group));
  return { harness, modern: new EpochMember(harness, 'consumer', 'modern') };
}

/** A consumer group in epoch 6. Its classic member `a` is in epoch 5, and still has both partitions. */
async function mixed(config: Partial<GroupConfig> = {}, member: Partial<StoredMember> = {}) {
  const parts = await classic({ a: { ...STATIC, assignment: assignmentOf([0, 1]), ...member } }, config);
  assert.equal((await parts.modern.beat()).epoch, 6);
  return parts;
}

describe('JoinGroup for a consumer group', () => {
  const owning = { protocols: [offer('range', [0])] };
  const cases: [string, Partial<JoinRequest>, string, maxSize?: number][] = [
    ['no protocol', { protocols: [] }, 'INCONSISTENT_GROUP_PROTOCOL'],
    [
      'a malformed subscription',
      { protocols: [{ name: 'range', metadata: BROKEN }] },
      'INCONSISTENT_GROUP_PROTOCOL',
    ],
    ['no common protocol', { protocols: [offer('sticky')] }, 'INCONSISTENT_GROUP_PROTOCOL'],
    ['another protocol type', { protocolType: 'connect' }, 'INCONSISTENT_GROUP_PROTOCOL'],
    ['a name that is too long', { clientId: 'x'.repeat(40_000) }, 'INVALID_REQUEST'],
    ['a new member of a full group', {}, 'GROUP_MAX_SIZE_REACHED', 2],
    ['a known member of a full group', { memberId: 'a' }, 'NONE', 2],
    ['a restarted static member of a full group', { ...STATIC, requireKnownMemberId: true }, 'NONE', 2],
    ["another member's instance id", { ...STATIC, memberId: 'b' }, 'FENCED_INSTANCE_ID'],
    ['an unknown instance id', { groupInstanceId: 'other', memberId: 'a' }, 'UNKNOWN_MEMBER_ID'],
    ['a new member that claims partitions', owning, 'NONE'],
    ['a removed member that claims none', { memberId: 'b' }, 'NONE'],
  ];
  for (const [name, request, expected, consumerMaxSize = 9] of cases) {
    it(`returns ${expected} for ${name}`, async () => {
      const { harness } = await mixed({ consumerMaxSize });
      assert.equal(outcomeOf((await joinAs(harness, '', request)).value), expected);
    });
  }

  it('needs a protocol that all classic members support', async () => {
    const { harness } = await mixed();
    await joinAs(harness, 'b', { protocols: [offer('sticky'), offer()] });
    assert.equal(
      outcomeOf((await joinAs(harness, 'c', { protocols: [offer('sticky')] })).value),
      'INCONSISTENT_GROUP_PROTOCOL',
    );
  });

  it('issues a member id that expires without a rebalance', async () => {
    const { harness } = await mixed();
    await joinAs(harness, '', { requireKnownMemberId: true, sessionTimeoutMs: 6000 });
    await harness.pass(6000);
    assert.equal(harness.shard.findModernGroup(GROUP)?.epoch, 6);
  });

  it('reports a failed write, as LeaveGroup does', async () => {
    const { harness } = await mixed();
    harness.log.appendError = ErrorCode.KAFKA_STORAGE_ERROR;
    assert.deepEqual(
      [(await joinAs(harness, '', STATIC)).value, await harness.leave('a')],
      [joinError('', ErrorCode.NOT_COORDINATOR), { error: ErrorCode.NOT_COORDINATOR, members: [] }],
    );
    assert.deepEqual(
      harness.events.map(({ type }) => type),
      ['rebalance-started'],
    );
  });
});

describe('a classic member of a consumer group', () => {
  const cases: [Partial<SyncRequest>, sync: string, heartbeat?: string][] = [
    [{}, 'REBALANCE_IN_PROGRESS'],
    [{ generation: 4 }, 'ILLEGAL_GENERATION'],
    [{ memberId: 'b' }, 'UNKNOWN_MEMBER_ID'],
    [{ memberId: 'modern', generation: 6 }, 'UNKNOWN_MEMBER_ID'],
    [{ protocolType: 'connect' }, 'INCONSISTENT_GROUP_PROTOCOL', 'REBALANCE_IN_PROGRESS'],
    [{ protocolName: 'sticky' }, 'INCONSISTENT_GROUP_PROTOCOL', 'REBALANCE_IN_PROGRESS'],
  ];
  for (const [over, sync, heartbeat = sync] of cases) {
    it(`gets ${sync} for SyncGroup with ${JSON.stringify(over)}`, async () => {
      const { coordinator } = (await mixed()).harness;
      const request = {
        groupId: GROUP,
        memberId: 'a',
        groupInstanceId: null,
        generation: 5,
        protocolType: null,
        protocolName: null,
        assignments: [],
        ...over,
      };
      assert.deepEqual(
        [outcomeOf(await coordinator.sync(request)), errorName(await coordinator.heartbeat(request))],
        [sync, heartbeat],
      );
    });
  }

  it('revokes partitions in one rebalance, and gets the next epoch in another', async () => {
    const { harness } = await mixed();
    for (const [owned, generation, heartbeat] of [
      [[0, 1], 5, 'REBALANCE_IN_PROGRESS'],
      [[0], 6, 'NONE'],
    ] as const) {
      assert.equal(
        (await joinAs(harness, 'a', { ...STATIC, protocols: [offer('range', owned)] })).value?.generation,
        generation,
      );
      assert.deepEqual((await harness.sync('a', generation).promise).assignment, assignmentOf([0]));
      assert.equal(errorName(await harness.heartbeat('a', generation)), heartbeat);
    }
  });

  it('is asked to rejoin once its missing partitions are released', async () => {
    const { harness, modern } = await classic({});
    await modern.beat();
    await joinAs(harness, 'a');
    assert.equal(errorName(await harness.heartbeat('a', 3)), 'NONE');
    await settle(modern);
    assert.equal(errorName(await harness.heartbeat('a', 3)), 'REBALANCE_IN_PROGRESS');
  });

  it('is removed after its rebalance timeout only if it sends no SyncGroup', async () => {
    const { harness } = await mixed();
    await joinAs(harness, 'a', { rebalanceTimeoutMs: 2000, protocols: [offer('range', [0, 1])] });
    harness.sync('a', 5);
    await joinAs(harness, 'b', { rebalanceTimeoutMs: 2000 });
    await harness.pass(2000);
    assert.deepEqual(membersOf(harness), ['a', 'modern']);
  });

  it('need not rejoin once it has switched to the consumer protocol', async () => {
    const { harness } = await mixed({}, { rebalanceTimeoutMs: 2000 });
    await harness.heartbeat('a', 5);
    await new EpochMember(harness, 'consumer', 'a').beat();
    await harness.pass(2000);
    assert.deepEqual(membersOf(harness), ['a', 'modern']);
  });

  it('hands its instance id and partitions to a member of the consumer protocol', async () => {
    const { harness } = await mixed();
    const successor = await new EpochMember(harness, 'consumer', 'b', { instanceId: 'instance' }).beat();
    assert.deepEqual([successor.partitions, membersOf(harness)], [['orders-0'], ['modern', 'b']]);
  });

  it('can be removed by its instance id, and each entry of LeaveGroup gets its own result', async () => {
    const { harness } = await mixed();
    const wrong = [
      { memberId: '', groupInstanceId: null, reason: 'wrong' },
      { memberId: 'modern', ...STATIC, reason: 'wrong' },
    ];
    await harness.coordinator.leave(GROUP, wrong);
    assert.equal(harness.shard.findModernGroup(GROUP)?.epoch, 6);
    const { members } = await harness.coordinator.leave(GROUP, [
      ...wrong,
      { memberId: '', ...STATIC, reason: 'retired' },
    ]);
    assert.deepEqual(
      [members.map(outcomeOf), membersOf(harness)],
      [['UNKNOWN_MEMBER_ID', 'FENCED_INSTANCE_ID', 'NONE'], ['modern']],
    );
    assert.deepEqual(harness.events.at(-1), {
      type: 'rebalance-started',
      cause: 'member-left',
      group: GROUP,
      memberId: 'a',
      clientReason: 'retired',
    });
  });

  it('must rejoin in time, even if its JoinGroup could not be written', async () => {
    const { harness } = await mixed({}, { rebalanceTimeoutMs: 2000 });
    await harness.heartbeat('a', 5);
    harness.log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    await joinAs(harness, 'a');
    harness.log.appendError = undefined;
    await harness.pass(2000);
    assert.deepEqual(membersOf(harness), ['modern']);
  });
});

describe('a classic group with members', () => {
  const cases: [string, Parameters<typeof classic>, string][] = [
    ['another protocol type', [{ a: {} }, {}, { protocolType: 'connect' }], 'GROUP_ID_NOT_FOUND'],
    ['too many members', [{ a: {}, b: {} }, { consumerMaxSize: 1 }], 'GROUP_ID_NOT_FOUND'],
    ['no room for the new member', [{ a: {} }, { consumerMaxSize: 1 }], 'GROUP_MAX_SIZE_REACHED'],
    [
      'user data in an assignment',
      [{ a: { assignment: assignmentOf([0], Buffer.from('data')) } }],
      'GROUP_ID_NOT_FOUND',
    ],
    ['a malformed assignment', [{ a: { assignment: BROKEN } }], 'GROUP_ID_NOT_FOUND'],
    ['a malformed subscription', [{ a: { subscription: BROKEN } }], 'GROUP_ID_NOT_FOUND'],
  ];
  for (const [name, args, expected] of cases) {
    it(`is not converted if it has ${name}`, async () => {
      const { harness, modern } = await classic(...args);
      assert.deepEqual(
        [errorName((await modern.beat()).error), listedBy(harness)],
        [expected, 'classic Stable'],
      );
    });
  }

  it('is converted with assignments taking precedence over claims, also during a rebalance', async () => {
    const { harness, modern } = await classic({ a: {}, b: { assignment: assignmentOf([0]) } });
    await joinAs(harness, 'a', { protocols: [offer('sticky'), offer('range', [0, 1])] });
    await modern.beat();
    const group = harness.shard.findModernGroup(GROUP);
    assert.deepEqual(
      ['a', 'b'].map((id) => [...(group?.progressOf(id).assigned.get(ORDERS)?.keys() ?? [])]),
      [[1], [0]],
    );
  });
});

describe('a consumer group', () => {
  for (const [maxSize, expected] of [
    [2, 'classic PreparingRebalance'],
    [1, 'consumer Assigning'],
  ] as const) {
    it(`is left as ${expected} with two classic members if group.max.size is ${maxSize}`, async () => {
      const { harness } = await mixed({ maxSize }, { sessionTimeoutMs: 90_000 });
      await joinAs(harness, 'b', { sessionTimeoutMs: 90_000 });
      await harness.pass(45_000);
      assert.equal(listedBy(harness), expected);
    });
  }

  it('stays one while it has a member of the consumer protocol, or the conversion cannot be written', async () => {
    const { harness } = await mixed();
    await joinAs(harness, 'b');
    await harness.leave('b');
    harness.log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    await harness.leave('modern');
    assert.deepEqual([listedBy(harness), harness.shard.find(GROUP)], ['consumer Assigning', undefined]);
  });

  it('becomes classic with the subscriptions of the common protocol', async () => {
    const { harness } = await mixed();
    await joinAs(harness, 'b', { protocols: [offer('sticky', [], ['audit']), offer()] });
    await harness.leave('modern');
    assert.deepEqual(harness.log.replay().groups.get(GROUP)?.members[1]?.subscription, offer().metadata);
  });

  it('without members becomes classic only if that is written, and keeps the time when it became empty', async () => {
    const { harness, modern } = await classic({});
    await modern.beat();
    await harness.leave('modern');
    const emptySinceMs = harness.time.nowMs();
    await harness.pass(1000);
    harness.log.appendError = ErrorCode.KAFKA_STORAGE_ERROR;
    assert.deepEqual(
      [outcomeOf((await joinAs(harness, '')).value), harness.shard.find(GROUP)],
      ['NOT_COORDINATOR', undefined],
    );
    harness.log.appendError = undefined;
    await joinAs(harness, '', { protocols: [] });
    assert.equal(harness.shard.find(GROUP)?.stateTimestampMs, emptySinceMs);
  });

  it('without a stored time counts as empty from its conversion', async () => {
    const harness = await withTopics();
    await loadRecords(harness, {
      kind: 'consumer',
      group: GROUP,
      type: 'epoch',
      value: { epoch: 1, metadataHash: 0n },
    });
    await joinAs(harness, '', { protocols: [] });
    assert.equal(harness.shard.find(GROUP)?.stateTimestampMs, harness.time.nowMs());
  });

  it('accepts offsets of non-members once it is empty, if it was converted from a classic group', async () => {
    const { harness } = await mixed();
    await harness.leave('a', 'modern');
    assert.deepEqual(
      [await harness.commit({ 'orders-0': 1 }).promise, listedBy(harness)],
      [[ErrorCode.NONE], 'consumer Empty'],
    );
  });

  it('becomes classic when its last member of the consumer protocol restarts as a classic one', async () => {
    const { harness, modern } = await classic({});
    await modern.beat({ instanceId: 'instance' });
    await joinAs(harness, '', STATIC);
    assert.equal(listedBy(harness), 'classic PreparingRebalance');
  });
});

describe('the embedded consumer protocol', () => {
  const image = new Surroundings().cluster;

  it('is read from version 0 on, without unknown topics or an empty rack', () => {
    const withRack = (rackId: string) =>
      prefixed(3, ConsumerProtocolSubscription.at(3), { topics: ['orders'], ownedPartitions: [], rackId });
    for (const bytes of [writeSubscription(['orders']), offer('range', [0]).metadata, withRack('')])
      assert.deepEqual(readSubscription(bytes, image), {
        topicNames: ['orders'],
        rackId: null,
        owned: new Map(),
      });
    assert.equal(readSubscription(withRack('east'), image)?.rackId, 'east');
    assert.equal(readSubscription(Buffer.from([0xff, 0xff]), image), undefined);
  });

  it('is malformed if its user data is cut off', () => {
    const bytes = prefixed(0, ConsumerProtocolSubscription.at(0), {
      topics: [],
      userData: Buffer.from('data'),
    });
    assert.equal(subscribedTopics(bytes.subarray(0, -1)), undefined);
  });

  it("is written in the subscription's version, without deleted topics", () => {
    const held = new Map([[ORDERS, new Map([[0, 1]])]]);
    assert.deepEqual(writeAssignment(held, Buffer.from([0, 1]), image), assignmentOf([]));
    assert.equal(writeAssignment(held, NO_BYTES, image).readInt16BE(), 0);
  });
});
