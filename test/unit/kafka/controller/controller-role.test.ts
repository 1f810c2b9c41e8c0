import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  activeController,
  CONTROLLER_ID,
  ControllerHarness,
  nextCall,
} from '../../../support/kafka/controller-harness.ts';
import { CONTROLLER_MOVED } from '../../../support/kafka/memory-controller-store.ts';

const elected = (cause: string) => [`controller-elected: ${cause}`, 'state-loaded: controller-elected'];

describe('A broker in the controller election', () => {
  it('refuses requests while another broker is controller, and takes over when that one is gone', async () => {
    const cluster = new ControllerHarness({});
    const { controller, store } = cluster;
    store.controllerId = 1;
    controller.start();
    controller.uncleanElectionsAllowed(null);
    assert.equal((await controller.allocateProducerIds(1, 1)).errorCode, ErrorCode.NOT_CONTROLLER);
    await cluster.expect({ events: [] });
    assert.deepEqual([controller.isActive, controller.activeControllerId], [false, 1]);
    store.controllerId = null;
    store.notify('controller');
    await cluster.expect({ events: elected('controller-lost') });
  });

  it('replaces its own leftover znode, but not the znode of its current term', async () => {
    const cluster = new ControllerHarness({});
    cluster.store.controllerId = CONTROLLER_ID;
    cluster.controller.start();
    await cluster.expect({ writes: ['resign'], events: elected('no-controller') });
    cluster.store.notify('controller');
    await cluster.expect({ events: [] });
  });

  it('waits while the znode of its earlier session exists', async () => {
    const cluster = new ControllerHarness({});
    cluster.store.controllerId = CONTROLLER_ID;
    nextCall(cluster.store.election, 'abandon', false);
    cluster.controller.start();
    await cluster.expect({ events: [] });
  });

  it('logs no error when it loses the election', async () => {
    const cluster = new ControllerHarness({});
    nextCall(cluster.store.election, 'register', CONTROLLER_MOVED);
    cluster.controller.start();
    await cluster.expect({ events: [] });
  });

  it('pauses for a second after an error, even if the znode changes', async () => {
    const cluster = new ControllerHarness({});
    nextCall(cluster.store.election, 'register', new Error());
    cluster.controller.start();
    await cluster.expect({ problems: [/controller failed/] });
    cluster.store.notify('controller');
    await cluster.expect({ events: [] });
    cluster.time.advance(1000);
    await cluster.expect({ events: elected('no-controller') });
  });

  it('registers again after its session has expired', async () => {
    const cluster = await activeController({});
    cluster.controller.sessionLost();
    await cluster.expect({ events: ['controller-resigned: session-expired'] });
    cluster.store.controllerId = 1;
    cluster.controller.sessionRenewed();
    await cluster.expect({ writes: ['register the broker'], events: [] });
  });
});

describe('The active controller', () => {
  it('drops the queued events of its term when it is replaced', async () => {
    const cluster = await activeController(
      { 't-0': { leader: 2 }, 'u-0': { replicas: [5] } },
      { autoBalance: { intervalMs: 1000, percentage: 0 } },
    );
    cluster.store.controllerId = 1;
    cluster.store.notify('controller');
    cluster.unregister(3);
    cluster.controller.uncleanElectionsAllowed(null);
    cluster.time.advance(5000);
    await cluster.expect({ events: ['controller-resigned: replaced'] });
  });

  it('resigns without an error when a write shows that it was replaced', async () => {
    const cluster = await activeController();
    cluster.store.controllerId = 1;
    nextCall(cluster.store.topics, 'updatePartitionStates', CONTROLLER_MOVED);
    assert.equal((await cluster.alterIsr([1])).errorCode, ErrorCode.NOT_CONTROLLER);
    await cluster.expect({ events: ['controller-resigned: replaced'] });
  });

  it('ignores an error while it stops, and does not start again', async () => {
    const cluster = await activeController();
    nextCall(cluster.store.brokers, 'ids', new Error());
    cluster.store.notify('brokers');
    await cluster.controller.stop();
    cluster.controller.sessionRenewed();
    await cluster.expect({ events: ['controller-resigned: shutdown'] });
  });

  it('allocates producer ids only to a registered broker in its current epoch', async () => {
    const { controller } = await activeController({});
    assert.deepEqual(await controller.allocateProducerIds(1, 1), { errorCode: 0, first: 1000n, count: 1000 });
    assert.equal((await controller.allocateProducerIds(1, 0)).errorCode, ErrorCode.STALE_BROKER_EPOCH);
    assert.equal((await controller.allocateProducerIds(5, 5)).errorCode, ErrorCode.BROKER_ID_NOT_REGISTERED);
  });
});
