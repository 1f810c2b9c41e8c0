import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import type { Admin } from '../admin/admin.ts';
import { partitionKey } from '../admin/item-results.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import { KafkaError } from '../common/kafka-error.ts';
import { checkBrokersExist, type Layout, type PartitionLayout } from './layout.ts';
import { readLayout } from './read-layout.ts';

const POLL_MS = 1000;
const RESPONSE_TIMEOUT_MS = 5000;

/** A partition that makes it unsafe to stop a broker. */
export interface StopObstacle extends TopicPartition {
  readonly reason: string;
  /** The partition has too few replicas, so waiting does not help. */
  readonly isPermanent: boolean;
}

export interface SafeToStopOptions {
  /** Accepts partitions that have too few replicas to stay available without the broker. */
  readonly allowUnavailable: boolean;
  readonly maxWaitMs: number;
  readonly signal: AbortSignal;
  onWaiting(obstacles: readonly StopObstacle[]): void;
}

/**
 * Waits until all other replicas of a broker's partitions are in sync, and are enough for writes with
 * `acks=all`. Resolves to the remaining obstacles, so an empty list means that the broker is safe to stop.
 */
export async function waitUntilSafeToStop(
  env: Env,
  admin: Admin,
  brokerId: number,
  { allowUnavailable, maxWaitMs, signal, onWaiting }: SafeToStopOptions,
): Promise<readonly StopObstacle[]> {
  const deadlineMs = env.clock.monotonicMs() + maxWaitMs;
  const obstaclesIn = (layout: Layout, unresponsive: readonly number[]): StopObstacle[] =>
    stopObstacles(layout, brokerId, unresponsive).filter(
      ({ isPermanent }) => !(isPermanent && allowUnavailable),
    );
  for (;;) {
    const layout = await readLayout(admin, { signal });
    checkBrokersExist(layout, [brokerId]);
    let obstacles = obstaclesIn(layout, []);
    if (obstacles.length === 0) {
      const unresponsive = await unresponsivePeers(admin, layout, brokerId, signal);
      // Read again, because a broker may have responded only after a restart.
      obstacles = obstaclesIn(await readLayout(admin, { signal }), unresponsive);
    }
    const leftMs = deadlineMs - env.clock.monotonicMs();
    if (obstacles.length === 0 || leftMs <= 0 || obstacles.some(({ isPermanent }) => isPermanent))
      return obstacles;
    onWaiting(obstacles);
    await pause(env.timers, Math.min(POLL_MS, leftMs), signal);
  }
}

/** Asks the brokers with the other replicas, because a crashed one stays in the ISRs until its session expires. */
async function unresponsivePeers(
  admin: Admin,
  { partitions }: Layout,
  brokerId: number,
  signal: AbortSignal,
): Promise<number[]> {
  const peers = new Set(partitions.flatMap(({ replicas }) => (replicas.includes(brokerId) ? replicas : [])));
  peers.delete(brokerId);
  const outcomes = await admin
    .describeLogDirs([...peers], { partitions: [], timeoutMs: RESPONSE_TIMEOUT_MS, signal })
    .settled();
  return [...peers].filter((id) => outcomes.get(id) instanceof KafkaError);
}

function stopObstacles(layout: Layout, brokerId: number, unresponsive: readonly number[]): StopObstacle[] {
  const moving = new Set(
    layout.ongoing
      .filter(({ from, to }) => from.includes(brokerId) || to.includes(brokerId))
      .map(partitionKey),
  );
  return layout.partitions.flatMap((state) => {
    const obstacles = (reason: string | undefined, isPermanent: boolean): StopObstacle[] =>
      reason === undefined ? [] : [{ topic: state.topic, partition: state.partition, reason, isPermanent }];
    if (moving.has(partitionKey(state))) return obstacles('it is being reassigned', false);
    if (!state.replicas.includes(brokerId)) return [];
    return [
      ...obstacles(shortage(state), true),
      ...obstacles(lag(layout, state, brokerId, unresponsive), false),
    ];
  });
}

function shortage({ replicas, minIsr }: PartitionLayout): string | undefined {
  if (replicas.length === 1) return 'it has no other replica';
  return replicas.length > minIsr
    ? undefined
    : `it has ${replicas.length} replicas and min.insync.replicas=${minIsr}`;
}

function lag(
  { racks }: Layout,
  { replicas, isr, leader }: PartitionLayout,
  brokerId: number,
  unresponsive: readonly number[],
): string | undefined {
  for (const id of replicas.filter((other) => other !== brokerId)) {
    if (!racks.has(id)) return `its replica on broker ${id} is offline`;
    if (!isr.includes(id)) return `its replica on broker ${id} is not in sync`;
    if (unresponsive.includes(id)) return `its replica on broker ${id} does not respond`;
    if (leader < 0) return 'it has no leader';
  }
  return undefined;
}
