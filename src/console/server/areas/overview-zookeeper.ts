import { addressOf } from '../../../base/address.ts';
import { securityOf } from '../../../clients/zookeeper/core/client-options.ts';
import { parseConnectString } from '../../../clients/zookeeper/core/connect-string.ts';
import { isZooKeeperError } from '../../../clients/zookeeper/core/zookeeper-error.ts';
import { parseServer } from '../../../clients/zookeeper/four-letter-responses.ts';
import { fourLetterWord } from '../../../clients/zookeeper/four-letter-word.ts';
import type { KeeperMember, overviewCalls } from '../../api/overview.ts';
import type { Clusters } from '../common/clusters.ts';
import type { AreaDependencies, Handlers } from '../common/handlers.ts';

/** Short, because the roles of the other servers wait for it. */
const SRVR_TIMEOUT_MS = 2000;

type Calls = Pick<typeof overviewCalls, 'keeperServers' | 'keeperMembers'>;

export function zooKeeperHandlers({
  env,
  options: { zookeeper },
  clusters,
}: AreaDependencies): Handlers<Calls> {
  return {
    // Uses no session, because server roles matter most when there is no quorum to grant one.
    async keeperServers() {
      if (zookeeper === undefined) return [];
      const security = securityOf(env, zookeeper);
      const requested = parseConnectString(zookeeper.connectString).servers.map(async (server) => {
        const response = await fourLetterWord(
          env,
          server.host,
          server.port,
          'srvr',
          security,
          undefined,
          SRVR_TIMEOUT_MS,
        );
        return { address: addressOf(server), facts: parseServer(response ?? '') ?? null };
      });
      return Promise.all(requested);
    },
    keeperMembers: (_, signal) => readMembers(clusters, signal),
  };
}

export async function readMembers(clusters: Clusters, signal: AbortSignal): Promise<KeeperMember[]> {
  const client = (await clusters.zookeeper()).withSignal(signal);
  const node = await client.getConfig().catch((error: unknown) => {
    // ZooKeeper has no config znode before 3.5.
    if (!isZooKeeperError(error, 'NONODE')) throw error;
  });
  return membersIn(node?.data?.toString() ?? '');
}

function membersIn(config: string): KeeperMember[] {
  return [...config.matchAll(/^server\.(\d+)=(.*?)(?::(participant|observer))?(?:;(.*))?$/gm)].map(
    ([, id = '', address = '', role, clientAddress = null]) => ({
      id,
      address,
      isObserver: role === 'observer',
      clientAddress,
    }),
  );
}
