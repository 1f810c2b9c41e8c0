import assert from 'node:assert/strict';
import { before, it } from 'node:test';
import { renderMetrics } from '../../../src/metrics/exposition.ts';
import type { Observed } from '../../../src/metrics/routes.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { testBatch } from '../../support/kafka/log-batches.ts';
import * as Pairs from '../../support/kafka/pairs.ts';
import { Exposition } from '../../support/metrics/exposition.ts';
import { RawHttpClient } from '../../support/raw-http-client.ts';

const SETTINGS = {
  'streamkeeper.metrics.listener': ':9404',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'replica.lag.time.max.ms': '1000',
};
const BATCH = testBatch({ count: 5 });

// Simulated time would run on while modules are read from the real disk.
before(async () => {
  await renderMetrics({ soon: setImmediate }, []);
  await import('../../../src/metrics/endpoint.ts');
  await import('../../../src/kafka/server/metrics/serving-metrics.ts');
});

async function get(cluster: ClusterSimulation, id: number, path: string): Promise<string> {
  const { net } = cluster.sim.host('client').env;
  const client = new RawHttpClient(await net.connect({ host: `broker-${id}`, port: 9404 }));
  client.send(`GET ${path} HTTP/1.1\r\n\r\n`);
  while (!client.isClosed) await cluster.sim.advance(5);
  return client.text.slice(client.text.indexOf('\r\n\r\n') + 4);
}

const scrape = async (cluster: ClusterSimulation, id: number) =>
  new Exposition(await get(cluster, id, '/metrics'));

function produce(cluster: ClusterSimulation, id: number, index: number, name = 't') {
  const topicData = [{ name, partitionData: [{ index, records: BATCH }] }];
  return cluster.ask(id, Pairs.Produce, 9, { acks: -1, timeoutMs: 10_000, topicData });
}

function consume(cluster: ClusterSimulation, fetchOffset: number, maxWaitMs: number) {
  const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 10_000 }] }];
  return cluster.ask(1, Pairs.Fetch, 4, { replicaId: -1, maxWaitMs, minBytes: 1, topics });
}

function has({ values }: Exposition, expected: Readonly<Record<string, number | undefined>>): void {
  assert.deepEqual(
    Object.fromEntries(Object.keys(expected).map((name) => [name, values.get(name)])),
    expected,
  );
}

function story(name: string, tell: (cluster: ClusterSimulation) => Promise<void>): void {
  it(name, async () => {
    const cluster = new ClusterSimulation(1, SETTINGS);
    await cluster.run(2, async () => {
      await cluster.createTopic('t', [
        [1, 2],
        [2, 1],
      ]);
      await cluster.sim.advance(500);
      await tell(cluster);
    });
  });
}

story(
  'traffic and lag are counted, each series of the cluster by one broker, and go with their topic',
  async (cluster) => {
    for (const [id, index] of [
      [1, 0],
      [2, 1],
      [2, 1],
    ] as const)
      await produce(cluster, id, index);
    await consume(cluster, 0, 0);
    const find = () => cluster.ask(1, Pairs.FindCoordinator, 0, { key: 'g' });
    await cluster.until('there is a coordinator', async () => (await find()).errorCode === 0);
    await cluster.sim.advance(500);
    const { nodeId } = await find();
    const partitions = [0, 1].map((partitionIndex) => ({
      partitionIndex,
      committedOffset: 2,
      committedMetadata: '',
    }));
    await cluster.ask(nodeId, Pairs.OffsetCommit, 2, { groupId: 'g', topics: [{ name: 't', partitions }] });

    const [one, two] = [await scrape(cluster, 1), await scrape(cluster, 2)];
    has(one, {
      'kafka_server_brokertopicmetrics_messagesin_total{topic="t"}': 5,
      'kafka_server_brokertopicmetrics_bytesin_total{topic="t"}': BATCH.length,
      'kafka_server_brokertopicmetrics_bytesout_total{topic="t"}': BATCH.length,
      kafka_server_brokertopicmetrics_replicationbytesin_total: 2 * BATCH.length,
      kafka_server_brokertopicmetrics_replicationbytesout_total: BATCH.length,
      'kafka_network_requestmetrics_requests_total{request="Produce",version="9"}': 1,
      'kafka_network_requestmetrics_errors_total{error="NONE",request="Produce"}': 1,
      'kafka_network_requestmetrics_totaltimems_count{request="FetchConsumer"}': 1,
      'kafka_log_log_size{partition="1",topic="t"}': 2 * BATCH.length,
      kafka_brokers: 2,
    });
    has(nodeId === 1 ? one : two, {
      'kafka_consumergroup_lag{consumergroup="g",partition="0",topic="t"}': 3,
      'kafka_consumergroup_lag{consumergroup="g",partition="1",topic="t"}': 8,
      'kafka_consumergroup_lag_sum{consumergroup="g",topic="t"}': 11,
      'streamkeeper_consumergroup_partitions_beyond_end{consumergroup="g",topic="t"}': 0,
    });
    const atTen = partitions.map((one) => ({ ...one, committedOffset: 10 }));
    await cluster.ask(nodeId, Pairs.OffsetCommit, 2, {
      groupId: 'g',
      topics: [{ name: 't', partitions: atTen }],
    });
    has(await scrape(cluster, nodeId), {
      'kafka_consumergroup_lag_sum{consumergroup="g",topic="t"}': 0,
      'streamkeeper_consumergroup_partitions_beyond_end{consumergroup="g",topic="t"}': 1,
    });
    const ofCluster = one.matching(/^kafka_(broker|topic|consumergroup)/);
    assert.deepEqual(
      ofCluster.filter((series) => two.values.has(series)),
      [],
    );

    await cluster.askController(Pairs.DeleteTopics, 1, { topicNames: ['t'], timeoutMs: 10_000 });
    await cluster.sim.advance(1000);
    const after = await scrape(cluster, 1);
    assert.deepEqual(
      [after, await scrape(cluster, 2)].flatMap((each) => each.matching(/topic="t"/)),
      [],
    );
    const all = 'kafka_server_brokertopicmetrics_bytesout_total';
    assert.equal(after.values.get(all), BATCH.length);
  },
);

story(
  'a broker that dies shows in ISRs, and in the log by the request that has waited for it',
  async (cluster) => {
    const configs = [{ name: 'streamkeeper.slow.request.ms', value: '500', configOperation: 0 }];
    const resources = [{ resourceType: 4, resourceName: '', configs }];
    await cluster.ask(1, Pairs.IncrementalAlterConfigs, 1, { resources, validateOnly: false });
    await consume(cluster, 0, 3000);
    cluster.kill(2);
    await produce(cluster, 1, 0);
    await cluster.sim.advance(6000);
    const slow = cluster.sim.logLines.filter(({ fields }) => 'remoteMs' in fields);
    assert.deepEqual(
      slow.map(({ fields }) => fields['request']),
      ['Produce'],
    );
    const metrics = await scrape(cluster, 1);
    has(metrics, {
      streamkeeper_slow_requests_total: 1,
      kafka_server_replicamanager_isrshrinks_total: 1,
      kafka_server_replicamanager_underreplicatedpartitions: 2,
      kafka_controller_kafkacontroller_preferredreplicaimbalancecount: 1,
      'kafka_topic_partition_in_sync_replica{partition="1",topic="t"}': 1,
    });
    const waited = metrics.values.get(
      'kafka_network_requestmetrics_remotetimems{quantile="0.50",request="FetchConsumer"}',
    );
    assert.ok(waited !== undefined && Math.abs(waited - 3000) < 50, `${waited}`);
  },
);

story(
  'a broker without ZooKeeper is alive and not ready, and ready again in its next session',
  async (cluster) => {
    const says = (text: string) =>
      cluster.until(text, async () => (await get(cluster, 2, '/ready')) === `${text}\n`);
    await says('ready');
    cluster.sim.network.partition(['broker-2'], ['zk']);
    await says('not ready: the broker has no connection to ZooKeeper');
    assert.equal(await get(cluster, 2, '/health'), 'alive\n');
    await cluster.sim.advance(6000);
    cluster.sim.network.heal();
    await says('ready');
    has(await scrape(cluster, 2), { kafka_server_sessionexpirelistener_zookeeperexpires_total: 1 });

    await cluster.stop(2);
    cluster.sim.network.partition(['broker-2'], ['zk']);
    const starting = cluster.startBroker(2);
    await says('not ready: the broker is starting');
    cluster.sim.network.heal();
    await starting;
    await says('ready');
  },
);

story('traffic of a topic is counted although its log was long in the making', async (cluster) => {
  const letFlow = cluster.host(2).disk.stall();
  const creating = cluster.createTopic('late', [[2]]);
  await cluster.sim.advance(1500);
  letFlow();
  await creating;
  await cluster.sim.advance(500);
  await produce(cluster, 2, 0, 'late');
  has(await scrape(cluster, 2), { 'kafka_server_brokertopicmetrics_messagesin_total{topic="late"}': 5 });
});

story('a replica that is being added counts neither as a replica nor as out of balance', async (cluster) => {
  await cluster.createTopic('moved', [[1]]);
  await cluster.sim.advance(500);
  cluster.sim.network.partition(['broker-2'], ['broker-1']);
  const topics = [{ name: 'moved', partitions: [{ partitionIndex: 0, replicas: [2] }] }];
  await cluster.ask(1, Pairs.AlterPartitionReassignments, 0, { timeoutMs: 1000, topics });
  await cluster.sim.advance(200);
  has(await scrape(cluster, 1), {
    kafka_server_replicamanager_reassigningpartitions: 1,
    'kafka_cluster_partition_replicascount{partition="0",topic="moved"}': 1,
    kafka_controller_kafkacontroller_preferredreplicaimbalancecount: 0,
  });
});

story('only a leader from outside the ISR is an unclean election', async (cluster) => {
  const unclean = 'kafka_controller_controllerstats_uncleanleaderelections_total';
  await cluster.createTopic('u', [[2, 1]], { 'unclean.leader.election.enable': 'true' });
  await cluster.startBroker(3);
  await cluster.createTopic('v', [[2, 3]], { 'unclean.leader.election.enable': 'true' });
  await cluster.sim.advance(500);
  await cluster.stop(3);
  cluster.kill(2);
  await cluster.sim.advance(6000);
  has(await scrape(cluster, 1), {
    [unclean]: 0,
    'kafka_topic_partition_leader{partition="0",topic="u"}': 1,
    kafka_controller_kafkacontroller_offlinepartitionscount: 1,
  });
  await cluster.startBroker(3);
  await cluster.sim.advance(500);
  has(await scrape(cluster, 1), { [unclean]: 1, kafka_controller_kafkacontroller_offlinepartitionscount: 0 });
});

story('a broker is not ready while it recovers, another has its id, or it stops', async (cluster) => {
  const { sim } = cluster;
  await produce(cluster, 2, 1);
  cluster.kill(2);
  await sim.advance(6000);
  let status: Observed | undefined;
  const onObserved = (observed: Observed) => {
    status = observed;
  };
  // Some of these states are shorter than an HTTP request.
  const says = (reason: string | undefined) => sim.runUntil(() => status?.whyNotReady() === reason);
  const starting = cluster.startBroker(2, {}, { onObserved });
  await says('the broker is recovering its logs');
  await says('the broker is waiting for its registration and the cluster metadata');
  await starting;
  assert.equal(await get(cluster, 2, '/ready'), 'ready\n');

  sim.network.partition(['broker-2'], ['zk']);
  await sim.advance(6000);
  await cluster.startBroker(3, { 'broker.id': '2' });
  sim.network.heal();
  await sim.advance(5000);
  assert.match(await get(cluster, 2, '/ready'), /^not ready: the broker is fenced/);
  await cluster.stop(3);
  await says(undefined);

  const stopping = cluster.stop(2);
  await says('the broker is in controlled shutdown');
  await says('the broker is stopping');
  await stopping;
});

story('silent connections keep nobody from the probes for long', async (cluster) => {
  const { net } = cluster.sim.host('client').env;
  for (let i = 0; i < 256; i++) new RawHttpClient(await net.connect({ host: 'broker-1', port: 9404 }));
  await cluster.sim.advance(4000);
  assert.equal(await get(cluster, 1, '/health'), 'alive\n');
});

it('a listener that is no address is refused by name', async () => {
  const starting = new ClusterSimulation(1).startBroker(1, { 'streamkeeper.metrics.listener': '9404' });
  await assert.rejects(starting, /streamkeeper\.metrics\.listener.*HOST:PORT/);
});
