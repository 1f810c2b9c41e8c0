import { syncDirectoryAsync } from '../../../env/off-thread.ts';
import { isMissing } from '../common/log-error.ts';
import type { LogSegment } from '../segment/segment.ts';
import type { Segments } from '../segment/segments.ts';
import type { LogContext } from './log-context.ts';
import type { RollMarkers } from './roll-markers.ts';

const ANY_OFFSET = Number.POSITIVE_INFINITY;

export type Sync = () => Promise<void> | undefined;

/** What a flush needs of its log. */
export interface FlushedLog {
  readonly logDir: string;
  readonly directory: string;
  readonly segments: Segments;
  readonly rollMarkers: RollMarkers;
  readonly logEndOffset: number;
  readonly truncations: number;
  /** Whether a segment still has a temporary name. */
  isPending(segment: LogSegment): boolean;
  whileOpen<T>(action: () => Promise<T>): Promise<T>;
}

/**
 * Makes a log durable one segment at a time, oldest first, and moves the recovery point after each. The number of fsyncs
 * is therefore linear in the number of segments, and the number in flight does not depend on it.
 *
 * A flush that a client or the cleaner awaits syncs a segment's files together. A background flush takes turns with the
 * other background work of its log directory, and makes one fsync at a time. Both may run at once, and share their fsyncs.
 */
export class LogFlusher {
  private readonly context: LogContext;
  private readonly log: FlushedLog;
  private readonly companions: (offset: number) => readonly Sync[];
  private recoveryOffset: number;
  /** The segments before this base offset were synced when they were full, with the index entry that a roll adds. */
  private unsyncedFrom: number;
  /** The highest recovery point that any started flush will set. */
  private target = 0;
  private lastFlush: number;
  private directoryIsDurable = false;
  /** A truncation has removed whole segments since the last sync of the directory. */
  private hasUnsyncedRemovals = false;
  private isFlushingRolls = false;
  private isStopped = false;

  /** `companions` returns the syncs of the other files that must be durable before the recovery point reaches an offset. */
  constructor(
    context: LogContext,
    log: FlushedLog,
    recoveryPoint: number,
    companions: (offset: number) => readonly Sync[],
  ) {
    this.context = context;
    this.log = log;
    this.companions = companions;
    this.recoveryOffset = recoveryPoint;
    this.unsyncedFrom = log.segments.floor(recoveryPoint)?.baseOffset ?? 0;
    this.lastFlush = context.env.clock.nowMs();
  }

  /** Everything below this offset is durable. Recovery starts here. */
  get recoveryPoint(): number {
    return this.recoveryOffset;
  }

  get lastFlushMs(): number {
    return this.lastFlush;
  }

  /** Whether the recovery point is at the log end, or a flush in progress will move it there. */
  get reachesEnd(): boolean {
    return Math.max(this.recoveryOffset, this.target) >= this.log.logEndOffset;
  }

  /** Called after a truncation. */
  truncated(hasRemovedSegments: boolean): void {
    this.recoveryOffset = Math.min(this.recoveryOffset, this.log.logEndOffset);
    this.unsyncedFrom = Math.min(this.unsyncedFrom, this.log.segments.active.baseOffset);
    if (hasRemovedSegments) this.hasUnsyncedRemovals = true;
  }

  /** Called when the log's directory has a new entry in the log directory. */
  directoryChanged(): void {
    this.directoryIsDurable = false;
  }

  /** Ends the background flushes, because the log is being closed or removed. */
  stop(): void {
    this.isStopped = true;
  }

  /** Resolves when all that was appended before the call is durable, unless it has been truncated. */
  async flush(): Promise<void> {
    const { log } = this;
    const upTo = log.logEndOffset;
    this.target = Math.max(this.target, upTo);
    if (this.recoveryOffset >= upTo) return;
    await log.whileOpen(async () => {
      while (this.recoveryOffset < Math.min(upTo, log.logEndOffset)) await this.flushSegment(together);
    });
    this.lastFlush = this.context.env.clock.nowMs();
  }

  /** The flush before the log is closed. It also syncs an active segment that has no new records. */
  async flushAll(): Promise<void> {
    while (this.hasFullSegmentBefore(ANY_OFFSET)) await this.flushSegment(together);
    await this.flushSegment(together);
  }

  /** Starts the background flush of the full segments. Returns undefined if it is running, and so will reach the new one. */
  flushAfterRoll(): Promise<void> | undefined {
    if (this.isFlushingRolls) return undefined;
    this.isFlushingRolls = true;
    const flush = async (): Promise<void> => {
      try {
        while (!this.isStopped && this.hasFullSegmentBefore(ANY_OFFSET))
          await this.flushFullSegments(ANY_OFFSET);
      } finally {
        this.isFlushingRolls = false;
      }
    };
    return flush();
  }

  /** Flushes the full segments that start before an offset, in the background. Ends early if the log is closed. */
  async flushFullSegments(offset: number): Promise<void> {
    const isDue = (): boolean => !this.isStopped && this.hasFullSegmentBefore(offset);
    while (isDue()) {
      await this.context.backgroundSyncs(this.log.logDir).run(async () => {
        if (isDue()) await this.log.whileOpen(() => this.flushSegment(oneByOne));
      });
    }
  }

  /**
   * Like {@link LogFlusher.flushFullSegments}, but does not wait for the background work, which can fall behind the rolls.
   * Also ends early if `isWanted` returns false.
   */
  async flushForCleaning(offset: number, isWanted: () => boolean): Promise<void> {
    while (!this.isStopped && isWanted() && this.hasFullSegmentBefore(offset))
      await this.log.whileOpen(() => this.flushSegment(together));
  }

  /** Syncs a cleaned segment, which is not in the log yet. */
  async syncAside(segment: LogSegment): Promise<void> {
    await together(segment.syncs);
  }

  private get oldestUnsynced(): LogSegment {
    const { segments } = this.log;
    return segments.floor(this.unsyncedFrom) ?? segments.first ?? segments.active;
  }

  private hasFullSegmentBefore(offset: number): boolean {
    const segment = this.oldestUnsynced;
    return segment !== this.log.segments.active && segment.baseOffset < offset;
  }

  /** Syncs the oldest unsynced segment. After a truncation meanwhile, the recovery point stays where it is. */
  private async flushSegment(run: (syncs: readonly Sync[]) => Promise<unknown>): Promise<void> {
    const { log, context } = this;
    const { truncations } = log;
    const segment = this.oldestUnsynced;
    const next = log.segments.higher(segment.baseOffset);
    // The syncs do not cover records that are appended while they run.
    const end = Math.min(next?.baseOffset ?? ANY_OFFSET, log.logEndOffset);
    this.target = Math.max(this.target, end);
    const names = this.hasUnsyncedRemovals || segment.hasNewFiles ? [() => this.syncNamesFrom(segment)] : [];
    const beganMs = context.env.clock.monotonicMs();
    await context.failures.guardRepeatableAsync(log.logDir, `flush ${log.directory}`, () =>
      run([...this.companions(end), ...segment.syncs, ...names]),
    );
    context.flushMs.add(context.env.clock.monotonicMs() - beganMs);
    if (truncations !== log.truncations) return;
    this.recoveryOffset = Math.max(this.recoveryOffset, end);
    this.unsyncedFrom = Math.max(this.unsyncedFrom, (next ?? segment).baseOffset);
    this.removeFlushedMarkers();
  }

  removeFlushedMarkers(): void {
    const { logDir, directory, rollMarkers } = this.log;
    this.context.failures.guard(logDir, `remove a roll marker of ${directory}`, () =>
      rollMarkers.removeWhere((baseOffset) => baseOffset <= this.recoveryOffset),
    );
  }

  /** One sync of the directory also serves the later segments that have their final names by then. */
  private async syncNamesFrom(segment: LogSegment): Promise<void> {
    if (this.log.isPending(segment)) await segment.settled();
    const later = this.log.segments.range(segment.baseOffset, ANY_OFFSET);
    await this.syncDirectories(later.filter((each) => !this.log.isPending(each)));
  }

  /** New files are durable only once their directory is synced, and that directory only once its parent is. */
  async syncDirectories(segments: readonly LogSegment[]): Promise<void> {
    const { log } = this;
    const { directory, truncations } = log;
    const counts = segments.map((segment) => segment.fileCount);
    if (!this.directoryIsDurable) await syncDirectoryAsync(this.context.env.disk, log.logDir);
    await this.syncNames();
    // After a rename meanwhile, the parent needs a sync too.
    if (log.directory !== directory) return this.syncDirectories(segments);
    for (const [index, segment] of segments.entries()) segment.namesSynced(counts[index]);
    this.directoryIsDurable = true;
    if (log.truncations === truncations) this.hasUnsyncedRemovals = false;
  }

  /** Syncs the log's directory, following renames. The directory of a deleted log may no longer exist. */
  async syncNames(): Promise<void> {
    for (let path: string | undefined; path !== this.log.directory; ) {
      path = this.log.directory;
      try {
        await syncDirectoryAsync(this.context.env.disk, path);
      } catch (error) {
        if (!isMissing(error)) throw error;
      }
    }
  }
}

/** Starts all syncs in one turn, and makes every failure a rejection, so that concurrent failures leave none unhandled. */
function together(syncs: readonly Sync[]): Promise<unknown> {
  return Promise.all(syncs.map(async (sync) => sync()));
}

async function oneByOne(syncs: readonly Sync[]): Promise<void> {
  for (const sync of syncs) await sync();
}
