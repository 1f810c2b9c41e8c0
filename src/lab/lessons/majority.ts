import { ZooKeeperError } from '../../clients/zookeeper/core/zookeeper-error.ts';
import type { ZnodeWrite } from '../../console/api/lessons.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { OBSERVER_ID } from '../cluster/layout.ts';
import { withZooKeeper } from './clients.ts';
import { currentTerm, type Lesson } from './lesson.ts';

const MAJORITY = 2;

export const majority: Lesson<'majority'> = async (cluster) => {
  await cluster.start();
  const writes: ZnodeWrite[] = [];
  let attempts = 0;
  return {
    actions: {
      async write() {
        const path = `/note-${++attempts}`;
        const error = await tryToCreate(cluster, path);
        const write = { path, voters: availableVoters(cluster), error };
        writes.push(write);
        return { action: 'write', ...write };
      },
    },
    async check() {
      if (!writes.some(({ voters, error }) => voters === MAJORITY && error === null))
        return { missing: 'writeWithTwo' };
      if (!writes.some(({ voters, error }) => voters < MAJORITY && error !== null))
        return { missing: 'failedWrite' };
      const term = currentTerm(cluster);
      if (term === undefined || availableVoters(cluster) < MAJORITY) return { missing: 'quorum' };
      const names = await withZooKeeper(cluster, (client) => client.getChildren('/'));
      const found = writes.map((write) => ({ ...write, exists: names.includes(write.path.slice(1)) }));
      return { findings: { writes: found, leader: term.server.id, epoch: term.epoch ?? 0 } };
    },
  };
};

/** Returns the code of the error, or null. */
async function tryToCreate(cluster: LabCluster, path: string): Promise<string | null> {
  try {
    await withZooKeeper(cluster, (client) => client.create(path));
    return null;
  } catch (error) {
    if (error instanceof ZooKeeperError) return error.code;
    throw error;
  }
}

function availableVoters(cluster: LabCluster): number {
  const voters = cluster.state().servers.filter(({ role, id }) => role === 'zookeeper' && id !== OBSERVER_ID);
  return voters.filter(({ state, isPaused, isIsolated }) => state === 'running' && !isPaused && !isIsolated)
    .length;
}
