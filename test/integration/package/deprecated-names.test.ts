import assert from 'node:assert/strict';
import { it } from 'node:test';
import { deleteForSure, deleteGuaranteed } from '../../../src/clients/zookeeper/index.ts';
import { startCluster } from '../../../src/testkit/index.ts';

it('deleteForSure is deleteGuaranteed', () => {
  assert.equal(deleteForSure, deleteGuaranteed);
});

it('patience sets the assertion timeout', async () => {
  await using cluster = await startCluster({ topics: { orders: 1 }, patience: 37, logLevel: 'silent' });
  await assert.rejects(cluster.topic('orders').shouldHave(['a']), /\b37 ms/);
});
