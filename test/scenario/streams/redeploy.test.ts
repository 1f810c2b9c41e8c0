import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { stringSerde as text } from '../../../src/clients/kafka/common/serde.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import type { Env } from '../../../src/env/env.ts';
import { readManifest } from '../../../src/streams/assignment/manifest-topic.ts';
import { hopping, Streams, type Topology, topic, topology, tumbling } from '../../../src/streams/index.ts';
import { CONNECTION, withBroker } from '../../support/streams/one-broker.ts';

const APP = { ...CONNECTION, applicationId: 'app', heartbeatIntervalMs: 200, sessionTimeoutMs: 6000 };
const MANIFEST = 'app-streamkeeper-manifest';
const RECORD = { topic: 'a', key: 'k', value: 'v' };
const strings = (name: string) => topic(name, { key: text, value: text });
const counting = (...names: string[]) =>
  topology((from) => {
    for (const name of names) from.stream(strings(name)).groupByKey().count({ name });
  });
const windowed = (windows: ReturnType<typeof tumbling>) =>
  topology((from) => void from.stream(strings('a')).groupByKey().windowedBy(windows).count({ name: 'a' }));

async function start<T>(env: Env, version: Topology<T>) {
  const app = new Streams(env, version, APP);
  const running = app.run();
  await Promise.race([running, app.caughtUp().catch(() => running)]);
  return () => app.stop().then(() => running);
}

async function runOnce<T>(env: Env, version: Topology<T>) {
  await (await start(env, version))();
}

describe('a changed topology', () => {
  withBroker('creates nothing if running instances refuse it', async ({ env, admin, producer }) => {
    await admin.createTopics([{ name: 'a' }, { name: 'b' }]);
    await producer.send(RECORD);
    const stop = await start(env, counting('a'));
    const read = () => readManifest({ env, cluster: CONNECTION }, admin, 'app');
    const before = await read();
    await assert.rejects(runOnce(env, counting('a', 'b')), /other instances run a topology/);
    assert.equal((await admin.listTopics()).has('app-b-changelog'), false);
    assert.deepEqual(await read(), before);
    await stop();
  });

  withBroker('starts after a crash of the previous version', async ({ cluster, env, admin }) => {
    await admin.createTopics([{ name: 'a' }, { name: 'b' }]);
    const old = cluster.sim.host('old');
    await start(old.env, counting('a'));
    old.kill();
    const moved = topology(
      (from) => void from.stream(strings('b')).repartition({ name: 'r' }).to(strings('a')),
    );
    await runOnce(env, moved);
    assert.ok((await admin.listTopics()).has('app-r-repartition'));
  });

  withBroker('may remove a store only if it is empty', async ({ env, admin, producer }) => {
    await admin.createTopics([{ name: 'a' }, { name: 'b' }]);
    await producer.send(RECORD);
    await runOnce(env, counting('a', 'b'));
    await runOnce(env, counting('a'));
    await assert.rejects(runOnce(env, counting('b')), /no store of the topology uses app-a-changelog/);
  });

  for (const hasManifest of [true, false])
    withBroker(
      `may remove a repartition topic only if it was processed, ${hasManifest ? 'with' : 'without'} a manifest`,
      async ({ cluster, env, admin, producer }) => {
        await admin.createTopics([{ name: 'a' }, { name: 'b' }]);
        const through = (name: string) =>
          topology((from) => from.stream(strings('a')).repartition({ name }).to(strings('b')));
        await runOnce(env, through('old'));
        await producer.send({ ...RECORD, topic: 'app-old-repartition' });
        if (!hasManifest) await admin.deleteTopics([MANIFEST]);
        await cluster.sim.advance(300);
        await assert.rejects(runOnce(env, through('new')), /app-old-repartition, which has unprocessed/);
        assert.equal((await admin.listTopics()).has('app-new-repartition'), false);
        await runOnce(env, through('old'));
        await runOnce(env, through('new'));
      },
    );

  withBroker('may change the grace period, but not the windows or kind', async ({ env, admin, producer }) => {
    await admin.createTopics([{ name: 'a' }]);
    await producer.send(RECORD);
    await runOnce(env, windowed(tumbling({ sizeMs: 1000 })));
    for (const changed of [
      windowed(tumbling({ sizeMs: 2000 })),
      windowed(hopping({ sizeMs: 1000, advanceMs: 500 })),
      counting('a'),
    ])
      await assert.rejects(runOnce(env, changed), /has the state of a window store \(size 1000 ms\)/);
    await runOnce(env, windowed(tumbling({ sizeMs: 1000, graceMs: 5000 })));
    const [configs] = (await admin.describeConfigs([{ type: 'TOPIC', name: 'app-a-changelog' }])).values();
    assert.equal(configs?.entries.find(({ name }) => name === 'retention.ms')?.value, '86406000');
  });

  withBroker(
    'is not blocked by topics that are only named like its own',
    async ({ env, admin, producer }) => {
      await admin.createTopics([{ name: 'a' }, { name: 'app-out-changelog' }]);
      await producer.sendMany([RECORD, { ...RECORD, topic: 'app-out-changelog' }]);
      await runOnce(
        env,
        topology((from) => from.stream(strings('a')).to(strings('app-out-changelog'))),
      );
      await runOnce(
        env,
        topology((from) => from.stream(strings('a')).forEach(() => {})),
      );
      assert.deepEqual(await readManifest({ env, cluster: CONNECTION }, admin, 'app'), {
        version: 1,
        topics: [],
      });
    },
  );

  for (const operation of ['ALL', 'CREATE', 'READ', 'WRITE'] as const)
    withBroker(
      `starts with a warning if ${operation} is denied on the manifest, and ALTER_CONFIGS on the changelog`,
      async ({ cluster, env, admin, producer }) => {
        await admin.createTopics([{ name: 'a' }]);
        await producer.send(RECORD);
        const anyone = {
          resourceType: 'TOPIC',
          patternType: 'LITERAL',
          principal: 'User:*',
          host: '*',
        } as const;
        await admin.createAcls([
          { ...anyone, resourceName: '*', operation: 'ALL', permissionType: 'ALLOW' },
          { ...anyone, resourceName: MANIFEST, operation, permissionType: 'DENY' },
          { ...anyone, resourceName: 'app-a-changelog', operation: 'ALTER_CONFIGS', permissionType: 'DENY' },
          {
            ...anyone,
            resourceType: 'CLUSTER',
            resourceName: 'kafka-cluster',
            operation: 'CREATE',
            permissionType: 'DENY',
          },
        ]);
        await cluster.sim.advance(300);
        const warnings: string[] = [];
        const log = Object.assign(Object.create(env.log), { warn: (line: string) => warnings.push(line) });
        const run = (graceMs: number) =>
          runOnce({ ...env, log }, windowed(tumbling({ sizeMs: 1000, graceMs })));
        await run(0);
        await run(5000);
        assert.match(warnings.join('\n'), /cannot (store|read) the manifest.*cannot raise retention.ms/s);
        await assert.rejects(run(2 * 86_400_000), /has retention.ms=86401000/);
      },
      {
        'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
        'allow.everyone.if.no.acl.found': 'true',
      },
    );

  withBroker('is refused if the manifest has an unknown format', async ({ env, admin, producer }) => {
    await admin.createTopics([{ name: 'a' }, { name: MANIFEST }]);
    await producer.send({ topic: MANIFEST, key: 'manifest', value: '{"version":2}' });
    await assert.rejects(runOnce(env, counting('a')), /not a manifest of version 1/);
  });
});

describe('a stateless application', () => {
  const stateless = topology((from) => from.stream(strings('a')).forEach(() => {}));
  async function warningsOfStart(env: Env) {
    const warnings: string[] = [];
    const log = Object.assign(Object.create(env.log), { warn: (line: string) => warnings.push(line) });
    const startMs = env.clock.monotonicMs();
    await runOnce({ ...env, log }, stateless);
    assert.ok(env.clock.monotonicMs() - startMs < 10_000);
    return warnings.join('\n');
  }

  withBroker(
    'stores its manifest without a record, until it gets a store',
    async ({ env, admin, producer }) => {
      const read = () => readManifest({ env, cluster: CONNECTION }, admin, 'app');
      await admin.createTopics([{ name: 'a' }]);
      await runOnce(env, stateless);
      await admin.createTopics([{ name: 'app-audit-changelog' }]);
      await producer.send({ ...RECORD, topic: 'app-audit-changelog' });
      await runOnce(env, stateless);
      const [end] = (await admin.listOffsets([{ topic: MANIFEST, partition: 0, at: 'latest' }])).values();
      assert.equal(end?.offset, 0);
      assert.deepEqual(await read(), { version: 1, topics: [] });
      await runOnce(env, counting('a'));
      assert.deepEqual(
        (await read())?.topics.map(({ name }) => name),
        ['app-a-changelog'],
      );
    },
  );

  withBroker('is not assumed if the write of a manifest has failed', async ({ env, admin }) => {
    await admin.createTopics([{ name: MANIFEST, partitions: 1 }]);
    assert.equal(await readManifest({ env, cluster: CONNECTION }, admin, 'app'), undefined);
  });

  for (const failure of ['store', 'read'])
    withBroker(
      `starts with a warning if it cannot ${failure} the manifest because a broker is offline`,
      async ({ cluster, env, admin }) => {
        await admin.createTopics([{ name: 'a' }]);
        // Creates the offsets topic on the broker that stays.
        await admin.listConsumerGroupOffsets(['app']);
        await cluster.startBroker(2);
        await cluster.sim.advance(1000);
        const assignments = [failure === 'store' ? [1, 2] : [2]];
        await admin.createTopics([{ name: MANIFEST, assignments, configs: { 'min.insync.replicas': '2' } }]);
        await cluster.stop(2);
        await cluster.sim.advance(1000);
        assert.match(await warningsOfStart(env), new RegExp(`cannot ${failure} the manifest`));
      },
    );

  withBroker('starts with a warning and keeps a manifest whose read times out', async ({ env, admin }) => {
    await admin.createTopics([{ name: 'a' }, { name: MANIFEST }]);
    // An open transaction blocks the read.
    const writer = new Producer(env, { ...CONNECTION, transactionalId: 'open' });
    await writer.initTransactions();
    writer.beginTransaction();
    await writer.send({ topic: MANIFEST, partition: 0, key: 'manifest', value: '{}' });
    assert.match(await warningsOfStart(env), /cannot read the manifest.*timed out/);
    const [end] = (await admin.listOffsets([{ topic: MANIFEST, partition: 0, at: 'latest' }])).values();
    assert.equal(end?.offset, 1);
    await writer.close({ timeoutMs: 0 });
  });

  withBroker(
    'starts with a warning and keeps a manifest of an unknown format',
    async ({ env, admin, producer }) => {
      await admin.createTopics([{ name: 'a' }, { name: MANIFEST }]);
      await producer.send({ topic: MANIFEST, key: 'manifest', value: '{"version":2}' });
      assert.match(await warningsOfStart(env), /cannot read the manifest/);
      await assert.rejects(
        readManifest({ env, cluster: CONNECTION }, admin, 'app'),
        /not a manifest of version 1/,
      );
    },
  );
});
