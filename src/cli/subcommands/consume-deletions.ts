/** Reports records and topics that are deleted while `consume` reads them. */

import { topicSubject } from '../../clients/kafka/cluster/wait-causes.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import { Handlers } from '../../clients/kafka/handlers/handlers.ts';
import type { Timer } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { Output } from './output.ts';

const CHECK_INTERVAL_MS = 500;
/** A broker with stale metadata may briefly report an existing topic as unknown. */
const CHECKS_UNTIL_DELETED = 4;

/** Warns whenever the reset policy replaces a position that is not in the log. */
export function warnOfSkippedRecords(consumer: Consumer, output: Pick<Output, 'warn'>): void {
  const { context } = Handlers.of(consumer).feed;
  context.onOutOfRange = (_, warning) => output.warn(warning);
}

/** Calls `report` once for each deletion of a topic that the consumer is waiting for. */
export function watchForDeletedTopics(consumer: Consumer, report: (error: KafkaError) => void): Timer {
  const { cluster, subscription } = Handlers.of(consumer).feed.context;
  let misses = new Map<string, number>();
  const check = (): void => {
    const missing = [...subscription.partitions].filter(
      ({ topic, paused, bufferedBytes }) =>
        !paused &&
        bufferedBytes === 0 &&
        cluster.metadata.topicErrors.get(topic) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    );
    misses = new Map(missing.map(({ topic }) => [topic, (misses.get(topic) ?? 0) + 1]));
    for (const [topic, count] of misses) {
      if (count !== CHECKS_UNTIL_DELETED) continue;
      const message = `topic ${topic} was deleted while it was being read`;
      cluster.waits.alreadyLogged(topicSubject(topic), message);
      report(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', message));
    }
  };
  return cluster.env.timers.every(CHECK_INTERVAL_MS, check, { inBackground: true });
}
