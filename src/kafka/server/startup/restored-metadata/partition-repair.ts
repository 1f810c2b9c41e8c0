import { unlessMalformed } from '../../../../base/malformed-error.ts';
import { isAhead } from '../../../../wire/kafka/replica-ends.ts';
import type { UnifiedLog } from '../../../log/unified-log.ts';
import { noLeader } from '../../../metadata/model.ts';
import type { MetadataRestore } from '../../../zk/znodes/metadata-restore.ts';
import type { RepairDependencies } from './dependencies.ts';

/** Covers the epochs that only absent replicas, transaction markers or running clients have. */
const SKIPPED_EPOCHS = 100_000;

export type RepairOutcome =
  /** The partition has no leader yet, and its ISR takes this log into account. */
  | 'compared'
  /** The partition is already in use, and the replica can follow its leader. */
  | 'follows'
  /** The partition is already in use without some of this log's records. */
  | 'conflict'
  /** The metadata has no such replica. */
  | 'unknown';

/** Makes the ISR the replicas with the most complete log, whichever order they are compared in. */
export async function repairPartition(
  { brokerId, stores }: RepairDependencies,
  log: UnifiedLog,
  { id: restoreId, pending }: MetadataRestore,
): Promise<RepairOutcome> {
  const { topic, partition } = log.topicPartition;
  const own = { leaderEpoch: log.latestEpoch ?? -1, endOffset: log.logEndOffset };
  for (;;) {
    const state = await unlessMalformed(stores.topics.partitionState(topic, partition));
    if (state === null) return 'unknown';
    const best = await stores.restores.end(log.topicPartition, restoreId);
    const isNewerThanState = own.leaderEpoch > state.leaderEpoch;
    const order = best === null ? 1 : Number(isAhead(own, best)) - Number(isAhead(best, own));
    const hasLeader = state.leader >= 0 && (await stores.brokers.ids()).includes(state.leader);
    const isInIsr = state.isr.includes(brokerId);
    if (best === null && hasLeader) return isNewerThanState ? 'conflict' : 'follows';
    // An election since the repair would have raised the epoch, and removed all pending brokers from the ISR.
    const awaitsPending = state.isr.some((id) => pending.includes(id));
    if (best !== null && (hasLeader || (state.leaderEpoch > best.raisedEpoch && !awaitsPending))) {
      const hasFollowed = own.leaderEpoch > best.raisedEpoch && !isNewerThanState;
      return order > 0 && !hasFollowed ? 'conflict' : 'follows';
    }
    const before = best?.brokers ?? [];
    const brokers = order > 0 ? [brokerId] : [...new Set([...before, brokerId])];
    const end = best !== null && order < 0 ? best : { brokers, ...own };
    // The restored ISR stands until one of its members has been compared, or a log proves it out of date.
    const replacesIsr = isInIsr || isNewerThanState || state.isr.some((id) => before.includes(id));
    const isr = replacesIsr ? end.brokers : state.isr;
    const raisedEpoch = Math.max(
      state.leaderEpoch + (best === null ? SKIPPED_EPOCHS : 1),
      own.leaderEpoch + SKIPPED_EPOCHS,
    );
    const next = { ...state, isr, leader: noLeader, leaderEpoch: raisedEpoch, leaderRecovering: false };
    if (await stores.restores.repair(log.topicPartition, next, { ...end, restoreId, raisedEpoch }))
      return 'compared';
  }
}
