import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { ShareKey, StateKeeper } from '../coordinator/share/state-requests.ts';
import { storageError } from '../log/common/log-error.ts';
import type { UnifiedLog } from '../log/unified-log.ts';
import type { GroupSettings } from '../metadata/group-settings.ts';
import type { Partition } from '../replica/partition/partition.ts';
import { type AcknowledgementBatch, type Problem, problem } from './acknowledgements.ts';
import type { AcquiredRange, AcquireRequest } from './acquisition.ts';
import type { Moment } from './in-flight.ts';
import { bytesBetween } from './read-batches.ts';
import { bytesFrom, firstOffsetOf, type ReadLimits, ShareReader } from './share-reader.ts';
import { StateSync } from './state-sync.ts';

/** Services shared by all share partitions of a broker. */
export interface ShareContext {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log'>;
  readonly keeper: StateKeeper;
  readonly settingsOf: (groupId: string) => GroupSettings;
}

export interface Delivery {
  readonly acquiredRecords: readonly AcquiredRange[];
  /** Whole batches that contain the acquired records. */
  readonly records: readonly Buffer[];
}

export const NO_DELIVERY: Delivery = { acquiredRecords: [], records: [] };

/**
 * The state that a fetch finds: `ready` to read; `empty`; `full` of in-flight records; or briefly `busy` with
 * the coordinator or another fetch's read.
 */
export type Readiness = 'ready' | 'empty' | 'full' | 'busy';

export interface ShareOwner {
  /** Called when the partition has nothing left to write. */
  idle(partition: SharePartition): void;
  closed(partition: SharePartition): void;
}

/**
 * One share group's state for one partition, on the partition's leader.
 *
 * States: loading -> serving. Either goes to closed when leadership is lost, the stored state was changed
 * elsewhere, or the partition is unused.
 */
export class SharePartition {
  readonly key: ShareKey;
  readonly replica: Partition;
  /** Callbacks of waiting fetches, oldest first. Called when the state may have changed. */
  readonly watchers = new Set<() => void>();
  isClosed = false;
  /** The reason for closing, if reopening would not help. */
  failure: Problem | undefined;
  private readonly context: ShareContext;
  private readonly owner: ShareOwner;
  private readonly sync: StateSync;
  private readonly reader = new ShareReader();
  private isReading = false;
  private isWaking = false;
  private expiry: { readonly timer: Timer; readonly deadlineMs: number } | undefined;

  constructor(context: ShareContext, key: ShareKey, replica: Partition, owner: ShareOwner) {
    const { env, keeper } = context;
    this.context = context;
    this.key = key;
    this.replica = replica;
    this.owner = owner;
    this.sync = new StateSync({
      env,
      key,
      keeper,
      leaderEpoch: () => replica.leaderEpoch,
      logEndOffset: () => this.log.logEndOffset,
      firstOffset: () => firstOffsetOf(this.log, this.settings.shareAutoOffsetReset, env.clock.nowMs()),
      onProgress: () => {
        this.wake();
        if (this.isIdle) owner.idle(this);
      },
      onLost: (failure) => this.close(failure),
    });
  }

  get isIdle(): boolean {
    return this.sync.isIdle;
  }

  /** Since when the partition has been busy with the coordinator; undefined if it is not. */
  get confirmingSinceMs(): number | undefined {
    return this.sync.confirmingSinceMs;
  }

  /** Suspends delivery until the coordinator confirms the state, which may have been changed elsewhere. */
  doubt(): void {
    this.sync.doubt();
  }

  /** Also starts any loading or confirmation needed to become ready. */
  readiness(): Readiness {
    const { sync, settings } = this;
    const offset = this.nextOffset(settings);
    const hasRecords = offset !== undefined && this.reader.hasRecordsAt(this.log, offset, settings);
    if (sync.inFlight === undefined || sync.isDoubted || (hasRecords && !sync.isTrusted)) {
      sync.confirm();
      return 'busy';
    }
    if (!hasRecords) return offset === undefined ? 'full' : 'empty';
    return this.isReading ? 'busy' : 'ready';
  }

  /** The bytes available in a ready partition. Throws the errors that `problemOfRead` handles. */
  async bytesReady(): Promise<number> {
    const { settings } = this;
    const offset = this.nextOffset(settings);
    return offset === undefined ? 0 : bytesFrom(this.log, offset, settings);
  }

  /**
   * Reads from a ready partition, and acquires records if `isWanted` is still true. Throws the errors that
   * `problemOfRead` handles.
   */
  async deliver(request: AcquireRequest, limits: ReadLimits, isWanted: () => boolean): Promise<Delivery> {
    const { settings } = this;
    const { inFlight } = this.sync;
    const offset = this.nextOffset(settings);
    if (inFlight === undefined || offset === undefined) return NO_DELIVERY;
    this.isReading = true;
    try {
      const batches = await this.reader.read(this.log, offset, settings, limits);
      if (this.isClosed || !isWanted()) return NO_DELIVERY;
      const acquiredRecords = inFlight.acquire(request, offset, batches, this.moment());
      this.changed();
      const [first, last] = [acquiredRecords[0], acquiredRecords.at(-1)];
      if (first === undefined || last === undefined) return NO_DELIVERY;
      return { acquiredRecords, records: bytesBetween(batches, first.firstOffset, last.lastOffset) };
    } finally {
      this.isReading = false;
      this.wake();
    }
  }

  /** Resolves when the acknowledgement is durable, including any earlier one that it repeats. */
  acknowledge(memberId: string, batches: readonly AcknowledgementBatch[]): Problem | Promise<Problem> {
    const { inFlight } = this.sync;
    if (inFlight === undefined) {
      return problem(ErrorCode.INVALID_RECORD_STATE, 'No record has been delivered by this leader.');
    }
    const refusal = inFlight.acknowledge(memberId, batches, this.moment());
    if (refusal !== undefined) return refusal;
    this.changed();
    this.wake();
    return this.sync.durable();
  }

  releaseAllOf(memberId: string): void {
    this.sync.inFlight?.releaseAllOf(memberId, this.settings);
    this.sync.flush();
  }

  /** Wakes the waiting fetches, after the requests already received. */
  wake(): void {
    if (this.isWaking || this.watchers.size === 0) return;
    this.isWaking = true;
    this.context.env.timers.soon(() => {
      this.isWaking = false;
      for (const watcher of this.watchers) watcher();
    });
  }

  close(failure?: Problem): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.failure = failure;
    this.expiry?.timer.cancel();
    this.sync.stop(
      failure ?? problem(ErrorCode.NOT_LEADER_OR_FOLLOWER, 'The share partition has been reset.'),
    );
    this.owner.closed(this);
    this.wake();
  }

  private get settings(): GroupSettings {
    return this.context.settingsOf(this.key.groupId);
  }

  private get log(): UnifiedLog {
    const log = this.replica.localLog;
    if (log === undefined) throw storageError('the log directory of the partition has failed');
    return log;
  }

  private moment(): Moment {
    return { nowMs: this.context.env.clock.monotonicMs(), settings: this.settings };
  }

  private nextOffset(settings: GroupSettings): number | undefined {
    const { inFlight } = this.sync;
    inFlight?.startAt(this.log.logStartOffset);
    this.sync.flush();
    return inFlight?.nextOffset(settings);
  }

  private changed(): void {
    this.sync.flush();
    const deadlineMs = this.sync.inFlight?.nextDeadlineMs ?? Infinity;
    // A timer that fires too early sets the next one.
    if (deadlineMs >= (this.expiry?.deadlineMs ?? Infinity)) return;
    const { timers, clock } = this.context.env;
    this.expiry?.timer.cancel();
    const timer = timers.after(Math.max(0, deadlineMs - clock.monotonicMs()), () => {
      this.expiry = undefined;
      this.sync.inFlight?.expireLocks(this.moment());
      this.changed();
    });
    this.expiry = { timer, deadlineMs };
  }
}
