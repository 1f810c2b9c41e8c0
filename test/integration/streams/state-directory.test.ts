import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { stringSerde as text } from '../../../src/clients/kafka/common/serde.ts';
import { avroSerde, SchemaRegistry } from '../../../src/clients/schema-registry/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { openLmdb } from '../../../src/env/node/lmdb-database.ts';
import { createStreams, Streams, topic, topology } from '../../../src/streams/index.ts';
import { startCluster } from '../../../src/testkit/index.ts';
import { memoryEnv } from '../../support/memory-env.ts';
import { MockSchemaRegistry } from '../../support/mock-schema-registry.ts';
import { recordedLog } from '../../support/recorded-log.ts';
import { unlessLmdbOpens } from '../../support/system-features.ts';

const skip = unlessLmdbOpens();

const counter = topology((from) => ({
  counts: from
    .stream(topic('views', { key: text, value: text }))
    .groupByKey()
    .count({ name: 'counts' }),
  names: from.globalTable(topic('names', { key: text, value: text })),
}));

it('an application resumes from its state directory, unless the topics there are outdated', {
  skip,
}, async (t) => {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'streams-state-'));
  const cluster = await startCluster({ topics: { views: 1, names: 1 } });
  t.after(() => cluster.close().finally(() => rmSync(stateDirectory, { recursive: true })));
  const { bootstrapServers } = cluster;
  const warnings: string[] = [];
  const env = { ...createNodeEnv(), log: recordedLog(warnings) };
  /** Adds a view and a name. Returns the count, the names, and the offsets at which restoring began. */
  const runOnce = async (name: string) => {
    await cluster
      .producer()
      .sendMany(
        ['views', 'names'].map((topic) => ({ topic, key: topic === 'views' ? 'k' : name, value: '' })),
      );
    const starts = new Map<string, number>();
    const app = new Streams(
      env,
      counter,
      {
        bootstrapServers,
        applicationId: 'app',
        stateDirectory,
        fetchMaxWaitMs: 10,
        onProgress: ({ topic, startOffset }) => starts.set(topic, startOffset),
      },
      openLmdb,
    );
    const running = app.run();
    await app.caughtUp();
    const { counts, names } = app.stores;
    const keys = [...names.range()].map(({ key }) => key).join();
    const result = [counts.get('k'), starts.get('app-counts-changelog'), keys, starts.get('names')];
    await Promise.all([app.stop(), running]);
    return result;
  };
  assert.deepEqual(await runOnce('a'), [1n, 0, 'a', 0]);
  assert.deepEqual(await runOnce('b'), [2n, 1, 'a,b', 1]);
  assert.doesNotMatch(warnings.join(), /restoring from the beginning/);

  await cluster.producer().send({ topic: 'names', key: 'c', value: '' });
  await cluster.admin().deleteRecords([{ topic: 'names', partition: 0, beforeOffset: 3 }]);
  // The changelog has a transaction marker between its two records.
  assert.deepEqual(await runOnce('d'), [3n, 3, 'd', 3]);
  assert.match(warnings.join(), /offset 2 of names-0 no longer exists/);

  await cluster.reset();
  assert.deepEqual(await runOnce('e'), [1n, 0, 'e', 0]);
  assert.match(warnings.join(), /offset 4 of names-0 no longer exists/);
  assert.match(warnings.join(), /the local state of task 0_0 belongs to other changelogs/);

  rmSync(stateDirectory, { recursive: true });
  assert.deepEqual(await runOnce('f'), [2n, 0, 'e,f', 0], 'a deleted state directory is restored');
});

it('a stored global table finds its keys after a change of their schema', { skip }, async (t) => {
  const stateDirectory = mkdtempSync(join(tmpdir(), 'streams-state-'));
  const cluster = await startCluster({ topics: { views: 1, names: 1 } });
  const mock = await MockSchemaRegistry.start(memoryEnv());
  const registry = new SchemaRegistry(memoryEnv(), { url: mock.url });
  t.after(async () => {
    registry.close();
    await Promise.all([mock.close(), cluster.close()]);
    rmSync(stateDirectory, { recursive: true });
  });
  const id = mock.add('names-key', { type: 'AVRO', schema: '"string"' });
  await cluster.producer().send({ topic: 'names', key: await registry.encode({ id }, 'a'), value: 'Ann' });
  for (const schema of ['"string"', '{"type":"string"}']) {
    const names = topology((from) => ({
      views: from.table(topic('views')),
      names: from.globalTable(topic('names', { key: avroSerde<string>(registry, { schema }), value: text })),
    }));
    const { bootstrapServers } = cluster;
    const app = createStreams(names, {
      bootstrapServers,
      applicationId: 'app',
      stateDirectory,
      fetchMaxWaitMs: 10,
    });
    const running = app.run();
    await app.caughtUp();
    const found = app.stores.names.get('a');
    await Promise.all([app.stop(), running]);
    assert.equal(found, 'Ann');
  }
});
