import { pause } from '../../../base/pause.ts';
import { backoffMs } from '../cluster/backoff.ts';
import type { AssignedPartition } from '../consumer/assigned-partition.ts';
import type { ReceivedRecord } from '../consumer/consumer-record.ts';
import { isRetriable, KafkaError } from '../kafka-error.ts';
import { type Call, reasonOf } from './call.ts';
import type { Feed } from './feed.ts';
import type { BatchHandler, LetterBox, RecordHandler } from './handler-types.ts';
import type { Job } from './job.ts';
import { type Failure, letterOf, placeOf } from './letter.ts';
import { checkHandler, type HandlingSettings } from './settings.ts';

/** Gives records to the user's handler. */
export type Handle<K, V> = (
  records: Job<K, V>['records'],
  partition: AssignedPartition,
  call: Call,
) => unknown;

export function byRecord<K, V>({ context }: Feed<K, V>, handler: RecordHandler<K, V>): Handle<K, V> {
  checkHandler(handler);
  return ([record], _partition, call) =>
    context.traces.processed({ record }, () => call.make(() => handler(record, call)));
}

export function byBatch<K, V>({ context }: Feed<K, V>, handler: BatchHandler<K, V>): Handle<K, V> {
  checkHandler(handler);
  return (records, { topic, partition, highWatermark }, call) => {
    const firstOffset = records[0].offset;
    const lastOffset = records.at(-1)?.offset ?? firstOffset;
    const nextOffset = lastOffset + 1;
    // A handler may take the list apart, and fail.
    const batch = {
      topic,
      partition,
      records: [...records],
      firstOffset,
      lastOffset,
      nextOffset,
      highWatermark,
    };
    return context.traces.processed({ batch }, () => call.make(() => handler(batch, call)));
  };
}

/** What follows when a handler has failed: another attempt, or a dead letter. */
export class Attempts<K, V> {
  private readonly feed: Feed<K, V>;
  private readonly settings: HandlingSettings;
  private readonly handle: Handle<K, V>;
  private box: LetterBox | undefined;

  constructor(feed: Feed<K, V>, settings: HandlingSettings, handle: Handle<K, V>) {
    this.feed = feed;
    this.settings = settings;
    this.handle = handle;
  }

  /** How long the job is to rest; undefined when it has been put aside. Rejects with what ends the run. */
  async failed(
    job: Job<K, V>,
    partition: AssignedPartition,
    call: Call,
    error: unknown,
  ): Promise<number | undefined> {
    const { retry, deadLetters } = this.settings;
    const attempts = ++job.failures;
    job.lastError = error;
    if (attempts < retry.attempts && retry.when(error)) {
      return backoffMs(this.feed.context.cluster.env.random, retry.backoffMs, retry.maxBackoffMs, attempts);
    }
    if (deadLetters === undefined) throw error;
    if (job.records.length === 1) await this.putAside(job.records[0], { error, attempts }, call);
    else await this.singleOut(job, partition, call);
    return undefined;
  }

  async close(): Promise<void> {
    // What is not acknowledged by now belongs to records that come again.
    await this.box?.close({ timeoutMs: 0 });
  }

  /** One bad record is not to take its whole batch along. */
  private async singleOut(job: Job<K, V>, partition: AssignedPartition, call: Call): Promise<void> {
    for (const record of job.records) {
      call.signal.throwIfAborted();
      try {
        await this.handle([record], partition, call);
      } catch (error) {
        await this.putAside(record, { error, attempts: job.failures + 1 }, call);
      }
    }
  }

  private async putAside(record: ReceivedRecord<K, V>, failure: Failure, { signal }: Call): Promise<void> {
    const { deadLetters } = this.settings;
    const { cluster, settings } = this.feed.context;
    const { env } = cluster;
    signal.throwIfAborted();
    if (deadLetters === undefined) throw failure.error;
    const letter = letterOf(record, failure, deadLetters, settings.groupId);
    const what = `${placeOf(record)} (${reasonOf(failure.error)})`;
    this.box ??= deadLetters.connect(env, this.feed.options);
    for (;;) {
      try {
        await this.box.send(letter, { signal });
        env.log.warn(`put aside in ${letter.topic}: ${what}`);
        return;
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        const message = `${what} could not be put aside in ${letter.topic}: ${error.message}`;
        if (!isRetriable(error)) throw new KafkaError(error.code, message, { cause: error });
        env.log.warn(message);
        await pause(env.timers, cluster.settings.retryBackoffMaxMs, signal);
      }
    }
  }
}
