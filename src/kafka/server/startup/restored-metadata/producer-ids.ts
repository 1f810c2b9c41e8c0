import { unlessMalformed } from '../../../../base/malformed-error.ts';
import type { RepairDependencies } from './dependencies.ts';

/** Covers the ids that only other brokers' logs, transaction coordinators or running clients have. */
const SKIPPED_IDS = 1_000_000_000n;
/** A client can make up any id. Skipping to one that is further ahead than this could use up all ids. */
const MAX_IDS_AHEAD = 2n ** 40n;

/** Keeps producer ids from being issued twice, which would make new batches count as duplicates. */
export async function skipUsedProducerIds(
  { env, brokerId, logs, stores }: RepairDependencies,
  isRestored: boolean,
): Promise<void> {
  // No ids are issued from a malformed znode, and each attempt reports it.
  const unissued = await unlessMalformed(stores.producerIds.firstUnissued());
  if (unissued === null) return;
  let unused = unissued;
  for (const log of logs.allLogs()) {
    for (const { producerId } of log.activeProducers()) {
      if (producerId >= unused && producerId - unissued < MAX_IDS_AHEAD) unused = producerId + 1n;
    }
  }
  if (unused === unissued && !isRestored) return;
  await stores.producerIds.nextBlock(brokerId, unused + SKIPPED_IDS);
  if (isRestored) return;
  env.log.warn(
    'the logs have a producer id that ZooKeeper has not issued, so new ids start above it: ZooKeeper was restored from a backup, or a client chose its own id',
    { producerId: String(unused - 1n) },
  );
}
