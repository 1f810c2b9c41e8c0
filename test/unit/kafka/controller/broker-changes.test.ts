import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MalformedError } from '../../../../src/base/malformed-error.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  activeController,
  ControllerHarness,
  nextCall,
  partitionOf,
} from '../../../support/kafka/controller-harness.ts';

const FAILED_WRITE = [{ kind: 'failed', reason: 'no access' }];

describe('The controller, when a broker fails', () => {
  it('elects the next in-sync replica, and leaves other partitions alone', async () => {
    const cluster = await activeController({ 't-0': { isr: [1, 3] }, 't-1': { replicas: [2, 3] } });
    cluster.unregister(1);
    await cluster.expect({
      writes: ['t-0: leader 3, epoch 6, ISR 3'],
      leaderAndIsr: ['t-0@2', 't-0@3', 't-0@2', 't-0@3'],
      updateMetadata: ['t-0', 't-0'],
      events: ['broker-lost: session-ended 1', 'leader-changed: broker-lost 1'],
      infos: [/brokers changed/],
      queries: [],
      settled: [],
    });
  });

  it('removes each failed follower from the ISR in a new leader epoch', async () => {
    const cluster = await activeController();
    const { topics } = cluster.store;
    const { updatePartitionStates } = topics;
    topics.updatePartitionStates = (writes, version) => {
      assert.ok(writes.length <= 1, 'two writes of the same znode would conflict');
      return updatePartitionStates(writes, version);
    };
    cluster.unregister(2, 3);
    await cluster.expect({
      writes: ['t-0: leader 1, epoch 6, ISR 1,3', 't-0: leader 1, epoch 7, ISR 1'],
      leaderAndIsr: ['t-0@1'],
      updateMetadata: ['t-0'],
    });
  });

  it('announces the loss of a broker without replicas', async () => {
    const cluster = await activeController({ 't-0': { replicas: [1] } });
    cluster.unregister(2);
    await cluster.expect({ updateMetadata: ['brokers'] });
  });

  it('keeps all ISR members if none is left running, and elects the first that returns', async () => {
    const cluster = await activeController({ 't-0': { isr: [1, 2] } });
    cluster.unregister(1, 2);
    await cluster.expect({
      writes: ['t-0: leader -1, epoch 6, ISR 1,2', 't-0: leader -1, epoch 7, ISR 1,2'],
      problems: [/^error.*OfflinePartitionLeaderElectionStrategy\(false\)/],
    });
    cluster.register(2);
    await cluster.expect({
      writes: ['t-0: leader 2, epoch 8, ISR 2'],
      events: ['broker-registered: new-session 2', 'leader-changed: replica-returned 2'],
    });
  });

  it('treats a new broker epoch as a failure and a start', async () => {
    const cluster = await activeController();
    cluster.register(1);
    await cluster.expect({
      writes: ['t-0: leader 2, epoch 6, ISR 2,3'],
      events: [
        'broker-lost: restarted 1',
        'leader-changed: broker-restarted 1',
        'broker-registered: new-session 1',
      ],
      settled: ['1,2,3,4'],
    });
  });

  it('elects from the ISR in ZooKeeper, which the leader may have changed', async () => {
    const cluster = await activeController();
    cluster.changeState({ isr: [1, 3] });
    cluster.unregister(1);
    await cluster.expect({
      writes: ['t-0: leader 3, epoch 6, ISR 3'],
      events: ['broker-lost: session-ended 1', 'isr-changed: lagging 2', 'leader-changed: broker-lost 1'],
    });
  });

  it('repeats an election and an ISR change after a version conflict', async () => {
    const cluster = await activeController();
    nextCall(cluster.store.topics, 'updatePartitionStates', [{ kind: 'conflict' }]);
    cluster.unregister(1);
    await cluster.expect({
      writes: ['t-0: leader 2, epoch 6, ISR 2,3'],
      infos: [/brokers changed/, /retrying the election/],
    });
    nextCall(cluster.store.topics, 'updatePartitionStates', [{ kind: 'conflict' }]);
    cluster.unregister(3);
    await cluster.expect({ writes: ['t-0: leader 2, epoch 7, ISR 2'] });
  });

  it('announces no ISR change that it could not store', async () => {
    const cluster = await activeController();
    nextCall(cluster.store.topics, 'updatePartitionStates', FAILED_WRITE);
    cluster.unregister(3);
    await cluster.expect({ problems: [/replica state change failed.*no access/], leaderAndIsr: [] });
  });

  it('repeats an election that it could not store at the next broker change', async () => {
    const cluster = await activeController({ 't-0': {} }, { brokers: [1, 2, 3, 4, 5] });
    nextCall(cluster.store.topics, 'updatePartitionStates', FAILED_WRITE);
    cluster.unregister(1);
    await cluster.expect({
      writes: ['t-0: leader -1, epoch 6, ISR 2,3'],
      problems: [/partition state change failed.*no access/],
    });
    cluster.unregister(5);
    await cluster.expect({
      writes: ['t-0: leader 2, epoch 7, ISR 2,3'],
      updateMetadata: ['t-0'],
      events: ['broker-lost: session-ended 5', 'leader-changed: broker-lost 1'],
    });
  });

  it("does not overwrite a later controller's state", async () => {
    const cluster = await activeController();
    cluster.changeState({ controllerEpoch: 3 });
    cluster.unregister(1);
    await cluster.expect({
      problems: [/partition state.*controller of epoch 3/, /replica state.*controller of epoch 3/],
    });
  });

  it('reports a partition whose state is missing', async () => {
    const cluster = await activeController();
    cluster.store.states.clear();
    cluster.unregister(1);
    await cluster.expect({ problems: [/partition state.*no state/, /replica state.*no state/] });
  });
});

describe('The controller, when a registration changes', () => {
  it('announces new listeners of the same broker epoch', async () => {
    const cluster = await activeController();
    cluster.store.notify('broker 1');
    await cluster.expect({ updateMetadata: ['brokers'] });
  });

  it('does not mistake a restart or a failure for new listeners', async () => {
    const cluster = await activeController();
    cluster.store.registrations.set(1, { id: 1, epoch: 200, rack: null, endpoints: [] });
    cluster.store.registrations.delete(3);
    for (const id of [1, 3]) cluster.store.notify(`broker ${id}`);
    await cluster.expect({ updateMetadata: [] });
    assert.equal(cluster.controller.context?.brokers.get(1)?.epoch, 1);
  });

  it('ignores a malformed registration', async () => {
    const cluster = new ControllerHarness({});
    nextCall(cluster.store.brokers, 'broker', new MalformedError('not JSON'));
    cluster.controller.start();
    await cluster.expect({ problems: [/ignoring the registration/] });
  });

  it('stays active after a change to a registration that it has dropped as malformed', async () => {
    const cluster = await activeController({});
    nextCall(cluster.store.brokers, 'broker', new MalformedError('not JSON'));
    cluster.store.notify('brokers');
    await cluster.expect({ problems: [/ignoring the registration/] });
    cluster.store.notify('broker 1');
    await cluster.expect();
  });

  it('resigns if a registration cannot be read, instead of treating the broker as failed', async () => {
    const cluster = await activeController();
    nextCall(cluster.store.brokers, 'broker', new Error('connection lost'));
    cluster.store.notify('brokers');
    await cluster.expect({ writes: ['resign'], problems: [/the controller failed/] });
  });

  it('adds no second watch and does nothing when it reads the same brokers again', async () => {
    const cluster = await activeController();
    cluster.store.notify('brokers');
    await cluster.expect({ infos: [], updateMetadata: [] });
    assert.equal(cluster.store.watches.get('broker 1')?.length, 1);
  });
});

describe('The controller, when a log directory fails', () => {
  it('takes only the affected replicas offline, once', async () => {
    const cluster = await activeController({ 't-0': {}, 't-1': {} });
    cluster.logDirEvent(1);
    await cluster.expect({
      writes: ['t-0: leader 2, epoch 6, ISR 2,3'],
      stopReplica: ['t-0@1'],
      events: ['leader-changed: log-dir-failed 1'],
    });
    cluster.logDirEvent(1);
    await cluster.expect({ stopReplica: [], updateMetadata: ['t-0,t-1'] });
  });

  it('elects the last ISR member again when its broker can open the replica', async () => {
    const cluster = await activeController({ 't-0': { isr: [1] } });
    cluster.logDirEvent(1);
    await cluster.expect({ writes: ['t-0: leader -1, epoch 6, ISR 1'], problems: [/Failed to elect/] });
    cluster.logDirEvent(1, ErrorCode.NONE);
    await cluster.expect({ writes: ['t-0: leader 1, epoch 7, ISR 1'] });
  });

  it('ignores a storage error from before the restart of its broker', async () => {
    const cluster = await activeController();
    cluster.silent.add(3);
    cluster.logDirEvent(3);
    await cluster.expect();
    cluster.store.registrations.set(3, { id: 3, epoch: 200, rack: null, endpoints: [] });
    cluster.errors.clear();
    cluster.silent.clear();
    await cluster.expect({ writes: ['t-0: leader 1, epoch 6, ISR 1,2'], stopReplica: [] });
  });

  it('ignores a storage error for a topic that has been removed', async () => {
    const cluster = await activeController();
    cluster.silent.add(3);
    cluster.logDirEvent(3);
    await cluster.expect();
    cluster.store.assignments.clear();
    cluster.store.notify('topics');
    cluster.silent.clear();
    await cluster.expect();
  });

  it('does not read the brokers again for a response without a storage error', async () => {
    const cluster = await activeController();
    nextCall(cluster.store.brokers, 'ids', new Error('unexpected read'));
    cluster.logDirEvent(3, ErrorCode.NONE);
    await cluster.expect({ leaderAndIsr: ['t-0@3'] });
  });

  it('logs a refused LeaderAndIsr, with a remedy if it was not authorized', async () => {
    const cluster = new ControllerHarness();
    cluster.errors.set(1, ErrorCode.CLUSTER_AUTHORIZATION_FAILED).set(2, ErrorCode.STALE_BROKER_EPOCH);
    cluster.controller.start();
    await cluster.expect({ problems: [/refused LeaderAndIsr: .*super.users/, /refused LeaderAndIsr \{/] });
  });
});

describe('A controlled shutdown', () => {
  it('moves leaderships, leaves ISRs, and reports the replicated partitions without a successor', async () => {
    const cluster = await activeController({
      't-0': { replicas: [1, 2] },
      't-1': { leader: 2 },
      't-2': { isr: [1] },
      't-3': { replicas: [1] },
    });
    cluster.metadataRecipient = 1;
    assert.deepEqual(await cluster.controller.controlledShutdown(1, 1), {
      errorCode: 0,
      remaining: [partitionOf('t-2')],
    });
    await cluster.expect({
      writes: ['t-0: leader 2, epoch 6, ISR 2', 't-1: leader 2, epoch 6, ISR 2,3'],
      leaderAndIsr: ['t-0@1', 't-0@2', 't-1@2', 't-1@3'],
      updateMetadata: ['t-0', 't-1', 't-2'],
      events: [
        'broker-stopping: controlled-shutdown 1',
        'leader-changed: controlled-shutdown 1',
        'isr-changed: controlled-shutdown 1',
      ],
    });
  });

  it('needs a registered broker whose epoch is current or not given, and is recorded once', async () => {
    const cluster = await activeController();
    for (const [id, epoch, errorCode] of [
      [5, 5, ErrorCode.BROKER_NOT_AVAILABLE],
      [3, 2, ErrorCode.STALE_BROKER_EPOCH],
      [4, -1, 0],
      [4, 4, 0],
    ] as const)
      assert.deepEqual(await cluster.controller.controlledShutdown(id, epoch), { errorCode, remaining: [] });
    await cluster.expect({ events: ['broker-stopping: controlled-shutdown 4'], updateMetadata: [] });
  });

  it('skips an offline single replica, and a partition that never had a leader', async () => {
    const cluster = await activeController({ 't-0': { replicas: [1] } });
    cluster.logDirEvent(1);
    await cluster.settle();
    cluster.addPartition('u-0');
    nextCall(cluster.store.topics, 'createPartitionStates', FAILED_WRITE);
    cluster.store.notify('topics');
    await cluster.settle();
    assert.deepEqual(await cluster.controller.controlledShutdown(1, 1), { errorCode: 0, remaining: [] });
    await cluster.expect({ stopReplica: [] });
  });

  it('skips topics that are being deleted', async () => {
    const cluster = await activeController();
    cluster.store.states.clear();
    cluster.requestDeletion();
    assert.doesNotMatch(String((await cluster.settle()).problems), /no state/);
    assert.deepEqual(await cluster.controller.controlledShutdown(1, 1), { errorCode: 0, remaining: [] });
    await cluster.expect({ stopReplica: [] });
  });

  it('logs an election that fails for another reason than a missing successor', async () => {
    const cluster = await activeController();
    nextCall(cluster.store.topics, 'updatePartitionStates', FAILED_WRITE);
    await cluster.controller.controlledShutdown(1, 1);
    await cluster.expect({ problems: [/^error.*no access/] });
  });

  it('makes the offline partitions of the stopped broker a warning instead of an error', async () => {
    const cluster = await activeController({ 't-0': { isr: [1] } });
    await cluster.controller.controlledShutdown(1, 1);
    await cluster.expect();
    cluster.unregister(1);
    await cluster.expect({
      writes: ['t-0: leader -1, epoch 6, ISR 1'],
      problems: [/^warn: partitions are offline until/],
      events: ['broker-lost: controlled-shutdown 1', 'leader-changed: controlled-shutdown 1'],
    });
  });
});
