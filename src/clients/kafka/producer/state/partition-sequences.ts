import { incrementSequence, NO_SEQUENCE } from '../../../../wire/kafka/records/batch.ts';
import { NO_PRODUCER, type ProducerBatch, type ProducerIdAndEpoch } from './producer-batch.ts';

/** Half of the sequence space. A larger distance means behind, not ahead. */
const HALF = 0x4000_0000;
const ALL = 0x8000_0000;
/** The number of batches per producer that Apache's brokers keep for duplicate detection. */
const BATCHES_REMEMBERED = 5;

/** An idempotent producer's sequence state for one partition (Apache's `TxnPartitionEntry`). */
export class PartitionSequences {
  /** The producer id and epoch used for this partition. */
  producer: ProducerIdAndEpoch = NO_PRODUCER;
  /** The base sequence of the next new batch. */
  next = 0;
  /** The sequence of the last acknowledged record; -1 if there is none in this epoch. */
  lastAcked: number = NO_SEQUENCE;
  lastAckedOffset = -1;
  /**
   * Whether a failed batch may have left a sequence gap. If so, no new batch is sent until all batches in
   * flight have completed.
   */
  isUnresolved = false;
  /** Unfinished batches with sequence numbers, in order: in flight or waiting for a retry. */
  private inFlight: ProducerBatch[] = [];

  get hasInFlight(): boolean {
    return this.inFlight.length > 0;
  }

  get firstInFlight(): ProducerBatch | undefined {
    return this.inFlight[0];
  }

  /**
   * Whether another batch could push the oldest unfinished one out of the brokers' duplicate window. That
   * batch may be stuck at an unresponsive former leader while a new leader accepts later ones. Its retry
   * would then not be recognized as a duplicate.
   */
  get isFull(): boolean {
    const first = this.firstInFlight;
    return first !== undefined && this.inFlight.length + first.overtakenBy >= BATCHES_REMEMBERED;
  }

  /** Assigns the next sequence numbers to a batch. */
  assign(batch: ProducerBatch): void {
    batch.setProducer(this.producer, this.next);
    this.next = incrementSequence(this.next, batch.count);
    this.inFlight.push(batch);
  }

  remove(batch: ProducerBatch): void {
    const index = this.inFlight.indexOf(batch);
    if (index >= 0) this.inFlight.splice(index, 1);
  }

  /** Replaces a batch by the parts that it was split into. */
  replace(batch: ProducerBatch, parts: readonly ProducerBatch[]): void {
    const index = this.inFlight.indexOf(batch);
    for (const part of parts) part.overtakenBy = batch.overtakenBy;
    this.inFlight = [
      ...this.inFlight.slice(0, Math.max(0, index)),
      ...parts,
      ...this.inFlight.slice(index + 1),
    ];
  }

  /** Whether `a` comes before `b` of the same partition. */
  isBefore(a: ProducerBatch, b: ProducerBatch): boolean {
    return this.inFlight.indexOf(a) < this.inFlight.indexOf(b);
  }

  acknowledged(batch: ProducerBatch, baseOffset: number): void {
    if (batch.producerIdAndEpoch === this.producer) {
      const { lastSequence } = batch;
      const aheadBy = (lastSequence - this.lastAcked + ALL) % ALL;
      if (this.lastAcked === NO_SEQUENCE || aheadBy < HALF) this.lastAcked = lastSequence;
    }
    if (baseOffset >= 0) {
      this.lastAckedOffset = Math.max(this.lastAckedOffset, baseOffset + batch.count - 1);
    }
    for (const earlier of this.inFlight.slice(0, Math.max(0, this.inFlight.indexOf(batch))))
      earlier.overtakenBy++;
    this.remove(batch);
  }

  /** Whether all records before this sequence have been acknowledged. */
  isNext(sequence: number): boolean {
    return this.lastAcked === NO_SEQUENCE
      ? sequence === 0
      : sequence === incrementSequence(this.lastAcked, 1);
  }

  /** Restarts the sequence at 0 under this id and epoch, and renumbers the unfinished batches. */
  startAtBeginning(producer: ProducerIdAndEpoch): void {
    if (this.producer !== NO_PRODUCER && producer.id !== this.producer.id) this.lastAckedOffset = -1;
    this.producer = producer;
    this.next = 0;
    this.lastAcked = NO_SEQUENCE;
    this.isUnresolved = false;
    for (const batch of this.inFlight) {
      batch.setProducer(producer, this.next);
      this.next = incrementSequence(this.next, batch.count);
    }
  }

  /** Resets all state, including the batches in flight. */
  clear(): void {
    this.inFlight.length = 0;
    this.startAtBeginning(NO_PRODUCER);
  }

  /** Renumbers later batches to close the gap left by a batch that was never written. */
  closeGap(failed: ProducerBatch): void {
    const { count, baseSequence } = failed;
    this.next = (this.next - count + ALL) % ALL;
    for (const batch of this.inFlight) {
      const isAfter = (batch.baseSequence - baseSequence + ALL) % ALL < HALF;
      if (isAfter) batch.setProducer(batch.producerIdAndEpoch, (batch.baseSequence - count + ALL) % ALL);
    }
  }
}
