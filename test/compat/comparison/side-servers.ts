import type { Servers } from '../../support/kafka/cluster-simulation.ts';
import { importFrom, type Side } from './table.ts';

const MODULES = ['kafka/server/broker', 'kafka/config/broker-config', 'zookeeper/server/start'];

/** A side's broker and ZooKeeper server, for a `ClusterSimulation`. */
export async function serversOf(side: Side): Promise<Servers> {
  return Object.assign({}, ...(await Promise.all(MODULES.map((path) => importFrom(side, `src/${path}.js`)))));
}
