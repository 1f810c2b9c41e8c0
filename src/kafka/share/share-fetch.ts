import type { Env } from '../../env/env.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { ReadRoom } from '../log/read-room.ts';
import { NO_PROBLEM, type Problem } from './acknowledgements.ts';
import type { Wish } from './acquisition.ts';
import { type Delivery, NO_DELIVERY, SharePartition } from './share-partition.ts';
import type { SharePartitions } from './share-partitions.ts';
import { problemOfRead } from './share-reader.ts';
import type { SessionPartition, ShareSession } from './share-sessions.ts';

export interface ShareFetchParams extends Wish {
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly room: ReadRoom | undefined;
}

export interface Fetched {
  readonly of: SessionPartition;
  readonly problem: Problem;
  readonly delivery: Delivery;
}

interface Target {
  readonly of: SessionPartition;
  partition: SharePartition | undefined;
  /** Undefined while there is nothing to say of it. */
  result: Fetched | undefined;
}

/** Answers are in memory as a whole; a first batch that is larger comes all the same. */
const MAX_ANSWER_BYTES = 1024 * 1024;
/** How long beyond its time a fetch waits for a partition that is busy: one that wants no waiting might never get records otherwise. */
const BUSY_PATIENCE_MS = 500;

/** One ShareFetch: looks at the partitions of its session whenever there is news, until it has records, an error or no more time. */
export class ShareFetch {
  private readonly env: Pick<Env, 'clock' | 'timers'>;
  private readonly partitions: SharePartitions;
  private readonly session: ShareSession;
  private readonly params: ShareFetchParams;
  private readonly targets: Target[];
  private records = 0;
  private bytes = 0;
  private hasProblem = false;
  private isBusy = false;
  private hasNews = false;
  private goOn: (() => void) | undefined;
  private readonly watcher = (): void => {
    this.hasNews = true;
    this.goOn?.();
  };

  constructor(
    env: Pick<Env, 'clock' | 'timers'>,
    partitions: SharePartitions,
    session: ShareSession,
    params: ShareFetchParams,
  ) {
    this.env = env;
    this.partitions = partitions;
    this.session = session;
    this.params = params;
    const all = Array.from(session.partitions.values(), (of) => ({
      of,
      partition: undefined,
      result: undefined,
    }));
    // Each is the first in its turn. By the epoch, as in 4.3, every other one never is where each fetch is acknowledged apart.
    const first = session.fetches++ % Math.max(1, all.length);
    this.targets = [...all.slice(first), ...all.slice(0, first)];
  }

  async run(): Promise<Fetched[]> {
    const { session, targets, params } = this;
    const { clock } = this.env;
    const patienceMs = Math.max(params.deadlineMs, clock.monotonicMs()) + BUSY_PATIENCE_MS;
    session.onEnd = this.watcher;
    try {
      while (session.isOpen && targets.length > 0) {
        this.hasNews = false;
        const nowMs = clock.monotonicMs();
        await this.look(nowMs >= params.deadlineMs);
        const untilMs = this.isBusy && nowMs >= params.deadlineMs ? patienceMs : params.deadlineMs;
        if (this.records > 0 || this.hasProblem || nowMs >= untilMs) break;
        params.room?.clear();
        if (!this.hasNews) await this.wait(untilMs);
      }
    } finally {
      if (session.onEnd === this.watcher) session.onEnd = undefined;
      for (const { partition } of targets) partition?.watchers.delete(this.watcher);
    }
    return targets.flatMap(({ result }) => result ?? []);
  }

  private async look(isLate: boolean): Promise<void> {
    this.isBusy = false;
    const ready = this.targets.filter((target) => this.isReady(target));
    if (ready.length === 0) return;
    const { minBytes, maxRecords } = this.params;
    if (minBytes > 1 && !isLate && !this.hasProblem && (await this.bytesOf(ready)) < minBytes) return;
    const maxBytes = Math.min(this.params.maxBytes, MAX_ANSWER_BYTES);
    for (const target of ready) {
      if (this.records >= maxRecords || this.bytes >= maxBytes) return;
      // Others have had their turns meanwhile.
      if (this.isReady(target)) await this.takeFrom(target, maxBytes - this.bytes);
    }
  }

  private isReady(target: Target): boolean {
    const partition = this.session.isOpen ? this.partitionOf(target) : undefined;
    if (partition === undefined) return false;
    const readiness = partition.readiness();
    if (readiness === 'busy') this.isBusy = true;
    const isTold = readiness === 'ready' || readiness === 'empty';
    target.result = isTold ? { of: target.of, problem: NO_PROBLEM, delivery: NO_DELIVERY } : undefined;
    return readiness === 'ready';
  }

  private partitionOf(target: Target): SharePartition | undefined {
    const known = target.partition;
    if (known?.isClosed === false) return known;
    const found = known?.failure ?? this.partitions.open(this.session.groupId, target.of);
    if (!(found instanceof SharePartition)) return this.fail(target, found);
    target.partition = found;
    found.watchers.add(this.watcher);
    return found;
  }

  private async bytesOf(ready: readonly Target[]): Promise<number> {
    let bytes = 0;
    for (const target of ready) {
      try {
        if (target.partition?.isClosed === false) bytes += await target.partition.bytesReady();
      } catch (error) {
        this.readFailed(target, error);
      }
    }
    return bytes;
  }

  private async takeFrom(target: Target, maxBytes: number): Promise<void> {
    const { memberId, isStrict, batchSize, room } = this.params;
    const maxRecords = this.params.maxRecords - this.records;
    const wish = { memberId, maxRecords, isStrict, batchSize };
    const limits = { maxRecords, maxBytes, isFirst: this.records === 0, room };
    try {
      const delivery =
        (await target.partition?.deliver(wish, limits, () => this.session.isOpen)) ?? NO_DELIVERY;
      target.result = { of: target.of, problem: NO_PROBLEM, delivery };
      for (const { firstOffset, lastOffset } of delivery.acquiredRecords)
        this.records += lastOffset - firstOffset + 1;
      for (const { length } of delivery.records) this.bytes += length;
    } catch (error) {
      this.readFailed(target, error);
    }
  }

  private readFailed(target: Target, error: unknown): void {
    const problem = problemOfRead(error);
    // Retention has overtaken the read: the next one begins where the log does.
    if (problem.errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) this.fail(target, problem);
  }

  private fail(target: Target, problem: Problem): undefined {
    target.result = { of: target.of, problem, delivery: NO_DELIVERY };
    this.hasProblem = true;
  }

  private async wait(untilMs: number): Promise<void> {
    const { timers, clock } = this.env;
    const timer = timers.after(Math.max(0, Math.ceil(untilMs - clock.monotonicMs())), this.watcher);
    await new Promise<void>((resolve) => {
      this.goOn = resolve;
    });
    this.goOn = undefined;
    timer.cancel();
  }
}
