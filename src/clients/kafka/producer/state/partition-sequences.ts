import { incrementSequence, NO_SEQUENCE } from '../../../../wire/kafka/records/batch.ts';
import { NO_PRODUCER, type ProducerBatch, type ProducerIdAndEpoch } from './producer-batch.ts';

/** Half of all sequences: the further one is behind, not ahead. */
const HALF = 0x4000_0000;
const ALL = 0x8000_0000;
/** So many batches of a producer Apache's brokers know: by these they see that one was written before. */
const BATCHES_REMEMBERED = 5;

/** What an idempotent producer keeps of one partition (Apache's `TxnPartitionEntry`). */
export class PartitionSequences {
  /** As whom the partition is written. */
  producer: ProducerIdAndEpoch = NO_PRODUCER;
  /** Of the next new batch. */
  next = 0;
  /** Of the last record that was acknowledged; -1 for none of this epoch. */
  lastAcked = NO_SEQUENCE;
  lastAckedOffset = -1;
  /** A failed batch may have left a gap. No new batch is sent until all in flight have their outcome. */
  isUnresolved = false;
  /** Batches that have sequences and no outcome, in order: under way, or to be sent again. */
  private inFlight: ProducerBatch[] = [];

  get hasInFlight(): boolean {
    return this.inFlight.length > 0;
  }

  get firstInFlight(): ProducerBatch | undefined {
    return this.inFlight[0];
  }

  /**
   * Whether another batch could make brokers forget the first one whose fate is open. That one may be with a leader of before,
   * which does not answer, while a new one takes those behind it; then it comes again, and nobody could tell that it is there.
   */
  get isFull(): boolean {
    const first = this.firstInFlight;
    return first !== undefined && this.inFlight.length + first.overtakenBy >= BATCHES_REMEMBERED;
  }

  /** Gives a batch the next sequences. */
  assign(batch: ProducerBatch): void {
    batch.setProducer(this.producer, this.next);
    this.next = incrementSequence(this.next, batch.count);
    this.inFlight.push(batch);
  }

  remove(batch: ProducerBatch): void {
    const index = this.inFlight.indexOf(batch);
    if (index >= 0) this.inFlight.splice(index, 1);
  }

  /** Puts what a batch was split into in its place. */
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

  /** Whether all before this sequence has been acknowledged. */
  isNext(sequence: number): boolean {
    return this.lastAcked === NO_SEQUENCE
      ? sequence === 0
      : sequence === incrementSequence(this.lastAcked, 1);
  }

  /** Everything that is to be sent counts from 0 again, as this producer. */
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

  /** Knows nothing any more, not even of batches under way. */
  clear(): void {
    this.inFlight.length = 0;
    this.startAtBeginning(NO_PRODUCER);
  }

  /** A batch that was never written leaves no hole: those after it move up. */
  closeGap(failed: ProducerBatch): void {
    const { count, baseSequence } = failed;
    this.next = (this.next - count + ALL) % ALL;
    for (const batch of this.inFlight) {
      const isAfter = (batch.baseSequence - baseSequence + ALL) % ALL < HALF;
      if (isAfter) batch.setProducer(batch.producerIdAndEpoch, (batch.baseSequence - count + ALL) % ALL);
    }
  }
}
