import { type Int64, toInt64 } from '../../../base/int64.ts';
import { warnOfUnknown } from '../../../base/unknown-options.ts';
import { unlessAborted } from '../../../base/unless-aborted.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import {
  InitProducerIdRequest,
  InitProducerIdResponse,
} from '../../../wire/kafka/messages/22-init-producer-id.ts';
import { BATCH_OVERHEAD, type CompressionName } from '../../../wire/kafka/records/batch.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { PartitionInfo } from '../cluster/cluster-metadata.ts';
import { isRetriable, KafkaError, throwIfError } from '../common/kafka-error.ts';
import type { TransformHandler, TransformOptions, TransformSource } from '../handlers/handler-types.ts';
import { Handlers } from '../handlers/handlers.ts';
import { Transform } from '../handlers/transform.ts';
import { Accumulator } from './accumulator.ts';
import { Admission } from './admission.ts';
import { Interceptors } from './interceptors.ts';
import { ProducerMetrics, type ProducerMetricsSnapshot } from './producer-metrics.ts';
import {
  PRODUCER_OPTIONS,
  type ProducerOptions,
  type ProducerSettings,
  producerSettings,
  type Sendable,
} from './producer-options.ts';
import { ManyReceipt, noting, OneReceipt } from './receipts.ts';
import { isTraced, type SendTrace, traced } from './send-trace.ts';
import { type Drop, Sender } from './sender.ts';
import { Serializing } from './serializing.ts';
import {
  PreparedRecord,
  type Receipt,
  type RecordMetadata,
  type RecordPlace,
} from './state/prepared-record.ts';
import type { ProducerRecord } from './state/producer-record.ts';
import { ProducerState } from './state/producer-state.ts';
import {
  areSync,
  contentOf,
  laterContentOf,
  type RecordContent,
  type Serializers,
  type SyncSerializers,
} from './state/serialized.ts';
import type { GroupMembership, TransactionOffset } from './state/transaction-offsets.ts';
import { Transactions } from './transactions.ts';

export interface SendOptions {
  /** Aborted while the record waits for room or metadata, it is not sent; later it may have been written all the same. */
  readonly signal?: AbortSignal;
  /** @internal The codec of these records instead of the producer's. For the kafkajs facade, where each call chooses one. */
  readonly compression?: CompressionName;
}

export interface CloseOptions {
  /** How long records that are not acknowledged may still take; then they fail. Default: as long as each may. */
  readonly timeoutMs?: number;
}

/**
 * Sends records to topics, in batches behind the caller's back. As `org.apache.kafka.clients.producer.KafkaProducer`.
 *
 * Records of one partition are written in the order of the calls, and with idempotence (the default) once each,
 * whatever has to be sent again. Each call's promise tells what became of its record.
 */
export class Producer<K = Sendable, V = Sendable> implements AsyncDisposable {
  private readonly env: Env;
  /** @internal */
  protected readonly cluster: Cluster;
  private readonly settings: ProducerSettings;
  private readonly serializers: Serializers<K, V>;
  /** The same, unless records may have to wait for them. */
  private readonly syncSerializers: SyncSerializers<K, V> | undefined;
  private readonly serializing: Serializing<RecordContent>;
  private readonly interceptors: Interceptors<K, V>;
  private readonly counts = new ProducerMetrics();
  private readonly accumulator: Accumulator;
  private readonly admission: Admission;
  /** @internal */
  protected readonly transactions: Transactions | undefined;
  private readonly sender: Sender;
  private readonly metadataTimer: Timer;
  private flushes = 0;
  private isRequestingId = false;
  /** Whether a call of {@link transaction} is under way. */
  private isInTransaction = false;
  private closing: Promise<void> | undefined;

  /** Connects when the first record is sent. Throws a {@link KafkaError} of code INVALID_ARGUMENT. */
  constructor(env: Env, options: ProducerOptions<K, V>) {
    this.env = env;
    warnOfUnknown(env.log, 'a producer', options, PRODUCER_OPTIONS);
    this.settings = producerSettings(options);
    const { settings } = this;
    this.serializers = { key: options.keySerializer, value: options.valueSerializer };
    this.syncSerializers = areSync(this.serializers) ? this.serializers : undefined;
    this.serializing = new Serializing(env, settings.maxBlockMs);
    this.interceptors = new Interceptors(options.interceptors ?? [], env.log);
    this.cluster = new Cluster(env, options);
    this.accumulator = new Accumulator({
      settings,
      random: env.random,
      nowMs: () => env.clock.monotonicMs(),
      onWork: () => this.sender.wake(),
    });
    const { cluster, accumulator } = this;
    const wake = (): void => this.sender.wake();
    if (settings.transactionalId !== undefined) {
      const { transactionalId } = settings;
      const drained = (): Promise<void> => this.drained();
      this.transactions = new Transactions({
        env,
        cluster,
        settings,
        transactionalId,
        accumulator,
        drained,
        wake,
      });
    }
    const state = this.transactions?.producer ?? (settings.idempotence ? new ProducerState() : undefined);
    this.admission = new Admission({
      env,
      cluster,
      settings,
      accumulator,
      onAppended: (queue) => this.transactions?.join(queue),
      onRefused: (error) => this.recordRefused(error),
    });
    this.sender = new Sender({
      env,
      cluster,
      settings,
      accumulator,
      state,
      metrics: this.counts,
      isHurried: () =>
        this.flushes > 0 || this.admission.isFull || this.transactions?.state.isEnding === true,
      hasNewTransactions: () => this.transactions?.state.isNew === true,
      drops: () => this.drops(),
      onIdNeeded: () => {
        if (this.transactions === undefined && state !== undefined) this.requestProducerId(state);
      },
      onReleased: () => this.admission.proceed(),
    });
    this.cluster.onMetadata(({ topics }) => {
      for (const name of this.accumulator.topicNames) {
        const info = topics.get(name);
        if (info !== undefined) this.accumulator.setTopic(info);
      }
      this.sender.wake();
    });
    const intervalMs = Math.max(MIN_REFRESH_MS, this.cluster.settings.metadataMaxAgeMs);
    this.metadataTimer = env.timers.every(intervalMs, () => this.refresh(), { inBackground: true });
  }

  /**
   * Sends a record; resolves once it counts as sent by `acks`, with where it went. Rejects with a {@link KafkaError}:
   * SERIALIZATION, MESSAGE_TOO_LARGE, TIMED_OUT (`maxBlockMs`, `deliveryTimeoutMs`) or what the broker said.
   */
  send(record: ProducerRecord<K, V>, options: SendOptions = {}): Promise<RecordMetadata> {
    if (!isTraced()) return this.sendOne(record, options);
    const { clientId } = this.cluster.settings;
    return traced(clientId, [record], ([one = record]) => this.sendOne(one, options));
  }

  private sendOne(record: ProducerRecord<K, V>, options: SendOptions): Promise<RecordMetadata> {
    const { signal } = options;
    const promise = new Promise<RecordMetadata>((resolve, reject) => {
      if (signal?.aborted === true) reject(signal.reason);
      else this.enqueue(record, new OneReceipt(resolve, reject), 0, options);
    });
    return signal === undefined ? promise : unlessAborted(promise, signal);
  }

  /** Sends records, with one promise for all of them; rejects with the first failure once all have their outcome. */
  sendMany(records: Iterable<ProducerRecord<K, V>>, options: SendOptions = {}): Promise<RecordMetadata[]> {
    if (Object(records)[Symbol.iterator] === undefined) {
      return Promise.reject(invalid('sendMany takes a list of records, each with its topic and value'));
    }
    const list = Array.isArray(records) ? (records as readonly ProducerRecord<K, V>[]) : [...records];
    if (!isTraced()) return this.sendAll(list, options);
    return traced(this.cluster.settings.clientId, list, (all, outcomes) =>
      this.sendAll(all, options, outcomes),
    );
  }

  private sendAll(
    list: readonly ProducerRecord<K, V>[],
    options: SendOptions,
    outcomes?: SendTrace['outcomes'],
  ): Promise<RecordMetadata[]> {
    const { signal } = options;
    const promise = new Promise<RecordMetadata[]>((resolve, reject) => {
      if (signal?.aborted === true) {
        reject(signal.reason);
        return;
      }
      const many = new ManyReceipt(list.length, resolve, reject);
      const receipt = outcomes === undefined ? many : noting(many, outcomes);
      for (const [slot, record] of list.entries()) this.enqueue(record, receipt, slot, options);
    });
    return signal === undefined ? promise : unlessAborted(promise, signal);
  }

  /** Whether the buffer takes more records at once. A loop that sends without end should wait for {@link room} when not. */
  get hasRoom(): boolean {
    const { serializing, admission, accumulator } = this;
    return serializing.hasRoom && admission.isEmpty && accumulator.bufferedBytes < this.settings.bufferBytes;
  }

  /** Resolves when no record waits for serializers, room or metadata. */
  room(): Promise<void> {
    return new Promise((resolve) => this.serializing.whenPassed(() => this.admission.whenEmpty(resolve)));
  }

  /** Sends everything at once, and resolves when all records sent so far have their outcome, failures included. */
  async flush(): Promise<void> {
    this.flushes++;
    this.sender.wake();
    try {
      await this.room();
      await Promise.all(
        [...this.accumulator.incomplete].map(
          (batch) => new Promise<void>((resolve) => batch.whenDone(resolve)),
        ),
      );
    } finally {
      this.flushes--;
    }
  }

  /** The partitions of a topic, which is created when brokers and options allow. */
  async partitionsFor(topic: string, { signal }: SendOptions = {}): Promise<readonly PartitionInfo[]> {
    this.throwIfClosed();
    const info = await this.cluster.topic(topic, {
      timeoutMs: this.settings.maxBlockMs,
      allowAutoCreate: this.settings.allowAutoTopicCreation,
      signal,
    });
    return info.partitions;
  }

  /**
   * Gets the producer its id, after what was left unfinished under the transactional id is aborted and older producers
   * with it are fenced. Once, before the first transaction.
   */
  initTransactions(): Promise<void> {
    return this.inTransactions((transactions) => transactions.init());
  }

  /** Throws INVALID_STATE before {@link initTransactions} and within a transaction. */
  beginTransaction(): void {
    this.throwIfClosed();
    const transactions = this.transactional();
    transactions.begin();
    transactions.scopes.begun();
  }

  /**
   * Makes offsets of a consumer's group part of the transaction: they are committed with it. `group` is what the
   * consumer's `groupMetadata()` gives; each offset is that of the next record to be read.
   */
  sendOffsetsToTransaction(offsets: Iterable<TransactionOffset>, group: GroupMembership): Promise<void> {
    return this.inTransactions((transactions) => transactions.sendOffsets([...offsets], group));
  }

  /**
   * Sends what is left and commits. Rejects with TRANSACTION_ABORTABLE when a record of the transaction has failed: it
   * is to be aborted then. With TIMED_OUT it is open whether it happened: call it again. After any other failure,
   * such as PRODUCER_FENCED, the producer is to be closed.
   */
  commitTransaction(): Promise<void> {
    return this.inTransactions((transactions) => transactions.commit());
  }

  /** Gives up the transaction; records that wait to be sent or retried fail with TRANSACTION_ABORTED. */
  abortTransaction(): Promise<void> {
    return this.inTransactions((transactions) => transactions.abort());
  }

  /**
   * A transaction around what `work` does, aborted when that throws. Rejects with what it threw, or with what
   * {@link commitTransaction} rejects with, aborted by then where it could be. What a former one could not end for want
   * of a broker is ended first. Code that `work` started cannot write to a later transaction: its sends reject with
   * INVALID_STATE.
   *
   * The commit may take `maxBlockMs` and `transactionTimeoutMs` together. Then comes a TIMED_OUT that is not `retriable`:
   * the work may be committed yet, and {@link commitTransaction} tells.
   */
  async transaction<T>(work: (producer: this) => Promise<T>): Promise<T> {
    this.throwIfClosed();
    if (typeof work !== 'function')
      throw new KafkaError('INVALID_ARGUMENT', 'transaction needs a function: pass the work to do in it');
    const transactions = this.transactional();
    if (!this.isInTransaction && transactions.isUnsettled) await transactions.settle();
    this.throwIfClosed();
    transactions.begin();
    this.isInTransaction = true;
    const { scopes } = transactions;
    const scope = scopes.create();
    try {
      const result = await scopes.run(scope, () => work(this));
      this.throwIfClosed();
      if (scopes.isSuperseded(scope))
        throw new KafkaError(
          'INVALID_STATE',
          'another call has ended the transaction before its work returned',
        );
      await transactions.commitWork();
      return result;
    } catch (error) {
      if (!scopes.isSuperseded(scope)) await this.abortFailed(transactions);
      throw error;
    } finally {
      this.isInTransaction = false;
    }
  }

  /**
   * Writes what `handler` makes of each record of `consumer`, exactly once: in transactions with the offsets, and from the
   * same records again after an abort. Ends as `consumer.run` does; rejects with PRODUCER_FENCED when it is shut out.
   */
  async transform<A, B>(
    consumer: TransformSource<A, B>,
    handler: TransformHandler<A, B, K, V>,
    options: TransformOptions = {},
  ): Promise<void> {
    this.throwIfClosed();
    const { transactionTimeoutMs } = this.settings;
    const output = { producer: this, state: this.transactional().state, transactionTimeoutMs };
    await Handlers.of(consumer).start((feed) => new Transform<A, B, K, V>(feed, output, handler, options));
  }

  metrics(): ProducerMetricsSnapshot {
    const counts = this.counts.snapshot(this.accumulator.bufferedBytes);
    return { clientId: this.cluster.settings.clientId, isClosed: this.closing !== undefined, ...counts };
  }

  /** Sends what is left, then closes. No record is taken any more. */
  close(options: CloseOptions = {}): Promise<void> {
    this.closing ??= this.shutDown(options);
    return this.closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** A record has failed before it reached a batch: its transaction is not whole (`KafkaProducer.doSend` of 3.9). */
  protected recordRefused(error: Error): void {
    this.transactions?.fail(error);
  }

  private async shutDown({ timeoutMs }: CloseOptions): Promise<void> {
    const flushed = this.finish();
    if (timeoutMs === undefined) await flushed;
    else await this.within(timeoutMs, flushed);
    this.metadataTimer.cancel();
    this.transactions?.close();
    this.sender.close();
    const error = new KafkaError('CLOSED', 'the producer was closed before the record was acknowledged');
    this.serializing.fail(error);
    this.admission.fail(error);
    this.accumulator.abort(error, 'all');
    this.cluster.close();
  }

  /** The error that has made it fail is the one to hear of. */
  private async abortFailed(transactions: Transactions): Promise<void> {
    if (!transactions.state.canAbort) return;
    try {
      await transactions.abort();
    } catch (error) {
      this.env.log.warn('a transaction that has failed could not be aborted', { error });
    }
  }

  /** Everything that is under way comes to its end; a transaction that is not committed is aborted. */
  private async finish(): Promise<void> {
    await this.flush();
    await this.transactions?.finish().catch((error: unknown) => {
      this.env.log.warn('a transaction was left unfinished', { error });
    });
  }

  /** Resolves when nothing waits and no batch is without outcome. */
  private async drained(): Promise<void> {
    do await this.flush();
    while (this.accumulator.incomplete.size > 0 || !this.admission.isEmpty || !this.serializing.isEmpty);
  }

  private drops(): Drop | undefined {
    const state = this.transactions?.state;
    const error = state?.drops;
    if (state === undefined || error === undefined) return undefined;
    this.serializing.fail(error);
    this.admission.fail(error);
    if (state.phase === 'fatal') return { error, batches: 'all' };
    // Older brokers would add a delayed attempt to the next transaction. After a successful retry they drop it as a duplicate.
    return { error, batches: state.rejectsLateBatches ? 'waiting' : 'unsent' };
  }

  private transactional(): Transactions {
    if (this.transactions !== undefined) return this.transactions;
    throw new KafkaError('INVALID_STATE', 'transactions need a transactionalId: give one in the options');
  }

  private async inTransactions(action: (transactions: Transactions) => Promise<void>): Promise<void> {
    this.throwIfClosed();
    await action(this.transactional());
  }

  /** Waits for a promise that does not reject, but no longer than this. */
  private within(timeoutMs: number, promise: Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.env.timers.after(timeoutMs, resolve);
      promise.then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  private throwIfClosed(): void {
    if (this.closing !== undefined) throw new KafkaError('CLOSED', 'the producer is closed');
  }

  private enqueue(
    given: ProducerRecord<K, V>,
    receipt: Receipt,
    slot: number,
    { signal, compression }: SendOptions,
  ): void {
    const record = this.interceptors.isEmpty ? given : this.interceptors.onSend(given);
    const finalReceipt = this.interceptors.isEmpty ? receipt : this.intercepted(record, receipt);
    try {
      this.throwIfClosed();
      this.transactions?.throwUnlessOpen('send');
      const where = this.placeOf(record, compression);
      if (this.syncSerializers === undefined) this.serializeLater(record, where, finalReceipt, slot, signal);
      else
        this.admission.admit(
          this.prepare(where, contentOf(record, this.syncSerializers), finalReceipt, slot),
          signal,
        );
    } catch (thrown) {
      const error = thrown instanceof Error ? thrown : new Error(String(thrown));
      finalReceipt.failed(slot, error);
    }
  }

  private serializeLater(
    record: ProducerRecord<K, V>,
    where: RecordPlace,
    receipt: Receipt,
    slot: number,
    signal: AbortSignal | undefined,
  ): void {
    const failed = (error: Error): void => {
      // Once the commit is asked for, nothing can be sent in its place; and what may pass is no fault of the record's.
      const spoils = isRetriable(error) || this.transactions?.state.isEnding === true;
      if (spoils && signal?.aborted !== true) this.recordRefused(error);
      receipt.failed(slot, error);
    };
    this.serializing.add({
      topic: where.topic,
      signal,
      start: () => laterContentOf(record, this.serializers),
      done: (content) => {
        try {
          this.admission.admit(this.prepare(where, content, receipt, slot), signal);
        } catch (thrown) {
          failed(thrown instanceof Error ? thrown : new Error(String(thrown)));
        }
      },
      failed,
    });
  }

  private intercepted(record: ProducerRecord<K, V>, receipt: Receipt): Receipt {
    const notify = (metadata: RecordMetadata | undefined, error: Error | undefined): void => {
      const call = (): void => this.interceptors.onAcknowledgement(record, metadata, error);
      if (this.transactions === undefined) call();
      else this.transactions.scopes.outside(call);
    };
    return {
      acknowledged: (slot, metadata) => {
        notify(metadata, undefined);
        receipt.acknowledged(slot, metadata);
      },
      failed: (slot, error) => {
        notify(undefined, error);
        receipt.failed(slot, error);
      },
    };
  }

  private placeOf(record: ProducerRecord<K, V>, compression: CompressionName | undefined): RecordPlace {
    const { topic, partition = -1 } = record;
    if (typeof topic !== 'string' || topic === '') throw invalid('topic is empty: name one');
    // As kafkajs has it: without a value this would be a record that deletes.
    if (record.value === undefined && 'messages' in record) {
      throw invalid('a record has a value, no messages: give several records to sendMany');
    }
    if (partition !== -1 && !(Number.isInteger(partition) && partition >= 0)) {
      throw invalid(`partition is ${partition}: give a number from 0 on, or none`);
    }
    const timestamp = timestampOf(record.exactTimestamp ?? record.timestamp ?? this.env.clock.nowMs());
    return { topic, partition, timestamp, compression };
  }

  private prepare(
    where: RecordPlace,
    content: RecordContent,
    receipt: Receipt,
    slot: number,
  ): PreparedRecord {
    const prepared = new PreparedRecord(where, content, receipt, slot);
    const size = BATCH_OVERHEAD + prepared.maxBytes;
    const { maxRequestBytes, bufferBytes } = this.settings;
    if (size <= maxRequestBytes && size <= bufferBytes) return prepared;
    const limit = size > maxRequestBytes ? 'maxRequestBytes' : 'bufferBytes';
    const error = tooLarge(where.topic, size, limit, this.settings[limit]);
    // What is malformed or cannot be serialized never was a record: its transaction goes on, as with Apache's producer.
    this.recordRefused(error);
    throw error;
  }

  private refresh(): void {
    this.cluster.refresh().catch((error: unknown) => {
      this.env.log.debug('metadata could not be had', { error });
    });
  }

  private requestProducerId(state: ProducerState): void {
    if (this.isRequestingId) return;
    this.isRequestingId = true;
    this.initProducerId(state)
      .catch(async (error: unknown) => {
        const cause = error instanceof Error ? error : new Error(String(error));
        this.accumulator.abort(cause, 'unsent');
        this.admission.proceed();
        // Batches that remain ask for an id again.
        if (this.accumulator.incomplete.size > 0)
          await this.cluster.backOff(this.cluster.settings.retryBackoffMaxMs);
      })
      .finally(() => {
        this.isRequestingId = false;
        this.sender.wake();
      });
  }

  private async initProducerId(state: ProducerState): Promise<void> {
    const { cluster } = this;
    await cluster.retry(
      async () => {
        const response = await cluster.request(
          'any',
          { request: InitProducerIdRequest, response: InitProducerIdResponse },
          { transactionalId: null, transactionTimeoutMs: NO_TIMEOUT_MS },
        );
        throwIfError(response.errorCode, 'an id for the producer');
        state.setProducer({ id: response.producerId, epoch: response.producerEpoch });
      },
      { timeoutMs: this.settings.deliveryTimeoutMs },
    );
  }
}

const NO_TIMEOUT_MS = 0x7fff_ffff;
/** However young metadata is to be, it is not asked for all the time. */
const MIN_REFRESH_MS = 100;

function invalid(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message);
}

function tooLarge(
  topic: string,
  size: number,
  option: 'maxRequestBytes' | 'bufferBytes',
  limit: number,
): KafkaError {
  const keys =
    option === 'maxRequestBytes' ? 'max.request.size, and max.message.bytes of the topic' : 'buffer.memory';
  const text = `a record of ${size} bytes for topic ${topic}, more than ${option} (${limit}): raise it (${keys})`;
  return new KafkaError('MESSAGE_TOO_LARGE', text);
}

/** Throws a {@link KafkaError} of code INVALID_ARGUMENT for what is no time. */
function timestampOf(given: number | bigint): Int64 {
  if (Number.isSafeInteger(given) && given >= 0) return given;
  const isWhole = typeof given === 'bigint' || Number.isInteger(given);
  if (isWhole && given >= 0 && given < 2 ** 63) return toInt64(given);
  throw invalid(`timestamp is ${given}: give milliseconds since the epoch`);
}
