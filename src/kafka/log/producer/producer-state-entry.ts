import type { Int64 } from '../../../base/int64.ts';
import { decrementSequence, NO_PRODUCER_EPOCH, NO_SEQUENCE } from '../../../wire/kafka/records/batch.ts';
import type { BatchHeader } from '../common/batch-header.ts';

/**
 * Batches remembered per producer to detect duplicates. The Java producer's limit of five in-flight requests is
 * per broker, so a partition can have ten in flight after a leader change: five to an unresponsive old leader and
 * five to the new one. Apache's broker remembers only five, so it rejects every retry of the oldest batch.
 */
const BATCHES_KEPT = 25;
/** Batches remembered for an idle producer. */
const BATCHES_KEPT_WHEN_IDLE = 5;

/** An entry reuses these objects, so one is valid only until its producer's next append. */
export interface BatchMetadata {
  lastSequence: number;
  lastOffset: number;
  /** Last offset minus first offset, which is also the difference of the sequences. */
  offsetDelta: number;
  timestamp: Int64;
}

export function firstSequenceOf(batch: BatchMetadata): number {
  return decrementSequence(batch.lastSequence, batch.offsetDelta);
}

/** A partition's state for one idempotent or transactional producer. */
export class ProducerStateEntry {
  readonly producerId: bigint;
  producerEpoch = NO_PRODUCER_EPOCH;
  coordinatorEpoch = -1;
  lastTimestamp: Int64 = -1;
  /**
   * Monotonic time of the last append, or of loading. Record timestamps are not used, because they can be
   * arbitrary.
   */
  lastSeenMs = 0;
  /** First offset of the open transaction; undefined when none is open. */
  currentTransactionFirstOffset: number | undefined;
  /** The last batches, oldest first. */
  private batches: BatchMetadata[] = [];

  constructor(producerId: bigint) {
    this.producerId = producerId;
  }

  /** Copies the state that the producer's next batch is checked against. */
  withLastBatchOnly(): ProducerStateEntry {
    const copy = new ProducerStateEntry(this.producerId);
    copy.producerEpoch = this.producerEpoch;
    copy.coordinatorEpoch = this.coordinatorEpoch;
    copy.lastTimestamp = this.lastTimestamp;
    copy.currentTransactionFirstOffset = this.currentTransactionFirstOffset;
    copy.batches = this.batches.slice(-1).map((batch) => ({ ...batch }));
    return copy;
  }

  get lastBatch(): BatchMetadata | undefined {
    return this.batches.at(-1);
  }

  /** All batches except the last, oldest first. */
  get earlierBatches(): readonly BatchMetadata[] {
    return this.batches.slice(0, -1);
  }

  get lastSequence(): number {
    return this.lastBatch?.lastSequence ?? NO_SEQUENCE;
  }

  get lastOffset(): number {
    return this.lastBatch?.lastOffset ?? -1;
  }

  addBatch(producerEpoch: number, batch: BatchMetadata): void {
    this.setEpoch(producerEpoch);
    if (this.batches.length === BATCHES_KEPT) this.batches.shift();
    this.batches.push(batch);
    this.lastTimestamp = batch.timestamp;
  }

  /** A new epoch restarts the sequences, so the remembered batches are dropped. */
  setEpoch(producerEpoch: number): void {
    if (this.producerEpoch === producerEpoch) return;
    this.batches = [];
    this.producerEpoch = producerEpoch;
  }

  /** Updates the state for the producer's next batch, without validating it. */
  apply(batch: BatchHeader): void {
    const { marker } = batch;
    if (marker !== undefined) {
      this.setEpoch(batch.producerEpoch);
      this.coordinatorEpoch = marker.coordinatorEpoch;
      this.currentTransactionFirstOffset = undefined;
      this.lastTimestamp = marker.timestamp;
    } else if (!batch.isControl) {
      this.addBatch(batch.producerEpoch, this.metadataOf(batch));
      if (batch.isTransactional) this.currentTransactionFirstOffset ??= batch.baseOffset;
    }
  }

  /** Reuses the object that is about to be dropped, because a new one would survive into the old generation. */
  private metadataOf({ lastSequence, baseOffset, lastOffset, maxTimestamp }: BatchHeader): BatchMetadata {
    const offsetDelta = lastOffset - baseOffset;
    const oldest = this.batches.length === BATCHES_KEPT ? this.batches[0] : undefined;
    if (oldest === undefined) return { lastSequence, lastOffset, offsetDelta, timestamp: maxTimestamp };
    oldest.lastSequence = lastSequence;
    oldest.lastOffset = lastOffset;
    oldest.offsetDelta = offsetDelta;
    oldest.timestamp = maxTimestamp;
    return oldest;
  }

  /** Remembers fewer batches for a producer that has been idle too long to have many in flight. */
  trimIdleBatches(): void {
    if (this.batches.length > BATCHES_KEPT_WHEN_IDLE)
      this.batches = this.batches.slice(-BATCHES_KEPT_WHEN_IDLE);
  }

  /** Restores the batches that precede the last one, from a snapshot. */
  restoreEarlierBatches(earlier: readonly BatchMetadata[]): void {
    this.batches = [...earlier, ...this.batches].slice(-BATCHES_KEPT);
  }

  /** The remembered batch with exactly this epoch and these sequences. */
  findDuplicate(epoch: number, firstSequence: number, lastSequence: number): BatchMetadata | undefined {
    if (epoch !== this.producerEpoch) return undefined;
    // The usual batch follows the last one, and needs no search.
    if (firstSequence === this.lastSequence + 1) return undefined;
    for (const batch of this.batches)
      if (firstSequenceOf(batch) === firstSequence && batch.lastSequence === lastSequence) return batch;
    return undefined;
  }
}
