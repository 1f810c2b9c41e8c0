import { mapConcurrently } from '../../../../base/concurrency-limiter.ts';
import { unlessMalformed } from '../../../../base/malformed-error.ts';
import { pause } from '../../../../base/pause.ts';
import type { Env } from '../../../../env/env.ts';
import { topicPartitionKey } from '../../../../wire/kafka/topic-partition.ts';
import type { UnifiedLog } from '../../../log/unified-log.ts';
import { randomUuid } from '../../../metadata/uuid.ts';
import { MAX_IN_FLIGHT_REQUESTS } from '../../../zk/zk-connection.ts';
import type { MetadataRestore } from '../../../zk/znodes/metadata-restore.ts';
import type { TopicAssignment } from '../../../zk/znodes/topic.ts';
import { assignedBrokers, readAssignments } from '../assignments.ts';
import type { RepairDependencies } from './dependencies.ts';
import { type RepairOutcome, repairPartition } from './partition-repair.ts';
import { skipUsedProducerIds } from './producer-ids.ts';

const OTHER_BROKERS_WAIT_MS = 120_000;
const POLL_INTERVAL_MS = 200;

/** Joining the cluster would truncate records that may have been acknowledged. */
class RestoredMetadataError extends Error {
  override name = 'RestoredMetadataError';
}

/**
 * Repairs metadata that is older than the logs, as after a restore of ZooKeeper. Call it after the logs are
 * loaded and before the broker registers. It needs nothing from the controller.
 */
export async function repairRestoredMetadata(
  deps: RepairDependencies,
  sessionTimeoutMs: number,
): Promise<void> {
  const restore = await findRestore(deps);
  const isPending = restore?.pending.includes(deps.brokerId) === true;
  await skipUsedProducerIds(deps, isPending);
  if (restore === null) return;
  const hasLeaderless = isPending && (await compareLogs(deps, restore, sessionTimeoutMs));
  // A broker that has no logs, or was restarted during the wait, must not start electing leaders either.
  if (hasLeaderless || !restore.isWaitOver) await waitForOthers(deps);
}

/** Returns whether any of this broker's partitions has yet to elect a leader. */
async function compareLogs(
  deps: RepairDependencies,
  restore: MetadataRestore,
  sessionTimeoutMs: number,
): Promise<boolean> {
  const { env, brokerId, stores } = deps;
  env.log.warn(
    'ZooKeeper was restored from a backup: repairing leader epochs, ISRs and producer ids from the logs',
  );
  // The snapshot has the sessions of brokers that have stopped since. A registration that outlasts them
  // belongs to a broker that started before the restore was noticed, and that will not compare its logs.
  const running = await waitForNone(env, 2 * sessionTimeoutMs, async () => {
    const registered = await stores.brokers.ids();
    return (await readPending(deps)).filter((id) => registered.includes(id));
  });
  const pending = (await readPending(deps)).filter((id) => !running.includes(id));
  const hasLeaderless = await repairPartitions(deps, { ...restore, pending });
  const isLeft = (id: number): boolean => id !== brokerId && !running.includes(id);
  await updateRestore(deps, (current) => ({ ...current, pending: current.pending.filter(isLeft) }));
  return hasLeaderless;
}

/** Returns the restore that is being repaired, and records it if it is new. */
async function findRestore(deps: RepairDependencies): Promise<MetadataRestore | null> {
  const { env, brokerId, stores } = deps;
  // Read before the marker: another broker's repair removes this evidence, but writes the marker first.
  const isNoticed = await hasNewerLeaderEpoch(deps);
  for (;;) {
    const marker = await stores.restores.marker();
    if (marker?.restore?.pending.includes(brokerId)) return marker.restore;
    const isAnnounced = marker !== null && marker.restore === null;
    if (!isNoticed && !isAnnounced) return marker?.restore ?? null;
    const pending = [...new Set([brokerId, ...(await assignedBrokers(stores.topics))])];
    await stores.restores.replaceMarker(marker, { id: randomUuid(env.random), pending, isWaitOver: false });
  }
}

/** A controller stores each leader epoch before a log gets it, so only lost metadata can be behind a log. */
async function hasNewerLeaderEpoch({ brokerId, logs, stores }: RepairDependencies): Promise<boolean> {
  const found = await mapConcurrently([...logs.allLogs()], MAX_IN_FLIGHT_REQUESTS, async (log) => {
    const { topic, partition } = log.topicPartition;
    const epoch = log.latestEpoch ?? 0;
    if (epoch === 0) return false;
    const state = await unlessMalformed(stores.topics.partitionState(topic, partition));
    if (state === null || state.leaderEpoch >= epoch) return false;
    const assignment = await unlessMalformed(stores.topics.assignment(topic));
    // Without an id, the log may be that of a deleted topic with the same name.
    return (
      log.topicId !== undefined &&
      log.topicId === assignment?.topicId &&
      replicasOf(log, assignment).includes(brokerId)
    );
  });
  return found.includes(true);
}

async function repairPartitions(deps: RepairDependencies, restore: MetadataRestore): Promise<boolean> {
  const assignments = await readAssignments(deps.stores.topics);
  const results = await mapConcurrently([...deps.logs.allLogs()], MAX_IN_FLIGHT_REQUESTS, async (log) => {
    const replicas = replicasOf(log, assignments.get(log.topicPartition.topic) ?? null);
    const outcome = replicas.includes(deps.brokerId) ? await repairPartition(deps, log, restore) : 'unknown';
    return { name: topicPartitionKey(log.topicPartition), outcome };
  });
  const names = (wanted: RepairOutcome): string =>
    results.flatMap(({ name, outcome }) => (outcome === wanted ? [name] : [])).join(', ');
  const [unknown, conflicts] = [names('unknown'), names('conflict')];
  if (unknown !== '') {
    deps.env.log.warn(
      `these logs are not served, because their partitions were created, recreated or reassigned after the backup of ZooKeeper: ${unknown}. ` +
        'See "Back up and restore" in the manual',
    );
  }
  if (conflicts !== '') {
    throw new RestoredMetadataError(
      `ZooKeeper was restored from a backup, and other brokers have continued these partitions without records that this broker has: ${conflicts}. ` +
        "To give up those records, move the partitions' directories out of this broker's log.dirs. To keep them and give up what was " +
        "written since, stop all brokers, move the directories out of the other brokers' log.dirs, repeat the restore, and start all brokers together",
    );
  }
  return results.some(({ outcome }) => outcome === 'compared');
}

async function waitForOthers(deps: RepairDependencies): Promise<void> {
  const { env } = deps;
  const brokers = await readPending(deps);
  if (brokers.length === 0) return;
  env.log.warn('waiting for other brokers to compare their logs after the restore: start them now', {
    brokers,
    waitMs: OTHER_BROKERS_WAIT_MS,
  });
  const absent = await waitForNone(env, OTHER_BROKERS_WAIT_MS, () => readPending(deps));
  if (absent.length === 0) return;
  await updateRestore(deps, (current) => ({ ...current, isWaitOver: true }));
  env.log.warn('continuing after the restore without brokers that may have more records', {
    brokers: absent,
  });
}

/** Empty if the metadata has no such partition, or another topic of that name. */
function replicasOf(log: UnifiedLog, topic: TopicAssignment | null): readonly number[] {
  if (topic === null) return [];
  if (log.topicId !== undefined && topic.topicId !== null && log.topicId !== topic.topicId) return [];
  return topic.partitions.get(log.topicPartition.partition)?.replicas ?? [];
}

async function readPending({ stores }: RepairDependencies): Promise<readonly number[]> {
  return (await stores.restores.marker())?.restore?.pending ?? [];
}

async function updateRestore(
  { stores }: RepairDependencies,
  change: (current: MetadataRestore) => MetadataRestore,
): Promise<void> {
  for (;;) {
    const marker = await stores.restores.marker();
    if (marker === null || marker.restore === null) return;
    if (await stores.restores.replaceMarker(marker, change(marker.restore))) return;
  }
}

/** Polls until `read` returns no broker or the time is up. Returns the brokers that are left. */
async function waitForNone(
  env: Env,
  waitMs: number,
  read: () => Promise<readonly number[]>,
): Promise<readonly number[]> {
  const deadlineMs = env.clock.monotonicMs() + waitMs;
  for (;;) {
    const brokers = await read();
    if (brokers.length === 0 || env.clock.monotonicMs() >= deadlineMs) return brokers;
    await pause(env.timers, POLL_INTERVAL_MS);
  }
}
