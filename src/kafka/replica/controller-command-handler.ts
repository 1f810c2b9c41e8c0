import type { TimeSlicer } from '../../base/time-slicer.ts';
import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import { LogError, storageError } from '../log/common/log-error.ts';
import type { LogManager } from '../log/log-manager.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import type {
  CommandHeader,
  CommandResult,
  LeaderAndIsrCommand,
  LeaderAndIsrPartition,
  StopReplicaCommand,
} from '../metadata/controller-commands.ts';
import { zeroUuid } from '../metadata/model.ts';
import type { Fetchers } from './fetcher/fetcher-manager.ts';
import type { LogDirMoves } from './log-dir-moves.ts';
import type { Partition } from './partition/partition.ts';
import { isStrayLog } from './stray-logs.ts';

/** Told of changes of role and progress, in the turn in which they happen. */
export interface ReplicaListener {
  becameLeader?(partition: Partition): void;
  becameFollower?(partition: Partition): void;
  /** The replica rests, has been deleted (`isGone`), or its log directory has failed. */
  resigned?(partition: Partition, isGone: boolean): void;
  highWatermarkAdvanced?(partition: Partition): void;
}

export interface CommandHandlerDependencies {
  readonly env: Env;
  readonly brokerId: number;
  readonly logManager: LogManager;
  /** Those of the broker, by `topic-partition`. */
  readonly partitions: Map<string, Partition>;
  readonly fetchers: Fetchers;
  readonly pace: TimeSlicer;
  readonly moves: LogDirMoves;
  readonly listeners: ReadonlySet<ReplicaListener>;
  readonly setsStrayLogsAside: boolean;
  createPartition(topicPartition: TopicPartition, topicId: string): Partition;
  /** Has the controller tell again what this broker leads and follows. */
  askController(): void;
  /** Lets everyone who waits for a partition look again. */
  wake(partition: Partition): void;
}

/** Of an epoch-less StopReplica, and of one for a topic that is being deleted. */
const NO_EPOCH = -1;
/** What it takes of a turn, in microseconds, to begin a log (all that there is), to take one away, and to change a role. */
const BEGIN_US = 3000;
const REMOVE_US = 1000;
const ROLE_US = 20;
/** How long after a replica could not be opened the controller is asked to tell of it again. */
const RESEND_REQUEST_DELAY_MS = 5_000;

/**
 * What the controller has replicas do: lead, follow, rest, go away. One command after the other; a command for thousands of
 * partitions takes many turns, in which clients, other partitions and failing disks have theirs, and no turn waits for a
 * disk. Each partition changes its role in a single turn, and leads only when its log can take records.
 */
export class ControllerCommandHandler {
  private readonly parts: CommandHandlerDependencies;
  private controllerEpoch = 0;
  private resendTimer: Timer | undefined;
  private isClosed = false;

  constructor(parts: CommandHandlerDependencies) {
    this.parts = parts;
  }

  close(): void {
    this.isClosed = true;
    this.resendTimer?.cancel();
  }

  /** Whether a command comes from the latest controller that this broker has heard of; remembers it when it does. */
  accepts({ controllerEpoch }: CommandHeader): boolean {
    if (controllerEpoch < this.controllerEpoch) return false;
    this.controllerEpoch = controllerEpoch;
    return true;
  }

  /** Who leads and who follows. A leader epoch that is not later than the known one changes nothing. */
  leaderAndIsr(command: LeaderAndIsrCommand): Promise<CommandResult> {
    return this.execute(command, command.partitions, (state) => {
      const obstacle = this.setStrayAside(state, command.brokerEpoch !== NO_EPOCH);
      if (obstacle === undefined) return this.applyState(state);
      return obstacle.then((code) => (code === ErrorCode.NONE ? this.applyState(state) : { code }));
    });
  }

  /** Lets replicas rest, or takes them away with their logs when the controller says so. */
  stopReplica(command: StopReplicaCommand): Promise<CommandResult> {
    return this.execute(command, command.partitions, ({ topic, partition, ...stop }) => ({
      code: this.stop({ topic, partition }, stop.leaderEpoch, stop.deletePartition),
    }));
  }

  /** Begins with one partition after the other; what they wait for the disk for, they do together. */
  private async execute<T extends TopicPartition>(
    command: CommandHeader,
    items: readonly T[],
    begin: (item: T) => PartitionOutcome | Promise<PartitionOutcome>,
  ): Promise<CommandResult> {
    if (!this.accepts(command)) return { errorCode: ErrorCode.STALE_CONTROLLER_EPOCH, partitions: [] };
    const { pace, fetchers } = this.parts;
    const results: Promise<CommandResult['partitions'][number]>[] = [];
    for (const item of items) {
      if (pace.isSpent) await pace.nextTurn();
      const { topic, partition } = item;
      const begun = begin(item);
      const { code } = begun instanceof Promise ? await begun : begun;
      results.push(Promise.resolve(code).then((errorCode) => ({ topic, partition, errorCode })));
    }
    const partitions = await Promise.all(results);
    fetchers.closeIdle();
    return { errorCode: ErrorCode.NONE, partitions };
  }

  private applyState(state: LeaderAndIsrPartition): PartitionOutcome | Promise<PartitionOutcome> {
    const { topicId } = state;
    const { partitions, logManager, brokerId } = this.parts;
    const key = topicPartitionKey(state);
    const topicPartition = { topic: state.topic, partition: state.partition };
    const hosted = partitions.get(key);
    if (hosted !== undefined) {
      if (hosted.isOffline) return { code: ErrorCode.KAFKA_STORAGE_ERROR };
      if (!hosted.isOfTopic(topicId)) return { code: ErrorCode.INCONSISTENT_TOPIC_ID };
      if (state.leaderEpoch < hosted.leaderEpoch) return { code: ErrorCode.STALE_CONTROLLER_EPOCH };
      const isKnown = state.leaderEpoch === hosted.leaderEpoch && !hosted.isStopped;
      if (isKnown) return { code: this.learnTopicId(hosted, topicId) };
    }
    if (!state.replicas.includes(brokerId)) return { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION };
    const partition = hosted ?? this.parts.createPartition(topicPartition, topicId);
    this.parts.pace.spend(logManager.get(topicPartition) === undefined ? BEGIN_US : ROLE_US);
    const earlier = logManager.forgetEarlier(topicPartition);
    if (earlier === undefined) return this.open(partition, state);
    return earlier.then(() => this.open(partition, state));
  }

  private open(partition: Partition, state: LeaderAndIsrPartition): PartitionOutcome {
    const { topicPartition } = partition;
    const { topicId } = state;
    try {
      const known = topicId === zeroUuid ? undefined : topicId;
      const log = this.parts.logManager.getOrCreate(topicPartition, { isNew: state.isNew, topicId: known });
      const isReady = [log.topicIdWritten(), partition.pendingTruncationCheckpoint].filter(
        (each) => each !== undefined,
      );
      if (isReady.length > 0) return { code: this.assumeLater(partition, state, log, Promise.all(isReady)) };
      this.assume(partition, state, log);
      return { code: ErrorCode.NONE };
    } catch (error) {
      return { code: this.cannotOpen(partition, state, error) };
    }
  }

  private async assumeLater(
    partition: Partition,
    state: LeaderAndIsrPartition,
    log: UnifiedLog,
    isReady: Promise<unknown>,
  ): Promise<ErrorCode> {
    try {
      await isReady;
      // A cut in steps has gone on meanwhile.
      while (partition.pendingTruncationCheckpoint !== undefined) await partition.pendingTruncationCheckpoint;
      this.assume(partition, state, log);
      return ErrorCode.NONE;
    } catch (error) {
      return this.cannotOpen(partition, state, error);
    }
  }

  private assume(partition: Partition, state: LeaderAndIsrPartition, log: UnifiedLog): void {
    const { brokerId, fetchers, listeners, partitions } = this.parts;
    // Its log directory may have failed since the command began, or the broker been closed.
    if (this.isClosed || log.isClosed) throw storageError(`the log in ${log.directory} is closed`);
    const key = topicPartitionKey(partition.topicPartition);
    partitions.set(key, partition);
    partition.topicId = log.topicId ?? zeroUuid;
    if (state.leader === brokerId) {
      fetchers.unfollow(key);
      partition.makeLeader(state, log);
      for (const listener of listeners) listener.becameLeader?.(partition);
    } else {
      partition.makeFollower(state, log);
      this.follow(partition);
      for (const listener of listeners) listener.becameFollower?.(partition);
    }
    this.parts.wake(partition);
    this.parts.moves.resume(partition);
  }

  private cannotOpen(partition: Partition, state: LeaderAndIsrPartition, error: unknown): ErrorCode {
    if (!(error instanceof LogError)) throw error;
    const { env, logManager, partitions } = this.parts;
    const { topicPartition } = partition;
    const key = topicPartitionKey(topicPartition);
    env.log.error('a replica cannot be opened', { partition: key, reason: error.message });
    const isUnreadable = logManager.isUnreadable(topicPartition);
    if (error.error !== 'KAFKA_STORAGE_ERROR' || isUnreadable) partitions.delete(key);
    else if (logManager.mayOpenLater(topicPartition, state.isNew)) this.retryOpenLater(partition);
    else {
      partitions.set(key, partition);
      this.takeOffline(partition);
    }
    return ErrorCode[error.error];
  }

  /** The log of a deleted topic may be in the way of the one that has its name now: undefined when none is. */
  private setStrayAside(
    state: LeaderAndIsrPartition,
    isForThisLife: boolean,
  ): Promise<ErrorCode> | undefined {
    const { logManager, brokerId, partitions, setsStrayLogsAside } = this.parts;
    const log = logManager.get(state);
    const hosted = partitions.get(topicPartitionKey(state));
    const at = { brokerId, isHosted: hosted !== undefined, isForThisLife };
    const isInTheWay = setsStrayLogsAside && log !== undefined && isStrayLog(log, state, at);
    return isInTheWay ? this.setAside(log.topicPartition, hosted) : undefined;
  }

  private async setAside(topicPartition: TopicPartition, hosted: Partition | undefined): Promise<ErrorCode> {
    const { env, logManager, moves } = this.parts;
    this.parts.pace.spend(REMOVE_US);
    try {
      const isAside = Promise.all([moves.cancel(topicPartition), logManager.setAside(topicPartition)]);
      if (hosted !== undefined && logManager.get(topicPartition) === undefined) this.remove(hosted);
      await isAside;
      return ErrorCode.NONE;
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      const { message: reason } = error;
      env.log.error('the log of a deleted topic is in the way', { ...topicPartition, reason });
      return ErrorCode[error.error];
    }
  }

  /** Nothing but a passing want kept a replica from being opened: it is as if nobody had told of it yet. */
  private retryOpenLater(partition: Partition): void {
    this.remove(partition);
    if (this.isClosed) return;
    this.resendTimer ??= this.parts.env.timers.after(RESEND_REQUEST_DELAY_MS, () => {
      this.resendTimer = undefined;
      this.parts.askController();
    });
  }

  /** Other brokers have the replicas by now. The log stays, for only a controller has logs deleted. */
  abandon(topicPartition: TopicPartition): void {
    const partition = this.parts.partitions.get(topicPartitionKey(topicPartition));
    // A move that went on would end by removing a log that the replica, once it is back, writes to.
    void this.parts.moves.cancel(topicPartition);
    if (partition !== undefined) this.remove(partition);
    this.parts.fetchers.closeIdle();
  }

  private remove(partition: Partition): void {
    const { fetchers, partitions, listeners } = this.parts;
    const key = topicPartitionKey(partition.topicPartition);
    fetchers.unfollow(key);
    partitions.delete(key);
    partition.stop();
    this.parts.wake(partition);
    for (const listener of listeners) listener.resigned?.(partition, true);
  }

  /** An upgraded controller tells the ids of old topics without a new leader epoch. */
  private learnTopicId(partition: Partition, topicId: string): ErrorCode {
    if (topicId === zeroUuid || partition.topicId !== zeroUuid) return ErrorCode.STALE_CONTROLLER_EPOCH;
    partition.localLog?.assignTopicId(topicId);
    partition.topicId = topicId;
    if (!partition.isLeader) this.follow(partition);
    return ErrorCode.NONE;
  }

  /** Whether the leader can be reached is found out by its fetcher. */
  private follow(partition: Partition): void {
    const { leaderId, leaderEpoch, topicId } = partition;
    const { fetchers } = this.parts;
    if (leaderId >= 0) fetchers.follow(leaderId, { partition, topicId, leaderEpoch });
    else fetchers.unfollow(topicPartitionKey(partition.topicPartition));
  }

  private stop(
    topicPartition: TopicPartition,
    leaderEpoch: number,
    deleteLog: boolean,
  ): ErrorCode | Promise<ErrorCode> {
    const { partitions, fetchers, listeners } = this.parts;
    const key = topicPartitionKey(topicPartition);
    const partition = partitions.get(key);
    this.parts.pace.spend(deleteLog ? REMOVE_US : ROLE_US);
    if (partition?.isOffline === true) return ErrorCode.KAFKA_STORAGE_ERROR;
    if (partition !== undefined && leaderEpoch > NO_EPOCH && leaderEpoch < partition.leaderEpoch) {
      return ErrorCode.FENCED_LEADER_EPOCH;
    }
    if (partition !== undefined && deleteLog) this.remove(partition);
    else if (partition !== undefined) {
      fetchers.unfollow(key);
      partition.stop();
      this.parts.wake(partition);
      for (const listener of listeners) listener.resigned?.(partition, false);
    }
    return deleteLog ? this.deleteLog(topicPartition) : ErrorCode.NONE;
  }

  private async deleteLog(topicPartition: TopicPartition): Promise<ErrorCode> {
    const { env, logManager, moves } = this.parts;
    const hasLog = logManager.get(topicPartition) !== undefined || logManager.isUnreadable(topicPartition);
    try {
      await Promise.all([moves.cancel(topicPartition), hasLog && logManager.delete(topicPartition)]);
      return ErrorCode.NONE;
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      const partition = topicPartitionKey(topicPartition);
      env.log.error('the log of a replica cannot be removed', { partition, reason: error.message });
      return ErrorCode[error.error];
    }
  }

  /** A log directory has failed. */
  markOffline(topicPartitions: readonly TopicPartition[]): void {
    for (const topicPartition of topicPartitions) {
      const partition = this.parts.partitions.get(topicPartitionKey(topicPartition));
      if (partition !== undefined) this.takeOffline(partition);
    }
  }

  private takeOffline(partition: Partition): void {
    const { fetchers, moves, listeners } = this.parts;
    fetchers.unfollow(topicPartitionKey(partition.topicPartition));
    moves.failed(partition.topicPartition);
    partition.markOffline();
    this.parts.wake(partition);
    for (const listener of listeners) listener.resigned?.(partition, false);
  }
}

/** What came of a partition, or will. */
interface PartitionOutcome {
  readonly code: ErrorCode | Promise<ErrorCode>;
}
