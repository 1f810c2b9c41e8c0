import assert from 'node:assert/strict';
import { nodeProcessFacts } from '../../../../src/env/node/node-process-facts.ts';
import { loadServerConfig } from '../../../../src/zookeeper/server/config/config-file.ts';
import { ServerCore } from '../../../../src/zookeeper/server/core/server-core.ts';
import { startZooKeeperServer } from '../../../../src/zookeeper/server/start.ts';
import type { DataTree } from '../../../../src/zookeeper/tree/data-tree.ts';
import { envFor, type Operations, type Request, servers } from './servers.ts';

interface StartRequest extends Request {
  /** The path of a `zoo.cfg`. */
  readonly file: string;
  /** Java's system properties. */
  readonly properties: Record<string, string>;
}

/** The tests of the four-letter words would stop at `envi`, their second check, without a Java version. */
const processFacts: typeof nodeProcessFacts = {
  ...nodeProcessFacts,
  environment: () => [...nodeProcessFacts.environment(), ['java.version', 'none']],
};

/** A running server exposes its tree, but not its core. */
const cores = new WeakMap<DataTree, ServerCore>();
const { listen } = ServerCore.prototype;
ServerCore.prototype.listen = function (this: ServerCore, ...args) {
  cores.set(this.tree, this);
  return listen.apply(this, args);
};

function coreOf(name: string): ServerCore {
  const tree = servers.get(name)?.zookeeper?.tree;
  return (tree && cores.get(tree)) ?? assert.fail(`${name} is not running`);
}

export const zooKeeperOperations: Operations = {
  async zookeeper({ name, file, properties }: StartRequest): Promise<void> {
    const env = envFor(name);
    const { options } = loadServerConfig(env.disk, file, new Map(Object.entries(properties)));
    const zookeeper = await startZooKeeperServer(env, options, { process: processFacts });
    servers.set(name, { zookeeper, close: () => zookeeper.close() });
  },
  mode: ({ name }: Request) => servers.get(name)?.zookeeper?.mode,
  aclCount: ({ name }: Request): number => coreOf(name).tree.aclCount,
  containers: ({ name }: Request): string[] => [...coreOf(name).tree.containers()],
  watchCount: ({ name }: Request): number => coreOf(name).watches.size,
  hasWatch({
    name,
    sessionId,
    path,
    type,
  }: Request & { sessionId: string; path: string; type: number }): boolean {
    const { connections, watches } = coreOf(name);
    return [...connections].some(
      (connection) => connection.sessionId === BigInt(sessionId) && watches.has(path, connection, type),
    );
  },
};
