import type { Log } from '../../../../env/log.ts';
import { shareGroupStateTopic } from '../../../../wire/kafka/topic-name.ts';
import { LogError } from '../../../log/common/log-error.ts';
import { isRefused } from '../../../replica/partition/partition.ts';
import type { ReplicaManager } from '../../../replica/replica-manager.ts';

/**
 * Advances the log start offset of a `__share_group_state` partition if this broker still leads it; followers
 * do so on their next fetch. Unlike ShareCoordinatorService (4.3) it flushes first, because a power loss
 * could lose the snapshots that replace the deleted records.
 */
export async function pruneState(
  { replicas, log }: { readonly replicas: Pick<ReplicaManager, 'lookup'>; readonly log: Log },
  partition: number,
  offset: number,
): Promise<void> {
  const replica = replicas.lookup({ topic: shareGroupStateTopic, partition });
  if (isRefused(replica)) return;
  const { leadership } = replica;
  try {
    await replica.localLog?.flush();
    if (leadership === undefined || replica.leadership !== leadership) return;
    const deleted = replica.deleteRecords(offset);
    if (isRefused(deleted)) log.warn('redundant share state cannot be deleted', { partition, ...deleted });
  } catch (error) {
    if (!(error instanceof LogError)) throw error;
    log.warn('redundant share state cannot be deleted', { partition, error });
  }
}
