import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import type { SimHost } from '../../../src/env/sim/sim-host.ts';
import type { MigrationResult } from '../../../src/migration/plan/migrate.ts';
import { readOwner, readProperties } from '../../../src/migration/plan/node-files.ts';
import { appendTransactions } from '../../../src/migration/zookeeper/data-directory.ts';
import { readZooKeeper } from '../../../src/migration/zookeeper/read-state.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { startZooKeeperServer } from '../../../src/zookeeper/server/start.ts';
import {
  damageZooKeeperLog,
  filesOf,
  isRefused,
  node,
  run,
  runKraft,
  SEGMENT,
  SOURCE,
  succeeds,
  TOPIC,
  withCluster,
  write,
} from './stopped-cluster.ts';

const SERVER = { kind: 'ensemble', connectString: 'original:2181' } as const;

const textOf = ({ findings }: MigrationResult) =>
  findings.map(({ severity, subject, message }) => `${severity}: ${subject}: ${message}`).join('\n');

/** Runs ZooKeeper on the host's `/zookeeper` while `use` runs. */
async function withZooKeeper<T>(host: SimHost, use: (client: ZooKeeperClient) => Promise<T>): Promise<T> {
  await startZooKeeperServer(host.env, { dataDir: '/zookeeper', clientPort: 2181, tickTimeMs: 1000 });
  // The simulated lock creates no file.
  write(host.env.disk, '/zookeeper/version-2/.lock', '');
  try {
    return await use(await ZooKeeperClient.connect(host.env, { connectString: `${host.name}:2181` }));
  } finally {
    host.kill();
    host.restart();
  }
}

describe('to-kraft with dedicated controllers', () => {
  const voters = [100, 101, 102].map((id) => ({ id, host: `c${id}`, port: 9001 }));

  it('writes a file and a metadata directory for each controller', () =>
    withCluster(async (host) => {
      const { disk } = host.env;
      const nodes = [node(1, node(1).properties.set('delete.topic.enable', 'false')), node(2)];
      await succeeds(host, 'apply', { voters, nodes });
      const file = readProperties(disk, '/kraft/server-101.properties');
      assert.deepEqual(
        ['process.roles', 'node.id', 'listeners', 'log.dirs', 'delete.topic.enable'].map((key) =>
          file.get(key),
        ),
        ['controller', '101', 'CONTROLLER://c101:9001', '/kraft/controller-101', 'false'],
      );
      assert.deepEqual(readOwner(disk, '/kraft/controller-101'), {
        version: '1',
        clusterId: 'cluster',
        nodeId: 101,
      });
      assert.ok(disk.readFile('/kraft/controller-101/bootstrap.checkpoint').includes(TOPIC));
      assert.equal(readProperties(disk, '/kraft/server-1.properties').get('process.roles'), 'broker');
    }));

  it("warns of a broker's setting that the controllers decide differently, on every host", () =>
    withCluster(async (host) => {
      const second = node(2, node(2).properties.set('delete.topic.enable', 'false'));
      const expected = /warning: broker 2: delete.topic.enable changes from false to true/;
      const together = await run(host, 'dry-run', { voters, nodes: [node(1), second] });
      assert.match(textOf(together), expected);
      assert.deepEqual(
        together.settings?.nodes.map(({ id }) => id),
        [1, 2, 100, 101, 102],
      );
      await succeeds(host, 'apply', { voters, nodes: [node(1)] });
      const other = { nodes: [second], plan: '/kraft/plan.json', out: '/other' };
      assert.match(textOf(await run(host, 'dry-run', other)), expected);
    }));

  it('is undone after a confirmation, also if a directory was moved to another host', () =>
    withCluster(async (host) => {
      const before = filesOf(host);
      await succeeds(host, 'apply', { voters });
      host.env.disk.removeDirectory('/kraft/controller-100');
      await isRefused(host, 'undo', /delete the copies/);
      await succeeds(host, 'undo', { otherHostsUndone: true });
      assert.deepEqual(filesOf(host), before);
      await succeeds(host, 'apply', { voters });
    }));

  it('is not undone after a controller has written', () =>
    withCluster(async (host) => {
      await succeeds(host, 'apply', { voters });
      write(host.env.disk, `/kraft/controller-100/__cluster_metadata-0/${SEGMENT}`, 'records');
      await isRefused(host, 'undo', /have written/, { otherHostsUndone: true });
    }));

  it('refuses an existing controller directory', () =>
    withCluster(async (host) => {
      write(host.env.disk, '/kraft/controller-100/file', '');
      await isRefused(host, 'apply', /already exists/, { voters });
    }));
});

describe('to-kraft', () => {
  it('converts a broker without replicas on another host with the plan', () =>
    withCluster(async (host) => {
      write(host.env.disk, '/k3/meta.properties', 'version=0\nbroker.id=3\ncluster.id=cluster\n');
      await succeeds(host, 'apply');
      await succeeds(host, 'apply', { nodes: [node(3)], out: '/third', plan: '/kraft/plan.json' });
      assert.equal(readOwner(host.env.disk, '/k3')?.version, '1');
    }));

  it('does not call the partitions of a topic with a blocker unassigned', () =>
    withCluster(async (host) => {
      const txn = {
        path: `/brokers/topics/${TOPIC}`,
        data: Buffer.from('{"partitions":{"0":[1,2]}}'),
        version: 1,
      };
      await appendTransactions(host.env, SOURCE, () => [{ type: OpCode.setData, txn }]);
      const text = textOf(await run(host, 'dry-run'));
      assert.match(text, /has no id/);
      assert.doesNotMatch(text, /not assigned/);
    }));

  it('refuses the directory of a running ZooKeeper, but not a copy of it', () =>
    withCluster((host, copy) => {
      const other = copy();
      return withZooKeeper(host, async () => {
        const request = { configuredServer: SERVER };
        assert.match(textOf(await run(host, 'dry-run', request)), /^blocker: .* in use by the ZooKeeper at/);
        await succeeds(other, 'apply', request);
      });
    }));

  it('removes the broker epoch file, and restores it with --undo', () =>
    withCluster(async (host) => {
      const { disk } = host.env;
      write(disk, '/k1/.broker-epoch', '7');
      await succeeds(host, 'apply');
      assert.equal(disk.stat('/k1/.broker-epoch'), undefined);
      await succeeds(host, 'undo');
      assert.equal(String(disk.readFile('/k1/.broker-epoch')), '7');
    }));

  it('does not read an empty id in meta.properties as 0', () =>
    withCluster(async (host) => {
      write(host.env.disk, '/k1/meta.properties', 'version=0\nbroker.id=\n');
      assert.equal(readOwner(host.env.disk, '/k1')?.nodeId, undefined);
    }));
});

describe('from-kraft', () => {
  const READ_ONLY = [{ perms: 17, id: { scheme: 'world', id: 'anyone' } }];
  const addZnodes = async (client: ZooKeeperClient) => {
    for (const path of ['/shop', '/config/shop', '/config/topics/deleted']) await client.create(path, 'a');
    await client.create('/controller_epoch/logs-1', '{"broker_epoch":1,"log_dirs":1,"lost":[]}');
    await client.create('/shop/invoice-', '4711', { mode: 'persistentSequential', acl: READ_ONLY });
    await client.setData('/shop', 'b');
  };
  const znodesOf = (client: ZooKeeperClient) =>
    Promise.all([
      client.getData('/shop'),
      client.getData('/config/shop'),
      client.getACL('/shop/invoice-0000000000'),
    ]);
  const assertReplaced = async (client: ZooKeeperClient, before: unknown) => {
    assert.deepEqual(await znodesOf(client), before);
    assert.deepEqual(await client.getChildren('/config/topics'), [TOPIC]);
    assert.deepEqual(await client.getChildren('/controller_epoch'), []);
    assert.doesNotMatch(String((await client.getData('/cluster/id')).data), /fenced/);
  };

  it("keeps applications' znodes in a directory of streamkeeper start, and replaces Kafka's", () =>
    withCluster(async (host) => {
      const before = await withZooKeeper(host, (client) => addZnodes(client).then(() => znodesOf(client)));
      const start = { directory: '/', isSecured: false };
      assert.match(
        textOf(await run(host, 'apply', { start })),
        /warning: .*applications.*: \/shop, \/config\/shop\./,
      );
      const back = { ...runKraft(host), start };
      await withZooKeeper(host, () => isRefused(host, 'apply', /stop ZooKeeper/, back));
      await succeeds(host, 'apply', back);
      await withZooKeeper(host, async (client) => {
        await assertReplaced(client, before);
        await isRefused(host, 'undo', /stop ZooKeeper/, back);
      });
    }));

  it("refuses a gap in the log of the applications' znodes, until a server has accepted it", () =>
    withCluster(async (host) => {
      const start = { directory: '/', isSecured: false };
      await succeeds(host, 'apply', { start });
      await damageZooKeeperLog(host, (server) => server.create(40, 100));
      const back = { ...runKraft(host), start };
      await isRefused(host, 'apply', /would lack znodes of applications: \d+ intact transaction/, back);
      await withZooKeeper(host, async () => undefined);
      await succeeds(host, 'apply', back);
    }));

  it('warns that a standalone ZooKeeper lacks the replicas and the TLS of the controllers', () =>
    withCluster(async (host) => {
      await succeeds(host, 'apply');
      const back = runKraft(host);
      const nodes = (back.nodes ?? []).map(({ id, properties }) =>
        node(
          id,
          new Map(properties)
            .set('listener.security.protocol.map', 'PLAINTEXT:PLAINTEXT,CONTROLLER:SSL')
            .set('controller.quorum.voters', '1@a:1,2@b:1,3@c:1'),
        ),
      );
      const text = textOf(await run(host, 'apply', { ...back, nodes }));
      assert.match(text, /warning: .*in place of 3 controllers.*\nwarning: .*controllers use SSL/);
      assert.equal(readProperties(host.env.disk, '/back/zoo.cfg').get('autopurge.purgeInterval'), '1');
    }));

  it('replaces the fenced metadata in the ensemble that the cluster came from', () =>
    withCluster((host) =>
      withZooKeeper(host, async (client) => {
        await addZnodes(client);
        const before = await znodesOf(client);
        await succeeds(host, 'apply', { source: SERVER });
        const back = { ...runKraft(host), ensemble: SERVER };
        await succeeds(host, 'apply', back);
        await assertReplaced(client, before);
        assert.equal(
          readProperties(host.env.disk, '/back/server-1.properties').get('zookeeper.connect'),
          SERVER.connectString,
        );
        assert.equal(host.env.disk.stat('/back/zoo.cfg'), undefined);
        await client.create('/config/groups/new', '{"version":1,"config":{"a":"b"}}');
        assert.match(textOf(await run(host, 'undo', back)), /have written/);
      }),
    ));

  it('writes into a new chroot, can be interrupted and undone, and refuses the metadata of a live cluster', () =>
    withCluster((server, copy) => {
      const host = copy();
      return withZooKeeper(server, async (client) => {
        await succeeds(host, 'apply');
        const kraft = runKraft(host);
        await isRefused(host, 'apply', /already has Kafka metadata/, { ...kraft, ensemble: SERVER });
        const ensemble = { ...SERVER, connectString: `${SERVER.connectString}/a/b` };
        const back = { ...kraft, ensemble };
        const before = filesOf(host);
        for (const step of [/^listing the segments/, /^writing the new files/]) {
          const progress = (text: string) => assert.doesNotMatch(text, step);
          await assert.rejects(run(host, 'apply', { ...back, progress }), /--apply or --undo/);
          assert.ok((await readZooKeeper(host.env, ensemble)).isFenced);
        }
        await succeeds(host, 'apply', back);
        const { state, isFenced } = await readZooKeeper(host.env, ensemble);
        assert.deepEqual([state?.topics.map(({ name }) => name), isFenced], [[TOPIC], false]);
        await succeeds(host, 'undo', back);
        assert.ok((await readZooKeeper(host.env, ensemble)).isFenced);
        assert.deepEqual(await client.getChildren('/a/b/brokers'), []);
        assert.deepEqual(filesOf(host), before);
      });
    }));
});
