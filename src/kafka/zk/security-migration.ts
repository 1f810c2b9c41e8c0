/** Gives the nodes of a cluster the ACLs that `zookeeper.set.acl` would have given them (`ZkSecurityMigrator` 3.9). */
import { mapConcurrently } from '../../base/concurrency-limiter.ts';
import { childOf, withRetries } from '../../clients/zookeeper/core/retry.ts';
import type { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { ensureNode } from './client-session.ts';
import { isZooKeeperError } from './port.ts';
import { controllerPath } from './znodes/controller.ts';
import { nodeAcl, secureRootPaths } from './znodes/node-acls.ts';

const MAX_IN_FLIGHT = 256;
/** An empty one would be taken for a controller, or for a move to KRaft. */
const NEVER_CREATED = [controllerPath, '/migration'];
/** Apache's command makes these too, without the data that brokers expect in them. */
const CREATED_BY_BROKERS = ['/controller_epoch', '/feature'];

export async function missingRoots(client: ZooKeeperClient): Promise<string[]> {
  const stats = await Promise.all(
    secureRootPaths.map((path) => withRetries(client, () => client.exists(path))),
  );
  return secureRootPaths.filter((_, index) => stats[index] === null);
}

/** May be run again after a failure, and while brokers serve. */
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
