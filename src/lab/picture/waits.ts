/** Finds out why ZooKeeper, a partition or a group makes no progress. */
import type { LabServer } from '../../console/api/lab.ts';
import { quorumOf } from '../../console/api/lab-display.ts';
import type { LabBroker, LabKeeper, LabPartition, LabWait } from '../../console/api/lab-picture.ts';
import type { GroupShard } from '../../kafka/coordinator/group/group-shard.ts';
import type { Leadership } from '../../kafka/replica/partition/leadership.ts';
import type { Nodes } from '../../testkit/common/nodes.ts';

/** Twice the default `heartbeat.interval.ms`. */
const MAX_HEARTBEAT_GAP_MS = 6000;

export interface WaitSources {
  readonly nodes: Nodes;
  readonly brokers: readonly LabBroker[];
  readonly ensembleWaits: readonly LabWait[];
  /** Whether a sample consumer had this name, and its process has ended. */
  hasEnded(clientId: string): boolean;
}

type PartitionState = Pick<LabPartition, 'topic' | 'partition' | 'leader' | 'isr'>;

function servesClients({ state, isPaused }: LabServer): boolean {
  return (state === 'running' || state === 'stopping') && !isPaused;
}

function reachesServers({ state, isPaused, isIsolated }: LabServer): boolean {
  return state !== 'down' && !isPaused && !isIsolated;
}

export function waitsOfEnsemble(keepers: readonly LabKeeper[], leaderId: number | undefined): LabWait[] {
  const voters = keepers.filter(({ isVoter }) => isVoter);
  const [available, required] = [voters.filter(reachesServers).length, quorumOf(voters.length)];
  if (available < required) return [{ cause: 'noQuorum', available, required }];
  const leader = voters.find(({ id }) => id === leaderId);
  if (leader === undefined) return [{ cause: 'election' }];
  return reachesServers(leader) ? [] : [{ cause: 'syncLimit', server: leader.id }];
}

export function waitsOfPartition(sources: WaitSources, state: PartitionState): LabWait[] {
  const oldLeaders = sources.brokers
    .filter((broker) => broker.id !== state.leader && !reachesServers(broker))
    .filter(({ id }) => leadershipOn(sources, id, state) !== undefined)
    .map(({ id }): LabWait => ({ cause: 'oldLeader', broker: id }));
  return [...waitsOfLeader(sources, state), ...oldLeaders];
}

function leadershipOn(
  { nodes }: WaitSources,
  broker: number,
  { topic, partition }: PartitionState,
): Leadership | undefined {
  const replica = nodes.broker(broker)?.replicas?.replica(topic, partition);
  return replica !== undefined && 'leadership' in replica ? replica.leadership : undefined;
}

/** What keeps a leader or an ISR from being changed. */
function waitsOfController({ brokers, ensembleWaits }: WaitSources): readonly LabWait[] {
  if (ensembleWaits.length > 0) return ensembleWaits;
  const controller = brokers.find(({ isController }) => isController);
  return controller && servesClients(controller) && !controller.isIsolated ? [] : [{ cause: 'noController' }];
}

function waitsOfLeader(sources: WaitSources, state: PartitionState): LabWait[] {
  const leader = sources.brokers.find(({ id }) => id === state.leader);
  if (leader === undefined || !leader.isRegistered)
    return [{ cause: 'noLeader', isr: state.isr }, ...waitsOfController(sources)];
  if (!servesClients(leader))
    return [{ cause: 'leaderSession', broker: leader.id }, ...sources.ensembleWaits];
  const leadership = leadershipOn(sources, leader.id, state);
  if (leadership === undefined) return [...waitsOfController(sources)];
  if (leadership.isUnderMinIsr)
    return [
      {
        cause: 'minIsr',
        inSync: leadership.isr.size,
        required: leadership.effectiveMinIsr,
        replicas: leadership.replicationFactor,
      },
      ...waitsOfController(sources),
    ];
  const followers = sources.brokers.filter(
    ({ id }) => id !== leader.id && leadership.isrState.maximal.has(id),
  );
  if (leader.isIsolated && followers.length > 0)
    return [{ cause: 'leaderIsolated', broker: leader.id }, ...sources.ensembleWaits];
  const brokers = followers.filter((each) => !servesClients(each) || each.isIsolated).map(({ id }) => id);
  return brokers.length === 0 ? [] : [{ cause: 'followers', brokers }, ...waitsOfController(sources)];
}

/** Only the members of a classic group are named. */
export function waitsOfMembers(
  { hasEnded }: WaitSources,
  shard: GroupShard,
  id: string,
  nameOf: (member: { clientId: string; memberId: string }) => string,
): LabWait[] {
  const group = shard.find(id);
  // A member sends no heartbeats while the coordinator holds its request.
  const awaited = group?.members.filter((each) => !each.isAwaitingJoin && !each.isAwaitingSync) ?? [];
  const sessions = awaited.flatMap((member): LabWait[] => {
    const remainingMs = shard.msToExpiry(id, member.memberId);
    if (remainingMs === undefined) return [];
    const isSilent =
      hasEnded(member.clientId) || member.sessionTimeoutMs - remainingMs > MAX_HEARTBEAT_GAP_MS;
    return isSilent ? [{ cause: 'memberSession', member: nameOf(member), remainingMs }] : [];
  });
  if (!shard.rebalances.isOpen(id)) return sessions;
  return [
    { cause: 'rebalance', members: group?.is('PreparingRebalance') ? awaited.map(nameOf) : [] },
    ...sessions,
  ];
}
