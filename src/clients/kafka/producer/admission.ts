import { Fifo } from '../../../base/fifo.ts';
import { toError } from '../../../base/realm.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { backoffMs } from '../cluster/backoff.ts';
import type { Cluster } from '../cluster/cluster.ts';
import {
  BrokerError,
  BufferFullError,
  isKafkaError,
  KafkaError,
  MetadataTimeoutError,
  withTopic,
} from '../common/kafka-error.ts';
import type { Accumulator } from './accumulator.ts';
import type { ProducerSettings } from './producer-options.ts';
import type { PartitionQueue } from './state/partition-queue.ts';
import type { PreparedRecord } from './state/prepared-record.ts';

/** How long to wait for a newly added partition to appear in the metadata. */
const NEW_PARTITION_MS = 2000;

interface Waiting {
  readonly record: PreparedRecord;
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
}

interface AdmissionOptions {
  readonly env: Env;
  readonly cluster: Cluster;
  readonly settings: ProducerSettings;
  readonly accumulator: Accumulator;
  /** Called after a record was appended to a batch of this queue. */
  readonly onAppended: (queue: PartitionQueue) => void;
  /** Called when a record fails before reaching a batch, unless its send was aborted. */
  readonly onRefused: (error: Error) => void;
}

/**
 * Admits records to the accumulator. A record waits up to `maxBlockMs` if its topic is unknown or the buffer
 * is full. Records that wait for the same thing stay in order, and no later record overtakes them.
 *
 *   new --topic or partition unknown--> waits for metadata --known--> ready
 *   ready --buffer has space--> appended
 *   ready --buffer full--> waits for memory --batches complete--> appended
 *   waiting --maxBlockMs elapsed, aborted, no such topic or partition--> failed
 */
export class Admission {
  private readonly options: AdmissionOptions;
  private readonly forTopic = new Map<string, Fifo<Waiting>>();
  private readonly forMemory = new Fifo<Waiting>();
  private readonly idle: (() => void)[] = [];
  private timer: Timer | undefined;
  /** Stops the metadata requests for records that have failed. */
  private readonly lookups = new Set<AbortController>();

  constructor(options: AdmissionOptions) {
    this.options = options;
  }

  /** Whether records are waiting for buffer space. */
  get isFull(): boolean {
    return this.forMemory.length > 0;
  }

  get isEmpty(): boolean {
    return this.forMemory.length === 0 && this.forTopic.size === 0;
  }

  admit(record: PreparedRecord, signal?: AbortSignal): void {
    if (!this.isKnown(record) || (this.forTopic.size > 0 && this.forTopic.has(record.topic))) {
      this.waitForTopic(this.waiting(record, signal));
    } else if (this.forMemory.length > 0 || !this.append(record)) {
      this.forMemory.push(this.waiting(record, signal));
    }
  }

  /** Calls `action` once no record is waiting. */
  whenEmpty(action: () => void): void {
    if (this.isEmpty) action();
    else this.idle.push(action);
  }

  /** Admits waiting records while the buffer has space. */
  proceed(): void {
    while (this.forMemory.length > 0) {
      const first = this.forMemory.peek();
      if (first === undefined || !(this.isWithdrawn(first) || this.append(first.record))) return;
      this.forMemory.shift();
    }
    this.notifyIdle();
  }

  fail(error: Error): void {
    for (const waiting of this.forMemory.drain()) failOne(waiting, error);
    for (const list of this.forTopic.values()) for (const waiting of list.drain()) failOne(waiting, error);
    this.forTopic.clear();
    for (const lookup of this.lookups) lookup.abort();
    this.timer?.cancel();
    this.timer = undefined;
    this.notifyIdle();
  }

  private isKnown({ topic, partition }: PreparedRecord): boolean {
    const { accumulator } = this.options;
    return partition < 0 ? accumulator.hasTopic(topic) : partition < accumulator.partitionCount(topic);
  }

  /**
   * How long a record waits for an unknown partition. Short, so that the records behind it keep most of their
   * time.
   */
  private get partitionWaitMs(): number {
    return Math.min(NEW_PARTITION_MS, this.options.settings.maxBlockMs / 4);
  }

  /** Returns false if the buffer is full. A record that cannot be appended for another reason is failed. */
  private append(record: PreparedRecord): boolean {
    const { accumulator, onAppended } = this.options;
    const count = accumulator.partitionCount(record.topic);
    if (record.partition >= count || count === 0) {
      this.refuse(record, noSuchPartition(record, count));
      return true;
    }
    try {
      const queue = accumulator.append(record);
      if (queue === undefined) return false;
      onAppended(queue);
    } catch (error) {
      this.refuse(record, toError(error));
    }
    return true;
  }

  private waiting(record: PreparedRecord, signal: AbortSignal | undefined): Waiting {
    const { env, settings } = this.options;
    this.timer ??= env.timers.after(settings.maxBlockMs, () => this.checkTimeouts());
    return { record, deadlineMs: env.clock.monotonicMs() + settings.maxBlockMs, signal };
  }

  private waitForTopic(waiting: Waiting): void {
    const { topic } = waiting.record;
    const list = this.forTopic.get(topic);
    if (list !== undefined) {
      list.push(waiting);
      return;
    }
    const begun = new Fifo<Waiting>();
    begun.push(waiting);
    this.forTopic.set(topic, begun);
    if (this.options.accumulator.hasTopic(topic)) {
      this.releaseOrRefresh(topic, begun);
      return;
    }
    this.lookUpTopic(topic).then(
      () => this.releaseOrRefresh(topic, begun),
      (error: unknown) => this.failTopic(topic, begun, toError(error)),
    );
  }

  private async lookUpTopic(topic: string): Promise<void> {
    const { cluster, settings, accumulator } = this.options;
    const lookup = new AbortController();
    this.lookups.add(lookup);
    try {
      const info = await cluster.topic(topic, {
        timeoutMs: settings.maxBlockMs,
        allowAutoCreate: settings.allowAutoTopicCreation,
        signal: lookup.signal,
      });
      accumulator.setTopic(info);
    } catch (error) {
      if (!isKafkaError(error, 'UNKNOWN_TOPIC_OR_PARTITION') && !isKafkaError(error, 'UNREACHABLE'))
        throw error instanceof BrokerError ? withTopic({ topic }, error) : error;
      const what = `no metadata of topic ${topic} within ${settings.maxBlockMs} ms`;
      throw withTopic(
        { topic },
        new KafkaError(error.code, `${what}: ${error.message}`, { cause: error, retriable: true }),
      );
    } finally {
      this.lookups.delete(lookup);
    }
  }

  /**
   * Refreshes metadata while a record waits for its partition. Driven by a timer, because a response may
   * never come.
   */
  private releaseOrRefresh(topic: string, list: Fifo<Waiting>, attempt = 1): void {
    const { env, cluster } = this.options;
    this.release(topic, list);
    if (this.forTopic.get(topic) !== list) return;
    cluster.trackAlso(topic);
    cluster.refresh().then(
      () => this.release(topic, list),
      (error: unknown) => env.log.debug('metadata refresh failed', { error }),
    );
    const waitMs = backoffMs(
      env.random,
      Math.max(1, cluster.settings.retryBackoffMs),
      this.partitionWaitMs / 4,
      attempt,
    );
    env.timers.after(Math.ceil(waitMs), () => this.releaseOrRefresh(topic, list, attempt + 1), {
      inBackground: true,
    });
  }

  private awaitsPartition({ record, deadlineMs, signal }: Waiting): boolean {
    if (this.isKnown(record) || signal?.aborted === true) return false;
    const { env, settings } = this.options;
    const sentMs = deadlineMs - settings.maxBlockMs;
    return env.clock.monotonicMs() < sentMs + this.partitionWaitMs;
  }

  /** Admits waiting records, up to the first whose partition may still appear. */
  private release(topic: string, list: Fifo<Waiting>): void {
    if (this.forTopic.get(topic) !== list) return;
    const ready = list.shiftWhile((waiting) => !this.awaitsPartition(waiting));
    if (list.length === 0) this.forTopic.delete(topic);
    for (const waiting of ready) {
      if (this.isWithdrawn(waiting)) continue;
      if (this.forMemory.length > 0 || !this.append(waiting.record)) this.forMemory.push(waiting);
    }
    this.notifyIdle();
  }

  private failTopic(topic: string, list: Fifo<Waiting>, error: Error): void {
    if (this.forTopic.get(topic) !== list) return;
    this.forTopic.delete(topic);
    for (const waiting of list.drain()) this.giveUp(waiting, error);
    this.notifyIdle();
  }

  private giveUp(waiting: Waiting, error: Error): void {
    if (!this.isWithdrawn(waiting)) this.refuse(waiting.record, error);
  }

  private refuse(record: PreparedRecord, error: Error): void {
    this.options.onRefused(error);
    record.receipt.failed(record.slot, error);
  }

  /** Drops an aborted record. Its caller's promise has already rejected. */
  private isWithdrawn({ record, signal }: Waiting): boolean {
    if (signal?.aborted !== true) return false;
    record.receipt.failed(record.slot, new KafkaError('INVALID_STATE', 'the send was aborted'));
    return true;
  }

  private checkTimeouts(): void {
    const { env, cluster, settings } = this.options;
    this.timer = undefined;
    const nowMs = env.clock.monotonicMs();
    let next = Number.POSITIVE_INFINITY;
    for (const list of [this.forMemory, ...this.forTopic.values()]) {
      const tooLate = ({ record }: Waiting) =>
        list === this.forMemory
          ? bufferFull(record, settings, cluster)
          : noMetadata(record, settings, cluster);
      // All records have the same timeout, so they expire in order.
      const late = list.shiftWhile(({ deadlineMs }) => deadlineMs <= nowMs);
      for (const waiting of late) this.giveUp(waiting, tooLate(waiting));
      next = Math.min(next, list.peek()?.deadlineMs ?? Number.POSITIVE_INFINITY);
    }
    if (next < Number.POSITIVE_INFINITY) {
      this.timer = env.timers.after(Math.max(1, Math.ceil(next - nowMs)), () => this.checkTimeouts());
    }
    this.notifyIdle();
  }

  private notifyIdle(): void {
    if (!this.isEmpty) return;
    this.timer?.cancel();
    this.timer = undefined;
    for (const action of this.idle.splice(0)) action();
  }
}

function failOne({ record }: Waiting, error: Error): void {
  record.receipt.failed(record.slot, error);
}

function noMetadata(
  { topic }: PreparedRecord,
  { maxBlockMs }: ProducerSettings,
  cluster: Cluster,
): KafkaError {
  const errorCode = cluster.metadata.topicErrors.get(topic);
  const last = errorCode === undefined ? undefined : new BrokerError(errorCode, 'the last response');
  const cause = last?.message ?? 'no broker responds';
  const text = `no metadata of topic ${topic} within ${maxBlockMs} ms: ${cause}${cluster.likelyCause}`;
  return withTopic({ topic }, new MetadataTimeoutError(text, last?.code));
}

function bufferFull(
  { topic }: PreparedRecord,
  { maxBlockMs, bufferBytes }: ProducerSettings,
  cluster: Cluster,
): KafkaError {
  return new BufferFullError(
    `a record for topic ${topic} could not be buffered within ${maxBlockMs} ms: the buffer of ${bufferBytes} bytes is full, ` +
      `because records are sent faster than the brokers accept them${cluster.likelyCause}`,
  );
}

function noSuchPartition({ topic, partition }: PreparedRecord, count: number): KafkaError {
  const which = partition < 0 ? 'partitions at the moment' : `partition ${partition}`;
  return withTopic(
    partition < 0 ? { topic } : { topic, partition },
    new KafkaError('INVALID_ARGUMENT', `topic ${topic} has no ${which}: it has ${count}`),
  );
}

export function tooLarge(
  topic: string,
  size: number,
  option: 'maxRequestBytes' | 'bufferBytes',
  limit: number,
): KafkaError {
  const keys =
    option === 'maxRequestBytes' ? 'max.request.size, and max.message.bytes of the topic' : 'buffer.memory';
  const text = `a record of ${size} bytes for topic ${topic} is larger than ${option} (${limit}): raise it (${keys})`;
  return withTopic({ topic }, new KafkaError('MESSAGE_TOO_LARGE', text));
}
