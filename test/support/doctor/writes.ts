import { completesWithin } from '../../../src/base/within.ts';
import { ApiKey } from '../../../src/wire/kafka/apis.ts';
import { ListGroups } from '../kafka/pairs.ts';
import { treeLines } from '../zookeeper/zk-ensemble.ts';
import type { DoctorCluster } from './cluster.ts';

const API_NAMES = new Map<number, string>(Object.entries(ApiKey).map(([name, key]) => [key, name]));
const READS = /^(Describe|List|Sasl|ApiVersions|Metadata|FindCoordinator|OffsetFetch|OffsetForLeaderEpoch)/;

/** The znodes, which include the topics and dynamic settings, and the groups of each broker that responds. */
export async function stateOf(cluster: DoctorCluster) {
  const { ensemble, sim } = cluster;
  const groups = [...cluster.brokers.keys()].map(async (id) => {
    const listing = cluster
      .ask(id, ListGroups, 0, {})
      .then(({ groups }) => groups.map(({ groupId }) => groupId), String);
    return (await completesWithin(sim.host('client').env.timers, 100, listing)) ? listing : 'no response';
  });
  return {
    groups: await Promise.all(groups),
    znodes: ensemble.ids.filter((id) => ensemble.host(id).isUp).map((id) => treeLines(ensemble.tree(id))),
  };
}

/** Collects the Kafka requests of the host `doctor` that can write. Unlike {@link stateOf}, it suits a changing cluster. */
export function recordWrites(cluster: DoctorCluster): readonly string[] {
  const writes: string[] = [];
  const { address } = cluster.sim.host('doctor');
  cluster.interceptors.push((request, { apiKey, connection }, next) => {
    if (connection.clientHost !== address) return next();
    const api = API_NAMES.get(apiKey) ?? `API ${apiKey}`;
    const { allowAutoTopicCreation, topics } = request as {
      allowAutoTopicCreation?: boolean;
      topics?: unknown[];
    };
    if (!READS.test(api) || (allowAutoTopicCreation && topics?.length)) writes.push(api);
    return next();
  });
  return writes;
}
