import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NO_BYTES } from '../../../../src/kafka/coordinator/group/state/group-member.ts';
import type { OffsetCommit, OffsetToCommit } from '../../../../src/kafka/coordinator/group/state/results.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { EpochMember, settle } from '../../../support/kafka/epoch-members.ts';
import { errorName, GROUP, GroupHarness } from '../../../support/kafka/group-harness.ts';
import {
  classicRecord,
  joinAs,
  listedBy,
  loadRecords,
  membersOf,
  outcomeOf,
  withTopics,
} from '../../../support/kafka/group-requests.ts';
import { inTurns } from '../../../support/virtual-time.ts';

const RETENTION_MS = 2000;
const SHORT_RETENTION = { offsetsRetentionMs: RETENTION_MS, offsetsRetentionCheckIntervalMs: RETENTION_MS };
const PRODUCER = { producerId: 7n, producerEpoch: 0 };
const FIRST = [{ topic: 'orders', partitions: [0] }];
type Commit = Partial<OffsetCommit & OffsetToCommit> & { readonly isTransactional?: boolean };
const IN_TRANSACTION = { isTransactional: true };

/** By default, commits offset 1 of `orders-0` without a membership. Returns the name of the error. */
async function commit({ coordinator }: GroupHarness, over: Commit = {}) {
  const offsets = [
    {
      topic: 'orders',
      partition: 0,
      offset: 1,
      leaderEpoch: -1,
      metadata: null,
      commitTimestampMs: -1,
      ...over,
    },
  ];
  const request = {
    groupId: GROUP,
    memberId: '',
    groupInstanceId: null,
    generation: -1,
    retentionMs: -1,
    offsets,
    ...over,
  };
  const [error] = await (over.isTransactional
    ? coordinator.commitInTransaction(request, { ...PRODUCER, verification: undefined })
    : coordinator.commitOffsets(request));
  return errorName(error);
}

const commitTransaction = ({ coordinator }: GroupHarness) =>
  coordinator.endTransaction(0, { ...PRODUCER, committed: true, coordinatorEpoch: 0 });
const deleteGroup = async ({ coordinator }: GroupHarness) =>
  errorName((await coordinator.deleteGroups([GROUP])).get(GROUP));
const deletions = ({ events }: GroupHarness) =>
  events.flatMap((event) => (event.type === 'group-deleted' ? [event.cause] : []));

/** In the consumer group, `a` has had `orders-0` since epoch 2, and the classic member `b` has joined in epoch 3. */
async function groupOfType(type: 'missing' | 'empty classic' | 'classic' | 'empty consumer' | 'consumer') {
  const harness = await withTopics(SHORT_RETENTION);
  if (type.endsWith('classic'))
    await loadRecords(harness, classicRecord(type === 'classic' ? { a: {} } : {}));
  if (!type.endsWith('consumer')) return harness;
  const a = await new EpochMember(harness, 'consumer', 'a').beat();
  await joinAs(harness, 'b');
  await settle(a);
  if (type === 'empty consumer') await harness.leave('a', 'b');
  return harness;
}

describe('an offset commit', () => {
  const a = { memberId: 'a', knowsEpochs: true };
  const cases: [Parameters<typeof groupOfType>[0], Commit, string][] = [
    ['missing', { generation: 0 }, 'ILLEGAL_GENERATION'],
    ['missing', { ...IN_TRANSACTION, groupId: '' }, 'INVALID_GROUP_ID'],
    ['empty classic', { generation: 0 }, 'UNKNOWN_MEMBER_ID'],
    ['classic', { ...IN_TRANSACTION, generation: 0 }, 'UNKNOWN_MEMBER_ID'],
    ['classic', { ...IN_TRANSACTION, groupInstanceId: 'instance' }, 'UNKNOWN_MEMBER_ID'],
    ['empty consumer', {}, 'NONE'],
    ['empty consumer', { generation: 0 }, 'UNKNOWN_MEMBER_ID'],
    ['consumer', {}, 'UNKNOWN_MEMBER_ID'],
    ['consumer', { ...a, generation: 3, partition: 1 }, 'NONE'],
    ['consumer', { ...a, generation: 2 }, 'NONE'],
    ['consumer', { ...a, generation: 2, partition: 1 }, 'STALE_MEMBER_EPOCH'],
    ['consumer', { ...a, generation: 1 }, 'STALE_MEMBER_EPOCH'],
    ['consumer', { ...a, generation: 4 }, 'STALE_MEMBER_EPOCH'],
    ['consumer', { memberId: 'a', generation: 3 }, 'UNSUPPORTED_VERSION'],
    ['consumer', { memberId: 'b', generation: 2 }, 'ILLEGAL_GENERATION'],
    ['consumer', IN_TRANSACTION, 'NONE'],
    ['consumer', { ...IN_TRANSACTION, memberId: 'a' }, 'ILLEGAL_GENERATION'],
    ['consumer', { ...IN_TRANSACTION, generation: 0 }, 'UNKNOWN_MEMBER_ID'],
    ['consumer', { ...IN_TRANSACTION, groupInstanceId: 'instance' }, 'UNKNOWN_MEMBER_ID'],
  ];
  for (const [type, request, expected] of cases)
    it(`to the ${type} group returns ${expected} for ${JSON.stringify(request)}`, async () =>
      assert.equal(await commit(await groupOfType(type), request), expected));

  it('keeps its new group while it is in flight, even if another commit is refused', async () => {
    const harness = await groupOfType('missing');
    harness.log.commitAtOnce = false;
    void commit(harness);
    assert.equal(
      await commit(harness, { ...IN_TRANSACTION, metadata: 'x'.repeat(5000) }),
      'OFFSET_METADATA_TOO_LARGE',
    );
    harness.log.commit();
    assert.deepEqual(harness.committed(), { 'orders-0': 1 });
  });

  it('in a transaction affects only its own partitions and group, and replaces earlier offsets', async () => {
    const harness = await groupOfType('missing');
    await commitTransaction(harness);
    harness.commit({ 'orders-0': 0, 'orders-1': 0 });
    for (const topic of ['orders', 'audit']) await commit(harness, { ...IN_TRANSACTION, topic });
    assert.deepEqual(
      [harness.committed(GROUP, true), harness.shard.store.hasOffsets('other')],
      [{ 'orders-0': `error ${ErrorCode.UNSTABLE_OFFSET_COMMIT}`, 'orders-1': 0 }, false],
    );
    await harness.coordinator.deleteOffsets(GROUP, [{ topic: 'orders', partitions: [1] }]);
    await commitTransaction(harness);
    assert.deepEqual(harness.committed(), { 'orders-0': 1, 'audit-0': 1 });
  });

  it('in a transaction creates no group if all its offsets are refused', async () => {
    const harness = await groupOfType('missing');
    await commit(harness, { ...IN_TRANSACTION, metadata: 'x'.repeat(5000) });
    assert.deepEqual([listedBy(harness), await commit(harness)], ['', 'NONE']);
  });
});

describe('an offset fetch', () => {
  for (const [memberId, memberEpoch, expected] of [
    [null, -1, 'NONE'],
    [null, 0, 'UNKNOWN_MEMBER_ID'],
    ['a', 3, 'NONE'],
    ['a', -1, 'STALE_MEMBER_EPOCH'],
    ['b', 2, 'ILLEGAL_GENERATION'],
  ] as const) {
    it(`from a consumer group returns ${expected} for member ${memberId} in epoch ${memberEpoch}`, async () => {
      const { coordinator } = await groupOfType('consumer');
      assert.equal(
        outcomeOf(coordinator.fetchOffsets(GROUP, null, false, { memberId, memberEpoch })),
        expected,
      );
    });
  }
});

describe('deleting a group', () => {
  it('hides it and its offsets while the deletion is being written', async () => {
    const harness = await groupOfType('empty classic');
    await commit(harness);
    harness.log.commitAtOnce = false;
    void deleteGroup(harness);
    const { endOffset } = harness.log;
    assert.equal(harness.coordinator.fetchOffsets(GROUP, FIRST, true).topics[0]?.partitions[0]?.offset, -1);
    const responses = [
      await harness.coordinator.deleteOffsets(GROUP, FIRST),
      await new EpochMember(harness, 'consumer', 'a').send({ memberEpoch: 1 }).promise,
    ];
    assert.deepEqual(
      [await deleteGroup(harness), ...responses.map(outcomeOf)],
      Array(3).fill('GROUP_ID_NOT_FOUND'),
    );
    await harness.pass(RETENTION_MS);
    assert.equal(harness.log.endOffset, endOffset);
  });

  for (const type of ['classic', 'consumer'] as const) {
    it(`of type ${type} needs it to be empty, and is reported once it is written`, async () => {
      assert.equal(await deleteGroup(await groupOfType(type)), 'NON_EMPTY_GROUP');
      const harness = await groupOfType(`empty ${type}`);
      await commit(harness);
      harness.log.appendError = ErrorCode.KAFKA_STORAGE_ERROR;
      assert.deepEqual(
        [await deleteGroup(harness), listedBy(harness), harness.state],
        ['NOT_COORDINATOR', `${type} Empty`, type === 'classic' ? 'Empty' : 'Dead'],
      );
      harness.log.appendError = undefined;
      await deleteGroup(harness);
      await harness.failOver();
      assert.deepEqual([listedBy(harness), deletions(harness)], ['', ['requested']]);
    });
  }

  it('that has only issued a member id writes and reports nothing', async () => {
    const harness = await groupOfType('missing');
    await harness.join().promise;
    await harness.pass(RETENTION_MS);
    assert.deepEqual(
      [await deleteGroup(harness), listedBy(harness), harness.log.endOffset, deletions(harness)],
      ['NONE', '', 0, []],
    );
  });

  it('also deletes a first record that is still in flight', async () => {
    const harness = await groupOfType('missing');
    await joinAs(harness, '');
    harness.log.commitAtOnce = false;
    await harness.leave(...membersOf(harness));
    void deleteGroup(harness);
    await harness.failOver();
    assert.equal(listedBy(harness), '');
  });

  it('also deletes a consumer group that it has replaced', async () => {
    const harness = await groupOfType('consumer');
    await loadRecords(harness, classicRecord({}, { generation: 0 }));
    assert.equal(listedBy(harness), 'classic Empty');
    await deleteGroup(harness);
    assert.equal(listedBy(harness), '');
  });

  it('leaves the next one to a later turn when the time slice is spent', async () => {
    const harness = await GroupHarness.started({}, 1, 1);
    for (const groupId of ['one', 'two']) await commit(harness, { groupId });
    const deleted = harness.coordinator.deleteGroups(['one', 'two']);
    assert.equal(listedBy(harness), 'classic Empty');
    await inTurns(harness.time, deleted);
    assert.equal(listedBy(harness), '');
  });
});

describe('OffsetDelete', () => {
  const errorsOf = async ({ coordinator }: GroupHarness) =>
    (await coordinator.deleteOffsets(GROUP, [...FIRST, { topic: 'audit', partitions: [0] }])).topics.map(
      ({ partitions }) => outcomeOf(partitions[0]),
    );

  for (const type of ['classic', 'consumer'] as const) {
    it(`refuses the subscribed topics of a ${type} group, and writes nothing for absent offsets`, async () => {
      const harness = await groupOfType(type);
      const [before, { endOffset }] = [listedBy(harness), harness.log];
      assert.deepEqual(
        [await errorsOf(harness), harness.log.endOffset, listedBy(harness)],
        [['GROUP_SUBSCRIBED_TO_TOPIC', 'NONE'], endOffset, before],
      );
    });
  }

  it('refuses all topics if the subscriptions cannot be read', async () => {
    const harness = await withTopics();
    await loadRecords(harness, classicRecord({ a: { subscription: NO_BYTES } }));
    assert.deepEqual(await errorsOf(harness), Array(2).fill('GROUP_SUBSCRIBED_TO_TOPIC'));
  });

  it('deletes an offset in an open transaction', async () => {
    const harness = await groupOfType('missing');
    await commit(harness, { topic: 'mail' });
    await commit(harness, IN_TRANSACTION);
    await errorsOf(harness);
    await commitTransaction(harness);
    assert.deepEqual(harness.committed(), { 'mail-0': 1 });
  });
});

describe('the expiry check', () => {
  it('removes offsets exactly when their retention ends, and then their group', async () => {
    const harness = await groupOfType('empty classic');
    const commits: Commit[] = [
      {},
      { retentionMs: RETENTION_MS },
      { retentionMs: -(2 ** 50) },
      { commitTimestampMs: harness.time.nowMs() + 1 },
    ];
    for (const [partition, over] of commits.entries()) await commit(harness, { partition, ...over });
    await harness.pass(RETENTION_MS);
    assert.deepEqual(harness.committed(), { 'orders-3': 1 });
    await harness.pass(RETENTION_MS);
    assert.deepEqual(deletions(harness), ['expired']);
  });

  it('counts from each commit in a group that never had members', async () => {
    const harness = await groupOfType('missing');
    await commit(harness);
    await loadRecords(
      harness,
      classicRecord({}, { protocolType: '', currentStateTimestampMs: harness.time.nowMs() + 1 }),
    );
    await harness.pass(RETENTION_MS);
    assert.deepEqual(harness.committed(), {});
  });

  it('keeps all offsets during a rebalance', async () => {
    const harness = await groupOfType('classic');
    await commit(harness, { memberId: 'a', generation: 5, topic: 'audit' });
    await joinAs(harness, '');
    await harness.pass(RETENTION_MS);
    assert.deepEqual(harness.committed(), { 'audit-0': 1 });
  });

  it('deletes an empty consumer group, but none with members or a join in flight', async () => {
    const harness = await groupOfType('consumer');
    const member = new EpochMember(harness, 'consumer', 'c');
    for (const groupId of ['empty', 'joining'])
      for (const memberEpoch of [0, -1]) member.send({ groupId, memberEpoch });
    harness.log.commitAtOnce = false;
    member.send({ groupId: 'joining' });
    await harness.pass(RETENTION_MS);
    harness.log.commitAtOnce = true;
    harness.log.commit();
    await harness.pass(0);
    assert.deepEqual(
      harness.shard.modernGroups.map(({ groupId, epoch }) => `${groupId} ${epoch}`),
      ['readers 3', 'joining 4'],
    );
  });

  it('does not delete the only empty consumer group while a member is joining it', async () => {
    const harness = await groupOfType('empty consumer');
    harness.log.commitAtOnce = false;
    new EpochMember(harness, 'consumer', 'c').send();
    const { endOffset } = harness.log;
    await harness.pass(RETENTION_MS);
    assert.equal(harness.log.endOffset, endOffset);
  });

  for (const state of ['stored', 'joining', 'left'] as const) {
    it(`writes no tombstones of a disabled consumer group while a classic group of its id is ${state}`, async () => {
      const harness = await groupOfType('consumer');
      harness.config = {
        ...harness.config,
        epochKinds: [],
        initialRebalanceDelayMs: state === 'joining' ? 9000 : 0,
      };
      await commit(harness, IN_TRANSACTION);
      if (state === 'stored') await loadRecords(harness, classicRecord({}, { generation: 0 }));
      harness.log.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
      await harness.failOver();
      if (state !== 'stored') await joinAs(harness, '');
      if (state === 'left') await harness.leave(...membersOf(harness));
      harness.log.appendError = undefined;
      await harness.pass(RETENTION_MS);
      assert.equal(harness.shard.store.modernGroups.consumer.size, 1);
    });
  }
});

describe('the offsets of a deleted topic', () => {
  const markDeleted = (harness: GroupHarness) =>
    harness.around.deletions.set('orders', harness.log.endOffset);

  it('are removed by the next coordinator, except those of its replacement', async () => {
    const harness = await groupOfType('missing');
    await commit(harness);
    markDeleted(harness);
    await commit(harness, { partition: 1 });
    await harness.failOver();
    assert.deepEqual([harness.committed(), harness.log.replay().countOffsets(GROUP)], [{ 'orders-1': 1 }, 1]);
  });

  for (const isTransactional of [true, false]) {
    it(`get no tombstone that would remove a new commit ${isTransactional ? 'in a transaction' : 'in flight'}`, async () => {
      const harness = await groupOfType('missing');
      await commit(harness);
      markDeleted(harness);
      harness.log.commitAtOnce = isTransactional;
      void commit(harness, { isTransactional, offset: 2 });
      harness.coordinator.applyDeletions(0);
      assert.deepEqual(harness.coordinator.fetchOffsets(GROUP, null, false).topics, []);
      harness.log.commitAtOnce = true;
      await commitTransaction(harness);
      assert.deepEqual(harness.committed(), { 'orders-0': 2 });
    });
  }

  it('get one tombstone, also if they are in a transaction', async () => {
    const harness = await groupOfType('classic');
    await commit(harness, IN_TRANSACTION);
    markDeleted(harness);
    harness.log.commitAtOnce = false;
    for (let count = 0; count < 2; count++) harness.coordinator.applyDeletions(0);
    assert.equal(harness.log.endOffset, 3);
  });

  it('are removed while in flight, with their group but no other one', async () => {
    const harness = await groupOfType('empty classic');
    harness.log.commitAtOnce = false;
    void commit(harness, { groupId: 'other' });
    harness.coordinator.partitionsDeleted(FIRST);
    harness.log.commit();
    assert.deepEqual(
      harness.shard.list().map(({ groupId }) => groupId),
      [GROUP],
    );
  });

  it('are removed by one sweep, which waits for its previous write and for the time slice', async () => {
    const harness = await GroupHarness.started({}, 1, 1);
    const partitions = Array.from({ length: 300 }, (_, index) => index);
    for (const groupId of ['one', 'two'])
      harness.commit(Object.fromEntries(partitions.map((index) => [`orders-${index}`, 1])), { groupId });
    harness.log.commitAtOnce = false;
    // The first sweep finds nothing, and spends the time slice.
    for (const topic of ['audit', 'orders', 'orders'])
      harness.coordinator.partitionsDeleted([{ topic, partitions }]);
    assert.equal(harness.log.endOffset, 600);
    await harness.pass(0);
    harness.coordinator.partitionsDeleted(FIRST);
    await harness.pass(0);
    assert.equal(harness.log.endOffset, 900);
  });
});
