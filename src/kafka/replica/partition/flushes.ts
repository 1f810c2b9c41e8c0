import type { Timers } from '../../../env/timers.ts';
import { LogError } from '../../log/common/log-error.ts';
import type { UnifiedLog } from '../../log/unified-log.ts';

/** After a flush that has failed and left the log directory online, as for want of a file descriptor. */
const RETRY_MS = 1000;

export interface FlushedPartition {
  /** Undefined when its directory has failed. */
  currentLog(): UnifiedLog | undefined;
  /** More is on the disk than before. */
  onDone(): void;
}

/**
 * The flushes that `flush.messages` asks for, of one partition. Apache's append flushes before it returns; here the
 * broker goes on meanwhile, and whoever counts records has to know which of them are on the disk: of the log that the
 * partition has then, for it may have moved to another directory.
 *
 * States of a flush: under way -> done | (failed, or made where the log is not any more) -> under way; given up when
 * the log is gone.
 */
export class Flushes {
  private readonly timers: Timers;
  private readonly partition: FlushedPartition;
  /** The last one that was begun. */
  private latest: Promise<boolean> | undefined;

  constructor(timers: Timers, partition: FlushedPartition) {
    this.timers = timers;
    this.partition = partition;
  }

  /** Resolves when what a flush was begun for is on the disk; with false when the log is gone. */
  follow(log: UnifiedLog, flushed: Promise<void>): Promise<boolean> {
    const done = this.repeat(log, flushed).then((isDone) => {
      if (this.latest === done) this.latest = undefined;
      if (isDone) this.partition.onDone();
      return isDone;
    });
    this.latest = done;
    return done;
  }

  /** As {@link Flushes.follow}, for all that is in the log; undefined when nothing has to be flushed. */
  due(log: UnifiedLog): Promise<boolean> | undefined {
    if (!log.isFlushDue) return undefined;
    return this.latest ?? this.follow(log, log.flush());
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

async function succeeds(flushed: Promise<void>): Promise<boolean> {
  try {
    await flushed;
    return true;
  } catch (error) {
    if (error instanceof LogError) return false;
    throw error;
  }
}
