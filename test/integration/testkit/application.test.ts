import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { int64Serde } from '../../../src/clients/kafka/index.ts';
import { useCluster } from '../../../src/testkit/index.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { startBilling } from '../../support/testkit/billing.ts';

const ID = 2n ** 53n + 1n;

describe('a secured, transactional application that all tests share', { timeout: 120_000 }, () => {
  const security = { users: [{ name: 'billing', password: 'secret' }], clientCertificates: true };
  const cluster = useCluster(
    { before, beforeEach, after },
    { topics: { orders: 2 }, security, assertionTimeout: '20 s' },
  );
  const workspace = new Workspace('billing');
  let stop: () => Promise<void>;
  before(async () => {
    stop = await startBilling({
      producerServers: cluster.bootstrapServers,
      consumerServers: cluster.bootstrapServers,
      registryUrl: cluster.schemaRegistryUrl,
      password: 'secret',
      tlsFiles: await cluster.security.writeCertificates(workspace.path),
    });
  });
  after(() => workspace.remove());
  after(() => stop());

  async function order(id: bigint) {
    assert.ok(!cluster.topic('bills').exists && !cluster.topic('postponed').exists);
    await cluster.topic('orders').produce({ value: { id, apples: 2 } });
    await cluster.group('billing').shouldHaveNoLag();
  }

  it('postpones an order while the registry is stopped', async () => {
    await cluster.schemaRegistry.stop();
    await order(ID);
    await cluster.topic('postponed').shouldHave([{ value: { id: ID, apples: 2 } }]);
  });

  for (const id of [ID, 2n ** 63n - 1n])
    it(`bills order ${id} in an auto-created topic`, async () => {
      await order(id);
      const bills = cluster.topic('bills');
      await bills.shouldHave([{ key: id, value: { order: id, cents: 100 } }], {
        keyDeserializer: int64Serde,
      });
      await assert.rejects(bills.shouldContain({ value: { order: id - 1n } }, { within: 50 }));
      // A number still matches the rounded value.
      await bills.shouldHave([{ value: { order: Number(id), cents: 100 } }]);
    });
});
