import { addressOf } from '../../../base/address.ts';
import type { Admin } from '../../../clients/kafka/admin/admin.ts';
import { describeClusterWithTopics } from '../../../clients/kafka/admin/cluster-topics.ts';
import { findLowSpace } from '../../../clients/kafka/admin/low-space.ts';
import { problemOf } from '../../../clients/kafka/admin/partition-problem.ts';
import type {
  LowDisk,
  Overview,
  overviewCalls,
  Reachability,
  TroubledPartition,
} from '../../api/overview.ts';
import type { Clusters } from '../common/clusters.ts';
import type { AreaDependencies, Handlers } from '../common/handlers.ts';
import { brokerHandlers } from './overview-broker.ts';
import { controllerOf, raftOf } from './overview-raft.ts';
import { ThroughputSampler } from './overview-throughput.ts';
import { zooKeeperHandlers } from './overview-zookeeper.ts';

const MAX_TROUBLED = 50;
const DISKS_TIMEOUT_MS = 3000;

export function overviewHandlers(deps: AreaDependencies): Handlers<typeof overviewCalls> {
  const { env, clusters, closing, options } = deps;
  const sampler = new ThroughputSampler(env.clock);
  return {
    overview: (_, signal) => overviewOf(clusters.admin(), signal),
    reachability: (_, signal) => reachabilityOf(clusters, signal),
    lowDisks: (_, signal) => lowDisksOf(clusters.admin(), signal),
    suggestedCommands: async () => options.suggestedCommands?.() ?? [],
    // All viewers share a sample, so one page's disconnect must not abort it.
    throughput: () => sampler.read(clusters.admin(), closing),
    ...zooKeeperHandlers(deps),
    ...brokerHandlers(deps),
  };
}

async function overviewOf(admin: Admin, signal: AbortSignal): Promise<Overview> {
  const [{ clusterId, controllerId, brokers, topics }, raft] = await Promise.all([
    describeClusterWithTopics(admin, { includeInternal: true, signal }),
    raftOf(admin, signal),
  ]);
  const [leaders, copies] = [new Map<number, number>(), new Map<number, number>()];
  const offline: TroubledPartition[] = [];
  const underReplicated: TroubledPartition[] = [];
  let partitions = 0;
  for (const [topic, description] of topics) {
    partitions += description.partitions.length;
    for (const each of description.partitions) {
      const { partition, leader, replicas, isr } = each;
      leaders.set(leader, (leaders.get(leader) ?? 0) + 1);
      for (const id of replicas) copies.set(id, (copies.get(id) ?? 0) + 1);
      const worst = problemOf(each, 0).at(-1);
      if (worst !== undefined)
        (worst === 'offline' ? offline : underReplicated).push({ topic, partition, leader, replicas, isr });
    }
  }
  const internal = [...topics.values()].filter(({ isInternal }) => isInternal);
  return {
    clusterId,
    controllerId: controllerOf(controllerId, raft),
    brokers: brokers.map((broker) => ({
      id: broker.id,
      address: addressOf(broker),
      rack: broker.rack ?? null,
      leaders: leaders.get(broker.id) ?? 0,
      replicas: copies.get(broker.id) ?? 0,
    })),
    missingBrokers: [...copies.keys()].filter((id) => !brokers.some((broker) => broker.id === id)),
    topics: topics.size,
    partitions,
    internalTopics: internal.length,
    internalPartitions: internal.reduce((sum, topic) => sum + topic.partitions.length, 0),
    offline: offline.length,
    underReplicated: underReplicated.length,
    troubled: [...offline, ...underReplicated].slice(0, MAX_TROUBLED),
    raft,
  };
}

async function lowDisksOf(admin: Admin, signal: AbortSignal): Promise<LowDisk[]> {
  const { brokers } = await admin.describeCluster({ signal });
  const found = brokers.map(async ({ id: brokerId }) => {
    const directories = await findLowSpace(admin, brokerId, { signal, timeoutMs: DISKS_TIMEOUT_MS });
    return directories.map((directory) => ({ brokerId, ...directory }));
  });
  return (await Promise.all(found)).flat();
}

/** A separate call, so that the overview does not wait for an unresponsive broker. */
async function reachabilityOf(clusters: Clusters, signal: AbortSignal): Promise<Reachability> {
  const admin = clusters.admin();
  const { brokers: registered } = await admin.describeCluster({ signal });
  const brokers = await clusters.monitor().unreachable(registered.map(({ id }) => id));
  const topics =
    brokers.length === 0 ? [] : (await admin.listTopics({ includeInternal: true, signal })).values();
  const led = [...topics].flatMap(({ name: topic, partitions }) =>
    partitions
      .filter(({ leader }) => brokers.includes(leader))
      .map(({ partition, leader, replicas, isr }) => ({ topic, partition, leader, replicas, isr })),
  );
  return { brokers, partitions: led.length, troubled: led.slice(0, MAX_TROUBLED) };
}
