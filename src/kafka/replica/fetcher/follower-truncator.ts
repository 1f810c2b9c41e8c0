import { ConcurrencyLimiter } from '../../../base/concurrency-limiter.ts';
import { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Timers } from '../../../env/timers.ts';
import type { EventRecorder, TruncationEvent } from '../../../events/event.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';
import type { Partition } from '../partition/partition.ts';

/**
 * The limit applies per log directory. Each truncation holds a buffer and a second copy of the producer
 * state.
 */
const MAX_CONCURRENT_TRUNCATIONS = 4;

/**
 * Truncates follower logs over several short turns. Between turns the log is consistent and has everything
 * that it shares with the leader, so the replica can become leader at any point, as if the response that
 * caused the truncation had arrived late. Nothing changes once `isWanted` returns false. Failures are
 * LogErrors.
 */
export class FollowerTruncator {
  private readonly pace: TimeSlicer;
  private readonly lanes = new Map<string, ConcurrencyLimiter>();
  private readonly events: EventRecorder;
  private readonly leaderId: number;

  constructor(timers: Timers, events: EventRecorder, leaderId: number) {
    this.events = events;
    this.leaderId = leaderId;
    this.pace = new TimeSlicer(timers);
  }

  /** Removes the records from an offset on. Many segments are removed in steps, from the end. */
  truncateTo(
    partition: Partition,
    offset: number,
    cause: TruncationEvent['cause'],
    isWanted: () => boolean,
  ): Promise<void> {
    return this.inSteps(partition, cause, isWanted, async (log, truncate) => {
      const next = Math.max(offset, log.minQuickTruncationOffset ?? offset);
      const preparing = partition.prepareTruncation(next, isWanted);
      if (preparing !== undefined) {
        await preparing;
        return false;
      }
      truncate(() => partition.truncateTo(next));
      return next === offset;
    });
  }

  /**
   * Removes all records, because the leader's log starts beyond the end of this one. Many segments are
   * removed in steps, from the start.
   */
  startAt(partition: Partition, offset: number, isWanted: () => boolean): Promise<void> {
    return this.inSteps(partition, 'behind-log-start', isWanted, async (log, truncate) => {
      // Skip this for compacted logs: the cleaner may be reading the segments, and only a truncation aborts
      // it.
      if (log.minQuickTruncationOffset !== undefined && !log.config.compact) {
        log.maybeIncrementLogStartOffset(log.highWatermark, "the leader's log start offset increased");
        if (log.deleteOldSegments() > 0) return false;
      }
      truncate(() => partition.startAt(offset));
      return true;
    });
  }

  /** Repeats `step` until it returns true, and records one event for all that it passed to `truncate`. */
  private async inSteps(
    partition: Partition,
    cause: TruncationEvent['cause'],
    isWanted: () => boolean,
    step: (log: UnifiedLog, truncate: (change: () => void) => void) => Promise<boolean>,
  ): Promise<void> {
    const logDir = partition.localLog?.logDir;
    if (logDir === undefined) return;
    const lanes = this.lanes.get(logDir) ?? new ConcurrencyLimiter(MAX_CONCURRENT_TRUNCATIONS);
    this.lanes.set(logDir, lanes);
    await lanes.run(async () => {
      let offsets: { fromOffset: number; toOffset: number } | undefined;
      try {
        for (;;) {
          await this.pace.nextTurn();
          const log = partition.localLog;
          if (log === undefined || !isWanted()) return;
          const truncate = (change: () => void): void => {
            const fromOffset = offsets?.fromOffset ?? log.logEndOffset;
            change();
            offsets = { fromOffset, toOffset: log.logEndOffset };
          };
          if (await step(log, truncate)) return;
        }
      } finally {
        if (offsets !== undefined && offsets.fromOffset !== offsets.toOffset) {
          const { topic, partition: index } = partition.topicPartition;
          const leader = this.leaderId;
          this.events.record({ type: 'log-truncated', cause, topic, partition: index, leader, ...offsets });
        }
      }
    });
  }
}
