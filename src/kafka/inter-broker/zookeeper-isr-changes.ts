import type { Env } from '../../env/env.ts';
import type { Timer } from '../../env/timers.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import type { IsrChange, IsrChangeOutcome, IsrChanges } from '../replica/partition/isr-changes.ts';
import type { NotificationStore } from '../zk/notification-store.ts';
import type { TopicStore } from '../zk/topic-store.ts';

/** The values of `ZkAlterPartitionManager`'s IsrChangePropagationConfig. */
const CHECK_INTERVAL_MS = 2_500;
const LINGER_MS = 5_000;
const MAX_DELAY_MS = 60_000;

/**
 * Writes ISR changes directly to ZooKeeper, as leaders did before inter-broker protocol 2.7 (KIP-497).
 * Notifies the controller through `/isr_change_notification` after five seconds without a change, or after a
 * minute at most.
 */
export class ZooKeeperIsrChanges implements IsrChanges {
  private readonly env: Env;
  private readonly topics: Pick<TopicStore, 'changeIsr'>;
  private readonly notifications: Pick<NotificationStore, 'isrChanged'>;
  private readonly timer: Timer;
  private unreported = new Map<string, TopicPartition>();
  private lastChangeMs = Number.NEGATIVE_INFINITY;
  private lastReportedMs: number;
  private isReporting = false;

  constructor(
    env: Env,
    topics: Pick<TopicStore, 'changeIsr'>,
    notifications: Pick<NotificationStore, 'isrChanged'>,
  ) {
    this.env = env;
    this.topics = topics;
    this.notifications = notifications;
    this.lastReportedMs = env.clock.monotonicMs();
    this.timer = env.timers.every(CHECK_INTERVAL_MS, () => this.reportWhenDue());
  }

  submit(change: IsrChange, done: (outcome: IsrChangeOutcome) => void): void {
    const { topic, partition, leaderEpoch, leaderRecovering, partitionEpoch, controllerEpoch } = change;
    const isr = change.isr.map(({ brokerId }) => brokerId);
    this.topics.changeIsr({ topic, partition }, { isr, leaderEpoch, controllerEpoch, partitionEpoch }).then(
      (written) => {
        // Version conflict: the controller has changed the state and will send it.
        if (written === null) {
          done({ error: ErrorCode.INVALID_UPDATE_VERSION });
          return;
        }
        this.unreported.set(topicPartitionKey(change), { topic, partition });
        this.lastChangeMs = this.env.clock.monotonicMs();
        const { leader } = written;
        done({
          state: { leader, leaderEpoch, isr, leaderRecovering, partitionEpoch: written.partitionEpoch },
        });
      },
      (error: unknown) => {
        this.env.log.warn('an ISR cannot be written to ZooKeeper', { topic, partition, error });
        this.env.timers.after(CHECK_INTERVAL_MS, () => done({ error: ErrorCode.UNKNOWN_SERVER_ERROR }));
      },
    );
  }

  close(): void {
    this.timer.cancel();
  }

  private reportWhenDue(): void {
    const nowMs = this.env.clock.monotonicMs();
    const isDue = this.lastChangeMs + LINGER_MS < nowMs || this.lastReportedMs + MAX_DELAY_MS < nowMs;
    if (this.isReporting || this.unreported.size === 0 || !isDue) return;
    const reported = this.unreported;
    this.unreported = new Map();
    this.isReporting = true;
    this.notifications.isrChanged([...reported.values()]).then(
      () => {
        this.isReporting = false;
        this.lastReportedMs = this.env.clock.monotonicMs();
      },
      (error: unknown) => {
        this.isReporting = false;
        this.unreported = new Map([...reported, ...this.unreported]);
        this.env.log.warn('cannot notify the controller of ISR changes yet', { error });
      },
    );
  }
}
