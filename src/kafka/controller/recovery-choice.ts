import { continuesLog, furthestReplica, isAhead, type ReplicaEnd } from '../../wire/kafka/replica-ends.ts';
import type { LogCondition } from './controller-context.ts';

/** What the controller knows about one assigned replica. */
export interface ReplicaReport {
  readonly brokerId: number;
  readonly isOnline: boolean;
  /** Undefined outside the ISR. */
  readonly condition: LogCondition | undefined;
  /** Undefined if the replica has not reported it. */
  readonly end: ReplicaEnd | undefined;
  /** It has waited for the other replicas as long as the configuration allows. */
  readonly hasWaited: boolean;
}

/** `allowed` by the topic's configuration, or `requested` by an operator. */
export type UncleanElection = 'forbidden' | 'allowed' | 'requested';

type Reported = ReplicaReport & ReplicaEnd;

/**
 * Chooses the leader of a partition that has no online ISR member with a complete log. Returns undefined if the
 * partition must wait. `replicas` are in the order of the assignment, which decides between equal logs.
 */
export function chooseLeader(
  replicas: readonly ReplicaReport[],
  unclean: UncleanElection,
): number | undefined {
  const online = replicas.filter(({ isOnline }) => isOnline);
  const restarted = online.find(({ condition }) => condition === 'restarted');
  if (restarted !== undefined) return restarted.brokerId;

  const reported = withEnds(online);
  const hasAllReports = reported.length === replicas.length;
  const inDoubt = online.filter(({ condition }) => condition === 'in-doubt');
  if (inDoubt.length > 0) {
    if (!hasAllReports && unclean === 'forbidden' && !inDoubt.some(({ hasWaited }) => hasWaited))
      return undefined;
    const best = furthestReplica(withEnds(inDoubt));
    if (best === undefined) return inDoubt[0]?.brokerId;
    // A later epoch is not enough to replace an ISR member: a leader can commit records of an earlier epoch
    // that the leader between the two never had.
    return (furthestReplica(reported.filter((other) => continuesLog(other, best))) ?? best).brokerId;
  }

  if (unclean === 'forbidden') {
    // If another replica has more, only an operator knows whether the lost disk, which may have more still,
    // will come back.
    const best = furthestReplica(reported.filter(isLost));
    const isHarmless = best !== undefined && hasAllReports && !reported.some((other) => isAhead(other, best));
    return isHarmless ? best.brokerId : undefined;
  }
  const best = withMostData(online.toSorted((a, b) => Number(isLost(a)) - Number(isLost(b))));
  if (best === undefined) return undefined;
  const waits = isLost(best) && unclean === 'allowed' && !hasAllReports && !best.hasWaited;
  return waits ? undefined : best.brokerId;
}

function isLost({ condition }: ReplicaReport): boolean {
  return condition === 'lost';
}

function withEnds(replicas: readonly ReplicaReport[]): Reported[] {
  return replicas.flatMap((replica) => (replica.end === undefined ? [] : { ...replica, ...replica.end }));
}

/**
 * A replica that has not reported ranks below those with data, and above those known to be empty. Apache's
 * controller (3.9) takes the first one, even if its log is empty.
 */
function withMostData(online: readonly ReplicaReport[]): ReplicaReport | undefined {
  const furthest = furthestReplica(withEnds(online));
  if (furthest !== undefined && furthest.endOffset > 0) return furthest;
  return online.find((replica) => replica.end === undefined && !isLost(replica)) ?? online[0];
}
