import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startCluster } from '../../../src/testkit/index.ts';
import { ADMIN_CASES } from '../../support/kafkajs/faults/admin-cases.ts';
import { compareUnderFaults } from '../../support/kafkajs/faults/comparison.ts';
import { CONSUMER_CASES } from '../../support/kafkajs/faults/consumer-cases.ts';

describe('the consumer and admin client of the facade behave like kafkajs under faults', {
  concurrency: 4,
}, () => {
  compareUnderFaults([...CONSUMER_CASES, ...ADMIN_CASES]);
});

it('admin calls on groups find the new coordinator after the old one has stopped', async (t) => {
  const cluster = await startCluster({ brokers: 2, topics: { orders: 1 } });
  t.after(() => cluster.close());
  const kafka = cluster.kafkajs({ retry: { retries: 3 } });
  const [describing, deleting] = [kafka.admin(), kafka.admin()];
  const groups = ['a', 'b', 'c', 'd', 'e'];
  await deleting.setOffsets({ groupId: 'a', topic: 'orders', partitions: [{ partition: 0, offset: '0' }] });
  const described = await describing.describeGroups(groups);
  await cluster.broker(cluster.topic('__consumer_offsets').leaderOf(0) ?? -1).stop();
  // This waits until the new coordinator has loaded its groups.
  await cluster.group('a').offsets();
  assert.deepEqual(await describing.describeGroups(groups), described);
  assert.deepEqual(await deleting.deleteGroups(['a']), [{ groupId: 'a', errorCode: 0 }]);
});
