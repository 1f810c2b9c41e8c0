import { setMaxListeners } from 'node:events';
import * as v from 'valibot';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { type AllCalls, allCalls } from '../../../src/console/api/all-calls.ts';
import type { Sent } from '../../../src/console/api/call.ts';
import { allHandlers } from '../../../src/console/server/all-handlers.ts';
import { Clusters } from '../../../src/console/server/common/clusters.ts';
import type { Handlers } from '../../../src/console/server/common/handlers.ts';
import type { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';

export const kafka = { bootstrapServers: 'broker-1:9092' };

/** A console's handlers and two clients, on a simulated cluster. */
export function stageOn(
  cluster: ClusterSimulation,
  ofConsole = kafka,
  zookeeper?: { connectString: string },
) {
  const { env } = cluster.sim.host('console');
  const options = { host: '127.0.0.1', port: 0, kafka: ofConsole, ...(zookeeper && { zookeeper }) };
  const clusters = new Clusters(env, options);
  const closing = new AbortController();
  setMaxListeners(0, closing.signal);
  const handlers = allHandlers({ env, options, clusters, closing: closing.signal });
  return {
    cluster,
    env,
    admin: new Admin(env, kafka),
    producer: new Producer(env, kafka),
    call<N extends keyof AllCalls>(name: N, input: Sent<AllCalls[N]>) {
      const handler = handlers[name] as (input: unknown, signal: AbortSignal) => unknown;
      return handler(v.parse(allCalls[name].takes, input), closing.signal) as ReturnType<
        Handlers<AllCalls>[N]
      >;
    },
    close() {
      closing.abort();
      return clusters.close();
    },
  };
}
