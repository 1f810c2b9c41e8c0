import type { Int64 } from '../../../base/int64.ts';
import { decrementSequence, NO_PRODUCER_EPOCH, NO_SEQUENCE } from '../../../wire/kafka/records/batch.ts';

/**
 * How many batches of a producer are remembered, to know a repeated one. Java's has five requests under way to each
 * broker, and more of one partition where its leader changes while the former one does not answer: the next five go to the
 * new one. Apache's broker remembers five, and refuses the first of ten for ever.
 */
const BATCHES_KEPT = 25;
/** Of a producer that has been silent for long. */
const BATCHES_KEPT_WHEN_IDLE = 5;

export interface BatchMetadata {
  readonly lastSequence: number;
  readonly lastOffset: number;
  /** Last minus first offset, and so the same for the sequences. */
  readonly offsetDelta: number;
  readonly timestamp: Int64;
}

export function firstSequenceOf(batch: BatchMetadata): number {
  return decrementSequence(batch.lastSequence, batch.offsetDelta);
}

/** What a partition knows about one idempotent or transactional producer. */
export class ProducerStateEntry {
  readonly producerId: bigint;
  producerEpoch = NO_PRODUCER_EPOCH;
  coordinatorEpoch = -1;
  lastTimestamp: Int64 = -1;
  /** When it was last heard of, or its state was loaded, by the monotonic clock: its records may have any time. */
  lastSeenMs = 0;
  /** First offset of the open transaction; undefined when none is open. */
  currentTransactionFirstOffset: number | undefined;
  /** The last batches, oldest first. */
  private batches: BatchMetadata[] = [];

  constructor(producerId: bigint) {
    this.producerId = producerId;
  }

  /** The same state without its batches: the start of an append's own entry. */
  withoutBatches(): ProducerStateEntry {
    const copy = new ProducerStateEntry(this.producerId);
    copy.producerEpoch = this.producerEpoch;
    copy.coordinatorEpoch = this.coordinatorEpoch;
    copy.lastTimestamp = this.lastTimestamp;
    copy.currentTransactionFirstOffset = this.currentTransactionFirstOffset;
    return copy;
  }

  get isEmpty(): boolean {
    return this.batches.length === 0;
  }

  get lastBatch(): BatchMetadata | undefined {
    return this.batches.at(-1);
  }

  /** Those before the last one, oldest first. */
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
    this.keep(batch);
    this.lastTimestamp = batch.timestamp;
  }

  /** Batches of an earlier epoch are forgotten: its sequences begin anew. */
  setEpoch(producerEpoch: number): void {
    if (this.producerEpoch === producerEpoch) return;
    this.batches = [];
    this.producerEpoch = producerEpoch;
  }

  private keep(batch: BatchMetadata): void {
    if (this.batches.length === BATCHES_KEPT) this.batches.shift();
    this.batches.push(batch);
  }

  /** Takes over what an append has made of this producer. */
  update(next: ProducerStateEntry): void {
    this.setEpoch(next.producerEpoch);
    for (const batch of next.batches) this.keep(batch);
    this.coordinatorEpoch = next.coordinatorEpoch;
    this.currentTransactionFirstOffset = next.currentTransactionFirstOffset;
    this.lastTimestamp = next.lastTimestamp;
  }

  /** Has sent nothing for so long that hardly anything is under way. */
  trimIdleBatches(): void {
    if (this.batches.length > BATCHES_KEPT_WHEN_IDLE)
      this.batches = this.batches.slice(-BATCHES_KEPT_WHEN_IDLE);
  }

  /** Recalls batches before the only one that is known. */
  restoreEarlierBatches(earlier: readonly BatchMetadata[]): void {
    this.batches = [...earlier, ...this.batches].slice(-BATCHES_KEPT);
  }

  /** The remembered batch with exactly this epoch and these sequences. */
  findDuplicate(epoch: number, firstSequence: number, lastSequence: number): BatchMetadata | undefined {
    if (epoch !== this.producerEpoch) return undefined;
    return this.batches.find(
      (batch) => firstSequenceOf(batch) === firstSequence && batch.lastSequence === lastSequence,
    );
  }
}
