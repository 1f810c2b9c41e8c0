import { assert } from '../../../base/assert.ts';
import { CoalescedTask } from '../../../base/coalesced-task.ts';
import { NEARLY_FULL_FACTOR, reserveBytesOf } from '../../../base/disk-reserve.ts';
import { pause } from '../../../base/pause.ts';
import type { Volume } from '../../../env/disk.ts';
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import { isInternalTopic } from '../../../wire/kafka/topic-name.ts';
import { type TopicPartition, topicPartitionKey } from '../../../wire/kafka/topic-partition.ts';
import type { ReplicaEnds } from '../../inter-broker/replica-ends.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';
import type { PartitionImage } from '../../metadata/cluster-image.ts';
import type { LeaderAndIsrPartition } from '../../metadata/controller-commands.ts';
import type { Partition } from '../../replica/partition/partition.ts';
import { FullDiskReport, type FullDiskReportDependencies } from './full-disk-report.ts';
import type { IncompleteReplicasDependencies } from './incomplete-replicas.ts';

const CHECK_INTERVAL_MS = 1000;
const QUERY_TIMEOUT_MS = 1000;
/** Long enough for the next leader to resign too, if it is also full, without this one being elected again. */
const OFFLINE_MS = 5000;
/** How long a leader waits for its followers before it resigns. One of them may have failed. */
const REPLICATION_WAIT_MS = 1000;
const REPLICATION_POLL_MS = 20;

interface FullReplicasDependencies
  extends Omit<IncompleteReplicasDependencies, 'replicaEnds'>,
    FullDiskReportDependencies {
  readonly replicaEnds: Pick<ReplicaEnds, 'volumesOf'>;
  /** The current `streamkeeper.disk.reserve.bytes`. */
  readonly setting: () => number | undefined;
  /** The replica, if it leads or follows. */
  readonly replicaOf: (partition: TopicPartition) => Partition | undefined;
}

interface Resigned {
  readonly log: UnifiedLog;
  readonly cause: 'full' | 'stalled';
  /** The last partition epoch of a leader, and -1 for a follower. */
  readonly partitionEpoch: number;
  /** An offline replica fails LeaderAndIsr, so that any controller, Apache's too, removes it from the ISR. */
  phase: 'offline' | 'returning';
  /** When the controller was last asked for the replica's role. */
  askedMs: number;
}

/**
 * Takes replicas on a full disk out of the ISR where they would hold up writes: a leader if another in-sync replica has
 * room, and a follower that cannot store what it fetches. They soon return as followers, because an offline replica
 * can be neither trimmed nor deleted. Leaders on a stalled disk leave and return in the same way.
 */
export class FullReplicas {
  private readonly deps: FullReplicasDependencies;
  private readonly report: FullDiskReport;
  private readonly resigned = new Map<string, Resigned>();
  /** The partitions with a refused write in this check interval, and in the one before. */
  private refused = new Set<string>();
  private refusedBefore = new Set<string>();
  /** The partitions with a full leader here, whose in-sync followers all reported no room at the last check. */
  private withoutSuccessor = new Set<string>();
  private readonly checks = new CoalescedTask(() => this.check());
  private stopChecking: (() => void) | undefined;
  private isClosed = false;

  constructor(deps: FullReplicasDependencies) {
    this.deps = deps;
    this.report = new FullDiskReport(deps);
    deps.logs.space.onFull = (partition) => {
      if (partition !== undefined) {
        const key = topicPartitionKey(partition);
        const isKnown = this.refused.has(key) || this.refusedBefore.has(key);
        this.refused.add(key);
        if (isKnown && this.stopChecking !== undefined) return;
      }
      this.checkSoon();
    };
    if (this.isAnyFull) this.checkSoon();
  }

  /** The result for a replica that must not take this role. Undefined if it may. */
  withheld(state: LeaderAndIsrPartition): ErrorCode | undefined {
    const replica = this.resigned.get(topicPartitionKey(state));
    if (replica === undefined) return undefined;
    if (!replica.log.isClosed) {
      if (replica.phase === 'offline' && this.othersInSync(state).length > 0)
        return ErrorCode.KAFKA_STORAGE_ERROR;
      // With an older ISR, the replica would acknowledge records that an in-sync replica lacks.
      if (state.partitionEpoch < replica.partitionEpoch) return ErrorCode.STALE_CONTROLLER_EPOCH;
    }
    replica.phase = 'returning';
    return undefined;
  }

  /** Whether a full leader has an in-sync follower that is not known to lack room. */
  mayHandOver(partition: TopicPartition): boolean {
    const isrSize = this.deps.replicaOf(partition)?.leadership?.isr.size ?? 0;
    return isrSize > 1 && !this.withoutSuccessor.has(topicPartitionKey(partition));
  }

  /** Hands over these leaders, whose log directory completes no sync. */
  resignStalled(leaders: readonly UnifiedLog[]): void {
    this.resign(leaders, 'stalled');
    this.checkSoon();
  }

  /** Whether such a leader has not yet seen that it has left the ISR. */
  get isLeavingStalledDisk(): boolean {
    return [...this.resigned.values()].some(({ cause, phase }) => cause === 'stalled' && phase === 'offline');
  }

  close(): void {
    this.isClosed = true;
    this.stopChecking?.();
  }

  private get isAnyFull(): boolean {
    const { logs } = this.deps;
    return logs.liveLogDirs.some((logDir) => logs.space.of(logDir).isFull);
  }

  private stateOf({ topicPartition: { topic, partition } }: UnifiedLog): PartitionImage | undefined {
    return this.deps.metadata.image.partition(topic, partition);
  }

  private othersInSync(state: Pick<PartitionImage, 'leader' | 'isr'> | undefined): number[] {
    return state === undefined || state.leader < 0 ? [] : state.isr.filter((id) => id !== this.deps.brokerId);
  }

  private checkSoon(): void {
    const { env, metadata } = this.deps;
    if (this.isClosed) return;
    this.checks.run().catch((error: unknown) => {
      env.log.error('cannot take the replicas on a full disk out of the ISR; retrying', { error });
    });
    if (this.stopChecking !== undefined) return;
    const timer = env.timers.every(CHECK_INTERVAL_MS, () => {
      this.refusedBefore = this.refused;
      this.refused = new Set();
      this.checkSoon();
    });
    const stopListening = metadata.listen(() => this.checkSoon());
    this.stopChecking = () => {
      timer.cancel();
      stopListening();
      this.stopChecking = undefined;
    };
  }

  private async check(): Promise<void> {
    const { logs, brokerId, askController, replicaOf } = this.deps;
    if (this.isClosed) return;
    void this.report.update();
    if ([...this.resigned.values()].filter((replica) => this.advance(replica)).length > 0) askController();
    const inSync = [...logs.allLogs()].filter(
      (log) =>
        this.lacksRoom(log) && replicaOf(log.topicPartition) && this.stateOf(log)?.isr.includes(brokerId),
    );
    const leads = (log: UnifiedLog): boolean => this.stateOf(log)?.leader === brokerId;
    this.resign(
      inSync.filter((log) => !leads(log)),
      'full',
    );
    this.resign(await this.replaceable(inSync.filter(leads)), 'full');
    if (
      !this.isAnyFull &&
      this.report.isEmpty &&
      this.resigned.size + this.refused.size + this.refusedBefore.size === 0
    )
      this.stopChecking?.();
  }

  private wasRefused({ topicPartition }: UnifiedLog): boolean {
    const key = topicPartitionKey(topicPartition);
    return this.refused.has(key) || this.refusedBefore.has(key);
  }

  private lacksRoom(log: UnifiedLog): boolean {
    const { space, topicPartition } = log;
    const leads = this.stateOf(log)?.leader === this.deps.brokerId;
    if (leads && !isInternalTopic(topicPartition.topic)) return space.isFull;
    return this.wasRefused(log) && !space.hasRoom('copy', 0);
  }

  /** The leaders that have an in-sync follower with room. */
  private async replaceable(leaders: readonly UnifiedLog[]): Promise<UnifiedLog[]> {
    const queries = leaders.map((log) => ({
      ...log.topicPartition,
      brokerIds: this.othersInSync(this.stateOf(log)),
    }));
    const volumes = await this.deps.replicaEnds.volumesOf(queries, QUERY_TIMEOUT_MS);
    const allFull = queries.filter(
      ({ brokerIds }, index) =>
        volumes[index]?.filter((volume) => this.hasRoom(volume) === false).length === brokerIds.length,
    );
    this.withoutSuccessor = new Set(allFull.map(topicPartitionKey));
    // A follower whose space is unknown is tried only if a producer is waiting.
    const found = leaders.filter((log, index) =>
      volumes[index]?.some((volume) => this.hasRoom(volume) ?? this.wasRefused(log)),
    );
    await this.replicated(found);
    // The deletion that has made room on a follower may have done so on this broker too.
    await Promise.all(found.map(({ space }) => space.measure()));
    return found.filter((log) => this.lacksRoom(log));
  }

  /** Lets the followers fetch what was acknowledged with acks=1, which the next leader would otherwise lack. */
  private async replicated(leaders: readonly UnifiedLog[]): Promise<void> {
    for (
      let waitedMs = 0;
      waitedMs < REPLICATION_WAIT_MS && !this.isClosed;
      waitedMs += REPLICATION_POLL_MS
    ) {
      if (leaders.every((log) => log.isClosed || log.highWatermark >= log.logEndOffset)) return;
      await pause(this.deps.env.timers, REPLICATION_POLL_MS);
    }
  }

  private hasRoom({ totalBytes, usableBytes }: Volume): boolean | undefined {
    if (totalBytes <= 0 || usableBytes <= 0) return undefined;
    const { logs, setting } = this.deps;
    // Another broker is assumed to have as many logs as this one.
    const logCount = Math.max(0, ...logs.liveLogDirs.map((logDir) => logs.space.of(logDir).logCount));
    return usableBytes > NEARLY_FULL_FACTOR * reserveBytesOf(totalBytes, setting(), logCount);
  }

  private resign(candidates: readonly UnifiedLog[], cause: Resigned['cause']): void {
    const { env, resign, askController, replicaOf } = this.deps;
    const logs = candidates.filter((log) => !log.isClosed && this.othersInSync(this.stateOf(log)).length > 0);
    if (this.isClosed) return;
    let hasResigned = false;
    for (const log of logs) {
      const leadership = replicaOf(log.topicPartition)?.leadership;
      const partitionEpoch = leadership === undefined ? -1 : leadership.committedEpoch;
      // If the replica led again in this leader epoch, it would not know the result of its pending ISR change.
      if (partitionEpoch === undefined) continue;
      const key = topicPartitionKey(log.topicPartition);
      env.log.warn(`${key} leaves the ISR, because the disk of ${log.logDir} is ${cause}`);
      this.resigned.set(key, {
        log,
        cause,
        partitionEpoch,
        phase: 'offline',
        askedMs: env.clock.monotonicMs(),
      });
      resign(log.topicPartition);
      assert(replicaOf(log.topicPartition) === undefined, `${key} went offline and kept its role`);
      hasResigned = true;
    }
    if (hasResigned) askController();
  }

  /** Returns whether the controller must resend the replica's role. */
  private advance(replica: Resigned): boolean {
    const { env, brokerId, logs, replicaOf } = this.deps;
    const { log } = replica;
    const state = this.stateOf(log);
    const nowMs = env.clock.monotonicMs();
    // Repeated commands would pile up behind one that waits for the stalled disk.
    const mayRepeat = replica.cause === 'full' || logs.stalledMs(log.logDir) < OFFLINE_MS;
    const isDue = mayRepeat && nowMs >= replica.askedMs + OFFLINE_MS;
    if (replica.phase === 'offline') {
      const hasLeft = state?.isr.includes(brokerId) !== true;
      const isNeeded = this.othersInSync(state).length === 0;
      if (isNeeded || (hasLeft && (isDue || !log.space.isFull))) replica.phase = 'returning';
      else if (!isDue) return false;
    } else {
      // A controller that handles the failure late stops the replica again.
      if (!isDue) return false;
      const isDone = log.isClosed || replicaOf(log.topicPartition) !== undefined;
      if (isDone || state?.replicas.includes(brokerId) !== true)
        this.resigned.delete(topicPartitionKey(log.topicPartition));
      if (isDone) return false;
    }
    replica.askedMs = nowMs;
    return true;
  }
}
