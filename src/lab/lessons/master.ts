import { errorMessage } from '../../base/error-message.ts';
import { hex } from '../../base/hex.ts';
import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import { isZooKeeperError, ZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import { MASTER_PATH } from '../../console/api/lessons.ts';
import { ConsoleError } from '../../console/server/common/console-error.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { withZooKeeper } from './clients.ts';
import { eventsOf, type Lesson } from './lesson.ts';

const WORKERS = ['worker-1', 'worker-2', 'worker-3'];
const SESSION_TIMEOUT_MS = 15_000;

interface Worker {
  readonly name: string;
  readonly sessionId: bigint;
  kill(): void;
}

export const master: Lesson<'master'> = async (cluster) => {
  await cluster.start();
  const workers: Worker[] = [];
  for (const name of WORKERS) workers.push(await startWorker(cluster, name));
  const currentMaster = async (): Promise<Worker | undefined> => {
    const stat = await withZooKeeper(cluster, (client) => client.exists(MASTER_PATH));
    return workers.find(({ sessionId }) => sessionId === stat?.ephemeralOwner);
  };
  return {
    actions: {
      async killMaster() {
        const worker = await currentMaster();
        if (worker === undefined)
          throw new ConsoleError('WRONG_STATE', `no worker owns ${MASTER_PATH}: start the lesson again`, 409);
        worker.kill();
        return { action: 'killMaster', worker: worker.name };
      },
    },
    async check() {
      const expiry = eventsOf(cluster, 'session-expired').findLast(({ ephemerals }) =>
        ephemerals.includes(MASTER_PATH),
      );
      const before = workers.find(({ sessionId }) => hex(sessionId) === expiry?.sessionId);
      if (expiry === undefined || before === undefined) return { missing: 'masterExpiry' };
      const after = await currentMaster();
      if (after === undefined || after === before) return { missing: 'nextMaster' };
      const sessions = { expiredSession: hex(before.sessionId), session: hex(after.sessionId) };
      return {
        findings: { before: before.name, after: after.name, timeoutMs: expiry.timeoutMs, ...sessions },
      };
    },
  };
};

async function startWorker(cluster: LabCluster, name: string): Promise<Worker> {
  const { env, kill } = cluster.spawn(name);
  const connectString = cluster.nodes.blueprint.zookeeperConnect;
  const client = await ZooKeeperClient.connect(env, { connectString, sessionTimeoutMs: SESSION_TIMEOUT_MS });
  contend(client, name).catch((error: unknown) =>
    env.log.warn("the lesson's worker has stopped", { reason: errorMessage(error) }),
  );
  return { name, sessionId: client.sessionId, kill };
}

/** Tries to create the master's znode, and tries again whenever it changes. Resolves once this worker has. */
async function contend(client: ZooKeeperClient, name: string): Promise<void> {
  for (;;) {
    try {
      await client.create(MASTER_PATH, name, { mode: 'ephemeral' });
      return;
    } catch (error) {
      if (!isZooKeeperError(error, 'NODEEXISTS') && !isRetriable(error)) throw error;
    }
    await client.connected();
    await new Promise<void>((resolve, reject) => {
      client
        .exists(MASTER_PATH, () => resolve())
        .then(
          (stat) => stat === null && resolve(),
          (error: unknown) => (isRetriable(error) ? resolve() : reject(error)),
        );
    });
  }
}

function isRetriable(error: unknown): boolean {
  return error instanceof ZooKeeperError && error.retriable;
}
