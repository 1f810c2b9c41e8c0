import { unlessMalformed } from '../../base/malformed-error.ts';
import type { EpochEstimates } from '../../wire/kafka/replica-ends.ts';
import type { LeaderAndIsr } from '../metadata/model.ts';
import type { PartitionContext } from './controller-context.ts';
import { inSlices } from './in-slices.ts';
import type { OfflineStrategy } from './leader-election.ts';
import type { MachineDependencies } from './machine-dependencies.ts';
import type { BrokerReplicaEnd } from './ports.ts';
import { chooseLeader, type ReplicaReport, type UncleanElection } from './recovery-choice.ts';

/** How long the controller waits for running replicas to report the ends of their logs. */
const REPORT_TIMEOUT_MS = 5_000;

export interface RecoveredLeader {
  readonly brokerId: number;
  /** The other replicas whose logs were not compared with the leader's. They may have more records. */
  readonly unreported: readonly number[];
}

/** Asks the online replicas where their logs end. */
export async function askForEnds(
  { context, replicaEnds }: MachineDependencies,
  partitions: readonly PartitionContext[],
  estimates: EpochEstimates,
): Promise<Map<PartitionContext, readonly BrokerReplicaEnd[]>> {
  if (partitions.length === 0) return new Map();
  const queries = partitions.map((each) => ({
    topic: each.topic.name,
    partition: each.partition,
    brokerIds: context.onlineReplicas(each),
  }));
  const ends = await replicaEnds.of(queries, REPORT_TIMEOUT_MS, estimates);
  return new Map(partitions.map((partition, index) => [partition, ends[index] ?? []]));
}

/** Applies {@link chooseLeader} to the partitions that need it. `states` are theirs in ZooKeeper. */
export async function recoverLeaders(
  deps: MachineDependencies,
  partitions: readonly PartitionContext[],
  states: readonly (LeaderAndIsr | null)[],
  strategy: OfflineStrategy,
): Promise<Map<PartitionContext, RecoveredLeader>> {
  const { context, clock, recoveryWaitMs } = deps;
  const cases: { partition: PartitionContext; isr: readonly number[]; unclean: UncleanElection }[] = [];
  const policies = new Map<string, UncleanElection>();
  await inSlices(deps, partitions, async (partition, index) => {
    const isr = states[index]?.isr;
    const online = context.onlineReplicas(partition);
    if (isr === undefined || online.length === 0) return;
    if (online.some((id) => isr.includes(id) && context.mayLead(id, partition))) return;
    const { name } = partition.topic;
    const unclean = strategy.allowUnclean
      ? 'requested'
      : (policies.get(name) ?? (await policyOf(deps, name)));
    policies.set(name, unclean);
    cases.push({ partition, isr, unclean });
  });
  // An unclean election is immediate. For the others, `Recovery` asks without holding up the event queue.
  const contested = cases
    .filter(
      ({ partition, unclean }) => unclean !== 'forbidden' && context.onlineReplicas(partition).length > 1,
    )
    .map(({ partition }) => partition);
  const ends = strategy.ends ?? (await askForEnds(deps, contested, 'all'));
  const leaders = new Map<PartitionContext, RecoveredLeader>();
  await inSlices(deps, cases, ({ partition, isr, unclean }) => {
    const reports = partition.assignment.replicas.map((brokerId): ReplicaReport => {
      const found = context.unverified.get(partition)?.get(brokerId);
      return {
        brokerId,
        isOnline: context.isOnline(brokerId, partition),
        condition: isr.includes(brokerId) ? (found?.condition ?? 'complete') : undefined,
        end: ends.get(partition)?.find((end) => end.brokerId === brokerId),
        hasWaited:
          found !== undefined &&
          ends.has(partition) &&
          clock.monotonicMs() >= found.sinceMs + recoveryWaitMs(),
      };
    });
    const brokerId = chooseLeader(reports, unclean);
    if (brokerId === undefined) return;
    const needsNoReports = reports.some(
      (each) => each.brokerId === brokerId && each.condition === 'restarted',
    );
    const silent = reports.filter((each) => each.end === undefined && each.brokerId !== brokerId);
    leaders.set(partition, {
      brokerId,
      unreported: needsNoReports ? [] : silent.map((each) => each.brokerId),
    });
  });
  return leaders;
}

async function policyOf(deps: MachineDependencies, topic: string): Promise<UncleanElection> {
  const config = await unlessMalformed(deps.configs.get('topics', topic));
  // A malformed config may have forbidden unclean election, and must not block other elections.
  if (config === null) return 'forbidden';
  const set = config.get('unclean.leader.election.enable');
  const isAllowed = set === undefined ? deps.uncleanElectionDefault() : set.trim().toLowerCase() === 'true';
  return isAllowed ? 'allowed' : 'forbidden';
}
