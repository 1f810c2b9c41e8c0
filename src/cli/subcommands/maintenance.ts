/** The subcommands that move replicas. */
import { sizeText } from '../../base/size.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { bytesToCopy, type JobProgress, JobRun } from '../../clients/kafka/maintenance/job-run.ts';
import {
  addedBy,
  type Layout,
  type Move,
  unknownBrokerText,
} from '../../clients/kafka/maintenance/layout.ts';
import { type Job, type Plan, planJob } from '../../clients/kafka/maintenance/plan.ts';
import { readLayout, readStoredReplicas } from '../../clients/kafka/maintenance/read-layout.ts';
import { type ConnectionFlags, connectAdmin } from './connection.ts';
import { brokerIdOf, warnOfHiddenTopics } from './maintenance-checks.ts';
import type { Output } from './output.ts';
import { EXIT, type SubcommandContext } from './subcommand.ts';

interface MoveFlags extends ConnectionFlags {
  readonly dryRun?: boolean;
  readonly throttle?: number;
  readonly concurrency: number;
  readonly exclude?: readonly number[];
}

interface RebalanceFlags extends MoveFlags {
  readonly topic?: readonly string[];
  readonly leadersOnly?: boolean;
}

interface FactorFlags extends MoveFlags {
  readonly replicationFactor: number;
}

export async function drain(context: SubcommandContext<MoveFlags>): Promise<number> {
  return runJob(context, {
    kind: 'drain',
    brokers: context.args.map(brokerIdOf),
    excluded: context.flags.exclude,
  });
}

export function rebalance(context: SubcommandContext<RebalanceFlags>): Promise<number> {
  const { topic: topics, leadersOnly, exclude: excluded } = context.flags;
  return runJob(context, { kind: 'rebalance', topics, leadersOnly, excluded });
}

export function setReplicationFactor(context: SubcommandContext<FactorFlags>): Promise<number> {
  const { replicationFactor: factor, exclude: excluded } = context.flags;
  return runJob(context, { kind: 'set-replication-factor', topics: context.args, factor, excluded });
}

async function runJob(context: SubcommandContext<MoveFlags>, job: Job): Promise<number> {
  try {
    return await planAndExecute(context, job);
  } catch (error) {
    if (!context.signal.aborted) throw error;
    context.output.error(
      'INTERRUPTED',
      'interrupted: completed moves stay, so repeat the command to continue',
    );
    return EXIT.failed;
  }
}

async function planAndExecute(context: SubcommandContext<MoveFlags>, job: Job): Promise<number> {
  const { env, flags, output, signal } = context;
  await using admin = connectAdmin(context);
  const layout = await readLayout(admin, { signal });
  const plan = await planJob(env.timers, layout, job, signal);
  const stored = await readStoredReplicas(admin, [...layout.racks.keys()], { signal });
  for (const { message } of stored.errors) output.warn(`the sizes are incomplete: ${message}`);
  warnOfHiddenTopics(
    output,
    stored,
    layout.partitions.map(({ topic }) => topic),
  );
  warnOfMissingRacks(output, layout);
  // Not an error, because the drain of an offline broker must be repeatable.
  const unknown = job.kind === 'drain' ? unknownBrokerText(layout, job.brokers) : undefined;
  if (unknown !== undefined) output.warn(unknown);
  const moves = plan.moves.map((move) => ({ ...move, bytes: bytesToCopy(move, stored) }));
  const brokers = brokerLoads(layout, plan);
  const dryRun = flags.dryRun === true;
  if (!output.json) printPlan(output, plan, moves, brokers);
  if (layout.ongoing.length > 0) {
    output.remark(`reassignments already in progress, which must complete too: ${layout.ongoing.length}`);
  }
  if (!dryRun) {
    await new JobRun(env, admin, {
      signal,
      throttleBytesPerSecond: flags.throttle,
      concurrency: flags.concurrency,
      onProgress: (progress) => printProgress(output, progress),
      onWarning: (text) => output.warn(text),
    }).execute(job, layout, plan);
  }
  const { elections, blocked } = plan;
  const ok = blocked.length === 0;
  output.result({ ok, dryRun, moves, elections, blocked, brokers, ongoing: layout.ongoing }, () => {
    for (const partition of blocked) {
      output.error('BLOCKED', `${partitionKey(partition)} cannot be moved: ${partition.reason}`);
    }
    if (dryRun) output.line('Dry run: nothing was changed.');
    else if (ok) output.line('Done.');
  });
  return ok ? EXIT.ok : EXIT.failed;
}

function warnOfMissingRacks(output: Output, { racks }: Layout): void {
  const without = [...racks].flatMap(([id, rack]) => (rack === null ? [id] : []));
  if (without.length === 0 || without.length === racks.size) return;
  output.warn(`brokers without broker.rack count as separate racks: ${without.join(', ')}`);
}

interface BrokerLoad {
  readonly id: number;
  readonly rack: string | null;
  readonly replicas: { readonly before: number; readonly after: number };
  readonly preferredLeaders: { readonly before: number; readonly after: number };
}

function brokerLoads({ racks, partitions }: Layout, { moves }: Plan): BrokerLoad[] {
  const targets = new Map(moves.map((move) => [partitionKey(move), move.to]));
  const before = partitions.map(({ replicas }) => replicas);
  const after = partitions.map((state) => targets.get(partitionKey(state)) ?? state.replicas);
  const counts = (matches: (replicas: readonly number[]) => boolean): BrokerLoad['replicas'] => ({
    before: before.filter(matches).length,
    after: after.filter(matches).length,
  });
  return [...new Set([...racks.keys(), ...before.flat()])]
    .sort((left, right) => left - right)
    .map((id) => ({
      id,
      rack: racks.get(id) ?? null,
      replicas: counts((replicas) => replicas.includes(id)),
      preferredLeaders: counts((replicas) => replicas[0] === id),
    }));
}

function printPlan(
  output: Output,
  { elections }: Plan,
  moves: readonly (Move & { readonly bytes: number })[],
  brokers: readonly BrokerLoad[],
): void {
  if (moves.length > 0) {
    output.table(
      ['PARTITION', 'FROM', 'TO', 'COPIES'],
      moves.map((move) => [partitionKey(move), move.from.join(','), move.to.join(','), sizeText(move.bytes)]),
    );
    output.line();
  }
  const change = ({ before, after }: BrokerLoad['replicas']): string =>
    before === after ? `${before}` : `${before} -> ${after}`;
  output.table(
    ['BROKER', 'RACK', 'REPLICAS', 'PREFERRED LEADERS'],
    brokers.map(({ id, rack, replicas, preferredLeaders }) => [
      id,
      rack,
      change(replicas),
      change(preferredLeaders),
    ]),
  );
  const size = sizeText(moves.reduce((sum, { bytes }) => sum + bytes, 0));
  const copies = `${moves.flatMap(addedBy).length} (${size})`;
  output.line(
    `\nPartitions to change: ${moves.length}. Replicas to copy: ${copies}. Leaders to elect: ${elections.length}.`,
  );
}

function printProgress(output: Output, progress: JobProgress): void {
  const { completedMoves, totalMoves, remainingBytesInFlight, offlineBrokers } = progress;
  const left = sizeText(remainingBytesInFlight);
  output.remark(`${completedMoves} of ${totalMoves} partitions done, ${left} left in the current moves`);
  if (offlineBrokers.length === 0) return;
  output.warn(
    `moves are waiting for offline brokers (${offlineBrokers.join(', ')}): start them, ` +
      'or cancel the moves with kafka-reassign-partitions.sh --cancel',
  );
}
