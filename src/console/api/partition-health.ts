import { problemOf } from '../../clients/kafka/admin/partition-problem.ts';
import type { BrokerState, PicturePartition, PictureReplica } from './picture.ts';
import type { Trouble } from './topics.ts';

/** The worst first. */
export const TROUBLES: readonly Trouble[] = [
  'offline',
  'leader-unreachable',
  'under-min-isr',
  'under-replicated',
  'follower-unreachable',
];

/**
 * Lists a partition's problems. The metadata keeps a dead broker as leader and in the ISR until its session
 * expires, so `isUnreachable` adds what the console has observed.
 */
export function troublesOf(
  partition: Parameters<typeof problemOf>[0],
  minIsr: number,
  isUnreachable: (broker: number) => boolean,
): Trouble[] {
  const { leader, isr } = partition;
  const troubles: Trouble[] = problemOf(partition, minIsr);
  if (leader < 0) return troubles;
  if (isUnreachable(leader)) troubles.push('leader-unreachable');
  else if (isr.some(isUnreachable)) troubles.push('follower-unreachable');
  return troubles;
}

export function worstOf(troubles: readonly Trouble[]): Trouble | undefined {
  return TROUBLES.find((trouble) => troubles.includes(trouble));
}

/** Counts each problem that occurs, the worst first. */
export function countTroubles(troubles: readonly (Trouble | undefined)[]): (readonly [Trouble, number])[] {
  return TROUBLES.map(
    (trouble) => [trouble, troubles.filter((each) => each === trouble).length] as const,
  ).filter(([, count]) => count > 0);
}

export type ReplicaState = 'leader' | 'in-sync' | 'out-of-sync' | 'unreachable' | 'offline';

export function replicaStateOf(
  { leader, isr }: Pick<PicturePartition, 'leader' | 'isr'>,
  { broker, fault }: Omit<PictureReplica, 'end'>,
  brokerState: BrokerState = 'offline',
): ReplicaState {
  if (brokerState !== 'up') return brokerState;
  if (fault !== undefined) return fault;
  if (broker === leader) return 'leader';
  return isr.includes(broker) ? 'in-sync' : 'out-of-sync';
}
