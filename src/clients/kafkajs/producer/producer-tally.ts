import type { CloseOptions } from '../../kafka/producer/producer.ts';
import { ProducerMetrics, type ProducerMetricsSnapshot } from '../../kafka/producer/producer-metrics.ts';
import type { NativeProducer } from './native-producer.ts';

type Counts = Omit<ProducerMetricsSnapshot, 'clientId' | 'isClosed'>;

/** Sums the metrics of all native producers that one kafkajs producer has used. */
export class ProducerTally {
  readonly open = new Set<NativeProducer>();
  private ofClosed: Counts = new ProducerMetrics().snapshot(0);

  add(producer: NativeProducer): NativeProducer {
    this.open.add(producer);
    return producer;
  }

  async close(producer: NativeProducer, options?: CloseOptions): Promise<void> {
    try {
      await producer.close(options);
    } finally {
      if (this.open.delete(producer)) this.ofClosed = sum(this.ofClosed, producer.metrics());
    }
  }

  get counts(): Counts {
    return [...this.open].reduce((all, producer) => sum(all, producer.metrics()), this.ofClosed);
  }
}

function sum(a: Counts, b: Counts): Counts {
  const requests = a.requests + b.requests;
  const totalMs = a.requestLatencyMs.average * a.requests + b.requestLatencyMs.average * b.requests;
  return {
    recordsSent: a.recordsSent + b.recordsSent,
    recordsAcknowledged: a.recordsAcknowledged + b.recordsAcknowledged,
    recordsFailed: a.recordsFailed + b.recordsFailed,
    recordsRetried: a.recordsRetried + b.recordsRetried,
    batchesSent: a.batchesSent + b.batchesSent,
    batchesSplit: a.batchesSplit + b.batchesSplit,
    bytesSent: a.bytesSent + b.bytesSent,
    uncompressedBytesSent: a.uncompressedBytesSent + b.uncompressedBytesSent,
    requests,
    requestLatencyMs: {
      average: requests === 0 ? 0 : totalMs / requests,
      max: Math.max(a.requestLatencyMs.max, b.requestLatencyMs.max),
    },
    bufferedBytes: a.bufferedBytes + b.bufferedBytes,
  };
}
