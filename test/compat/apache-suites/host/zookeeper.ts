import { nodeProcessFacts } from '../../../../src/env/node/node-process-facts.ts';
import { loadServerConfig } from '../../../../src/zookeeper/server/config/config-file.ts';
import { startZooKeeperServer } from '../../../../src/zookeeper/server/start.ts';
import { envFor, type Operations, type Request, servers } from './servers.ts';

interface StartRequest extends Request {
  /** The path of a `zoo.cfg`. */
  readonly file: string;
  /** Java's system properties. */
  readonly properties: Record<string, string>;
}

export const zooKeeperOperations: Operations = {
  async zookeeper({ name, file, properties }: StartRequest): Promise<void> {
    const env = envFor(name);
    const { options } = loadServerConfig(env.disk, file, new Map(Object.entries(properties)));
    const zookeeper = await startZooKeeperServer(env, options, { process: nodeProcessFacts });
    servers.set(name, { zookeeper, close: () => zookeeper.close() });
  },
  mode: ({ name }: Request) => servers.get(name)?.zookeeper?.mode,
};
