import assert from 'node:assert/strict';
import { it } from 'node:test';
import { factsOf } from '../../../src/console/server/areas/topics-facts.ts';
import { fakeAdmin, results } from '../../support/doctor/fakes.ts';

it('the topic list asks for reassignments unless the controller is unreachable', async (t) => {
  for (const [controllerId, calls] of [
    [1, 0],
    [2, 1],
  ]) {
    const listPartitionReassignments = t.mock.fn(async () => new Map());
    const admin = fakeAdmin(
      { topics: { orders: { isr: [1] } } },
      {
        cluster: { metadata: { controllerId } },
        describeConfigs: () =>
          results([['TOPIC:orders', { entries: [{ name: 'min.insync.replicas', value: '2' }] }]]),
        listOffsets: () => results([]),
        listPartitionReassignments,
      },
    );
    const monitor = { unreachable: async () => [1], hasFailed: () => true };
    const clusters = { admin: () => admin, monitor: () => monitor };
    await factsOf(clusters as never, [...(await admin.listTopics()).values()], t.signal);
    assert.equal(listPartitionReassignments.mock.callCount(), calls);
  }
});
