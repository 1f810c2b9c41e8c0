import { partitionKey } from '../../../clients/kafka/admin/item-results.ts';
import { bytesToCopy } from '../../../clients/kafka/maintenance/job-run.ts';
import {
  type Layout,
  type PartitionLayout,
  partitionsOfTopics,
} from '../../../clients/kafka/maintenance/layout.ts';
import { type Job, type Plan, planJob } from '../../../clients/kafka/maintenance/plan.ts';
import { readLayout, readStoredReplicas } from '../../../clients/kafka/maintenance/read-layout.ts';
import { PAGE_ROWS } from '../../api/lists.ts';
import type { PlannedChange, RebalanceKind, RebalancePreview } from '../../api/rebalance.ts';
import { ConsoleError } from '../common/console-error.ts';
import type { AreaDependencies } from '../common/handlers.ts';
import { FIGURES_WITHIN_MS } from './topics-facts.ts';

export interface Scope {
  readonly kind: RebalanceKind;
  readonly topic?: string | undefined;
}

/** The state of the cluster that a plan is based on. */
export interface Basis {
  readonly job: Job;
  readonly layout: Layout;
  /** The partitions in the scope. */
  readonly partitions: readonly PartitionLayout[];
  readonly unreachable: readonly number[];
}

export async function readBasis(
  { clusters }: AreaDependencies,
  { kind, topic }: Scope,
  signal: AbortSignal,
): Promise<Basis> {
  const admin = clusters.admin();
  const { brokers } = await admin.describeCluster({ signal });
  const unreachable = await clusters.monitor().unreachable(
    brokers.map(({ id }) => id),
    FIGURES_WITHIN_MS,
  );
  if (kind === 'partitions' && unreachable.length > 0)
    throw new ConsoleError(
      'BROKER_NOT_AVAILABLE',
      `broker ${unreachable[0]} is not responding: bring it back first`,
      409,
    );
  const layout = await readLayout(admin, { signal });
  if (layout.ongoing.length > 0) {
    const text = `${layout.ongoing.length} reassignments are in progress: wait until they are complete`;
    throw new ConsoleError('REASSIGNMENT_IN_PROGRESS', text, 409);
  }
  const topics = topic === undefined ? undefined : [topic];
  const partitions = topics === undefined ? layout.partitions : partitionsOfTopics(layout, topics);
  return { job: { kind: 'rebalance', topics }, layout, partitions, unreachable };
}

/** Equal for two states of the cluster if they lead to the same plan. */
export function fingerprintOf({ layout, partitions, unreachable }: Basis): string {
  return JSON.stringify([
    [...layout.racks].sort(([a], [b]) => a - b),
    unreachable.toSorted(),
    partitions.map(({ topic, partition, replicas, leader, isr }) => [
      topic,
      partition,
      replicas,
      leader,
      isr.toSorted(),
    ]),
  ]);
}

export async function planOf(
  { env }: AreaDependencies,
  kind: RebalanceKind,
  basis: Basis,
  signal: AbortSignal,
): Promise<Plan> {
  const { job, layout, partitions, unreachable } = basis;
  if (kind === 'partitions') return planJob(env.timers, layout, job, signal);
  const elections = partitions
    .filter(({ replicas: [preferred = -1], leader, isr }) => {
      const isEligible =
        isr.includes(preferred) && layout.racks.has(preferred) && !unreachable.includes(preferred);
      return leader !== preferred && isEligible;
    })
    .map(({ topic, partition }) => ({ topic, partition }));
  return { moves: [], elections, blocked: [] };
}

export async function previewOf(
  { clusters }: AreaDependencies,
  { layout, partitions }: Basis,
  { moves, elections }: Plan,
  signal: AbortSignal,
): Promise<Omit<RebalancePreview, 'id'>> {
  const ids = [...layout.racks.keys()].sort((a, b) => a - b);
  const stored = await readStoredReplicas(clusters.admin(), moves.length === 0 ? [] : ids, { signal });
  const moved = new Map(moves.map((move) => [partitionKey(move), move]));
  const elected = new Set(elections.map(partitionKey));
  const all = partitions.map(({ topic, partition, replicas, leader }): PlannedChange => {
    const key = partitionKey({ topic, partition });
    const move = moved.get(key);
    const after = move?.to ?? replicas;
    return {
      topic,
      partition,
      replicas: { before: replicas, after },
      leader: { before: leader, after: elected.has(key) ? (after[0] ?? leader) : leader },
      bytes: move === undefined ? 0 : bytesToCopy(move, stored),
    };
  });
  const changes = all.filter(
    (change) => moved.has(partitionKey(change)) || elected.has(partitionKey(change)),
  );
  const counts = (matches: (change: PlannedChange, when: 'before' | 'after') => boolean) => ({
    before: all.filter((change) => matches(change, 'before')).length,
    after: all.filter((change) => matches(change, 'after')).length,
  });
  return {
    moves: moves.length,
    elections: elections.length,
    bytes: stored.errors.length > 0 ? null : changes.reduce((sum, { bytes }) => sum + bytes, 0),
    changed: changes.length,
    changes: changes.slice(0, PAGE_ROWS),
    skipped: all.filter(({ leader, replicas }) => leader.after !== replicas.after[0]).length,
    brokers: ids.map((id) => ({
      id,
      replicas: counts(({ replicas }, when) => replicas[when].includes(id)),
      leaders: counts(({ leader }, when) => leader[when] === id),
    })),
  };
}
