import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkTransactions } from '../../../src/cli/doctor/transactions.ts';
import { waitingFindings } from '../../../src/cli/doctor/waiting-partitions.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { findWaitingPartitions } from '../../../src/clients/kafka/admin/waiting-partitions.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { replaceFile } from '../../../src/storage/replace-file.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import {
  LOG_LOSSES,
  type LogLoss,
  loseJournal,
  loseLog,
  removeTree,
  SEGMENT_DELAY_MS,
} from '../../support/kafka/lose-log.ts';
import { sweep } from '../../support/seeds.ts';
import { batchesOnDisk } from '../../swarm/kafka/cluster/convergence.ts';

const LEDGER = { topic: 'ledger', partition: 0 };
const bootstrapServers = 'broker-1:9092,broker-2:9092,broker-3:9092';

async function send(cluster: ClusterSimulation, count: number) {
  await using producer = new Producer(cluster.sim.host('client').env, { bootstrapServers });
  for (let sent = 0; sent < count; sent++) await producer.send({ topic: 'ledger', value: 'entry' });
}

const recordsOf = (cluster: ClusterSimulation, id: number) =>
  (batchesOnDisk(cluster.host(id), ['/kafka'], 'ledger-0')?.at(-1)?.lastOffset ?? -1) + 1;

const stateOf = async (cluster: ClusterSimulation) => (await cluster.partitions('ledger'))[0];

const inSync = (cluster: ClusterSimulation, count: number) =>
  cluster.until(`${count} replicas are in sync`, async () => {
    const state = await stateOf(cluster);
    return state !== undefined && state.leader >= 0 && state.isr.length === count;
  });

const logged = (cluster: ClusterSimulation, pattern: RegExp) =>
  cluster.sim.logLines.some(({ text }) => pattern.test(text));

/** Broker 1 gets 5 records, and brokers 2 and 3 get 10. Broker 3 stops last and loses its log. */
async function loseLastReplica(cluster: ClusterSimulation, loss: LogLoss, configs = {}) {
  await cluster.createTopic('ledger', [[1, 2, 3]], configs);
  await send(cluster, 5);
  const { disk } = cluster.host(3);
  await cluster.stop(3);
  const restore = disk.remember('/kafka');
  await cluster.startBroker(3);
  await inSync(cluster, 3);
  await cluster.stop(1);
  await send(cluster, 5);
  await cluster.stop(2);
  await cluster.stop(3);
  const remount = disk.remember('/kafka');
  loseLog(loss, { disk, logDir: '/kafka', name: 'ledger-0', restore });
  return remount;
}

/** Like {@link loseLastReplica}, but broker 3 loses its records in a power failure. */
async function loseUnflushedRecords(cluster: ClusterSimulation) {
  await cluster.createTopic('ledger', [[1, 2, 3]]);
  await send(cluster, 5);
  await cluster.stop(1);
  await send(cluster, 5);
  await cluster.stop(2);
  // The high watermark is checkpointed, but the records are not flushed.
  await cluster.sim.advance(6000);
  cluster.kill(3);
  cluster.host(3).disk.tree.file('/kafka/ledger-0/00000000000000000000.log')?.truncate(0);
  loseJournal(cluster.host(3).disk);
}

async function start(cluster: ClusterSimulation, ...ids: number[]) {
  for (const id of ids) await cluster.startBroker(id);
  await cluster.sim.advance(3000);
}

it('a broker whose logs are from another cluster starts with another log.dirs, and keeps the old logs', () =>
  new ClusterSimulation(1).run(1, async (cluster) => {
    await cluster.createTopic('ledger', [[1]]);
    await send(cluster, 5);
    await cluster.stop(1);
    const meta = Buffer.from('version=0\nbroker.id=1\ncluster.id=another\n');
    replaceFile(cluster.host(1).restart().disk, '/kafka/meta.properties', meta);
    await assert.rejects(cluster.startBroker(1), /without the old topics by using another log.dirs/);
    await cluster.startBroker(1, { 'log.dirs': '/other', 'streamkeeper.allow.missing.logs': 'true' });
    await send(cluster, 1);
    assert.equal(recordsOf(cluster, 1), 5);
  }));

describe('the last in-sync replica, after it has lost its log', () => {
  for (const loss of sweep(LOG_LOSSES)) {
    it(`does not lead after ${loss}, even when restarted, and an unclean election takes the longest log`, () =>
      new ClusterSimulation(1).run(3, async (cluster) => {
        await loseLastReplica(cluster, loss);
        await start(cluster, 3, 1, 2);
        assert.equal(recordsOf(cluster, 2), 10, 'broker 2 has lost records');
        await cluster.stop(3);
        await start(cluster, 3);
        assert.equal((await stateOf(cluster))?.leader, -1);
        assert.ok(logged(cluster, /have lost their logs.*streamkeeper doctor/));
        await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
        const waiting = await findWaitingPartitions(admin, [...(await admin.listTopics()).values()]);
        const [finding, ...more] = waitingFindings(waiting);
        assert.match(finding?.message ?? '', /on broker 3.*broker 2 has the most data, up to offset 10$/);
        assert.match(
          finding?.remedy ?? '',
          /Apache's, stop broker 1 .*--bootstrap-server broker-2:9092 .*unclean --topic ledger --partition 0$/,
        );
        assert.deepEqual(more, []);
        await admin.electLeaders('UNCLEAN', { partitions: [LEDGER] });
        await inSync(cluster, 3);
        assert.deepEqual(
          [1, 2, 3].map((id) => recordsOf(cluster, id)),
          [10, 10, 10],
        );
      }));
  }

  it('leads again when its disk is back', () =>
    new ClusterSimulation(2).run(3, async (cluster) => {
      const remount = await loseLastReplica(cluster, 'a replaced disk');
      await start(cluster, 1, 2, 3);
      await cluster.stop(3);
      remount();
      await start(cluster, 3);
      await inSync(cluster, 3);
      assert.equal(recordsOf(cluster, 1), 10);
    }));

  it('is replaced by the longest log if the topic allows unclean elections', () =>
    new ClusterSimulation(3).run(3, async (cluster) => {
      await loseLastReplica(cluster, 'a replaced disk');
      await start(cluster, 1, 2, 3);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
      await admin.incrementalAlterConfigs([
        {
          type: 'TOPIC',
          name: 'ledger',
          changes: [{ name: 'unclean.leader.election.enable', operation: 'SET', value: 'true' }],
        },
      ]);
      await inSync(cluster, 3);
      assert.equal(recordsOf(cluster, 3), 10);
    }));

  it('leads if the topic allows unclean elections and no other replica starts', () =>
    new ClusterSimulation(4).run(3, async (cluster) => {
      await loseLastReplica(cluster, 'a replaced disk', { 'unclean.leader.election.enable': 'true' });
      await start(cluster, 3);
      assert.equal((await stateOf(cluster))?.leader, -1);
      await inSync(cluster, 1);
    }));

  it('does not prevent the deletion of its topic', () =>
    new ClusterSimulation(5).run(3, async (cluster) => {
      await loseLastReplica(cluster, 'a replaced disk');
      await start(cluster, 1, 2, 3);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
      await admin.deleteTopics(['ledger']);
      await cluster.until('the logs are deleted', async () => recordsOf(cluster, 2) === 0);
    }));

  it('waits for the others after a power failure that no checkpoint shows, with min.insync.replicas=2', () =>
    new ClusterSimulation(9).run(3, async (cluster) => {
      await cluster.createTopic('ledger', [[1, 2, 3]], { 'min.insync.replicas': '2' });
      await send(cluster, 10);
      for (const id of [1, 2]) await cluster.stop(id);
      cluster.host(3).crash();
      cluster.brokers.delete(3);
      cluster.host(3).disk.tree.file('/kafka/ledger-0/00000000000000000000.log')?.truncate(0);
      loseJournal(cluster.host(3).disk);
      await start(cluster, 3);
      await cluster.stop(3);
      await start(cluster, 3, 1, 2);
      await inSync(cluster, 3);
      assert.equal(recordsOf(cluster, 3), 10);
      assert.ok(logged(cluster, /may have lost records: its host stopped without a clean shutdown/));
    }));

  it('waits for the others after a kill, if recovery has truncated a damaged batch that no checkpoint or journal covers', () =>
    new ClusterSimulation(9).run(3, async (cluster) => {
      await cluster.createTopic('ledger', [[1, 2, 3]], { 'min.insync.replicas': '2' });
      await send(cluster, 10);
      await cluster.sim.advance(SEGMENT_DELAY_MS);
      for (const id of [1, 2, 3]) cluster.kill(id);
      const segment = cluster.host(1).disk.tree.file('/kafka/ledger-0/00000000000000000000.log');
      segment?.write(Buffer.from('E'), segment.size / 2 - 'entry'.length);
      loseJournal(cluster.host(1).disk);
      await start(cluster, 1, 2, 3);
      await inSync(cluster, 3);
      for (const id of [1, 2, 3]) assert.equal(recordsOf(cluster, id), 10);
      assert.ok(
        logged(cluster, /may have lost records: its log was truncated at a damaged or partial batch/),
      );
    }));

  it('leads after a power failure once min.insync.replicas is lowered, which loses what only the others have', () =>
    new ClusterSimulation(9).run(3, async (cluster) => {
      await cluster.createTopic('ledger', [[1, 2, 3]], { 'min.insync.replicas': '2' });
      await send(cluster, 10);
      for (const id of [1, 2]) await cluster.stop(id);
      cluster.host(3).crash();
      cluster.brokers.delete(3);
      cluster.host(3).disk.tree.file('/kafka/ledger-0/00000000000000000000.log')?.truncate(0);
      loseJournal(cluster.host(3).disk);
      await start(cluster, 3);
      await cluster.sim.advance(40_000);
      assert.equal((await stateOf(cluster))?.leader, -1);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
      const changes = [{ name: 'min.insync.replicas', operation: 'SET', value: '1' }] as const;
      await admin.incrementalAlterConfigs([{ type: 'TOPIC', name: 'ledger', changes }]);
      await inSync(cluster, 1);
      await send(cluster, 2);
      await start(cluster, 1, 2);
      await inSync(cluster, 3);
      for (const id of [1, 2, 3]) assert.equal(recordsOf(cluster, id), 2);
    }));

  it('leads at once, with a warning, if it is the only replica and the operator has accepted the loss', () =>
    new ClusterSimulation(6).run(1, async (cluster) => {
      await cluster.createTopic('ledger', [[1]]);
      await cluster.stop(1);
      removeTree(cluster.host(1).disk, '/kafka');
      await cluster.startBroker(1, { 'streamkeeper.allow.missing.logs': 'true' });
      await inSync(cluster, 1);
      assert.ok(logged(cluster, /an in-sync replica may have lost records: its log is missing/));
      assert.ok(logged(cluster, /reset the offsets of those groups/));
    }));

  it('hands over to the longest log after a power failure, without an operator', () =>
    new ClusterSimulation(7).run(3, async (cluster) => {
      await loseUnflushedRecords(cluster);
      await start(cluster, 3, 1, 2);
      await inSync(cluster, 3);
      assert.equal(recordsOf(cluster, 3), 10);
    }));

  it('does not lead after a power failure, even if it is restarted before the other replicas start', () =>
    new ClusterSimulation(9).run(3, async (cluster) => {
      await loseUnflushedRecords(cluster);
      await start(cluster, 3);
      await cluster.stop(3);
      await start(cluster, 3, 1, 2);
      await inSync(cluster, 3);
      assert.equal(recordsOf(cluster, 2), 10);
    }));

  it('needs no other replica at later starts, once it has led with the longest log', () =>
    new ClusterSimulation(10).run(3, async (cluster) => {
      await loseUnflushedRecords(cluster);
      for (const id of [1, 2]) removeTree(cluster.host(id).disk, '/kafka');
      await start(cluster, 3, 1, 2);
      await inSync(cluster, 3);
      for (const id of [1, 2, 3]) await cluster.stop(id);
      await start(cluster, 3);
      assert.equal((await stateOf(cluster))?.leader, 3);
    }));
});

it('a replica with a replaced disk leaves an ISR that has other members, even if it starts first', () =>
  new ClusterSimulation(8).run(3, async (cluster) => {
    await cluster.createTopic('ledger', [[1, 2, 3]]);
    await send(cluster, 10);
    for (const id of [1, 2, 3]) cluster.kill(id);
    removeTree(cluster.host(1).disk, '/kafka');
    await start(cluster, 1, 2, 3);
    await inSync(cluster, 3);
    assert.equal(recordsOf(cluster, 1), 10);
  }));

const WAIT = 'streamkeeper.replica.recovery.wait.ms';

/** The hosts lose power, but no file loses anything. */
function cutPower(cluster: ClusterSimulation, ...ids: number[]) {
  for (const id of ids) {
    const restore = cluster.host(id).disk.remember('/kafka');
    cluster.host(id).crash();
    cluster.kill(id);
    restore();
  }
}

async function createLedger(cluster: ClusterSimulation) {
  await cluster.createTopic('ledger', [[1, 2, 3]]);
  await send(cluster, 10);
}

async function doctor(cluster: ClusterSimulation) {
  await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
  const [finding] = waitingFindings(
    await findWaitingPartitions(admin, [...(await admin.listTopics()).values()]),
  );
  return `${finding?.message}; ${finding?.remedy}`;
}

describe('a partition with a replica that never returns', () => {
  it('gets a leader after twice the session timeout, and the election is logged', () =>
    new ClusterSimulation(1).run(3, async (cluster) => {
      await createLedger(cluster);
      cutPower(cluster, 1, 2, 3);
      await start(cluster, 1, 2);
      await cluster.sim.advance(4000);
      assert.equal((await stateOf(cluster))?.leader, -1);
      assert.ok(logged(cluster, /partitions wait for their other replicas/));
      await cluster.sim.advance(1500);
      assert.equal((await stateOf(cluster))?.leader, 1);
      assert.ok(logged(cluster, /elected a leader without the logs of all replicas/));
    }));

  it('waits without a limit if the wait is -1, until the setting is changed', () =>
    new ClusterSimulation(2, { [WAIT]: '-1' }).run(3, async (cluster) => {
      await createLedger(cluster);
      cutPower(cluster, 1, 2, 3);
      await start(cluster, 1, 2);
      await cluster.sim.advance(60_000);
      assert.match(await doctor(cluster), /start broker 3.*to elect broker 1 .*--election-type unclean/);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
      await admin.incrementalAlterConfigs([
        { type: 'BROKER', name: '', changes: [{ name: WAIT, operation: 'SET', value: '0' }] },
      ]);
      await inSync(cluster, 2);
    }));

  it('recovers although the dead host is still registered when the others restart', () =>
    new ClusterSimulation(3).run(2, async (cluster) => {
      await cluster.startBroker(3, { 'zookeeper.session.timeout.ms': '10000' });
      await createLedger(cluster);
      cutPower(cluster, 1, 2, 3);
      await start(cluster, 1, 2);
      assert.equal((await stateOf(cluster))?.leader, 3);
      await cluster.until('broker 1 leads', async () => (await stateOf(cluster))?.leader === 1);
      assert.equal(recordsOf(cluster, 1), 10);
    }));

  it('recovers when the controller changes during the wait', () =>
    new ClusterSimulation(4, { 'min.insync.replicas': '1' }).run(3, async (cluster) => {
      await createLedger(cluster);
      cutPower(cluster, 1, 2, 3);
      await start(cluster, 1, 2);
      await cluster.stop(1);
      await inSync(cluster, 1);
      assert.equal(recordsOf(cluster, 2), 10);
    }));

  it('recovers after the log directory of its last in-sync replica was moved without the hidden files', () =>
    new ClusterSimulation(5).run(3, async (cluster) => {
      await createLedger(cluster);
      for (const id of [1, 2, 3]) await cluster.stop(id);
      const { disk } = cluster.host(3);
      for (const name of disk.tree.list('/kafka'))
        if (name.startsWith('.')) removeTree(disk, `/kafka/${name}`);
      await start(cluster, 3, 2);
      await inSync(cluster, 2);
      assert.equal(recordsOf(cluster, 2), 10);
    }));

  it('recovers when the disk of its last in-sync replica is mounted again', () =>
    new ClusterSimulation(6).run(3, async (cluster) => {
      const remount = await loseLastReplica(cluster, 'a replaced disk');
      await start(cluster, 1, 3);
      await cluster.stop(3);
      remount();
      await start(cluster, 3);
      await inSync(cluster, 2);
      assert.equal(recordsOf(cluster, 1), 10);
    }));

  it('gets the best running replica and the election command from doctor, if that was the last ISR member', () =>
    new ClusterSimulation(7).run(3, async (cluster) => {
      await loseLastReplica(cluster, 'a replaced disk');
      await start(cluster, 1, 2);
      assert.match(await doctor(cluster), /none of its in-sync .*start broker 3.*elect broker 2 .*unclean/);
    }));
});

it('a replica refuses to lead with a lost log under a controller that does not read its report', () =>
  new ClusterSimulation(1).run(3, async (cluster) => {
    await loseLastReplica(cluster, 'a replaced disk');
    await start(cluster, 1, 2);
    const options = { connectString: 'zk:2181', sessionTimeoutMs: 4000 };
    const zk = await ZooKeeperClient.connect(cluster.sim.host('client').env, options);
    cluster.interceptors.push(async (_request, _context, next) => {
      await zk.setData('/controller_epoch/settled', '{"version":1,"controller_epoch":0}');
      return next();
    });
    await start(cluster, 3);
    assert.deepEqual((await stateOf(cluster))?.offline, [3]);
    await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
    await admin.electLeaders('UNCLEAN', { partitions: [LEDGER] });
    await inSync(cluster, 3);
    assert.equal(recordsOf(cluster, 3), 10);
  }));

it('a leader without its oldest segments does not make followers delete theirs, but DeleteRecords does', () =>
  new ClusterSimulation(1, { 'log.retention.check.interval.ms': '1000' }).run(2, async (cluster) => {
    await cluster.createTopic('ledger', [[1, 2]], { 'segment.bytes': '100' });
    await send(cluster, 5);
    for (const id of [2, 1]) await cluster.stop(id);
    removeTree(cluster.host(1).disk, '/kafka/ledger-0/00000000000000000000.log');
    await start(cluster, 1, 2);
    await send(cluster, 1);
    await cluster.sim.advance(35_000);
    const firstOffset = () => batchesOnDisk(cluster.host(2), ['/kafka'], 'ledger-0')?.[0]?.baseOffset;
    assert.equal(firstOffset(), 0);
    assert.ok(logged(cluster, /Offsets 0 to 0 are missing from \/kafka\/ledger-0/));
    await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
    await admin.deleteRecords([{ ...LEDGER, beforeOffset: 1 }]);
    await cluster.until('the follower deletes the segment', async () => firstOffset() === 1);
  }));

it('a broker lowers the checkpointed recovery point of a truncated log before it serves', () =>
  new ClusterSimulation(1).run(3, async (cluster) => {
    await cluster.createTopic('ledger', [[3]]);
    await send(cluster, 5);
    await cluster.stop(3);
    const { disk } = cluster.host(3);
    const checkpoint = () =>
      cluster.host(3).env.disk.readFile('/kafka/recovery-point-offset-checkpoint').toString();
    await cluster.startBroker(3);
    assert.match(checkpoint(), /^ledger 0 5$/m);
    await cluster.stop(3);
    disk.tree.file('/kafka/ledger-0/00000000000000000000.log')?.truncate(0);
    await cluster.startBroker(3);
    assert.match(checkpoint(), /^ledger 0 0$/m);
  }));

describe('a read_committed consumer', () => {
  const SETTINGS = { 'transaction.state.log.num.partitions': '1', 'transaction.state.log.min.isr': '1' };

  async function beginWith(cluster: ClusterSimulation, value: string) {
    await cluster.createTopic('__transaction_state', [[1]]);
    const producer = new Producer(cluster.sim.host('client').env, {
      bootstrapServers,
      transactionalId: 'pay',
    });
    await producer.initTransactions();
    producer.beginTransaction();
    await producer.send({ ...LEDGER, value });
    return producer;
  }

  async function read(
    cluster: ClusterSimulation,
    isolationLevel: 'read_committed' | 'read_uncommitted' = 'read_committed',
  ) {
    const options = { bootstrapServers: 'broker-1:9092', isolationLevel };
    await using consumer = new Consumer(cluster.sim.host('client').env, options);
    consumer.assign([LEDGER]);
    consumer.seek(LEDGER, 0);
    const values: string[] = [];
    for (const endMs = cluster.sim.nowMs + 2000; cluster.sim.nowMs < endMs; )
      for (const { value } of await consumer.poll({ timeoutMs: 1000 })) values.push(String(value));
    return values;
  }

  it('continues without the records of an open transaction after fenceProducers', () =>
    new ClusterSimulation(1, SETTINGS).run(1, async (cluster) => {
      await cluster.createTopic('ledger', [[1]]);
      await using producer = await beginWith(cluster, 'open');
      await send(cluster, 1);
      assert.deepEqual(await read(cluster), []);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
      await admin.fenceProducers(['pay']);
      await assert.rejects(producer.commitTransaction(), { code: 'PRODUCER_FENCED' });
      assert.deepEqual(await read(cluster), ['entry']);
    }));

  it('continues without a committed transaction whose marker was lost, once that is aborted', () =>
    new ClusterSimulation(1, SETTINGS).run(3, async (cluster) => {
      await cluster.createTopic('ledger', [[3, 2]]);
      await using producer = await beginWith(cluster, 'committed');
      await cluster.stop(2);
      await producer.commitTransaction();
      assert.deepEqual(await read(cluster), ['committed']);
      await cluster.stop(3);
      await start(cluster, 2);
      await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
      await admin.electLeaders('UNCLEAN', { partitions: [LEDGER] });
      await send(cluster, 1);
      assert.match(
        (await checkTransactions(admin, bootstrapServers))[0]?.remedy ?? '',
        /read_uncommitted.*even if it was committed/,
      );
      assert.deepEqual(await read(cluster, 'read_uncommitted'), ['committed', 'entry']);
      const producers = (await admin.describeProducers([LEDGER])).get('ledger-0');
      const open = producers?.find((one) => one.currentTransactionStartOffset === 0);
      assert.ok(open);
      await admin.abortTransaction({ ...LEDGER, ...open, coordinatorEpoch: 0 });
      assert.deepEqual(await read(cluster), ['entry']);
      assert.deepEqual(await checkTransactions(admin, bootstrapServers), []);
    }));

  it('gets no aborted records once the indexes of a partition without its .txnindex are deleted', () =>
    new ClusterSimulation(1, SETTINGS).run(1, async (cluster) => {
      await cluster.createTopic('ledger', [[1]], { 'segment.bytes': '100' });
      await using producer = await beginWith(cluster, 'aborted');
      await producer.abortTransaction();
      await cluster.sim.advance(1000);
      await send(cluster, 1);
      const readWithout = async (suffix: string) => {
        await cluster.stop(1);
        const { disk } = cluster.host(1);
        for (const name of disk.tree.list('/kafka/ledger-0'))
          if (name.endsWith(suffix)) removeTree(disk, `/kafka/ledger-0/${name}`);
        await start(cluster, 1);
        return read(cluster);
      };
      assert.deepEqual(await readWithout('.txnindex'), ['aborted', 'entry']);
      assert.deepEqual(await readWithout('.index'), ['entry']);
    }));
});
