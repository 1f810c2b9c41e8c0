import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, it } from 'node:test';
import { createSchemaRegistry } from '../../../src/clients/schema-registry/index.ts';
import { type TestCluster, useCluster } from '../../../src/testkit/index.ts';

/** A new client for each call, because a client caches ids. */
const clientOf = ({ schemaRegistryUrl: url }: TestCluster) => createSchemaRegistry({ url, retries: 0 });
const register = (cluster: TestCluster, name: string) =>
  clientOf(cluster).register(name, { type: 'AVRO', schema: { type: 'record', name, fields: [] } });
const subjects = async (cluster: TestCluster) => (await clientOf(cluster).subjects()).sort();

describe("a test cluster's schema registry", () => {
  const cluster = useCluster({ before, beforeEach, after }, { logLevel: 'silent' });

  it('is covered by reset, snapshots and forks, at the same address', async () => {
    const url = cluster.schemaRegistryUrl;
    assert.deepEqual(await subjects(cluster), []);
    assert.equal((await cluster.admin().listTopics()).size, 0);
    assert.equal(await register(cluster, 'a'), 1);
    const snapshot = await cluster.snapshot();
    assert.equal(await register(cluster, 'b'), 2);
    await using fork = await cluster.fork();
    await cluster.broker(1).kill();
    await cluster.reset();
    assert.deepEqual(await subjects(cluster), []);
    assert.equal(await register(cluster, 'c'), 1);
    await cluster.restore(snapshot);
    assert.equal(await register(cluster, 'd'), 2);
    assert.deepEqual(await subjects(cluster), ['a', 'd']);
    assert.deepEqual(await subjects(fork), ['a', 'b']);
    assert.equal(cluster.schemaRegistryUrl, url);
  });

  it('works after a broker restart and after advanced time', async () => {
    await register(cluster, 'a');
    await cluster.broker(1).restart();
    assert.equal(await register(cluster, 'b'), 2);
    await cluster.advance('30 d');
    assert.equal(await register(cluster, 'c'), 3);
    await cluster.restore(await cluster.snapshot());
    assert.equal(await register(cluster, 'd'), 4);
    assert.deepEqual(await subjects(cluster), ['a', 'b', 'c', 'd']);
  });

  it('stays stopped until start, clean or reset, and keeps its schemas', async () => {
    const { schemaRegistry } = cluster;
    await register(cluster, 'a');
    for (const [start, expected] of [
      [() => schemaRegistry.start(), ['a']],
      [() => cluster.clean(), []],
      [() => cluster.reset(), []],
    ] as const) {
      await schemaRegistry.stop();
      assert.equal(schemaRegistry.isRunning, false);
      await assert.rejects(subjects(cluster));
      await start();
      assert.deepEqual(await subjects(cluster), expected);
    }
  });

  it('neither triggers faults nor appears in recorded traffic', async () => {
    cluster.traffic.record();
    const fault = cluster.faults.on({ api: 'Produce' }).error('INVALID_RECORD');
    assert.equal(await register(cluster, 'a'), 1);
    assert.equal(fault.hits, 0);
    assert.deepEqual(cluster.traffic.requests(), []);
  });
});
