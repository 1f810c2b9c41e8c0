import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import { MalformedError } from '../../../../src/base/malformed-error.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  activeController,
  ControllerHarness,
  type GivenPartition,
  nextCall,
  PROTOCOL,
} from '../../../support/kafka/controller-harness.ts';
import { CONTROLLER_EPOCH } from '../../../support/kafka/memory-controller-store.ts';

const FIRST_STATE = 't-0: leader 1, epoch 0, ISR 1,2,3';
const LEADER_STOPPED = 't-0: leader -1, epoch 6, ISR 1';

async function create(given?: GivenPartition, prepare?: (cluster: ControllerHarness) => void, options = {}) {
  const cluster = await activeController({}, options);
  cluster.addPartition('t-0', given);
  prepare?.(cluster);
  cluster.store.notify('topics');
  return cluster;
}

function eraseTopicId({ store }: ControllerHarness) {
  const stored = store.assignments.get('t');
  assert.ok(stored);
  stored.topicId = null;
}

describe('A new topic', () => {
  const announced = { leaderAndIsr: ['t-0@1 new', 't-0@2 new', 't-0@3 new'], updateMetadata: ['t-0'] };

  it('gets a leader, and its replicas are told once that they are new', async () => {
    const cluster = await create();
    await cluster.expect({
      writes: [FIRST_STATE],
      events: ['topic-created: requested', 'leader-changed: new-partition'],
      ...announced,
    });
    cluster.store.notify('topics');
    await cluster.expect({ events: [] });
  });

  it('keeps the state that this controller wrote without getting the response', async () => {
    const cluster = await create({ leaderEpoch: 0, partitionEpoch: 0, controllerEpoch: CONTROLLER_EPOCH });
    await cluster.expect(announced);
  });

  it('elects from the ISR of any other stored state', async () => {
    const cluster = await create({ isr: [3] });
    await cluster.expect({
      writes: ['t-0: leader 3, epoch 6, ISR 3'],
      leaderAndIsr: ['t-0@1', 't-0@2', 't-0@3'],
    });
  });

  for (const [result, problem] of [
    [{ kind: 'failed', reason: 'no access' }, /no access/],
    [{ kind: 'conflict' }, /no state/],
  ] as const) {
    it(`is not announced if its state is missing after the result "${result.kind}"`, async () => {
      const cluster = await create(undefined, ({ store }) =>
        nextCall(store.topics, 'createPartitionStates', [result]),
      );
      await cluster.expect({ problems: [problem], leaderAndIsr: [] });
    });
  }

  it('without a live replica gets its leader when a replica starts', async () => {
    const cluster = await create({ replicas: [5], hasState: false });
    await cluster.expect({ problems: [/^error.*replicas \(5\) is alive/] });
    cluster.unregister(1);
    await cluster.expect({ problems: [/is alive/] });
    cluster.register(5);
    await cluster.expect({ writes: ['t-0: leader 5, epoch 0, ISR 5'] });
  });

  it('is ignored if its name is invalid', async () => {
    const cluster = new ControllerHarness({ 'a b-0': { hasState: false } });
    cluster.controller.start();
    await cluster.expect({ problems: [/ignoring a topic/] });
  });

  it('is ignored while its znode is malformed', async () => {
    const cluster = await create(undefined, ({ store }) => {
      const { assignment } = store.topics;
      const readMalformed: typeof assignment = async (topic, watch) => {
        await assignment(topic, watch);
        throw new MalformedError('not JSON');
      };
      mock.method(store.topics, 'assignment', readMalformed, { times: 2 });
    });
    await cluster.expect({ problems: [/until its znode is fixed/] });
    cluster.store.notify('topics');
    await cluster.expect({ problems: [/until its znode is fixed/] });
    assert.equal(cluster.store.watches.get('topic t')?.length, 1);
    cluster.store.notify('topic t');
    await cluster.expect({ writes: [FIRST_STATE] });
  });

  it('makes the controller resign if it cannot be read', async () => {
    const cluster = await create(undefined, ({ store }) => nextCall(store.topics, 'assignment', new Error()));
    await cluster.expect({ writes: ['resign'], problems: [/controller failed/] });
  });

  it('is watched for added partitions, even if its znode was missing for a moment', async () => {
    const cluster = await create(undefined, ({ store }) => nextCall(store.topics, 'assignment', null));
    await cluster.expect();
    cluster.store.notify('topics');
    await cluster.expect({ writes: [FIRST_STATE] });
    cluster.addPartition('t-1');
    cluster.store.notify('topic t');
    await cluster.expect({ writes: ['t-1: leader 1, epoch 0, ISR 1,2,3'] });
  });
});

describe('A missing topic id', () => {
  const RANDOM = /^(?!A+$)[\w-]{22}$/;
  for (const [rule, known, hasState, topicIds, id] of [
    ['is restored from the metadata cache', 'known', true, true, /^known$/],
    ['is generated for a recreated topic', 'known', false, true, RANDOM],
    ['is generated if none is known', undefined, true, true, RANDOM],
    ['stays missing under an old protocol', 'known', true, false, /^null$/],
  ] as const) {
    it(rule, async () => {
      const cluster = await create({ hasState }, eraseTopicId, {
        knownTopicId: () => known,
        protocol: { ...PROTOCOL, topicIds },
      });
      if (topicIds) nextCall(cluster.store.topics, 'setAssignment', false);
      await cluster.settle();
      assert.equal(cluster.store.watches.get('topic t')?.length, 1);
      assert.match(String(cluster.store.assignments.get('t')?.topicId), id);
      cluster.store.notify('topic t');
      await cluster.expect();
    });
  }

  it('is written again when a client erases it', async () => {
    const cluster = await activeController();
    eraseTopicId(cluster);
    cluster.store.notify('topic t');
    await cluster.expect({ writes: ['t: 1,2,3'] });
    assert.equal(cluster.store.assignments.get('t')?.topicId, 'id of t');
  });
});

describe('A topic deletion', () => {
  /** Broker 1 has deleted its replica, and brokers 5 and 6 are absent. */
  async function waitingDeletion() {
    const cluster = await activeController({ 't-0': { replicas: [1, 6, 5], isr: [1] }, 'u-0': {} });
    cluster.requestDeletion();
    await cluster.expect({ writes: [LEADER_STOPPED], infos: [/deleting topics/, /postponed.*offline/] });
    return cluster;
  }

  it('removes the znodes only after every replica is deleted', async () => {
    const cluster = await activeController({ 't-0': { replicas: [1, 2] }, 'u-0': {} });
    cluster.silent.add(2);
    cluster.requestDeletion();
    await cluster.expect({
      writes: ['t-0: leader -1, epoch 6, ISR 2', 't-0: leader -1, epoch 7, ISR 2'],
      stopReplica: ['t-0@1', 't-0@2', 't-0@1 delete', 't-0@2 delete'],
      leaderAndIsr: [],
      updateMetadata: ['t-0'],
      events: ['leader-changed: topic-deletion 1'],
    });
    assert.deepEqual(
      ['t', 'u', 'v'].map((topic) => cluster.controller.isTopicQueuedForDeletion(topic)),
      [true, false, false],
    );
    assert.deepEqual(cluster.controller.waitingDeletions(), []);
    await cluster.controller.retireBrokers([2]);
    cluster.requestDeletion();
    await cluster.expect({ stopReplica: [] });
    cluster.silent.clear();
    await cluster.expect({ writes: ['delete t'], events: ['topic-deleted: requested'] });
    assert.equal(cluster.controller.context?.topicById('id of t'), undefined);
    cluster.store.notify('topic t');
    await cluster.expect();
  });

  it('continues when an absent broker returns', async () => {
    const cluster = await waitingDeletion();
    cluster.unregister(1);
    await cluster.expect({ writes: [/^u-0/] });
    assert.deepEqual(cluster.controller.waitingDeletions(), [{ topic: 't', brokers: [5, 6] }]);
    cluster.metadataRecipient = 5;
    cluster.register(5);
    await cluster.expect({
      stopReplica: ['t-0@5', 't-0@5 delete'],
      updateMetadata: ['t-0,u-0', 't-0', 't-0'],
    });
    cluster.register(6);
    await cluster.expect({ writes: ['delete t'] });
  });

  it('completes without absent brokers only if all of them are retired', async () => {
    const cluster = await waitingDeletion();
    await cluster.controller.retireBrokers([5]);
    await cluster.expect();
    await cluster.controller.retireBrokers([5, 6]);
    await cluster.expect({ writes: ['delete t'], problems: [/without its replicas on drained brokers/] });
  });

  for (const [what, keys] of [
    ['replica', ['t-0@2', 't-0@3']],
    ['whole command', [2, 3]],
  ] as const) {
    it(`waits for a restart after StopReplica has failed for the ${what}`, async () => {
      const cluster = await activeController({ 't-0': { isr: [1] } });
      for (const key of keys) cluster.errors.set(key, ErrorCode.KAFKA_STORAGE_ERROR);
      cluster.requestDeletion();
      await cluster.expect({
        writes: [LEADER_STOPPED],
        infos: [/deleting topics/, /postponed.*could not be deleted/],
      });
      cluster.errors.clear();
      cluster.register(3);
      await cluster.expect({ writes: ['delete t'] });
    });
  }

  it('is repeated on a broker that failed before it responded', async () => {
    const cluster = await activeController({ 't-0': { isr: [1] } });
    cluster.silent.add(2);
    cluster.requestDeletion();
    await cluster.settle();
    cluster.unregister(2);
    await cluster.expect({
      infos: [/brokers changed/, /postponed.*went offline/],
      updateMetadata: ['brokers'],
    });
    cluster.silent.clear();
    cluster.register(2);
    await cluster.expect({ writes: ['delete t'], stopReplica: ['t-0@2', 't-0@2 delete'] });
  });

  it('stops a replica that it could not delete again when all brokers have responded', async () => {
    const cluster = await activeController({ 't-0': { isr: [1] } });
    cluster.errors.set('t-0@2', ErrorCode.KAFKA_STORAGE_ERROR);
    cluster.silent.add(3);
    cluster.requestDeletion();
    await cluster.settle();
    cluster.silent.clear();
    await cluster.expect({ stopReplica: ['t-0@2'] });
  });

  for (const isRecreated of [false, true]) {
    it(`ignores late responses for a topic that a client has ${isRecreated ? 'recreated' : 'removed'}`, async () => {
      const cluster = new ControllerHarness();
      cluster.silent.add(3);
      cluster.requestDeletion();
      cluster.controller.start();
      await cluster.settle();
      cluster.store.assignments.clear();
      for (const znode of ['topic t', 'topics']) cluster.store.notify(znode);
      await cluster.expect({ events: ['topic-deleted: unknown'] });
      if (isRecreated) cluster.addPartition('t-0');
      cluster.store.notify('topics');
      await cluster.settle();
      cluster.silent.clear();
      await cluster.expect();
    });
  }

  it('does not restore a partition that a client has removed', async () => {
    const cluster = await activeController({ 't-0': {}, 't-1': { replicas: [5] } });
    cluster.requestDeletion();
    await cluster.settle();
    cluster.store.assignments.clear();
    for (const name of ['t-0', 't-2']) cluster.addPartition(name);
    nextCall(cluster.store.topics, 'partitionsWithNode', new Set([0, 1]));
    cluster.store.notify('topic t');
    await cluster.expect({ writes: ['t: 1,2,3'] });
  });

  it('that has not started is left out of the metadata for a new broker', async () => {
    const cluster = new ControllerHarness({ 't-0': {}, 'u-0': {} });
    cluster.requestDeletion();
    nextCall(cluster.store.brokers, 'ids', [1, 2, 3]);
    cluster.controller.start();
    assert.equal((await cluster.settle()).updateMetadata?.[0], 'u-0');
  });

  it('restores only the partitions that have a znode', async () => {
    const cluster = await activeController({ 't-0': {}, 't-1': { replicas: [5], hasState: false } });
    cluster.requestDeletion();
    await cluster.settle();
    cluster.addPartition('t-2');
    cluster.store.notify('topic t');
    await cluster.expect({ writes: ['t: 1,2,3'] });
  });

  it('stops a replica on a failed directory, but does not delete it', async () => {
    const cluster = await activeController({ 't-0': { replicas: [1, 2], isr: [1] } });
    cluster.logDirEvent(2);
    await cluster.settle();
    cluster.requestDeletion();
    await cluster.expect({ writes: [LEADER_STOPPED], stopReplica: ['t-0@1', 't-0@1 delete', 't-0@2'] });
  });

  it('removes partitions that are added meanwhile', async () => {
    const cluster = await waitingDeletion();
    cluster.store.notify('topic t');
    await cluster.expect();
    cluster.addPartition('t-1');
    cluster.store.notify('topic t');
    await cluster.expect({ writes: ['t: 1,6,5'] });
  });

  it('is resumed by a new controller without an election', async () => {
    const cluster = new ControllerHarness({ 't-0': { isr: [1] }, 't-1': { hasState: false }, 'u-0': {} });
    cluster.register(1);
    cluster.store.states.delete('u-0');
    cluster.requestDeletion();
    cluster.controller.start();
    const { writes, problems, updateMetadata } = await cluster.settle();
    assert.deepEqual(
      [writes, problems],
      [['u-0: leader 1, epoch 0, ISR 1,2,3', LEADER_STOPPED, 'delete t'], []],
    );
    assert.equal(updateMetadata?.[0], 'brokers');
  });

  for (const [topic, deleteTopicEnable, problem] of [
    ['u', true, /does not exist/],
    ['t', false, /delete.topic.enable is false/],
  ] as const) {
    it(`is dropped with the warning "${problem.source}"`, async () => {
      const cluster = await activeController(undefined, { deleteTopicEnable });
      cluster.requestDeletion(topic);
      await cluster.expect({ writes: [`remove the deletion request of ${topic}`], problems: [problem] });
    });
  }
});
