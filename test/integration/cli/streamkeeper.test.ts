import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { createAdmin } from '../../../src/clients/kafka/index.ts';
import { launcher, runScript } from '../../support/command.ts';
import { type RunningCluster, startCluster } from '../../support/kafka/real-broker.ts';
import { memoryEnv } from '../../support/memory-env.ts';
import { jsonResponse, MockSchemaRegistry } from '../../support/mock-schema-registry.ts';

const script = launcher('streamkeeper');

describe('streamkeeper', () => {
  let cluster: RunningCluster;
  before(async () => {
    cluster = await startCluster(memoryEnv());
  });
  after(() => cluster[Symbol.asyncDispose]());

  const run = (...args: string[]) =>
    runScript(script, args, {
      env: {
        KAFKA_BOOTSTRAP_SERVERS: cluster.broker.bootstrapServers,
        ZOOKEEPER_CONNECT: cluster.zookeeper.address,
      },
    });
  const json = async (...args: string[]) => {
    const { code, stdout, stderr } = await run(...args, '--json');
    assert.equal(stderr, '');
    return { code, value: JSON.parse(stdout) as unknown };
  };

  it('topics from creation to deletion', async () => {
    const created = await run('topic', 'create', 'orders', 'bills', '-p', '3', '-c', 'retention.ms=1000');
    assert.deepEqual(created, { code: 0, stdout: 'created topic orders\ncreated topic bills\n', stderr: '' });
    const again = await run('topic', 'create', 'orders');
    assert.equal(again.code, 1);
    assert.match(again.stderr, /^error: topic orders: .*TOPIC_ALREADY_EXISTS/);
    assert.equal((await run('topic', 'create', 'orders', '--if-not-exists')).code, 0);
    const listed = await run('topic', 'list');
    assert.equal(
      listed.stdout,
      'TOPIC   PARTITIONS  REPLICAS\nbills            3         1\norders           3         1\n',
    );
    assert.equal((await run('topic', 'alter', 'bills', '-p', '4', '-d', 'retention.ms')).code, 0);
    const { value } = await json('topic', 'describe', 'bills');
    const [bills] = (value as { topics: { configs: object; partitions: { isr: number[] }[] }[] }).topics;
    assert.deepEqual(bills?.configs, {});
    assert.deepEqual(
      bills?.partitions.map(({ isr }) => isr),
      [[0], [0], [0], [0]],
    );
    assert.equal((await run('topic', 'trim', 'bills', '--before', '-1')).code, 0);
    const deleted = await json('topic', 'delete', 'bills', 'nothing');
    assert.equal(deleted.code, 1);
    assert.deepEqual(
      (deleted.value as { topics: { name: string; error: { code: string } | null }[] }).topics.map(
        ({ name, error }) => [name, error?.code],
      ),
      [
        ['bills', undefined],
        ['nothing', 'UNKNOWN_TOPIC_OR_PARTITION'],
      ],
    );
  });

  it('configurations are set and unset', async () => {
    await run('topic', 'create', 'settings');
    assert.equal((await run('config', 'set', 'topic', 'settings', 'retention.ms=5')).code, 0);
    const { stdout } = await run('config', 'describe', 'topic', 'settings');
    assert.match(stdout, /^retention\.ms {2}5 +DYNAMIC_TOPIC_CONFIG$/m);
    assert.equal((await run('config', 'unset', 'topic', 'settings', 'retention.ms')).code, 0);
    assert.equal((await run('config', 'set', 'topic', 'settings', 'no.such=5')).code, 1);
    assert.equal((await run('config', 'describe', 'planet', 'mars')).code, 2);
  });

  it('consume starts at the nearest end of the log if its offset is out of range', async () => {
    await run('topic', 'create', 'trimmed', '-p', '1');
    await run('produce', 'trimmed', 'a', 'b', 'c');
    await run('topic', 'trim', 'trimmed', '--before', '1');
    const from = (...args: string[]) => run('consume', 'trimmed', '-e', '-o', ...args);
    const [below, above, strict] = await Promise.all([
      from('0'),
      from('50'),
      from('0', '-X', 'auto.offset.reset=none'),
    ]);
    assert.deepEqual([below.code, below.stdout], [0, 'b\nc\n']);
    assert.deepEqual([above.code, above.stdout], [0, '']);
    assert.deepEqual([strict.code, strict.stdout], [1, '']);
  });

  it('records go in and come out, alone and in groups', async () => {
    await run('topic', 'create', 'records', '-p', '1');
    assert.equal((await run('produce', 'records', 'one', 'two', '-k', 'a', '-H', 'h=1')).code, 0);
    const lines = await runScript(script, ['produce', 'records', '-K', ':', '--json'], {
      env: { KAFKA_BOOTSTRAP_SERVERS: cluster.broker.bootstrapServers },
      input: 'b:three\nfour\n',
    });
    assert.deepEqual(
      lines.stdout
        .trimEnd()
        .split('\n')
        .map((line) => (JSON.parse(line) as { offset: number }).offset),
      [2, 3],
    );
    const all = await run('consume', 'records', '-e', '-f', '%o %k %s %h\\n');
    assert.deepEqual([all.code, all.stdout], [0, '0 a one h=1\n1 a two h=1\n2 b three \n3  four \n']);
    assert.equal((await run('consume', 'records', '-e', '-o', '-1')).stdout, 'four\n');
    assert.equal((await run('consume', 'records', '-o', 'end', '-n', '0')).stdout, '');
    assert.equal((await run('consume', 'records', '-e', '-o', 'end')).stdout, '');
    assert.equal(
      (await run('consume', 'records', '-g', 'readers', '-o', 'beginning', '-n', '1')).stdout,
      'one\n',
    );
    const { value } = await json('group', 'describe', 'readers');
    const [group] = (value as { groups: { partitions: { committed: number; lag: number }[] }[] }).groups;
    assert.deepEqual(
      group?.partitions.map(({ committed, lag }) => [committed, lag]),
      [[1, 3]],
    );
    await using admin = createAdmin({ bootstrapServers: cluster.broker.bootstrapServers });
    await admin.deleteRecords([{ topic: 'records', partition: 0, beforeOffset: 3 }]);
    const afterDeletion = await run('group', 'describe', 'readers');
    assert.match(afterDeletion.stdout, /^records +0 +1 +4 +1 /m);
    assert.match(afterDeletion.stderr, /deleted before group readers read them.*: 2 in records-0/);
    await admin.alterConsumerGroupOffsets('readers', [{ topic: 'records', partition: 0, offset: 9 }]);
    assert.match((await run('group', 'describe', 'readers')).stderr, /beyond the end of records-0/);
    assert.equal((await run('group', 'reset', 'readers', '--to', '3')).code, 0);
    assert.equal((await run('consume', 'records', '-g', 'readers', '-n', '1')).stdout, 'four\n');
    assert.match(
      (await run('group', 'list', '--state', 'Empty')).stdout,
      /^readers +Classic +consumer +Empty$/m,
    );
    assert.equal((await run('group', 'delete', 'readers')).code, 0);
    const gone = await run('group', 'delete', 'readers');
    assert.equal(gone.code, 1);
    assert.match(gone.stderr, /GROUP_ID_NOT_FOUND/);
  });

  it('group reset changes only the listed partitions, and refuses an empty partition number', async () => {
    await run('topic', 'create', 'listed', '-p', '3');
    const reset = ['group', 'reset', 'lister', '--to', 'earliest', '--dry-run', '--topic'];
    const { stdout } = await run(...reset, 'listed:1, 2,', '--json');
    assert.deepEqual(JSON.parse(stdout), {
      group: 'lister',
      partitions: [1, 2].map((partition) => ({
        topic: 'listed',
        partition,
        offset: 0,
        previousOffset: null,
      })),
    });
    const refused = await run(...reset, 'listed:1, ,2');
    assert.equal(refused.code, 2);
    assert.match(refused.stderr, /--topic listed:1, ,2: specify a topic, or a topic and partitions/);
  });

  it('kafka-get-offsets ignores a trailing comma instead of listing every topic', async () => {
    await run('topic', 'create', 'offsets', '-p', '2');
    const server = ['--bootstrap-server', cluster.broker.bootstrapServers];
    const { stdout } = await runScript(launcher('kafka-get-offsets.sh'), [
      ...server,
      '--topic-partitions',
      'offsets:1,',
    ]);
    assert.equal(stdout, 'offsets:1:0\n');
  });

  it('a streams application is reset, but not one whose id begins alike', async () => {
    const others = ['shop-eu-s-changelog', 'shop-input'];
    await run('topic', 'create', 'shop-s-changelog', 'shop-x-repartition', ...others);
    const commit = (group: string) => run('group', 'reset', group, '-t', 'shop-input', '--to', 'earliest');
    await Promise.all(['shop', 'shop-eu'].map(commit));
    const topics = ['shop-s-changelog', 'shop-x-repartition'];
    for (const dryRun of [true, false]) {
      const { value } = await json('streams', 'reset', 'shop', ...(dryRun ? ['--dry-run'] : []));
      assert.deepEqual(value, { group: 'shop', topics, dryRun });
    }
    assert.match((await run('streams', 'reset', 'shop')).stderr, /there is no group shop.*--force/);
    assert.deepEqual((await run('topic', 'list')).stdout.match(/^shop\S+/gm), others);
  });

  it('streams reset deletes only the topics in the manifest, or without one spares the inputs', async () => {
    const [own, input, output] = ['till-s-changelog', 'till-db-changelog', 'till-out-changelog'];
    await run('topic', 'create', own, input, output, 'till-streamkeeper-manifest');
    await run('group', 'reset', 'till', '-t', input, '--to', 'earliest');
    const reset = async () =>
      JSON.parse((await run('streams', 'reset', 'till', '--dry-run', '--json')).stdout);
    assert.deepEqual((await reset()).topics, [output, own]);
    const manifest = JSON.stringify({ version: 1, topics: [{ name: own }] });
    await run('produce', 'till-streamkeeper-manifest', manifest, '--key', 'manifest');
    assert.deepEqual((await reset()).topics, [own]);
  });

  it('streams reset deletes the subjects in the manifest, but only with --schema-registry', async (t) => {
    const mock = await MockSchemaRegistry.start(memoryEnv());
    t.after(() => mock.close());
    const subject = 'cart-s-changelog-value';
    for (const name of [subject, 'cart-out-value']) mock.add(name, { type: 'AVRO', schema: '"int"' });
    mock.intercept = ({ method }) => (method === 'DELETE' ? jsonResponse(200, [1]) : undefined);
    const manifest = { version: 1, topics: [{ name: 'cart-s-changelog', subjects: [subject] }] };
    await run('topic', 'create', 'cart-streamkeeper-manifest');
    await run('produce', 'cart-streamkeeper-manifest', JSON.stringify(manifest));
    const without = await run('streams', 'reset', 'cart', '--force', '-X', `schema.registry.url=${mock.url}`);
    assert.equal(without.code, 0);
    assert.match(without.stderr, /only the input that is still retained/);
    assert.match(without.stderr, /cart-s-changelog-value stay.*--schema-registry/);
    const { stdout } = await run('streams', 'reset', 'cart', '--force', '-r', mock.url);
    assert.equal(stdout, `deleted subject ${subject}\n`);
    assert.deepEqual(mock.requests, ['GET /subjects', `DELETE /subjects/${subject}`]);
  });

  it('missing resources are reported', async () => {
    const group = await run('group', 'describe', 'nosuch');
    assert.deepEqual(group, {
      code: 1,
      stdout: '',
      stderr: 'error: there is no group nosuch (GROUP_ID_NOT_FOUND)\n',
    });
    const topic = await run('topic', 'describe', 'nosuch');
    assert.equal(topic.code, 1);
    assert.equal(topic.stderr, 'error: there is no topic nosuch (UNKNOWN_TOPIC_OR_PARTITION)\n');
  });

  it('the cluster is described', async () => {
    const { value } = await json('cluster');
    const { controllerId, brokers } = value as { controllerId: number; brokers: { id: number }[] };
    assert.equal(controllerId, 0);
    assert.deepEqual(
      brokers.map(({ id }) => id),
      [0],
    );
  });

  it('znodes from creation to deletion', async () => {
    assert.equal((await run('zk', 'create', '/a/b/c', 'one', '--parents')).stdout, '/a/b/c\n');
    assert.equal((await run('zk', 'get', '/a/b/c')).stdout, 'one\n');
    assert.equal((await run('zk', 'set', '/a/b/c', 'two', '-v', '0')).code, 0);
    const { value } = await json('zk', 'get', '/a/b/c');
    assert.equal((value as { data: string }).data, 'two');
    assert.equal((await run('zk', 'ls', '/a', '-R')).stdout, '/a\n/a/b\n/a/b/c\n');
    assert.match((await run('zk', 'stat', '/a/b/c')).stdout, /^version +1$/m);
    assert.equal((await run('zk', 'delete', '/a', '-R')).code, 0);
    const gone = await json('zk', 'get', '/a');
    assert.equal(gone.code, 1);
    assert.equal((gone.value as { error: { code: string } }).error.code, 'NONODE');
    assert.match((await run('zk', 'status')).stdout, /standalone/);
  });

  it('the doctor passes a healthy cluster, and finds real problems', async () => {
    const well = await json('doctor', '--probe-clock');
    const { ok, findings } = well.value as { ok: boolean; findings: { check: string; verdict: string }[] };
    assert.deepEqual([well.code, ok], [0, true]);
    assert.deepEqual(
      findings.map(({ check, verdict }) => `${check} ${verdict}`),
      [
        'addresses ok',
        'brokers ok',
        'controller ok',
        'versions ok',
        'partitions ok',
        // This broker is alone, and would have three replicas of __transaction_state.
        'partitions warning',
        'migration ok',
        'quorum ok',
        'clocks ok',
        'clocks ok',
        ...Array(8).fill('platform ok'),
      ],
    );
    assert.match(JSON.stringify(findings), /set transaction\.state\.log\.replication\.factor=1/);
    const ill = await run('doctor', '-b', '127.0.0.1:1', '-z', '127.0.0.1:1', '--timeout', '500');
    assert.equal(ill.code, 1);
    assert.match(ill.stdout, /^PROBLEM {2}addresses {2}bootstrap server 127\.0\.0\.1:1: cannot connect/);
    assert.match(ill.stdout, /-> nothing listens there/);
  });

  it('wrong command lines are distinguished from failures', async () => {
    const mistyped = await run('tpoic', 'list');
    assert.equal(mistyped.code, 2);
    assert.match(mistyped.stderr, /unknown command 'tpoic'\n\(Did you mean topic\?\)/);
    const tooMany = await run('group', 'reset', 'readers', 'orders', '--to', 'latest');
    assert.match(tooMany.stderr, /too many arguments for 'reset'.*\n\(add --help after the subcommand/);
    assert.deepEqual(await json('topic', 'list', '--nope'), {
      code: 2,
      value: { error: { code: 'USAGE', message: "unknown option '--nope'" } },
    });
    assert.equal((await run('topic', 'alter', 'x')).code, 2);
    assert.equal((await run('topic', 'list', '-X', 'request.timeout.ms=soon')).code, 2);
    assert.equal((await run('--help')).code, 0);
    assert.match((await run('topic', 'create', '--help')).stdout, /Example:\n {2}streamkeeper topic create /);
    assert.match((await run('--version')).stdout, /^\d+\.\d+\.\d+\n$/);
  });
});
