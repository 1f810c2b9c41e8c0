import { assert } from '../../../base/assert.ts';
import { asLongAs, type FileComputation, runBlocking } from '../common/file-io.ts';
import { producersAt } from '../producer/producer-replay.ts';
import type { ProducerStateManager } from '../producer/producer-state-manager.ts';
import type { LogSegment, SegmentTruncation } from '../segment/segment.ts';
import type { LocalLog } from './local-log.ts';
import type { LogOffsets } from './log-offsets.ts';

interface TruncationPlan {
  readonly cut: SegmentTruncation;
  readonly producers: ProducerStateManager;
  /** The log's truncation count when the plan was made. */
  readonly truncations: number;
}

/**
 * Reads what a truncation needs, without changing the log. A plan describes only the records below its
 * offset, so it stays valid across appends, retention and compaction, but not across another truncation.
 */
export class TruncationPlanner {
  private readonly local: LocalLog;
  private readonly producers: ProducerStateManager;
  private readonly offsets: LogOffsets;
  private prepared: TruncationPlan | undefined;

  constructor(local: LocalLog, producers: ProducerStateManager, offsets: LogOffsets) {
    this.local = local;
    this.producers = producers;
    this.offsets = offsets;
  }

  isPrepared(offset: number): boolean {
    return this.prepared?.cut.offset === offset && this.prepared.truncations === this.local.truncations;
  }

  /**
   * Builds a plan off the main thread. Gives up if another truncation happens or `isWanted` returns false.
   */
  async prepare(offset: number, isWanted: () => boolean): Promise<void> {
    const { truncations } = this.local;
    const planning = asLongAs(() => truncations === this.local.truncations && isWanted(), this.plan(offset));
    const plan = await this.local.compute('prepare a truncation', planning, async () => undefined);
    if (plan !== undefined) this.prepared = plan;
  }

  /** Returns the plan for a truncation in this turn. Reads synchronously if none is prepared. */
  take(offset: number): TruncationPlan {
    const plan = this.isPrepared(offset) ? this.prepared : undefined;
    this.prepared = undefined;
    if (plan === undefined) return runBlocking(this.plan(offset));
    // The cleaner may have replaced the segment.
    const segment = this.segmentOf(offset);
    return segment === plan.cut.segment
      ? plan
      : { ...plan, cut: runBlocking(segment.planTruncation(offset)) };
  }

  private *plan(offset: number): FileComputation<TruncationPlan> {
    const { truncations, segments } = this.local;
    const segment = this.segmentOf(offset);
    const producers = yield* producersAt(this.producers, segments, this.offsets, offset);
    return { cut: yield* segment.planTruncation(offset), producers, truncations };
  }

  private segmentOf(offset: number): LogSegment {
    const segment = this.local.segments.floor(offset);
    assert(segment !== undefined, `offset ${offset} is before the first segment`);
    return segment;
  }
}
