import type { Clock } from '../../../env/clock.ts';
import type { LogCheckpoints } from '../../log/log-checkpoints.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';

/** A follower cannot tell DeleteRecords from retention, which must not cause a checkpoint for each partition. */
const PAUSE_MS = 500;

/**
 * Checkpoints the log start offsets of one fetcher's logs. Its fetches report only durable ones, because the leader
 * responds to DeleteRecords when they have risen.
 */
export class LogStartWrites {
  private readonly clock: Clock;
  private readonly checkpoints: LogCheckpoints;
  private notBeforeMs = 0;

  constructor(clock: Clock, checkpoints: LogCheckpoints) {
    this.clock = clock;
    this.checkpoints = checkpoints;
  }

  /** Does nothing during a write and the pause after it. The fetcher asks again with each fetch. */
  request(logs: readonly UnifiedLog[]): void {
    if (this.clock.monotonicMs() < this.notBeforeMs) return;
    this.notBeforeMs = Number.POSITIVE_INFINITY;
    Promise.all(logs.map((log) => this.checkpoints.writeLogStart(log))).then(() => {
      this.notBeforeMs = this.clock.monotonicMs() + PAUSE_MS;
    });
  }
}
