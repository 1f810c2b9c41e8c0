import { ErrorCode } from '../../wire/kafka/errors.ts';
import { DeliveryState, isDone, type StateBatch } from '../coordinator/share/state-batches.ts';
import type { GroupSettings } from '../metadata/group-settings.ts';
import {
  type AcknowledgementBatch,
  AcknowledgeType,
  forEachRun,
  type Problem,
  problem,
} from './acknowledgements.ts';
import { type AcquiredRange, type AcquireRequest, Acquisition, type BatchBounds } from './acquisition.ts';
import { type Span, Spans } from './spans.ts';

export type DeliverySettings = Pick<
  GroupSettings,
  | 'shareRecordLockDurationMs'
  | 'shareDeliveryCountLimit'
  | 'sharePartitionMaxRecordLocks'
  | 'shareRenewAcknowledgeEnable'
>;

/** The current time and group settings. */
export interface Moment {
  readonly nowMs: number;
  readonly settings: DeliverySettings;
}

/** The changes that are not durable yet. */
export interface Unwritten {
  /** Pass this to {@link InFlight.written}. */
  readonly change: number;
  readonly startOffset: number;
  readonly deliveryCompleteCount: number;
  readonly stateBatches: readonly StateBatch[];
}

/**
 * The in-flight records of a share partition, from the first unfinished one to the last one ever delivered.
 *
 * Record states: available -> acquired -> acknowledged, archived (rejected, a gap, or over the delivery
 * limit) or available (released, or lock expired); available -> archived (aborted or compacted away). Every
 * change except an acquisition must be durable before the record is redelivered, so every later leader counts
 * each finished delivery attempt.
 */
export class InFlight {
  private readonly spans: Spans;
  private lastChange = 0;
  private writtenChange = 0;

  /** The batches ascend and do not overlap. */
  constructor(startOffset: number, batches: readonly StateBatch[]) {
    this.spans = new Spans(startOffset);
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of batches) {
      this.spans.extendTo(firstOffset - 1);
      this.spans.extendTo(lastOffset);
      for (const span of this.spans.isolate(firstOffset, lastOffset)) {
        span.state = isDone(deliveryState) ? deliveryState : DeliveryState.available;
        span.deliveryCount = deliveryCount;
      }
    }
    this.advance();
  }

  /** The number of the last change. All state is durable once it is written. */
  get change(): number {
    return this.lastChange;
  }

  get isDurable(): boolean {
    return this.writtenChange === this.lastChange;
  }

  /** When the first lock expires; infinite without locks. */
  get nextDeadlineMs(): number {
    let deadlineMs = Infinity;
    for (const span of this.spans.all) {
      if (span.state === DeliveryState.acquired) deadlineMs = Math.min(deadlineMs, span.deadlineMs);
    }
    return deadlineMs;
  }

  /** The offset to read from for the next delivery. Undefined while too many records are in flight. */
  nextOffset({ sharePartitionMaxRecordLocks }: DeliverySettings): number | undefined {
    const { all, start, end } = this.spans;
    return (
      all.find(this.isAvailable)?.first ?? (end - start < sharePartitionMaxRecordLocks ? end : undefined)
    );
  }

  /**
   * Acquires from `batches`, which were read at `offset`: a possibly outdated result of {@link nextOffset}.
   */
  acquire(
    request: AcquireRequest,
    offset: number,
    batches: readonly (BatchBounds & { readonly isAborted: boolean })[],
    { nowMs, settings }: Moment,
  ): AcquiredRange[] {
    const acquisition = new Acquisition(this.spans, request, {
      deadlineMs: nowMs + settings.shareRecordLockDurationMs,
      deliveryLimit: settings.shareDeliveryCountLimit,
      maxLocks: settings.sharePartitionMaxRecordLocks,
      isAvailable: this.isAvailable,
    });
    let from = offset;
    for (let at = 0; at < batches.length && !acquisition.isOver; ) {
      const begin = at;
      const isAborted = batches[at]?.isAborted;
      while (at < batches.length && batches[at]?.isAborted === isAborted) at++;
      const stretch = batches.slice(begin, at);
      const next = (stretch.at(-1)?.last ?? from) + 1;
      const first = isAborted === true ? next : Math.max(from, stretch[0]?.first ?? from);
      this.skip(from, first - 1);
      if (first < next) acquisition.take(first, stretch);
      from = next;
    }
    return acquisition.ranges;
  }

  /**
   * Applies all acknowledgements or none. Offsets below the start offset are already finished and are
   * ignored.
   */
  acknowledge(
    memberId: string,
    batches: readonly AcknowledgementBatch[],
    moment: Moment,
  ): Problem | undefined {
    const { nowMs, settings } = moment;
    for (const [at, batch] of batches.entries()) {
      const refusal = this.refusalOf(memberId, batch, batches[at - 1], settings);
      if (refusal !== undefined) return refusal;
    }
    for (const batch of batches) {
      forEachRun(batch, (first, last, type) => {
        for (const span of this.spans.isolate(first, last)) {
          if (type === AcknowledgeType.renew) span.deadlineMs = nowMs + settings.shareRecordLockDurationMs;
          else if (type === AcknowledgeType.release) this.release(span, settings);
          else
            this.set(
              span,
              type === AcknowledgeType.accept ? DeliveryState.acknowledged : DeliveryState.archived,
            );
        }
      });
    }
    this.advance();
    return undefined;
  }

  releaseAllOf(memberId: string, settings: DeliverySettings): void {
    this.releaseWhere((span) => span.memberId === memberId, settings);
  }

  expireLocks({ nowMs, settings }: Moment): void {
    this.releaseWhere((span) => span.deadlineMs <= nowMs, settings);
  }

  /** Advances to the log start offset. */
  startAt(offset: number): void {
    if (offset <= this.spans.start) return;
    this.spans.startAt(offset);
    this.lastChange++;
    this.advance();
  }

  unwritten(): Unwritten {
    const stateBatches: StateBatch[] = [];
    let deliveryCompleteCount = 0;
    for (const { first, last, state, deliveryCount, change } of this.spans.all) {
      if (isDone(state)) deliveryCompleteCount += last - first + 1;
      if (change <= this.writtenChange) continue;
      stateBatches.push({ firstOffset: first, lastOffset: last, deliveryState: state, deliveryCount });
    }
    return {
      change: this.lastChange,
      startOffset: this.spans.start,
      // Compaction gaps can make the count exceed an int32.
      deliveryCompleteCount: Math.min(deliveryCompleteCount, 0x7fff_ffff),
      stateBatches,
    };
  }

  written(change: number): void {
    this.writtenChange = change;
  }

  private readonly isAvailable = ({ state, change }: Span): boolean =>
    state === DeliveryState.available && change <= this.writtenChange;

  private refusalOf(
    memberId: string,
    { firstOffset, lastOffset, acknowledgeTypes }: AcknowledgementBatch,
    before: AcknowledgementBatch | undefined,
    settings: DeliverySettings,
  ): Problem | undefined {
    const { start, end } = this.spans;
    if (lastOffset < start) return undefined;
    if (lastOffset >= end) {
      const error = start === end ? ErrorCode.INVALID_RECORD_STATE : ErrorCode.INVALID_REQUEST;
      return problem(error, `Offset ${lastOffset} has not been delivered by this leader.`);
    }
    const invalid = (message: string) => problem(ErrorCode.INVALID_RECORD_STATE, message);
    if (firstOffset >= start && firstOffset === before?.lastOffset) {
      return invalid(`Offset ${firstOffset} is acknowledged twice.`);
    }
    const foreign = this.spans
      .touching(firstOffset, lastOffset)
      .find((span) => span.state !== DeliveryState.acquired || span.memberId !== memberId);
    if (foreign !== undefined) {
      const offset = Math.max(firstOffset, foreign.first);
      return invalid(`Offset ${offset} is not acquired by this member: its lock may have expired.`);
    }
    if (settings.shareRenewAcknowledgeEnable || !acknowledgeTypes.includes(AcknowledgeType.renew))
      return undefined;
    return invalid('Locks cannot be renewed: share.renew.acknowledge.enable is false for this group.');
  }

  /** Archives offsets that have nothing to deliver. */
  private skip(first: number, last: number): void {
    if (first > last) return;
    this.spans.extendTo(last);
    for (const span of this.spans.isolate(first, last)) {
      if (span.state === DeliveryState.available) this.set(span, DeliveryState.archived);
    }
    this.advance();
  }

  private releaseWhere(isMeant: (span: Span) => boolean, settings: DeliverySettings): void {
    for (const span of this.spans.all) {
      if (span.state === DeliveryState.acquired && isMeant(span)) this.release(span, settings);
    }
    this.advance();
  }

  private release(span: Span, { shareDeliveryCountLimit }: DeliverySettings): void {
    const isSpent = span.deliveryCount >= shareDeliveryCountLimit;
    this.set(span, isSpent ? DeliveryState.archived : DeliveryState.available);
  }

  private set(span: Span, state: number): void {
    span.state = state;
    span.memberId = '';
    span.change = ++this.lastChange;
  }

  private advance(): void {
    const { spans } = this;
    spans.startAt(spans.all.find(({ state }) => !isDone(state))?.first ?? spans.end);
  }
}
