import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  idTaken,
  notOfKind,
  Refusal,
  type ShareHeartbeat,
} from '../../../../src/kafka/coordinator/group/modern/requests.ts';
import { NO_PARTITIONS } from '../../../../src/kafka/coordinator/group/state/partitions.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { EpochMember, settle } from '../../../support/kafka/epoch-members.ts';
import { errorName, flush, GROUP, GROUP_SETTINGS } from '../../../support/kafka/group-harness.ts';
import {
  joinAs,
  listedBy,
  membersOf,
  ORDERS,
  outcomeOf,
  withTopics,
} from '../../../support/kafka/group-requests.ts';

const START = { topicId: ORDERS, partition: 0, startOffset: 7 };

/** A share group with state for `orders` and `audit`. */
async function started(population: 'with member' | 'empty' = 'with member') {
  const harness = await withTopics({ shareMaxSize: 1 });
  const member = new EpochMember(harness, 'share', 'a', { subscribedTopicNames: ['orders', 'audit'] });
  await settle(member);
  if (population === 'empty') await member.beat({ memberEpoch: -1 });
  const { coordinator, around } = harness;
  const group = harness.shard.findModernGroup(GROUP);
  assert(group !== undefined);
  around.asked.length = 0;
  return { harness, coordinator, around, member, group, offsets: coordinator.epochs.shareOffsets };
}

describe('a share group heartbeat', () => {
  const cases: [string, Partial<ShareHeartbeat>, string][] = [
    ['a member id of 37 characters', { memberId: 'x'.repeat(37) }, 'INVALID_REQUEST'],
    ['an unknown member id of 36 characters', { memberId: 'x'.repeat(36) }, 'UNKNOWN_MEMBER_ID'],
    ['an epoch below -1', { memberEpoch: -2 }, 'INVALID_REQUEST'],
    ['a future epoch', { memberEpoch: 9 }, 'FENCED_MEMBER_EPOCH'],
    ['an unknown group', { groupId: 'other' }, 'GROUP_ID_NOT_FOUND'],
    ['a new member of a full group', { memberId: 'b', memberEpoch: 0 }, 'GROUP_MAX_SIZE_REACHED'],
    ['a member that joins again', { memberEpoch: 0 }, 'NONE'],
  ];
  for (const [name, request, expected] of cases)
    it(`returns ${expected} for ${name}`, async () =>
      assert.equal(outcomeOf(await (await started()).member.send(request).promise), expected));

  it('without a member id is refused without a message, as in Apache', async () => {
    assert.deepEqual(
      await (await started()).member.send({ memberId: '' }).promise,
      new Refusal(ErrorCode.INVALID_REQUEST),
    );
  });

  it('that lists its topics gets the assignment again', async () => {
    const { member } = await started();
    member.owned = [];
    assert.equal((await member.beat()).partitions.length, 3);
  });

  it('must be retried during an offset change only if it joins', async () => {
    const { member, offsets } = await started();
    void offsets.alter(GROUP, [START]);
    const responses = await Promise.all([member.send().promise, member.send({ memberEpoch: 0 }).promise]);
    assert.deepEqual(responses.map(outcomeOf), ['NONE', 'COORDINATOR_LOAD_IN_PROGRESS']);
  });

  it('initializes a new partition once at a time, and warns of a failure', async () => {
    const { harness, member, around } = await started();
    around.setTopic('orders', 3);
    around.stateError = ErrorCode.NOT_COORDINATOR;
    member.send();
    await member.beat();
    assert.deepEqual(
      [around.asked, harness.warnings],
      [['initialize in epoch 3 orders-2'], ['cannot initialize the state of a share group yet']],
    );
  });

  it('initializes nothing that the log does not know of', async () => {
    const { harness, member, around } = await started();
    around.setTopic('orders', 3);
    harness.log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    await member.beat();
    assert.deepEqual([around.asked, harness.warnings], [[], []]);
  });

  for (const [kind, heartbeatIntervalMs, timeoutMs] of [
    ['share', 7000, 50_000],
    ['consumer', 5000, 45_000],
  ] as const) {
    it(`has its own settings, and a ${kind} group uses ${heartbeatIntervalMs} and ${timeoutMs} ms`, async () => {
      const harness = await withTopics();
      harness.around.settings = {
        ...GROUP_SETTINGS,
        shareHeartbeatIntervalMs: 7000,
        shareSessionTimeoutMs: 50_000,
      };
      const response = await new EpochMember(harness, kind, 'a').send({ subscribedTopicNames: ['missing'] })
        .promise;
      assert.deepEqual(response, { memberId: 'a', memberEpoch: 2, heartbeatIntervalMs, assignment: [] });
      await harness.pass(timeoutMs - 1);
      assert.equal(listedBy(harness), `${kind} Stable`);
      await harness.pass(1);
      assert.equal(listedBy(harness), `${kind} Empty`);
    });
  }

  it('starts no further epoch while no partition has state', async () => {
    const harness = await withTopics();
    harness.around.stateError = ErrorCode.NOT_COORDINATOR;
    await new EpochMember(harness, 'share', 'a').beat();
    const group = harness.shard.findModernGroup(GROUP);
    assert.deepEqual([group?.epoch, group?.metadataHash], [2, 0n]);
  });

  it('gets NOT_COORDINATOR from a broker that has neither the group nor any metadata', async () => {
    const { member, coordinator, around } = await started();
    around.setTopic('__consumer_offsets', 0);
    coordinator.resign(0, 1);
    assert.equal(outcomeOf(await member.send().promise), 'NOT_COORDINATOR');
  });
});

describe('the offsets of a share group', () => {
  it('cannot be changed while it has members', async () => {
    const { offsets, around } = await started();
    const errors = [
      outcomeOf(await offsets.alter(GROUP, [START])),
      outcomeOf(await offsets.deleteTopics(GROUP, new Set([ORDERS]))),
      errorName(await offsets.deleteGroup(GROUP)),
    ];
    assert.deepEqual([errors, around.asked], [Array(3).fill('NON_EMPTY_GROUP'), []]);
  });

  it('need a valid group id', async () => {
    const { offsets } = await started();
    assert.deepEqual(
      await offsets.alter('', [START]),
      new Refusal(ErrorCode.INVALID_GROUP_ID, 'The group id is empty.'),
    );
    assert.equal(outcomeOf(await offsets.alter('x'.repeat(0x8000), [START])), 'INVALID_GROUP_ID');
  });

  it('can be altered for no partition, which only creates the group', async () => {
    const harness = await withTopics();
    const { epochs } = harness.coordinator;
    for (let count = 0; count < 2; count++) assert.deepEqual(await epochs.shareOffsets.alter(GROUP, []), []);
    assert.deepEqual(
      [listedBy(harness), harness.log.endOffset, await epochs.summarize(GROUP, null)],
      ['share Empty', 1, []],
    );
    assert.deepEqual(
      [
        await epochs.shareOffsets.deleteGroup(GROUP),
        await epochs.summarize(GROUP, null),
        harness.around.asked,
      ],
      [0, [], []],
    );
  });

  for (const error of ['NONE', 'UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID'] as const) {
    it(`count as deleted if the share coordinator returns ${error}`, async () => {
      const { offsets, around, group } = await started('empty');
      around.stateError = ErrorCode[error];
      assert.deepEqual(await offsets.deleteTopics(GROUP, new Set([ORDERS])), new Map([[ORDERS, null]]));
      assert.deepEqual(
        [around.asked, [...group.keptStates.names.values()]],
        [['delete orders-0 orders-1'], ['audit']],
      );
    });
  }

  it('are set in a new epoch after a deletion with an unknown outcome', async () => {
    const { offsets, around, group } = await started('empty');
    const { epoch } = group;
    around.stateError = ErrorCode.NOT_COORDINATOR;
    await offsets.deleteTopics(GROUP, new Set([ORDERS]));
    await offsets.alter(GROUP, [START]);
    assert.equal(around.asked.at(-1), `initialize in epoch ${epoch + 1} orders-0`);
  });

  it('keep members out until the last queued change is done', async () => {
    const { offsets } = await started('empty');
    const changes = [offsets.alter(GROUP, [START]), offsets.alter(GROUP, [START])];
    for (const expected of [true, false]) {
      await changes.shift();
      assert.equal(offsets.isBeingChanged(GROUP), expected);
    }
  });

  it('are summarized for the topics that still exist', async () => {
    const { coordinator, around } = await started();
    around.setTopic('audit', 0);
    await coordinator.epochs.summarize(GROUP, null);
    assert.deepEqual(around.asked, ['summarize orders-0 orders-1']);
  });

  it('are forgotten only if their topic is both reported as deleted and absent', async () => {
    const { harness, coordinator, around } = await started();
    const { endOffset } = harness.log;
    around.setTopic('audit', 0);
    coordinator.partitionsDeleted([{ topic: 'orders', partitions: [0, 1] }]);
    await flush();
    assert.equal(harness.log.endOffset, endOffset);
  });

  it('are not changed by any step once the group is gone', async () => {
    const { shares } = (await withTopics()).shard;
    const errors: string[] = [];
    const respond = (response: object | null) => void errors.push(outcomeOf(response ?? {}));
    shares.beginInitializing(GROUP, respond);
    shares.finishInitializing(GROUP, NO_PARTITIONS, respond);
    shares.forgetTopics(GROUP, new Set(), respond);
    shares.deleteGroup(GROUP, respond);
    assert.deepEqual(errors, Array(4).fill('GROUP_ID_NOT_FOUND'));
  });
});

describe('a share group', () => {
  it('refuses the requests of other group types', async () => {
    const { harness, coordinator } = await started();
    assert.deepEqual(
      await new EpochMember(harness, 'consumer', 'b').send().promise,
      idTaken(GROUP, 'consumer'),
    );
    assert.equal(outcomeOf((await joinAs(harness, '')).value), 'INCONSISTENT_GROUP_PROTOCOL');
    assert.deepEqual(await harness.commit({ 'orders-0': 1 }).promise, [ErrorCode.GROUP_ID_NOT_FOUND]);
    assert.deepEqual(coordinator.fetchOffsets(GROUP, null, false, { memberId: 'b', memberEpoch: 1 }), {
      error: 0,
      topics: [],
    });
    await harness.leave('a');
    assert.deepEqual(membersOf(harness), ['a']);
  });

  it('cannot take the id of a classic group', async () => {
    const harness = await withTopics();
    const member = new EpochMember(harness, 'share', 'a');
    assert.deepEqual(await member.send({ memberEpoch: 1 }).promise, notOfKind(GROUP, 'share', false));
    harness.commit({ 'orders-0': 1 });
    assert.deepEqual(await member.send().promise, idTaken(GROUP, 'share'));
  });

  it('is described only as a share group', async () => {
    const { coordinator, group } = await started();
    assert.deepEqual(coordinator.epochs.describe('share', GROUP), { group, assignor: 'simple' });
    for (const [groupId, text] of [
      [GROUP, 'Group readers is not a TYPE group.'],
      ['other', 'Group other not found.'],
    ] as const) {
      assert.deepEqual(
        coordinator.epochs.describe('consumer', groupId),
        new Refusal(ErrorCode.GROUP_ID_NOT_FOUND, text.replace('TYPE', 'consumer')),
      );
      assert.equal(coordinator.describe(groupId).notFound, text.replace('TYPE', 'classic'));
    }
  });

  it('is Stable during a rebalance', async () => {
    const harness = await withTopics();
    for (const memberId of ['a', 'b']) await new EpochMember(harness, 'share', memberId).beat();
    assert.equal(listedBy(harness), 'share Stable');
  });

  it('neither expires nor is deleted before its state', async () => {
    const { harness } = await started('empty');
    await harness.pass(harness.config.offsetsRetentionCheckIntervalMs);
    const error = await new Promise<number>((resolve) => harness.shard.removal.deleteGroup(GROUP, resolve));
    assert.deepEqual([listedBy(harness), errorName(error)], ['share Empty', 'COORDINATOR_LOAD_IN_PROGRESS']);
  });
});
