import { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';
import { produceJson } from './applications/produce-json.ts';
import { Bed } from './bed.ts';
import { type Brokers, brokerConfig } from './brokers.ts';
import { ensembleSteps } from './ensembles.ts';
import { measureFailover } from './failover.ts';
import { endToEnd, produce } from './java-loads.ts';
import { killedLater, settle, startEach, withApache } from './makes.ts';
import { compared } from './section.ts';
import { COLD, FIRST_PRODUCE, ONCE, simpleLoad } from './turns.ts';
import { residentMegabytes } from './usage.ts';

const PREFIX = 'Kafka cluster';

export interface Cluster extends Brokers {
  readonly cluster: KafkaCluster;
}

const perBroker = (brokers: Brokers): number => residentMegabytes(brokers) / brokers.pids.length;

/** Three brokers of each implementation, on three of its ZooKeeper servers. Topics have three replicas. */
const clusterBed = new Bed<Cluster>((job, defer) =>
  startEach(job, async (make) => {
    const trio = [make.kind, make.kind, make.kind];
    const cluster = killedLater(
      defer,
      await KafkaCluster.start(make, { brokers: trio, zookeeper: trio, config: brokerConfig }),
    );
    const pids = cluster.running.flatMap(({ daemon }) => daemon?.pid ?? []);
    await settle();
    return { cluster, bootstrap: cluster.bootstrap, pids };
  }),
);

const clusterSteps = clusterBed.steps(
  produce(`${PREFIX} produce 1 KB`, { records: 40_000, partitions: 6, plan: FIRST_PRODUCE }),
  // Most of the work is the followers' fetches.
  produceJson(`${PREFIX} produce to 200 partitions`, 200, 10_000, ['batch.size=1024']),
  endToEnd(`${PREFIX} end to end`, 200),
  simpleLoad({ name: `${PREFIX} memory loaded, per broker`, unit: 'MiB' }, ONCE, perBroker),
  // Last, because it replaces the brokers' processes.
  simpleLoad({ name: `${PREFIX} failover after session expiry`, unit: 'ms' }, COLD, ({ cluster }) =>
    measureFailover(cluster),
  ),
);

export const clusters = compared({
  marker: 'clusters',
  ...withApache,
  steps: [...clusterSteps, ...ensembleSteps],
});
