import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { overwriteDurably, SECTOR_BYTES } from '../../support/damage-block.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { removeTree, SEGMENT_DELAY_MS } from '../../support/kafka/lose-log.ts';
import { followTruncationRemedy } from '../../support/zookeeper/truncation-remedy.ts';
import { batchesOnDisk } from '../../swarm/kafka/cluster/convergence.ts';

const MARKER = '/admin/metadata_restore';
const ID_BLOCK = '/latest_producer_id_block';

class Cluster extends ClusterSimulation {
  get options() {
    return { bootstrapServers: [...this.brokers.keys()].map((id) => `broker-${id}:9092`).join() };
  }

  /** Sends each record with a producer of its own. */
  async send(count: number) {
    for (let sent = 0; sent < count; sent++) {
      await using producer = new Producer(this.sim.host('client').env, this.options);
      await producer.send({ topic: 'ledger', value: 'entry' });
    }
  }

  batches(id: number) {
    return batchesOnDisk(this.host(id), ['/kafka'], 'ledger-0') ?? [];
  }

  logged(pattern: RegExp) {
    return this.sim.logLines.some(({ text }) => pattern.test(text));
  }

  async zookeeper<T>(use: (client: ZooKeeperClient) => Promise<T>) {
    await using client = await ZooKeeperClient.connect(this.sim.host('client').env, {
      connectString: 'zk:2181',
    });
    return await use(client);
  }

  /** Returns a function that stops the brokers and restores the backup. */
  backUp() {
    const host = this.sim.host('zk');
    const putBack = host.disk.remember('/zookeeper');
    return async ({ announce }: { announce: boolean }) => {
      for (const id of [...this.brokers.keys()]) await this.stop(id);
      host.kill();
      putBack();
      host.restart();
      await this.startZooKeeper();
      if (announce) await this.zookeeper((client) => client.create(MARKER));
    };
  }

  async startAll(ids: readonly number[], gapMs = 0) {
    const { timers } = this.sim.host('client').env;
    await Promise.all(
      ids.map(async (id, index) => {
        await new Promise<void>((resolve) => void timers.after(index * gapMs, resolve));
        await this.startBroker(id);
      }),
    );
  }

  inSync() {
    return this.until('all running replicas are in sync', async () => {
      const [state] = await this.partitions('ledger');
      return state !== undefined && state.leader >= 0 && state.isr.length === this.brokers.size;
    });
  }

  /** Checks that every running broker has `count` records, and stores two more. */
  async assertContinuesFrom(count: number) {
    await this.inSync();
    await this.send(2);
    await this.sim.advance(SEGMENT_DELAY_MS);
    for (const id of this.brokers.keys()) assert.equal(this.batches(id).length, count + 2, `broker ${id}`);
  }

  /** The backup has all brokers in the ISR. Broker 1, its leader, gets 2 records, and the others get 5. */
  async backUpAndLoseLeader() {
    await this.createTopic('ledger', [[1, 2, 3]], { 'min.insync.replicas': '1' });
    await this.send(2);
    const restore = this.backUp();
    await this.stop(1);
    await this.send(3);
    return restore;
  }
}

const run = (brokers: number, test: (cluster: Cluster) => Promise<void>) =>
  new Cluster(1).run(brokers, test, { withinMs: 900_000 });

describe('a running broker', () => {
  it('reports that the metadata is gone when it reconnects to an emptied ZooKeeper', () =>
    run(1, async (cluster) => {
      const host = cluster.sim.host('zk');
      host.kill();
      host.restart().disk.removeDirectory('/zookeeper');
      await cluster.startZooKeeper();
      // ZooKeeper refuses the broker until it reaches the zxid that the broker has seen.
      await cluster.sim.advance(15_000);
      assert.ok(cluster.logged(/is unavailable.*may have lost data.*zxid 0x[0-9a-f]+/));
      await cluster.zookeeper(async (client) => {
        for (let index = 0; index < 100; index++) await client.create(`/other-${index}`);
      });
      await cluster.sim.advance(60_000);
      assert.ok(cluster.logged(/is gone from ZooKeeper: \/cluster\/id is missing/));
      const errors = cluster.sim.logLines.filter(({ level }) => level === 'error').map(({ text }) => text);
      assert.deepEqual(errors, [...new Set(errors)], 'no error is repeated');
    }));
});

describe('brokers after a restore of ZooKeeper', () => {
  for (const order of [
    [1, 2, 3],
    [2, 1, 3],
    [3, 2, 1],
  ]) {
    // Nothing in the log of broker 1 is newer than the backup.
    for (const announce of order[0] === 1 ? [true] : [true, false]) {
      it(`keep the records that a restored ISR member lacks: order ${order}, ${announce ? 'with' : 'without'} the marker`, () =>
        run(3, async (cluster) => {
          await (await cluster.backUpAndLoseLeader())({ announce });
          await cluster.startAll(order, 15_000);
          await cluster.assertContinuesFrom(5);
          assert.ok(!cluster.logged(/continuing after the restore without/));
          assert.ok(!(await cluster.zookeeper((client) => client.exists(MARKER))));
        }));
    }
  }

  it('wait for all brokers, even if they have no replica in common', () =>
    run(4, async (cluster) => {
      await cluster.createTopic('other', [[4]]);
      await (await cluster.backUpAndLoseLeader())({ announce: true });
      await cluster.startAll([1, 4, 2, 3], 15_000);
      await cluster.stop(4);
      await cluster.assertContinuesFrom(5);
    }));

  it('elect no replica outside the restored ISR while its members are absent', () =>
    run(3, async (cluster) => {
      await cluster.backUpAndLoseLeader();
      await cluster.backUp()({ announce: true });
      await cluster.startBroker(1);
      await cluster.sim.advance(3000);
      assert.equal((await cluster.partitions('ledger'))[0]?.leader, -1);
      await cluster.startAll([2, 3], 15_000);
      await cluster.assertContinuesFrom(5);
    }));

  it('wait again if they are restarted during the wait', () =>
    run(3, async (cluster) => {
      await (await cluster.backUpAndLoseLeader())({ announce: true });
      void cluster.startBroker(1);
      await cluster.until('broker 1 waits', async () => cluster.logged(/waiting for other brokers/));
      cluster.kill(1);
      await cluster.startAll([1, 2, 3], 15_000);
      await cluster.assertContinuesFrom(5);
    }));

  it('repair a second restore of the same backup', () =>
    run(3, async (cluster) => {
      const restore = await cluster.backUpAndLoseLeader();
      for (const count of [5, 7]) {
        await restore({ announce: count === 5 });
        await cluster.startAll([1, 2, 3]);
        await cluster.assertContinuesFrom(count);
      }
    }));

  it('continue without absent brokers, which can join later', () =>
    run(3, async (cluster) => {
      await (await cluster.backUpAndLoseLeader())({ announce: false });
      await cluster.startBroker(2);
      assert.ok(cluster.logged(/continuing after the restore without/));
      await cluster.assertContinuesFrom(5);
      const beforeMs = cluster.sim.nowMs;
      await cluster.stop(2);
      for (const id of [2, 1, 3]) await cluster.startBroker(id);
      assert.ok(cluster.sim.nowMs - beforeMs < 10_000, 'no broker waits again');
      await cluster.assertContinuesFrom(7);
    }));

  for (const keeps of [true, false]) {
    it(`refuse a late start that would truncate records, until the operator ${keeps ? 'keeps' : 'removes'} them`, () =>
      run(3, async (cluster) => {
        const restore = await cluster.backUpAndLoseLeader();
        await restore({ announce: true });
        await cluster.startBroker(1);
        await cluster.assertContinuesFrom(2);
        await assert.rejects(cluster.startBroker(2), /without records that this broker has: ledger-0\./);
        cluster.kill(2);
        if (keeps) await restore({ announce: true });
        removeTree(cluster.host(keeps ? 1 : 2).disk, '/kafka/ledger-0');
        await cluster.startAll(keeps ? [1, 2, 3] : [2]);
        await cluster.assertContinuesFrom(keeps ? 5 : 4);
      }));
  }

  for (const [first, isSkipped] of [
    [0n, true],
    [2n ** 62n, false],
  ] as const) {
    it(
      isSkipped ? 'issue no producer id twice' : 'ignore a producer id that is far above the issued ones',
      () =>
        run(1, async (cluster) => {
          await cluster.createTopic('ledger', [[1]]);
          const restore = cluster.backUp();
          const block = JSON.stringify({
            version: 1,
            broker: 1,
            block_start: '0',
            block_end: `${first - 1n}`,
          });
          await cluster.zookeeper((client) => client.setData(ID_BLOCK, Buffer.from(block)));
          await cluster.send(3);
          await restore({ announce: false });
          await cluster.startBroker(1);
          await cluster.assertContinuesFrom(3);
          assert.equal(cluster.logged(/producer id that ZooKeeper has not issued/), isSkipped);
        }),
    );
  }

  it('name the log of a recreated topic, and serve it once its topic id is removed', () =>
    run(1, async (cluster) => {
      await cluster.createTopic('ledger', [[1]]);
      const restore = cluster.backUp();
      const admin = new Admin(cluster.sim.host('client').env, cluster.options);
      await admin.deleteTopics(['ledger']);
      await admin.close();
      await cluster.sim.advance(1000);
      await cluster.createTopic('ledger', [[1]]);
      await cluster.send(3);
      await restore({ announce: true });
      await cluster.startBroker(1);
      assert.ok(cluster.logged(/these logs are not served.*: ledger-0\./));
      await restore({ announce: true });
      removeTree(cluster.host(1).disk, '/kafka/ledger-0/partition.metadata');
      await cluster.startBroker(1);
      await cluster.assertContinuesFrom(3);
    }));
});

describe('brokers with current metadata', () => {
  it('say how to replace a broker when they generate a new id beside its partitions', () =>
    run(0, async (cluster) => {
      const recreate = async (settings: Record<string, string>) => {
        await cluster.stop(1);
        removeTree(cluster.host(1).disk, '/kafka');
        await cluster.startBroker(1, settings);
      };
      await cluster.startBroker(1, { 'broker.id': '-1' });
      await cluster.send(1);
      assert.ok(!cluster.logged(/joins as the new broker/));
      await recreate({ 'broker.id': '-1' });
      assert.ok(cluster.logged(/new broker 1002.*stay on broker 1001.*broker.id.generation.enable=false/));
      const asBefore = { 'broker.id': '1001', 'broker.id.generation.enable': 'false' };
      await assert.rejects(recreate(asBefore), /streamkeeper.allow.missing.logs=true/);
      await recreate({ ...asBefore, 'streamkeeper.allow.missing.logs': 'true' });
      await cluster.assertContinuesFrom(0);
    }));

  it('repair nothing at a restart', () =>
    run(3, async (cluster) => {
      await cluster.backUpAndLoseLeader();
      await cluster.stop(2);
      cluster.kill(3);
      await cluster.startAll([1, 2, 3]);
      await cluster.assertContinuesFrom(5);
      assert.ok(!cluster.logged(/restored from a backup/));
    }));
});

it("brokers keep all records after ZooKeeper's damaged log is truncated, as its refusal advises", () =>
  run(3, async (cluster) => {
    const host = cluster.sim.host('zk');
    await cluster.createTopic('ledger', [[1, 2, 3]]);
    await cluster.send(2);
    await cluster.zookeeper((client) => client.create('/marker', Buffer.alloc(3 * SECTOR_BYTES, 'm')));
    await cluster.stop(1);
    await cluster.send(3);
    await cluster.sim.advance(10_000);
    for (const id of [2, 3]) await cluster.stop(id);
    const path = '/zookeeper/version-2/log.1';
    const position = host.env.disk.readFile(path).indexOf('m'.repeat(SECTOR_BYTES));
    host.kill();
    overwriteDurably(host.disk.tree.file(path) ?? assert.fail(), position, Buffer.alloc(SECTOR_BYTES));
    host.restart();
    const refusal = await cluster.startZooKeeper().then(() => assert.fail('ZooKeeper started'), String);
    followTruncationRemedy(host.env.disk, refusal);
    await cluster.startZooKeeper();
    await cluster.zookeeper((client) => client.create(MARKER));
    await cluster.startAll([1, 2, 3]);
    await cluster.assertContinuesFrom(5);
  }));
