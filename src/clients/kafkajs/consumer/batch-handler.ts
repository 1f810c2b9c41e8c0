import { KafkaJSError } from '../errors.ts';
import type { BatchFacts, EachBatchPayload } from '../types/consumer.ts';
import type { ConsumerSettings, RunSettings } from './consumer-settings.ts';
import type { FetchedBatch } from './fetched-batch.ts';
import type { GroupConsumer } from './group-consumer.ts';
import type { Fetched } from './partition-fetcher.ts';

/** Gives batches to the user's handlers, and resolves and commits around them. */
export class BatchHandler {
  private readonly settings: ConsumerSettings;
  private readonly run: RunSettings;
  private readonly group: GroupConsumer;
  private readonly isRunning: () => boolean;
  private readonly heartbeat: () => Promise<void>;

  constructor(
    settings: ConsumerSettings,
    run: RunSettings,
    group: GroupConsumer,
    calls: { readonly isRunning: () => boolean; readonly heartbeat: () => Promise<void> },
  ) {
    this.settings = settings;
    this.run = run;
    this.group = group;
    this.isRunning = calls.isRunning;
    this.heartbeat = calls.heartbeat;
  }

  async handle(fetched: Fetched): Promise<void> {
    const { tenure } = fetched;
    // One whose seek is still pending goes to `eachBatch`, as in kafkajs: `isStale()` says so.
    if (!this.isRunning() || tenure.state !== 'held' || tenure.moves !== fetched.moves) return;
    tenure.work = this.work(fetched);
    try {
      await tenure.work;
    } finally {
      tenure.work = undefined;
    }
  }

  private async work(fetched: Fetched): Promise<void> {
    const { batch } = fetched;
    if (batch.isEmpty() && !batch.isEmptyDueToFiltering()) {
      await this.heartbeat();
      return;
    }
    const { instrumentation, env } = this.settings;
    const startMs = env.clock.nowMs();
    const facts = factsOf(batch);
    instrumentation.emit(instrumentation.events.START_BATCH_PROCESS, facts);
    if (batch.isEmpty()) {
      // Nothing of it is for the user, and yet the group has to get past it.
      this.group.resolveOffset(fetched, Number(batch.lastOffset()));
      if (this.run.autoCommit) await this.group.commitOffsetsIfNecessary();
    } else if (this.run.eachMessage !== null) await this.eachMessage(fetched);
    else if (this.run.eachBatch !== null) await this.eachBatch(fetched);
    const duration = env.clock.nowMs() - startMs;
    instrumentation.emit(instrumentation.events.END_BATCH_PROCESS, { ...facts, duration });
    if (!batch.isEmpty()) await this.autoCommit();
    await this.heartbeat();
  }

  private async eachMessage(fetched: Fetched): Promise<void> {
    const { batch, tenure } = fetched;
    const { topic, partition } = batch;
    const { group, heartbeat } = this;
    const pause = this.pauseOf(batch);
    for (const message of batch.messages) {
      if (!this.isRunning() || tenure.state !== 'held' || group.isSoughtSince(fetched)) return;
      this.settings.counts.records++;
      try {
        await this.run.eachMessage?.({ topic, partition, message, heartbeat, pause });
      } catch (error) {
        this.tellOf(error, 'eachMessage', { topic, partition, offset: message.offset });
        await this.autoCommit();
        throw error;
      }
      const isLast = message === batch.messages.at(-1);
      group.resolveOffset(fetched, isLast ? Number(batch.lastOffset()) : Number(message.offset));
      await heartbeat();
      if (this.run.autoCommit) await group.commitOffsetsIfNecessary();
      if (group.subscriptions.isPaused(topic, partition)) return;
    }
  }

  private async eachBatch(fetched: Fetched): Promise<void> {
    const { batch, tenure } = fetched;
    const { topic, partition } = batch;
    // A handler that has heard of the partition's end may have left the rest to the next member.
    let hasHeardOfEnd = false;
    const isStale = (): boolean => {
      hasHeardOfEnd = tenure.state !== 'held';
      return hasHeardOfEnd || this.group.isSoughtSince(fetched);
    };
    this.settings.counts.records += batch.messages.length;
    try {
      await this.run.eachBatch?.(this.payloadOf(fetched, isStale));
    } catch (error) {
      this.tellOf(error, 'eachBatch', { topic, partition, offset: batch.firstOffset() });
      await this.autoCommit();
      throw error;
    }
    if (this.run.eachBatchAutoResolve && !hasHeardOfEnd)
      this.group.resolveOffset(fetched, Number(batch.lastOffset()));
  }

  private payloadOf(fetched: Fetched, isStale: () => boolean): EachBatchPayload {
    const { batch } = fetched;
    const { group } = this;
    const lastSeen = batch.messages.at(-1)?.offset;
    return {
      batch,
      // Behind the last message there may be records that users do not see, such as a transaction's end.
      resolveOffset: (offset) => {
        group.resolveOffset(fetched, Number(String(offset) === lastSeen ? batch.lastOffset() : offset));
      },
      heartbeat: this.heartbeat,
      pause: this.pauseOf(batch),
      commitOffsetsIfNecessary: (offsets) =>
        offsets === undefined ? group.commitOffsetsIfNecessary() : group.commitOffsets(offsets),
      uncommittedOffsets: () => group.uncommittedOffsets(),
      isRunning: this.isRunning,
      isStale,
    };
  }

  private pauseOf({ topic, partition }: FetchedBatch): () => () => void {
    const which = [{ topic, partitions: [partition] }];
    return () => {
      this.group.subscriptions.pause(which);
      return () => this.group.subscriptions.resume(which);
    };
  }

  private autoCommit(): Promise<void> {
    return this.run.autoCommit ? this.group.commitOffsets() : Promise.resolve();
  }

  private tellOf(error: unknown, handler: string, where: object): void {
    if (error instanceof KafkaJSError) return;
    const stack = error instanceof Error ? error.stack : undefined;
    this.settings.logger
      .namespace('Runner')
      .error(`Error when calling ${handler}`, { ...where, stack, error });
  }
}

function factsOf(batch: FetchedBatch): BatchFacts {
  return {
    topic: batch.topic,
    partition: batch.partition,
    highWatermark: batch.highWatermark,
    offsetLag: batch.offsetLag(),
    offsetLagLow: batch.offsetLagLow(),
    batchSize: batch.messages.length,
    firstOffset: batch.firstOffset() as string,
    lastOffset: batch.lastOffset(),
  };
}
