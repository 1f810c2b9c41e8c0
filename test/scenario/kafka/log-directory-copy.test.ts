import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import type { Disk } from '../../../src/env/disk.ts';
import { BrokerIdTakenError } from '../../../src/kafka/zk/broker-store.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { Site } from '../../compat/comparison/files/site.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { Produce } from '../../support/kafka/pairs.ts';

function* filesBelow(disk: Disk, directory: string): Generator<string> {
  for (const name of disk.list(directory)) {
    const path = `${directory}/${name}`;
    if (disk.stat(path)?.kind === 'directory') yield* filesBelow(disk, path);
    else yield path;
  }
}

/** The session file belongs to the process. */
function contents(disk: Disk, directory: string): Map<string, string> {
  const paths = [...filesBelow(disk, directory)].filter((path) => !path.endsWith('-session'));
  return new Map(paths.map((path) => [path, disk.readFile(path).toString('latin1')]));
}

it('a broker on a copy of the log directory of one that serves changes nothing, there or in ZooKeeper', async () => {
  const cluster = new ClusterSimulation(1);
  await cluster.run(1, async () => {
    await cluster.createTopic('t', [[1]]);
    await cluster.until('a record is written', async () => {
      const records = buildBatch([{ timestamp: 1000, key: null, value: Buffer.from('one') }]);
      const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
      const { responses } = await cluster.ask(1, Produce, 9, { acks: -1, timeoutMs: 2000, topicData });
      return responses[0]?.partitionResponses[0]?.errorCode === ErrorCode.NONE;
    });
    const original = cluster.host(1).env.disk;
    const copy = cluster.host(2).env.disk;
    for (const path of filesBelow(original, '/kafka')) {
      copy.makeDirectory(path.slice(0, path.lastIndexOf('/')));
      const file = copy.open(path, 'create');
      file.write([original.readFile(path)], 0);
      file.close();
    }
    const before = contents(copy, '/kafka');

    const client = await ZooKeeperClient.connect(cluster.sim.host('client').env, {
      connectString: 'zk:2181',
      sessionTimeoutMs: 60_000,
    });
    const registration = async () => (await client.getData('/brokers/ids/1')).stat.czxid;
    const registered = await registration();
    await assert.rejects(cluster.startBroker(2, { 'broker.id': '1' }), BrokerIdTakenError);
    assert.equal(await registration(), registered, 'the first broker keeps its session');
    assert.deepEqual(contents(copy, '/kafka'), before, 'neither recovered nor marked');
    await client.close();
  });
});

it('a new log directory does not keep the taken broker id that it was first started with', async () => {
  const cluster = new ClusterSimulation(2);
  await cluster.run(1, async () => {
    await assert.rejects(cluster.startBroker(2, { 'broker.id': '1' }), BrokerIdTakenError);
    await cluster.startBroker(2);
  });
});

it('a broker that leads a partition of a topic without an id does not choose between two logs of it', async () => {
  const settings = { 'inter.broker.protocol.version': '2.7', 'log.dirs': '/a,/b' };
  const cluster = new ClusterSimulation(2, settings);
  await cluster.run(1, async () => {
    await cluster.createTopic('t', [[1]]);
    await cluster.until('it leads', async () => (await cluster.partitions('t'))[0]?.leader === 1);
    const site = new Site(cluster, 't');
    await site.write();
    await cluster.stop(1);
    const { disk } = cluster.host(1).restart();
    const failed = disk.stat('/a/t-0') === undefined ? '/a' : '/b';
    disk.makeDirectory(`${failed}/t-0`);
    disk.open(`${failed}/t-0/00000000000000000005.log`, 'create').close();
    await assert.rejects(cluster.startBroker(1), /t-0 has a log in .* remove the one in the log directory/);
    cluster.kill(1);
    cluster.host(1).restart().disk.removeDirectory(`${failed}/t-0`);
    await cluster.startBroker(1);
    await site.write();
    assert.deepEqual([site.acknowledged.length, await site.countUnreadable()], [2, 0]);
  });
});
