import type { Timers } from '../../../env/timers.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';

/**
 * Delay before retrying a flush that failed but left the log directory online, as when file descriptors run
 * out.
 */
const RETRY_MS = 1000;

export interface FlushedPartition {
  /** Undefined if the log directory has failed. */
  currentLog(): UnifiedLog | undefined;
  /** Called when more records are durable. */
  onDone(): void;
}

/**
 * Tracks the flushes that `flush.messages` requires for one partition. Apache's append flushes before it
 * returns. Here the flush is asynchronous, so code that counts records must know which are durable in the
 * partition's current log, which may have moved to another directory.
 *
 * States of a flush: in progress -> done. It is repeated if it fails or the log has moved, and abandoned if
 * the log is gone.
 */
export class Flushes {
  private readonly timers: Timers;
  private readonly partition: FlushedPartition;
  /** The most recently started flush. */
  private latest: { readonly flushed: Promise<void>; readonly done: Promise<boolean> } | undefined;

  constructor(timers: Timers, partition: FlushedPartition) {
    this.timers = timers;
    this.partition = partition;
  }

  /** Resolves to true when the records that a flush covers are durable, or to false if the log is gone. */
  follow(log: UnifiedLog, flushed: Promise<void>): Promise<boolean> {
    if (this.latest?.flushed === flushed) return this.latest.done;
    const done = this.repeat(log, flushed).then((isDone) => {
      if (this.latest?.done === done) this.latest = undefined;
      if (isDone) this.partition.onDone();
      return isDone;
    });
    this.latest = { flushed, done };
    return done;
  }

  /** Like {@link Flushes.follow}, for the whole log. Returns undefined if no flush is due. */
  due(log: UnifiedLog): Promise<boolean> | undefined {
    if (!log.isFlushDue) return undefined;
    return this.latest?.done ?? this.follow(log, log.flush());
  }

  private async repeat(begunIn: UnifiedLog, begun: Promise<void>): Promise<boolean> {
    let [log, flushed] = [begunIn, begun];
    for (;;) {
      const isDone = await succeeds(flushed);
      if (!isDone) await new Promise<void>((resolve) => void this.timers.after(RETRY_MS, resolve));
      const current = this.partition.currentLog();
      if (current === undefined || current.isClosed) return false;
      if (isDone && current === log) return true;
      log = current;
      flushed = current.flush();
    }
  }
}

/** Resolves to false if the write or flush fails with a {@link LogError}. */
export async function succeeds(flushed: Promise<void>): Promise<boolean> {
  try {
    await flushed;
    return true;
  } catch (error) {
    if (error instanceof LogError) return false;
    throw error;
  }
}
