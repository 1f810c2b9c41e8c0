import { Condition } from '../../base/condition.ts';
import { errorMessage } from '../../base/error-message.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import { Cluster } from '../../clients/kafka/cluster/cluster.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import type { ClusterOptions } from '../../clients/kafka/cluster/cluster-options.ts';
import { isRetriable, KafkaError, OffsetOutOfRangeError } from '../../clients/kafka/common/kafka-error.ts';
import { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import { pollProgress, type ReadProgress } from '../../clients/kafka/consumer/read-until.ts';
import type { ConsumerRecord } from '../../clients/kafka/consumer/state/consumer-record.ts';
import {
  EARLIEST_TIMESTAMP,
  findOffsets,
  LATEST_TIMESTAMP,
} from '../../clients/kafka/consumer/state/list-offsets.ts';
import type { Env } from '../../env/env.ts';

/** One partition of a store, and the changelog partition that it is restored from. */
export interface RestoreTarget extends TopicPartition {
  /** The offset after the last record that the store contains. Undefined for an empty store. */
  readonly checkpoint: number | undefined;
  /** Applies committed records, in offset order. The reader waits for a returned promise. */
  restore(records: readonly ConsumerRecord[]): void | Promise<void>;
  /** Empties the store, whose position is not in the changelog. It is then restored from the beginning. */
  clear(): void;
}

/** How far a partition of a changelog has been read. */
export interface RestoreProgress extends TopicPartition {
  /** The offset at which reading began. */
  readonly startOffset: number;
  /** The offset of the next record to read. */
  readonly position: number;
  /** The offset at which the partition is caught up. */
  readonly endOffset: number;
}

/** Stores that receive the records of their changelogs until {@link stop} is called. */
export interface Restoration {
  /**
   * Resolves to true once the stores contain every record that was committed before the call, or to false if
   * the restoration is stopped first. Waits for transactions that are open at the time of the call.
   *
   * For an active task, fetch its committed input offsets first. That fetch waits for a previous owner that can
   * still commit, so all of that owner's changelog records are written when this method looks up the end.
   */
  catchUp(): Promise<boolean>;
  /** The offset after the last record read, which is the store's checkpoint. Undefined until it is known. */
  position(partition: TopicPartition): number | undefined;
  /** No target is called after this. */
  stop(): void;
}

export interface ChangelogListener {
  /** Called during `catchUp`: for each partition at the start, and whenever its position advances. */
  onProgress?(progress: RestoreProgress): void;
  /** The reader has stopped because of this error. `catchUp` rejects with it too. */
  onError(error: unknown): void;
}

interface Cursor {
  readonly target: RestoreTarget;
  /** `locating`: the offsets are being looked up. `located`: the consumer has yet to seek. */
  state: 'locating' | 'located' | 'reading' | 'stopped';
  position: number | undefined;
  topicId: string | undefined;
  startOffset: number;
  /** Where the latest `catchUp` ends; undefined once that has been reached. */
  endOffset: number | undefined;
  /** The number of times that the store was cleared. */
  restarts: number;
}

const RECORDS_PER_POLL = 2000;
/** A partition that is added waits for the fetch in flight. */
const FETCH_MAX_WAIT_MS = 100;

/**
 * Reads changelogs into stores, with a consumer of its own that is in no group. A restore ends by the consumer's
 * position, not by the last record, because the last offsets may be markers, aborted or compacted.
 */
export class ChangelogReader {
  private readonly env: Env;
  private readonly listener: ChangelogListener;
  private readonly consumer: Consumer;
  /** For lookups, which would wait behind a fetch on the consumer's connections. */
  private readonly cluster: Cluster;
  private readonly cursors = new Map<string, Cursor>();
  private readonly changed: Condition;
  private interrupt = new AbortController();
  private running: Promise<void> | undefined;
  private failure: { readonly error: unknown } | undefined;
  private isClosed = false;

  /** Connects on first use. */
  constructor(env: Env, options: ClusterOptions, listener: ChangelogListener) {
    this.env = env;
    this.listener = listener;
    this.changed = new Condition(env.timers);
    this.cluster = new Cluster(env, options);
    this.cluster.spreadsLookups = true;
    this.consumer = new Consumer(env, {
      ...options,
      isolationLevel: 'read_committed',
      autoOffsetReset: 'none',
      allowAutoCreateTopics: false,
      maxPollRecords: RECORDS_PER_POLL,
      fetchMaxWaitMs: FETCH_MAX_WAIT_MS,
    });
  }

  /** Starts to restore the targets, such as the stores of a task. A partition has one target at a time. */
  follow(targets: readonly RestoreTarget[]): Restoration {
    if (this.isClosed) throw new KafkaError('CLOSED', 'the changelog reader is closed');
    const taken = targets.map(partitionKey).find((key) => this.cursors.has(key));
    if (taken !== undefined) throw new KafkaError('INVALID_STATE', `${taken} is already being restored`);
    const own = new Map(targets.map((target) => [partitionKey(target), newCursor(target)]));
    for (const [key, cursor] of own) this.cursors.set(key, cursor);
    const cursors = [...own.values()];
    const located = this.locate(cursors).catch((error: unknown) => this.fail(error));
    this.running ??= this.run().catch((error: unknown) => this.fail(error));
    return {
      catchUp: () => located.then(() => this.catchUp(cursors)),
      position: (partition) => own.get(partitionKey(partition))?.position,
      stop: () => this.stop(cursors),
    };
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.stop([...this.cursors.values()]);
    this.cluster.close();
    await this.consumer.close();
  }

  private stop(cursors: readonly Cursor[]): void {
    for (const cursor of cursors) {
      if (cursor.state !== 'stopped') this.cursors.delete(partitionKey(cursor.target));
      cursor.state = 'stopped';
    }
    this.wake();
  }

  private fail(error: unknown): void {
    if (this.isClosed || this.failure !== undefined) return;
    this.failure = { error };
    this.stop([...this.cursors.values()]);
    this.listener.onError(error);
  }

  private wake(): void {
    this.interrupt.abort();
    this.changed.notifyAll();
  }

  private async catchUp(cursors: readonly Cursor[]): Promise<boolean> {
    const restarts = (): number => cursors.reduce((sum, cursor) => sum + cursor.restarts, 0);
    let ends: ReadonlyMap<string, number> | undefined;
    let restartsAtLookup = -1;
    const hasReachedEnd = ({ target, state, position = -1 }: Cursor): boolean =>
      state !== 'locating' && position >= (ends?.get(partitionKey(target)) ?? Number.POSITIVE_INFINITY);
    for (;;) {
      if (this.failure !== undefined) throw this.failure.error;
      if (cursors.some(isStopped)) return false;
      if (restartsAtLookup !== restarts()) {
        restartsAtLookup = restarts();
        // The high watermark: a committed record can lie beyond the last stable offset, behind an open transaction.
        ends = await this.retry(cursors, () => this.offsets(cursors, LATEST_TIMESTAMP));
        for (const cursor of restartsAtLookup === restarts() ? cursors : []) {
          cursor.endOffset = Math.max(cursor.endOffset ?? 0, ends?.get(partitionKey(cursor.target)) ?? 0);
          this.report(cursor);
        }
      } else if (cursors.every(hasReachedEnd)) return true;
      else await this.changed.wait();
    }
  }

  private report(cursor: Cursor): void {
    const { target, startOffset, position, endOffset } = cursor;
    if (position === undefined || endOffset === undefined || isStopped(cursor)) return;
    if (position >= endOffset) cursor.endOffset = undefined;
    const { topic, partition } = target;
    const end = Math.max(position, endOffset);
    this.listener.onProgress?.({ topic, partition, startOffset, position, endOffset: end });
  }

  /** Finds where to read, and clears the stores whose position is not in their changelog. */
  private async locate(cursors: readonly Cursor[], truncated?: Cursor): Promise<void> {
    const found = await this.retry(cursors, async () => {
      await this.cluster.askMetadata([...new Set(cursors.map(({ target }) => target.topic))], false);
      return Promise.all([
        this.offsets(cursors, EARLIEST_TIMESTAMP),
        this.offsets(cursors, LATEST_TIMESTAMP),
      ]);
    });
    for (const cursor of cursors) {
      if (found === undefined || isStopped(cursor)) continue;
      const { target, position } = cursor;
      const key = partitionKey(target);
      const [start = 0, end = 0] = found.map((offsets) => offsets.get(key));
      const topicId = this.cluster.metadata.topics.get(target.topic)?.topicId;
      const isReplaced = cursor === truncated || (cursor.topicId ?? topicId) !== topicId;
      if (position !== undefined && (isReplaced || position < start || position > end)) {
        this.env.log.warn(`offset ${position} of ${key} no longer exists: restoring from the beginning`);
        target.clear();
        if (isStopped(cursor)) continue;
        cursor.position = undefined;
        cursor.endOffset = undefined;
        cursor.restarts++;
      }
      cursor.topicId = topicId;
      cursor.position ??= start;
      cursor.startOffset = cursor.position;
      cursor.state = 'located';
    }
    this.wake();
  }

  private async offsets(cursors: readonly Cursor[], timestamp: number): Promise<ReadonlyMap<string, number>> {
    const queries = cursors.map(({ target: { topic, partition } }) => ({ topic, partition, timestamp }));
    const found = await findOffsets(this.cluster, queries, 'read_uncommitted');
    return new Map(found.map((one) => [partitionKey(one), one.offset]));
  }

  /** Repeats a lookup while the brokers are unavailable. Resolves to undefined if the cursors are stopped. */
  private async retry<T>(cursors: readonly Cursor[], lookUp: () => Promise<T>): Promise<T | undefined> {
    while (!cursors.every(isStopped)) {
      try {
        return await this.cluster.retry(lookUp);
      } catch (error) {
        if (cursors.every(isStopped)) break;
        if (!isRetriable(error)) throw error;
        this.env.log.warn(`restoring is waiting for the brokers: ${errorMessage(error)}`);
      }
    }
    return undefined;
  }

  /** Only this loop assigns and seeks, so a record never reaches a later target of its partition. */
  private async run(): Promise<void> {
    let reading = new Map<string, Cursor>();
    while (!this.isClosed && this.failure === undefined) {
      if (this.interrupt.signal.aborted) {
        this.interrupt = new AbortController();
        reading = this.assign();
      }
      if (reading.size === 0) await this.changed.wait();
      else await this.read(reading);
    }
  }

  private assign(): Map<string, Cursor> {
    const reading = new Map([...this.cursors].filter(([, { state }]) => state !== 'locating'));
    const partitions = (cursors: readonly Cursor[]): TopicPartition[] =>
      cursors.map(({ target: { topic, partition } }) => ({ topic, partition }));
    const all = [...reading.values()];
    // The first call discards what the consumer knows of the partitions that have a new position.
    this.consumer.assign(partitions(all.filter(({ state }) => state === 'reading')));
    this.consumer.assign(partitions(all));
    for (const cursor of all) {
      if (cursor.state === 'located') this.consumer.seek(cursor.target, cursor.position ?? 0);
      cursor.state = 'reading';
    }
    return reading;
  }

  private async read(reading: ReadonlyMap<string, Cursor>): Promise<void> {
    const polled = await this.poll([...reading.values()]);
    if (polled === undefined) return;
    const moved = polled.positions.filter((one) => one.offset !== reading.get(partitionKey(one))?.position);
    for (const run of runsOf(polled.records)) {
      const last = run.at(-1);
      const cursor = last && reading.get(partitionKey(last));
      if (last === undefined || cursor?.state !== 'reading') continue;
      const applying = cursor.target.restore(run);
      if (applying !== undefined) await applying;
      cursor.position = last.offset + 1;
    }
    for (const position of moved) {
      const cursor = reading.get(partitionKey(position));
      if (cursor?.state !== 'reading') continue;
      cursor.position = position.offset;
      this.report(cursor);
    }
    this.changed.notifyAll();
  }

  private async poll(cursors: readonly Cursor[]): Promise<ReadProgress | undefined> {
    const { signal } = this.interrupt;
    try {
      return await pollProgress(this.consumer, { signal });
    } catch (error) {
      if (signal.aborted && error === signal.reason) return undefined;
      if (!(error instanceof OffsetOutOfRangeError)) throw error;
      // The error names only the first partition, so all are checked.
      const affected = cursors.filter(({ state }) => state === 'reading');
      for (const cursor of affected) cursor.state = 'locating';
      const named = affected.find(({ target }) => partitionKey(target) === partitionKey(error));
      this.wake();
      this.locate(affected, named).catch((failure: unknown) => this.fail(failure));
      return undefined;
    }
  }
}

function newCursor(target: RestoreTarget): Cursor {
  const position = target.checkpoint;
  return {
    target,
    state: 'locating',
    position,
    topicId: undefined,
    startOffset: 0,
    endOffset: undefined,
    restarts: 0,
  };
}

function isStopped({ state }: Cursor): boolean {
  return state === 'stopped';
}

/** Splits records into consecutive runs of one partition. */
function* runsOf(records: readonly ConsumerRecord[]): Generator<readonly ConsumerRecord[]> {
  let start = 0;
  for (let index = 1; index <= records.length; index++) {
    const first = records[start];
    const next = records[index];
    if (next?.partition === first?.partition && next?.topic === first?.topic) continue;
    yield records.slice(start, index);
    start = index;
  }
}
