import { PartitionSequences } from './partition-sequences.ts';
import type { ProducerBatch } from './producer-batch.ts';

/** The unsent batches of one partition, oldest first. The last one may accept more records. */
export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  readonly batches: ProducerBatch[] = [];
  readonly sequences: PartitionSequences = new PartitionSequences();
  /** The number of batches in flight. */
  inFlight = 0;
  /** The size before compression of the last batch that was sent. The next one starts with a buffer for as much. */
  sentBytes = 0;
  /** Its neighbors among the accumulator's active queues. */
  ahead: PartitionQueue | undefined;
  behind: PartitionQueue | undefined;

  constructor(topic: string, partition: number) {
    this.topic = topic;
    this.partition = partition;
  }

  get first(): ProducerBatch | undefined {
    return this.batches[0];
  }

  get last(): ProducerBatch | undefined {
    return this.batches.at(-1);
  }

  /** Requeues a batch for a retry, in sequence order. A batch without a sequence goes first. */
  putBack(batch: ProducerBatch): void {
    if (!batch.hasSequence) {
      this.batches.unshift(batch);
      return;
    }
    const { batches, sequences } = this;
    let index = 0;
    for (; index < batches.length; index++) {
      const other = batches[index];
      if (other === undefined || !other.hasSequence || sequences.isBefore(batch, other)) break;
    }
    batches.splice(index, 0, batch);
  }

  remove(batch: ProducerBatch): void {
    const index = this.batches.indexOf(batch);
    if (index >= 0) this.batches.splice(index, 1);
  }
}
