import type { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import type { Session } from './session.ts';

type Progress = Session['context']['progress'];

/** Reports the lag of a sink task's assigned topics in its status. */
export class SinkLag {
  private readonly consumer: Consumer;
  private readonly progress: Progress;
  private readonly reportedTopics = new Set<string>();

  constructor(consumer: Consumer, progress: Progress) {
    this.consumer = consumer;
    this.progress = progress;
  }

  /** The lag of a topic includes its unfinished records. */
  report(records: readonly ConsumerRecord[]): void {
    const lags = new Map<string, number>();
    for (const { topic, lag } of this.consumer.metrics().partitions)
      if (lag !== undefined) lags.set(topic, (lags.get(topic) ?? 0) + lag);
    for (const { topic } of records) lags.set(topic, (lags.get(topic) ?? 0) + 1);
    for (const [topic, lag] of lags) {
      this.reportedTopics.add(topic);
      this.progress.of(topic).setLag(lag);
    }
  }

  removeUnassignedTopics(): void {
    const assigned = new Set(this.consumer.assignment().map(({ topic }) => topic));
    for (const topic of this.reportedTopics)
      if (!assigned.has(topic) && this.reportedTopics.delete(topic)) this.progress.of(topic).remove();
  }
}
