import { ConcurrencyLimiter } from '../../../base/concurrency-limiter.ts';
import { TimeSlicer } from '../../../base/time-slicer.ts';
import type { Timers } from '../../../env/timers.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';
import type { Partition } from '../partition/partition.ts';

/** In one log directory. Each holds a buffer and a second state of its producers. */
const MAX_CONCURRENT_TRUNCATIONS = 4;

/**
 * Cuts the logs of followers in short turns. Between two of them a log is whole, and has all that its leader shares with it: the
 * replica may become the leader at any time, as if the answer that asked for the cut had come late. From the turn in which
 * `isWanted` says no, nothing is changed. Failures are LogErrors.
 */
export class FollowerTruncator {
  private readonly pace: TimeSlicer;
  private readonly lanes = new Map<string, ConcurrencyLimiter>();

  constructor(timers: Timers) {
    this.pace = new TimeSlicer(timers);
  }

  /** Drops the records from an offset on; many segments go in steps, from the end. */
  truncateTo(partition: Partition, offset: number, isWanted: () => boolean): Promise<void> {
    return this.inSteps(partition, isWanted, async (log) => {
      const next = Math.max(offset, log.minQuickTruncationOffset ?? offset);
      const preparing = partition.prepareTruncation(next, isWanted);
      if (preparing !== undefined) {
        await preparing;
        return false;
      }
      partition.truncateTo(next);
      return next === offset;
    });
  }

  /** Drops everything, for a leader whose log starts beyond the end of this one; many segments go in steps, from the start. */
  startAt(partition: Partition, offset: number, isWanted: () => boolean): Promise<void> {
    return this.inSteps(partition, isWanted, async (log) => {
      // The cleaner, which may be reading them, hears only of a truncation.
      if (log.minQuickTruncationOffset !== undefined && !log.config.compact) {
        log.maybeIncrementLogStartOffset(log.highWatermark, "the leader's has risen");
        if (log.deleteOldSegments() > 0) return false;
      }
      partition.startAt(offset);
      return true;
    });
  }

  /** A step says whether it was the last. */
  private async inSteps(
    partition: Partition,
    isWanted: () => boolean,
    step: (log: UnifiedLog) => Promise<boolean>,
  ): Promise<void> {
    const logDir = partition.localLog?.logDir;
    if (logDir === undefined) return;
    const lanes = this.lanes.get(logDir) ?? new ConcurrencyLimiter(MAX_CONCURRENT_TRUNCATIONS);
    this.lanes.set(logDir, lanes);
    await lanes.run(async () => {
      for (;;) {
        await this.pace.nextTurn();
        const log = partition.localLog;
        if (log === undefined || !isWanted() || (await step(log))) return;
      }
    });
  }
}
