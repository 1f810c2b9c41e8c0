/** Gives the nodes of a cluster the ACLs that `zookeeper.set.acl` would have given them (`ZkSecurityMigrator` 3.9). */
import { mapConcurrently } from '../../base/concurrency-limiter.ts';
import { childOf, withRetries } from '../../clients/zookeeper/core/retry.ts';
import type { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { ensureNode } from './client-session.ts';
import { isZooKeeperError } from './port.ts';
import { controllerPath } from './znodes/controller.ts';
import { nodeAcl, secureRootPaths } from './znodes/node-acls.ts';

const MAX_IN_FLIGHT = 256;
/** An empty znode here would be mistaken for a controller or a KRaft migration. */
const NEVER_CREATED = [controllerPath, '/migration'];
/** Apache's tool also creates these, but without the data that brokers expect. */
const CREATED_BY_BROKERS = ['/controller_epoch', '/feature'];

export async function missingRoots(client: ZooKeeperClient): Promise<string[]> {
  const stats = await Promise.all(
    secureRootPaths.map((path) => withRetries(client, () => client.exists(path))),
  );
  return secureRootPaths.filter((_, index) => stats[index] === null);
}

/** Safe to rerun after a failure, and to run while brokers are up. */
export async function migrateAcls(client: ZooKeeperClient, isSecure: boolean): Promise<void> {
  const setAcl = (path: string) => withRetries(client, () => client.setACL(path, nodeAcl(isSecure, path)));
  await setAcl('/');
  for (const path of await missingRoots(client)) {
    if (![...NEVER_CREATED, ...CREATED_BY_BROKERS].includes(path)) await ensureNode(client, path, isSecure);
  }
  for (let paths = secureRootPaths; paths.length > 0; ) {
    const below = await mapConcurrently(paths, MAX_IN_FLIGHT, async (path) => {
      try {
        await setAcl(path);
        const names = await withRetries(client, () => client.getChildren(path));
        return names.map((name) => childOf(path, name));
      } catch (error) {
        if (isZooKeeperError(error, 'NONODE')) return [];
        throw error;
      }
    });
    paths = below.flat();
  }
}
