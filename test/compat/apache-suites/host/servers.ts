import type { Env } from '../../../../src/env/env.ts';
import type { LogLevel } from '../../../../src/env/log.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import type { Broker } from '../../../../src/kafka/server/broker.ts';
import type { Observed } from '../../../../src/metrics/routes.ts';
import type { RunningZooKeeperServer } from '../../../../src/zookeeper/server/start.ts';

/** Every request names a server. The JVM chooses the names. */
export interface Request {
  readonly name: string;
}

/** What `Host.ask` can call. Each operation declares the fields of its request. */
export type Operations = Readonly<Record<string, (request: never) => unknown>>;

interface Server {
  readonly broker?: Broker;
  readonly observed?: Observed | undefined;
  readonly zookeeper?: RunningZooKeeperServer;
  close(): Promise<void>;
}

/** The running servers, in the order of their start. */
export const servers = new Map<string, Server>();

export function envFor(name: string): Env {
  const env = createNodeEnv({ logLevel: (process.env.SERVER_LOG ?? 'warn') as LogLevel });
  return { ...env, log: env.log.child({ server: name }) };
}

async function stop({ name }: Request): Promise<void> {
  const server = servers.get(name);
  servers.delete(name);
  await server?.close();
}

export const serverOperations: Operations = {
  stop,
  async stopAll(): Promise<void> {
    for (const name of [...servers.keys()].reverse()) await stop({ name });
  },
};
