import type { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import type { ConsumerContext } from '../../clients/kafka/consumer/state/consumer-ports.ts';
import { Handlers } from '../../clients/kafka/handlers/handlers.ts';
import { topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import { DataError } from '../core/errors.ts';
import type { Session } from './session.ts';
import { addFirstPlaces, type Place } from './sink-batch.ts';

const RESET_KEY = 'consumer.override.auto.offset.reset';

/** Finds the records that were deleted before a sink read them. */
export class SinkGaps {
  /** The partitions whose position was reset since the task last stored an offset in its target. */
  readonly reset = new Set<string>();
  private readonly session: Session;
  private readonly consumer: Consumer;
  private readonly context: ConsumerContext;
  /** The first record that the task has read of each partition. */
  private readonly started = new Map<string, Place>();
  /** The positions that were out of range, until `find` has shown that nothing is missing after them. */
  private readonly unchecked = new Map<string, Place>();

  constructor(session: Session, consumer: Consumer) {
    const { settings, log } = session.context;
    this.session = session;
    this.consumer = consumer;
    this.context = Handlers.of(consumer).feed.context;
    // A replica reports a gap as an error of its table, until a snapshot has repaired it.
    const continues = RESET_KEY in settings || settings['replica.mode']?.trim().toLowerCase() === 'true';
    this.context.onOutOfRange = ({ topic, partition }, warning) => {
      const key = topicPartitionKey({ topic, partition });
      const { position = -1, committed = -1 } = this.context.subscription.find({ topic, partition }) ?? {};
      this.reset.add(key);
      // A new sink begins at the oldest record, even if that has just changed.
      if (continues || (committed < 0 && !this.started.has(key))) log.warn(warning);
      else this.unchecked.set(key, { topic, partition, offset: position });
    };
  }

  /**
   * Whether a position has moved without records. Deleted offsets cannot be inspected, so the sink must commit that it has passed
   * transaction markers and aborted records. Otherwise they would look like a gap once they expire.
   */
  get hasUncommitted(): boolean {
    for (const { hasPosition, position, committed } of this.context.subscription.partitions)
      if (hasPosition && position > committed) return true;
    return false;
  }

  /** Call it with the records of each poll, before they are written. Returns the error that must stop the task. */
  async find(records: readonly Place[]): Promise<DataError | undefined> {
    addFirstPlaces(this.started, records);
    const gaps: string[] = [];
    const places = [...this.unchecked.values()];
    if (places.length === 0) return undefined;
    for (const start of await this.session.wait(
      this.consumer.beginningOffsets(places),
      'Kafka to list offsets',
    )) {
      const key = topicPartitionKey(start);
      const offset = this.unchecked.get(key)?.offset ?? start.offset;
      if (offset < start.offset) gaps.push(`${offset} to ${start.offset - 1} of ${key}`);
      else {
        this.unchecked.delete(key);
        this.session.context.log.warn(
          `${key} ends before offset ${offset}, because it was truncated or recreated`,
        );
      }
    }
    if (gaps.length === 0) return undefined;
    return new DataError(
      `Offsets ${gaps.join(', ')} were deleted before the sink read them. A copy of a table needs a new snapshot. To continue without them, stop the connector and set each offset to the one after its gap, or set ${RESET_KEY}=earliest to accept all gaps`,
    );
  }

  /** Adds limits so that no commit passes a gap, and a restart finds it again. */
  limit(limits: ReadonlyMap<string, Place>): Map<string, Place> {
    return addFirstPlaces(new Map(limits), [...this.unchecked.values()]);
  }

  forget(key: string): void {
    for (const known of [this.reset, this.started, this.unchecked]) known.delete(key);
  }
}
