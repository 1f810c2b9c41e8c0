import type { Producer } from '../../clients/kafka/producer/producer.ts';
import type { Sendable } from '../../clients/kafka/producer/producer-options.ts';
import type { RecordMetadata } from '../../clients/kafka/producer/state/prepared-record.ts';
import type { Streams } from '../common/tool-env.ts';

const OBSERVED_RECORDS = 6;

/** Explains once why typed lines reach only one partition. Tutorials for older Kafka versions show them spread. */
export class StickyPartitionHint {
  private readonly producer: Producer<Sendable, Sendable>;
  private readonly partitions: number[] = [];
  private isDue = false;

  constructor(producer: Producer<Sendable, Sendable>) {
    this.producer = producer;
  }

  /** Observes the send of a record without a key. */
  observe(sent: Promise<RecordMetadata>): void {
    // The caller reports a failed send. The lookup fails if the producer has closed, when it is too late for a hint.
    sent.then((metadata) => this.count(metadata)).catch(() => undefined);
  }

  /** Call this between lines, so that the hint does not interrupt typing. */
  printIfDue(streams: Streams): void {
    if (!this.isDue) return;
    this.isDue = false;
    streams.err(
      'Records without a key go to the same partition for about 16 KiB, so one consumer of a group gets them all. To spread them, start the producer with --batch-size 1.',
    );
  }

  private async count({ topic, partition }: RecordMetadata): Promise<void> {
    const { partitions } = this;
    if (partitions.length === OBSERVED_RECORDS) return;
    partitions.push(partition);
    if (partitions.length === OBSERVED_RECORDS && new Set(partitions).size === 1)
      this.isDue = (await this.producer.partitionsFor(topic)).length > 1;
  }
}
