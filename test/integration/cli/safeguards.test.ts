import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createSchemaRegistry } from '../../../src/clients/schema-registry/index.ts';
import { startConsole } from '../../../src/console/server/console-server.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { startCluster, type TestCluster } from '../../../src/testkit/index.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import { runInThread } from '../../support/command.ts';
import { ConsoleCaller } from '../../support/console.ts';

describe('commands do not guess', () => {
  let cluster: TestCluster;
  let web: Awaited<ReturnType<typeof startConsole>>;
  let caller: ConsoleCaller;
  const nowMs = Date.now();
  before(async () => {
    cluster = await startCluster({ topics: { orders: 1, payments: 1 }, logLevel: 'silent' });
    const url = cluster.schemaRegistryUrl;
    await createSchemaRegistry({ url }).register('payments-value', { type: 'AVRO', schema: '"int"' });
    const hours = [5, 4, 3, 2, 1];
    await cluster
      .topic('orders')
      .produce(hours.map((ago, at) => ({ value: `r${at}`, timestamp: nowMs - ago * 3_600_000 })));
    web = await startConsole(createNodeEnv({ logLevel: 'error' }), {
      host: '127.0.0.1',
      port: 0,
      kafka: { bootstrapServers: cluster.bootstrapServers },
      schemaRegistry: { url },
    });
    caller = new ConsoleCaller(web.url, undefined);
  });
  after(async () => {
    await web.close();
    await cluster.close();
  });
  const run = (...args: string[]) => runInThread('streamkeeper', [...args, '-b', cluster.bootstrapServers]);
  const commit = (group: string, offset: number) =>
    cluster.admin().alterConsumerGroupOffsets(group, [{ topic: 'orders', partition: 0, offset }]);

  it('group reset reads epoch seconds, prints the previous offsets, and refuses a time without @', async () => {
    await commit('billing', 4);
    const refused = await run('group', 'reset', 'billing', '--to', `${nowMs}`);
    assert.deepEqual([refused.code, /looks like a time/.test(refused.stderr)], [2, true]);
    await assert.rejects(
      caller.call('previewReset', { id: 'billing', target: { to: 'offset', value: nowMs } }),
      /looks like a time/,
    );
    const seconds = await run('group', 'reset', 'billing', '--to', `@${Math.floor(nowMs / 1000) - 12_600}`);
    assert.equal(seconds.stdout, 'orders-0 begins at offset 2 for billing (previously 4)\n');
    const clamped = await run('group', 'reset', 'billing', '--to', '99', '--json');
    assert.match(clamped.stderr, /offset 99 is outside the log of orders-0/);
    const [{ offset, previousOffset }] = JSON.parse(clamped.stdout).partitions;
    assert.deepEqual([clamped.code, offset, previousOffset], [0, 5, 2]);
  });

  it('a group or topic that a command creates is named, with a similar one', async () => {
    await commit('shipping', 0);
    const [group, topic] = await Promise.all([
      run('group', 'reset', 'shiping', '-t', 'orders', '--to', 'earliest'),
      run('produce', 'ordres', 'x'),
    ]);
    assert.deepEqual([group.code, topic.code], [0, 0]);
    assert.match(group.stderr, /group shiping did not exist, and was created. Did you mean shipping\?/);
    assert.match(topic.stderr, /topic ordres did not exist, and was created. Did you mean orders\?/);
  });

  it('consume and topic describe suggest a similar name for a missing topic', async () => {
    for (const command of [['consume'], ['topic', 'describe']]) {
      const { code, stderr } = await run(...command, 'paymnets');
      assert.equal(code, 1);
      assert.match(stderr, /there is no topic paymnets .*Did you mean payments\?/);
    }
  });

  it('consume --group starts at --offset, and refuses it for a group that has committed', async () => {
    const read = (group: string, where: string) =>
      run('consume', 'orders', '-g', group, '-o', where, '-n', '1');
    await commit('old', 1);
    const all = await Promise.all([read('a', '3'), read('b', '-1'), read('c', '@-210m'), read('old', '3')]);
    assert.deepEqual(
      all.map(({ stdout }) => stdout),
      ['r3\n', 'r4\n', 'r2\n', ''],
    );
    assert.match(all[3].stderr, /group old has committed offsets in orders/);
  });

  it('produce names --encode for a topic with a schema, and consume names --decode', async () => {
    const registry = ['-X', `schema.registry.url=${cluster.schemaRegistryUrl}`];
    const plain = await run('produce', 'payments', '1', '2', ...registry);
    assert.deepEqual([plain.code, plain.stderr.match(/payments-value.*add --encode/g)?.length], [0, 1]);
    await run('produce', 'payments', '3', '--encode', ...registry);
    assert.match((await run('consume', 'payments', '-e')).stderr, /add --decode/);
  });

  it('produce --id-header writes a GUID, which consume and schema show resolve', async () => {
    const registry = ['-X', `schema.registry.url=${cluster.schemaRegistryUrl}`];
    assert.equal((await run('produce', 'payments', '4', '--id-header', ...registry)).code, 0);
    const read = await run('consume', 'payments', '-o', '-1', '-e', '--decode', '--json', ...registry);
    const { value, valueSchemaGuid } = JSON.parse(read.stdout);
    assert.equal(value, 4);
    const show = ['schema', 'show', '--guid', valueSchemaGuid, '--json'];
    const shown = await runInThread('streamkeeper', [...show, '-r', cluster.schemaRegistryUrl]);
    assert.equal(JSON.parse(shown.stdout).guid, valueSchemaGuid);
  });

  it('topic configs take units, and topic describe shows offsets and settings', async () => {
    await run(
      'topic',
      'create',
      'units',
      '-c',
      'retention.ms=7d',
      '-c',
      'segment.bytes=2MiB',
      '--timeout',
      '30s',
    );
    await cluster.topic('units').produce('x');
    const { stdout } = await run('topic', 'describe', 'units');
    for (const part of [
      /retention.ms=604800000/,
      /segment.bytes=2097152/,
      /^inherited: .*cleanup.policy=delete/m,
      / 0 +1 {2}ok$/m,
    ])
      assert.match(stdout, part);
  });

  it('options that would be dropped are refused or named', async () => {
    await cluster.admin().createTopics([{ name: 'shop-cart-changelog' }]);
    const [tombstone, keep, format] = await Promise.all([
      run('produce', 'orders', 'value', '-k', 'key', '--tombstone'),
      run('streams', 'reset', 'shop', '--force', '--keep', 'shop-crat-changelog'),
      run('consume', 'orders', '-n', '1', '-f', '%s', '-K', ':'),
    ]);
    assert.deepEqual([tombstone.code, keep.code, format.code], [2, 2, 0]);
    assert.equal(format.stderr, 'warning: --key-delimiter has no effect with --format\n');
  });

  it('zk delete checks --version, also with --recursive', async () => {
    const zk = (...args: string[]) =>
      runInThread('streamkeeper', ['zk', ...args, '-z', cluster.zookeeperConnect]);
    await zk('create', '/app/child', '--parents');
    const wrong = await zk('delete', '/app', '-R', '--version', '7');
    assert.deepEqual(
      [wrong.code, wrong.stderr],
      [1, 'error: /app has version 0, not 7: nothing was deleted\n'],
    );
    assert.equal((await zk('delete', '/app', '-R', '--version', '0')).stdout, 'deleted /app\n');
  });

  it("Connect's topics are marked, and can be deleted while no worker runs", async () => {
    const names = ['etl-configs', 'etl-offsets', 'etl-status', 'order-status'];
    await cluster.admin().createTopics(names.map((name) => ({ name })));
    const { rows } = await caller.call('topics', { search: '-status' });
    assert.deepEqual(
      rows.map(({ service }) => service),
      ['connect', undefined],
    );
    const deleted = await run('topic', 'delete', 'etl-status');
    assert.deepEqual([deleted.code, /internal topic of connect/.test(deleted.stderr)], [0, true]);
  });

  it('the topics of running services stay listed, and are deleted only by force', async () => {
    const { topics } = JSON.parse((await run('topic', 'list', '--json')).stdout);
    assert.deepEqual(topics[0], {
      name: '_schemas',
      partitions: 1,
      replicationFactor: 1,
      internal: false,
      service: 'schema-registry',
    });
    const [running, unknown] = await Promise.all([
      run(
        'topic',
        'delete',
        '_schemas',
        '--schema-registry',
        `http://127.0.0.1:${(await freePorts(1))[0]},${cluster.schemaRegistryUrl}`,
      ),
      run('topic', 'delete', '_schemas', '__consumer_offsets'),
    ]);
    assert.deepEqual([running.code, unknown.code], [1, 1]);
    assert.match(running.stderr, /has not been stopped: stop it first, or add --force/);
    assert.match(unknown.stderr, /unknown whether the registry is running.*\n.*__consumer_offsets holds/);
    await assert.rejects(caller.call('deleteTopic', { name: '_schemas' }), /has not been stopped/);
    assert.equal((await run('topic', 'delete', '_schemas', '--force')).stdout, 'deleted topic _schemas\n');
  });
});
