import { CoalescedTask } from '../../../base/coalesced-task.ts';
import type { Env } from '../../../env/env.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { type TopicPartition, topicPartitionKey } from '../../../wire/kafka/topic-partition.ts';
import type { ReplicaEnds } from '../../inter-broker/replica-ends.ts';
import type { LogManager } from '../../log/log-manager.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';
import type { PartitionImage } from '../../metadata/cluster-image.ts';
import type { LeaderAndIsrPartition } from '../../metadata/controller-commands.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';

const CHECK_INTERVAL_MS = 5000;
const QUERY_TIMEOUT_MS = 1000;
const RESULTS = { unchecked: ErrorCode.NONE, serving: undefined, offline: ErrorCode.KAFKA_STORAGE_ERROR };

export interface IncompleteReplicasDependencies {
  readonly env: Env;
  readonly brokerId: number;
  readonly logs: LogManager;
  readonly metadata: MetadataCache;
  readonly replicaEnds: Pick<ReplicaEnds, 'startsOf'>;
  /** Ends a replica's role, and keeps its log. */
  readonly resign: (partition: TopicPartition) => void;
  /** Asks the controller to resend the roles of this broker's replicas. */
  readonly askController: () => void;
}

interface Incomplete extends TopicPartition {
  /**
   * - `unchecked`: it takes no role beside another in-sync replica, which has not been asked yet.
   * - `serving`: it leads because no complete replica can, or it follows and cannot be fetched again yet.
   * - `offline`: it fails LeaderAndIsr, so that any controller, Apache's too, removes it from the ISR.
   */
  phase: keyof typeof RESULTS;
  /** The last LeaderAndIsr has named it as the leader. */
  leads?: boolean;
}

/**
 * Repairs replicas whose logs lack older segments. Such a log has its newest records, so it is safe to lead with, but
 * clients could not read the others. It serves only until a complete replica is in sync, and is then fetched again.
 */
export class IncompleteReplicas {
  private readonly deps: IncompleteReplicasDependencies;
  private readonly replicas = new Map<string, Incomplete>();
  private readonly checks = new CoalescedTask(() => this.check());
  private stopChecking: (() => void) | undefined;

  /** The logs must be loaded. */
  constructor(deps: IncompleteReplicasDependencies) {
    this.deps = deps;
    for (const { missingRanges, topicPartition } of deps.logs.allLogs()) {
      if (missingRanges.length > 0)
        this.replicas.set(topicPartitionKey(topicPartition), { phase: 'unchecked', ...topicPartition });
    }
    if (this.replicas.size === 0) return;
    const checkSoon = (): void => {
      this.checks.run().catch((error: unknown) => {
        deps.env.log.error('cannot repair the replicas that lack segments; retrying', { error });
      });
    };
    const timer = deps.env.timers.every(CHECK_INTERVAL_MS, checkSoon);
    const stopListening = deps.metadata.listen(checkSoon);
    this.stopChecking = () => {
      timer.cancel();
      stopListening();
    };
  }

  has(partition: TopicPartition): boolean {
    return this.logOf(partition) !== undefined;
  }

  /** The result for a replica that must not take this role. Undefined if it may. */
  withheld(state: LeaderAndIsrPartition): ErrorCode | undefined {
    const replica = this.replicas.get(topicPartitionKey(state));
    if (replica === undefined) return undefined;
    const leads = state.leader === this.deps.brokerId;
    if (leads && !replica.leads && replica.phase === 'serving') replica.phase = 'unchecked';
    replica.leads = leads;
    if (this.sourcesOf(state).length > 0) return RESULTS[replica.phase];
    if (state.leader >= 0) replica.phase = 'serving';
    else if (replica.phase === 'offline') replica.phase = 'unchecked';
    return undefined;
  }

  close(): void {
    this.stopChecking?.();
    this.replicas.clear();
  }

  private logOf(partition: TopicPartition): UnifiedLog | undefined {
    const log = this.deps.logs.get(partition);
    return log !== undefined && log.missingRanges.length > 0 ? log : undefined;
  }

  private stateOf({ topic, partition }: TopicPartition): PartitionImage | undefined {
    return this.deps.metadata.image.partition(topic, partition);
  }

  /** The brokers from which the log could be fetched: the leader, or those that could replace this one as the leader. */
  private sourcesOf({ leader, isr }: Pick<PartitionImage, 'leader' | 'isr'>): number[] {
    const { brokerId, logs } = this.deps;
    // No log can be created while a directory is offline.
    if (leader < 0 || logs.offlineLogDirs.length > 0) return [];
    return leader === brokerId ? isr.filter((id) => id !== brokerId) : [leader];
  }

  private async check(): Promise<void> {
    const { replicaEnds, askController, brokerId } = this.deps;
    const queries = [...this.replicas.values()].map((replica) => {
      const state = this.stateOf(replica);
      const brokerIds = state?.replicas.includes(brokerId) === true ? this.sourcesOf(state) : [];
      return { replica, state, brokerIds, ...replica };
    });
    const starts = await replicaEnds.startsOf(queries, QUERY_TIMEOUT_MS);
    let needsRoles = false;
    try {
      for (const [index, { replica, state }] of queries.entries()) {
        // New metadata has queued another check.
        if (this.replicas.size === 0 || this.stateOf(replica)?.partitionEpoch !== state?.partitionEpoch)
          continue;
        if (await this.advance(replica, starts[index] ?? [])) needsRoles = true;
      }
    } finally {
      if (needsRoles) askController();
    }
    if (this.replicas.size === 0) this.close();
  }

  /** `starts` are the log start offsets of the complete sources. Returns whether the controller must resend the role. */
  private async advance(replica: Incomplete, starts: readonly number[]): Promise<boolean> {
    const { env, brokerId, logs, resign } = this.deps;
    const key = topicPartitionKey(replica);
    const log = this.logOf(replica);
    const state = this.stateOf(replica);
    const wasWithheld = replica.phase !== 'serving';
    if (log === undefined) {
      this.replicas.delete(key);
      return wasWithheld;
    }
    if (state === undefined || (state.leader < 0 && replica.phase === 'unchecked')) return false;
    const hasSource = log.missingRanges.some(({ to }) => starts.some((start) => start < to));
    if (!hasSource || (state.leader !== brokerId && !this.mayFetchAgain(log, state))) {
      replica.phase = 'serving';
      return wasWithheld;
    }
    const hasLeft = replica.phase === 'offline' && state.offlineReplicas.includes(brokerId);
    replica.phase = 'offline';
    resign(log.topicPartition);
    if (!hasLeft || state.isr.includes(brokerId)) return !hasLeft;
    env.log.warn(
      `Fetching ${key} again from broker ${state.leader}, which has the records that are missing here`,
    );
    logs.preferLogDir(replica, log.logDir);
    // The leader may fail meanwhile, or lack other segments without knowing it.
    await logs.setAside(log.topicPartition);
    this.replicas.delete(key);
    return true;
  }

  /** Whether the partition can do without this replica for a while, and the disk has room for a larger copy. */
  private mayFetchAgain(log: UnifiedLog, { isr, replicas }: PartitionImage): boolean {
    const { brokerId, logs } = this.deps;
    if (isr.filter((id) => id !== brokerId).length < Math.min(2, replicas.length - 1)) return false;
    return logs
      .describe()
      .some(({ logDir, usableBytes }) => logDir === log.logDir && usableBytes >= 2 * log.sizeBytes);
  }
}
