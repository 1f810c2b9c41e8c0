import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { startCluster, type TestCluster } from '../../../src/testkit/index.ts';

const RECORD = { topic: 'bills', value: 'a' };
const BASE = { logLevel: 'silent', assertionTimeout: '20 s' } as const;

/**
 * Returns a function that commits a record to a cached topic which cleaning has deleted. Like Java's, the producer
 * does not ask for the topic again, so a second one with its client id allows the auto-creation.
 */
async function afterCleaning(cluster: TestCluster, options: object = {}, partitions = 1) {
  const client = { clientId: 'billing', ...options };
  const producer = cluster.producer({ ...client, transactionalId: 'billing', allowAutoTopicCreation: false });
  await producer.initTransactions();
  await cluster.setBaseline();
  await cluster.topic('bills').create({ partitions });
  await cluster.producer(client).send(RECORD);
  const commit = () => producer.transaction(() => producer.send({ ...RECORD, partition: partitions - 1 }));
  await commit();
  await cluster.clean();
  assert.equal(cluster.topic('bills').exists, false);
  return commit;
}

async function assertStaysDeleted(cluster: TestCluster, commit: () => Promise<unknown>) {
  // The fault ends the producer's retries.
  cluster.faults.on({ api: 'AddPartitionsToTxn' }).error('TRANSACTIONAL_ID_AUTHORIZATION_FAILED').after(5);
  await assert.rejects(commit(), /TRANSACTIONAL_ID_AUTHORIZATION_FAILED/);
  assert.equal(cluster.topic('bills').exists, false);
}

describe('a transaction on a topic that cleaning has deleted', { timeout: 120_000 }, () => {
  it('auto-creates it, but not after the test has deleted it again', async () => {
    await using cluster = await startCluster(BASE);
    const commit = await afterCleaning(cluster);
    await commit();
    await cluster.topic('bills').shouldHave(['a']);
    await cluster.topic('bills').delete();
    await assertStaysDeleted(cluster, commit);
  });

  it('gets the partitions that the producer has cached, with a warning', async (t) => {
    const warn = t.mock.method(process, 'emitWarning', () => {});
    await using cluster = await startCluster(BASE);
    const commit = await afterCleaning(cluster, {}, 3);
    await commit();
    await cluster.topic('bills').shouldHave([{ value: 'a', partition: 2 }]);
    assert.equal(warn.mock.callCount(), 1);
    assert.match(
      String(warn.mock.calls[0]?.arguments[0]),
      /has added them: declare the topic with 3 partitions/,
    );
  });

  it('follows auto.create.topics.enable', async () => {
    await using cluster = await startCluster({ ...BASE, config: { 'auto.create.topics.enable': false } });
    await assertStaysDeleted(cluster, await afterCleaning(cluster));
  });

  it("follows the client's refusal of auto-creation", async () => {
    await using cluster = await startCluster(BASE);
    await assertStaysDeleted(cluster, await afterCleaning(cluster, { allowAutoTopicCreation: false }));
  });

  it('is denied without the permission to create it', async () => {
    const acls = (['TOPIC', 'TRANSACTIONAL_ID'] as const).map(
      (resourceType) =>
        ({ principal: 'User:app', operation: 'WRITE', resourceType, resourceName: '*' }) as const,
    );
    await using cluster = await startCluster({ ...BASE, security: { protocol: 'SASL_PLAINTEXT', acls } });
    const commit = await afterCleaning(cluster, cluster.security.user().options);
    await assert.rejects(commit(), /TOPIC_AUTHORIZATION_FAILED/);
    assert.equal(cluster.topic('bills').exists, false);
  });
});
