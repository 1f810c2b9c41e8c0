/** The classic examples with five voting servers. */

import { errorMessage } from '../../base/error-message.ts';
import { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import type { CommittedWrite } from '../../console/api/lessons.ts';
import type { Env } from '../../env/env.ts';
import { counterOf } from '../../wire/zookeeper/zxid.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import { LONG_SESSION_MS } from '../cluster/layout.ts';
import { startInOrder, waitUntil } from './clients.ts';
import { electionsIn } from './election.ts';
import { eventsOf, type Lesson } from './lesson.ts';
import { availableVoters, NOTES_PATH, WRITER } from './znode-writes.ts';

const QUORUM = 3;
const FIRST_SERVERS = [1, 2, 3];
const LATE_SERVERS = [4, 5];
const FIRST_LEADER = 3;
/** The counter of the last zxid that all five servers get. */
const SHARED_WRITES = 7;

/** The servers start in order, and number 3 wins. */
export const fiveServers: Lesson<'fiveServers'> = async (cluster) => {
  cluster.show({ topics: [], panels: ['rules', 'votes'] });
  return {
    actions: {
      async startNext() {
        const next = cluster
          .state()
          .servers.find(({ role, state }) => role === 'zookeeper' && state === 'down');
        if (next !== undefined) cluster.control(next, 'restart');
        return { action: 'startNext', server: next?.id ?? null };
      },
    },
    async check() {
      const [election] = electionsIn(cluster.events());
      if (election === undefined) return { missing: 'threeServers' };
      if (election.leader !== FIRST_LEADER) return { missing: 'startOrder' };
      const joined = eventsOf(cluster, 'role-changed').filter(({ leader }) => leader === FIRST_LEADER);
      if (!LATE_SERVERS.every((id) => joined.some(({ server }) => server.id === id)))
        return { missing: 'lateServers' };
      return { findings: { election } };
    },
  };
};

/** With the zxids 8, 8, 8, 7 and 7, servers 3 and 5 fail, and number 2 wins. */
export const fiveZxids: Lesson<'fiveZxids'> = async (cluster) => {
  const { nodes } = cluster;
  cluster.show({ topics: [], panels: ['writes', 'votes'] });
  const { client } = await startWithWriter(cluster);
  const writesOn = (id: number): number => counterOf(nodes.zookeeper(id)?.tree.lastProcessedZxid ?? 0);
  const writeTo = async (ids: readonly number[]): Promise<void> => {
    await client.create(`${NOTES_PATH}/note-${writesOn(FIRST_LEADER) + 1}`);
    await waitUntil(cluster, () => ids.every((id) => writesOn(id) === writesOn(FIRST_LEADER)));
  };
  while (writesOn(FIRST_LEADER) < SHARED_WRITES) await writeTo(cluster.voters);
  for (const id of LATE_SERVERS) cluster.isolate({ role: 'zookeeper', id });
  await writeTo(FIRST_SERVERS);
  return {
    async check() {
      const [, election] = electionsIn(cluster.events());
      if (election === undefined) {
        const isRunning = [FIRST_LEADER, 5].some((id) => nodes.zookeeper(id) !== undefined);
        return { missing: isRunning ? 'twoFailures' : 'thirdVote' };
      }
      const hasBeatenHigherId = election.candidates.some(({ id }) => LATE_SERVERS.includes(id));
      return election.leader === 2 && hasBeatenHigherId
        ? { findings: { election } }
        : { missing: 'olderZxid' };
    },
  };
};

/** A proposal is committed with its third acknowledgment, however long that takes. */
export const write: Lesson<'write'> = async (cluster) => {
  cluster.show({ topics: [], znodes: [NOTES_PATH], panels: ['broadcast', 'writes', 'znodes'] });
  const { client, env } = await startWithWriter(cluster);
  const { sessionId } = client;
  const writes: CommittedWrite[] = [];
  let sent = 0;
  const waiting = new Set<{ fewestVoters: number }>();
  cluster.onControl = () => {
    for (const each of waiting) each.fewestVoters = Math.min(each.fewestVoters, availableVoters(cluster));
  };
  const send = async (path: string): Promise<void> => {
    const [votersAtSend, sentMs] = [availableVoters(cluster), env.clock.monotonicMs()];
    const meanwhile = { fewestVoters: votersAtSend };
    waiting.add(meanwhile);
    cluster.pictures.sessions.setFailure(sessionId, null);
    try {
      await client.create(path);
      const waitedMs = Math.round(env.clock.monotonicMs() - sentMs);
      writes.push({ path, votersAtSend, ...meanwhile, votersAtReply: availableVoters(cluster), waitedMs });
    } catch (error) {
      cluster.pictures.sessions.setFailure(sessionId, `${path}: ${errorMessage(error)}`);
    } finally {
      waiting.delete(meanwhile);
    }
  };
  return {
    actions: {
      async sendWrite() {
        const path = `${NOTES_PATH}/note-${++sent}`;
        void send(path);
        return { action: 'sendWrite', path };
      },
    },
    async check() {
      if (!writes.some(hadExactlyQuorum)) return { missing: 'writeWithThree' };
      if (writes.some(({ votersAtSend }) => votersAtSend < QUORUM)) return { findings: { writes } };
      return { missing: waiting.size > 0 ? 'thirdAck' : 'waitingWrite' };
    },
  };
};

function hadExactlyQuorum({ votersAtSend, fewestVoters, votersAtReply }: CommittedWrite): boolean {
  return [votersAtSend, fewestVoters, votersAtReply].every((voters) => voters === QUORUM);
}

/** Server 3 leads. The client keeps one session on server 1, because each new session would be a write too. */
async function startWithWriter(cluster: LabCluster): Promise<{ client: ZooKeeperClient; env: Env }> {
  await startInOrder(cluster, FIRST_SERVERS, LATE_SERVERS);
  const { env } = cluster.spawn(WRITER);
  const connectString = cluster.nodes.blueprint.addressOf({ role: 'zookeeper', id: 1 });
  const client = await ZooKeeperClient.connect(env, { connectString, sessionTimeoutMs: LONG_SESSION_MS });
  await client.create(NOTES_PATH);
  return { client, env };
}
