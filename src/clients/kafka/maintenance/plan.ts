import type { Steps } from '../../../base/steps.ts';
import { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Timers } from '../../../env/timers.ts';
import { partitionKey } from '../admin/item-results.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import { invalidArgument, invalidState } from '../common/kafka-error.ts';
import { balanceLeaders, balanceReplicas, spreadOverRacks } from './balance.ts';
import { checkBrokersExist, isSameOrder, type Layout, type Move, partitionsOfTopics } from './layout.ts';
import { type Assignment, lowest, Placement } from './placement.ts';

interface Drain {
  readonly kind: 'drain';
  readonly brokers: readonly number[];
}

interface Rebalance {
  readonly kind: 'rebalance';
  /** Default: all. */
  readonly topics?: readonly string[] | undefined;
  readonly leadersOnly?: boolean | undefined;
}

interface SetReplicationFactor {
  readonly kind: 'set-replication-factor';
  readonly topics: readonly string[];
  readonly factor: number;
}

export type Job = (Drain | Rebalance | SetReplicationFactor) & {
  /** Brokers that receive no replicas and no leaderships. */
  readonly excluded?: readonly number[] | undefined;
};

export interface BlockedPartition extends TopicPartition {
  readonly reason: string;
}

export interface Plan {
  readonly moves: readonly Move[];
  /** Partitions whose leader is not the preferred leader of the result. */
  readonly elections: readonly TopicPartition[];
  /** Partitions that need a move that could not complete now. */
  readonly blocked: readonly BlockedPartition[];
}

/**
 * Plans a job, starting from the targets of the reassignments in progress. Planning the same job on its
 * result gives no moves, so a job can be repeated. Rejects if the job is impossible. It yields to the event
 * loop, because rebalancing 10,000 partitions takes seconds, and a broker may run in the same process.
 */
export async function planJob(
  timers: Pick<Timers, 'soon'>,
  layout: Layout,
  job: Job,
  signal: AbortSignal,
): Promise<Plan> {
  const plan = await new TimeSlicer(timers).run(planSteps(layout, job), () => !signal.aborted);
  if (plan === undefined) throw signal.reason;
  return plan;
}

function* planSteps(layout: Layout, job: Job): Steps<Plan> {
  const excluded = job.excluded ?? [];
  checkBrokersExist(layout, excluded);
  const moves: Move[] = [];
  const elections: TopicPartition[] = [];
  const blocked: BlockedPartition[] = [];
  for (const { current, replicas: to } of (yield* place(layout, job, excluded)).assignments) {
    const { topic, partition, replicas: from, leader } = current;
    if (!isSameOrder(from, to)) {
      const offline = to.find((id) => !layout.racks.has(id));
      if (leader < 0) blocked.push({ topic, partition, reason: 'it has no leader to copy from' });
      else if (offline === undefined) moves.push({ topic, partition, from, to });
      else blocked.push({ topic, partition, reason: `its replica on broker ${offline} is offline` });
    }
    const isElected = job.kind === 'rebalance' && leader >= 0 && leader !== to[0];
    if (isElected && !excluded.some((id) => id === to[0])) elections.push({ topic, partition });
  }
  return { moves, elections, blocked };
}

function* place(layout: Layout, job: Job, excluded: readonly number[]): Steps<Placement> {
  switch (job.kind) {
    case 'drain':
      return drain(layout, job, excluded);
    case 'rebalance':
      return yield* rebalance(layout, job, excluded);
    case 'set-replication-factor':
      return setReplicationFactor(layout, job, excluded);
  }
}

function drain(layout: Layout, { brokers }: Drain, excluded: readonly number[]): Placement {
  const placement = new Placement(layout.racks, layout.partitions, [...brokers, ...excluded]);
  for (const assignment of placement.assignments) {
    const { topic, replicas } = assignment.current;
    for (const from of replicas.filter((id) => brokers.includes(id))) {
      const to = placement.destination(assignment, from);
      if (to === undefined) {
        throw invalidState(
          `topic ${topic} has ${replicas.length} replicas, and no other broker can take the one on broker ${from}: ` +
            'add a broker, or lower the replication factor',
        );
      }
      placement.replace(assignment, from, to);
    }
  }
  return placement;
}

function* rebalance(
  layout: Layout,
  { topics, leadersOnly }: Rebalance,
  excluded: readonly number[],
): Steps<Placement> {
  const partitions = topics === undefined ? layout.partitions : partitionsOfTopics(layout, topics);
  for (const partition of partitions) {
    const offline = partition.replicas.find((id) => !layout.racks.has(id));
    if (offline !== undefined) {
      throw invalidState(`broker ${offline} has replicas and is offline: start it, or drain it first`);
    }
    if (partition.leader < 0) {
      throw invalidState(`partition ${partitionKey(partition)} has no leader: bring it online first`);
    }
  }
  const placement = new Placement(layout.racks, partitions, excluded);
  if (leadersOnly !== true) {
    yield* spreadOverRacks(placement);
    yield* balanceReplicas(placement);
  }
  yield* balanceLeaders(placement);
  return placement;
}

function setReplicationFactor(
  layout: Layout,
  { topics, factor }: SetReplicationFactor,
  excluded: readonly number[],
): Placement {
  const selected = new Set(partitionsOfTopics(layout, topics));
  const placement = new Placement(layout.racks, layout.partitions, excluded);
  for (const assignment of placement.assignments.filter(({ current }) => selected.has(current))) {
    const { topic, minIsr, replicas } = assignment.current;
    if (factor < replicas.length && factor < minIsr) {
      throw invalidArgument(
        `topic ${topic} has min.insync.replicas=${minIsr}, so a replication factor of ${factor} would leave ` +
          'writes with acks=all fewer copies than that: lower that setting first',
      );
    }
    while (assignment.replicas.length > factor) {
      const surplus = surplusReplica(layout, placement, assignment);
      placement.assign(
        assignment,
        assignment.replicas.filter((id) => id !== surplus),
      );
    }
    while (assignment.replicas.length < factor) {
      const to = placement.destination(assignment);
      if (to === undefined) {
        throw invalidArgument(
          `topic ${topic} cannot have ${factor} replicas on ${assignment.replicas.length} brokers: add brokers`,
        );
      }
      placement.assign(assignment, [...assignment.replicas, to]);
    }
  }
  return placement;
}

/** The replica to remove. In-sync replicas are kept first, then the spread over racks, then the leader. */
function surplusReplica(
  layout: Layout,
  placement: Placement,
  { current, replicas }: Assignment,
): number | undefined {
  return lowest(replicas, (id) => [
    Number(layout.racks.has(id)),
    Number(current.isr.includes(id)),
    -placement.inRackOf(id, replicas),
    Number(id === current.leader),
    Number(id === replicas[0]),
    -placement.hostedBy(id).all.size,
  ]);
}
