import { errorMessage } from '../../base/error-message.ts';
import { isPromise } from '../../base/realm.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { TopicPartition } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { isReplicaMarker } from '../../clients/kafka/common/replica-marker.ts';
import type { Env } from '../../env/env.ts';
import type { SourceNode } from '../core/model.ts';
import { type InputRecord, NO_HEADERS } from '../core/record.ts';
import { isSameKeySerde } from '../core/serde-uses.ts';
import { valueHash } from '../operators/tables/value-hash.ts';
import type { TimestampedStore } from '../state/store-types.ts';
import { decoderOf } from '../task/input-queue.ts';
import { decodeOffsetMetadata } from '../task/offset-metadata.ts';
import type { TaskOffset, TaskStore } from '../task/options.ts';
import type { Task } from '../task/task.ts';
import type { ChangelogReader, Restoration } from './changelog-reader.ts';

export interface MissedDeletionsOptions {
  readonly changelogs: ChangelogReader;
  tombstoneRetentionMs(topic: string): Promise<number>;
  offsetOf(partition: TopicPartition, at: 'earliest' | 'latest'): Promise<number>;
}

/** A set of keys that takes 8 bytes for each, outside the heap, because a table on disk can be larger than memory. */
class KeyHashes {
  private hashes = new BigUint64Array(1024);
  private size = 0;

  add(key: Uint8Array): void {
    if (this.size === this.hashes.length) {
      const full = this.hashes;
      this.hashes = new BigUint64Array(2 * full.length);
      this.hashes.set(full);
    }
    this.hashes[this.size++] = valueHash(key).readBigUInt64BE();
  }

  /** Returns the test of whether a key was added. */
  seal(): (key: Uint8Array) => boolean {
    const sorted = this.hashes.subarray(0, this.size).sort();
    return (key) => {
      const hash = valueHash(key).readBigUInt64BE();
      let [low, high] = [0, sorted.length];
      while (low < high) {
        const middle = (low + high) >>> 1;
        if ((sorted[middle] ?? 0n) < hash) low = middle + 1;
        else high = middle;
      }
      return sorted[low] === hash;
    };
  }
}

/** The rows to compare before the event loop gets a turn. */
const ROWS_PER_TURN = 5000;

/**
 * Finds the rows of a restored task's tables whose tombstones compaction has removed before the task read them. It
 * compares a table with its whole topic if the last record that it has processed is older than `delete.retention.ms`.
 */
export class MissedDeletions {
  private readonly env: Env;
  private readonly options: MissedDeletionsOptions;
  private scan: Restoration | undefined;
  private isStopped = false;

  constructor(env: Env, options: MissedDeletionsOptions) {
    this.env = env;
    this.options = options;
  }

  /** Returns tombstones at the committed offset, which the task must process before its input. */
  async find(task: Task, committed: TaskOffset): Promise<InputRecord[]> {
    const { nodes } = task.options.subtopology;
    const { topic, partition, offset, metadata } = committed;
    const source = nodes.find(
      (node): node is SourceNode => node.kind === 'source' && !node.internal && node.topic === topic,
    );
    const [table] = nodes.flatMap((node) =>
      node.kind === 'processor' && node.role === 'upsert' && source?.children.includes(node.name)
        ? (task.stores.get(node.stores[0] ?? '') ?? [])
        : [],
    );
    const timestamp = decodeOffsetMetadata(metadata)?.partitionTime ?? -1;
    if (source === undefined || table === undefined || timestamp < 0) return [];
    if (!(await this.mayLackDeletions(committed, timestamp)) || this.isStopped) return [];
    this.env.log.info(
      `the table of ${partitionKey(committed)} is older than delete.retention.ms: comparing it with the topic`,
    );
    const keys = await this.missingKeys(source, table, committed).catch((error: unknown) => {
      if (!this.isStopped)
        this.env.log.warn(
          `the table of ${partitionKey(committed)} may keep deleted keys, because it cannot be compared with the topic: ${errorMessage(error)}`,
        );
      return [];
    });
    return keys.map((key) => ({
      topic,
      partition,
      offset,
      timestamp,
      key,
      value: null,
      headers: NO_HEADERS,
    }));
  }

  stop(): void {
    this.isStopped = true;
    this.scan?.stop();
  }

  private async mayLackDeletions(committed: TaskOffset, timestamp: number): Promise<boolean> {
    const { options } = this;
    if (this.env.clock.nowMs() - timestamp < (await options.tombstoneRetentionMs(committed.topic)))
      return false;
    // Compaction keeps the last offset. Once retention has deleted records, a missing key need not have been deleted.
    const hasUnread = (await options.offsetOf(committed, 'latest')) > committed.offset + 1;
    return hasUnread && (await options.offsetOf(committed, 'earliest')) === 0;
  }

  /** The keys of the table that the topic has no record of, as bytes that the source reads. */
  private async missingKeys(
    source: SourceNode,
    { spec: { keySerde }, context, store }: TaskStore,
    { topic, partition }: TopicPartition,
  ): Promise<Buffer[]> {
    const topicSerde = source.keys?.topic.key;
    if (keySerde === undefined || topicSerde === undefined) throw new Error('its key serde is asynchronous');
    // The same key can have several encodings in the topic, but has one in the store.
    const storedBytes = (key: unknown): Uint8Array =>
      keySerde.serialize(key, { topic: context.topic, part: 'key' });
    const decode = decoderOf(source.key, topic, 'key');
    const topicBytes = async (key: unknown): Promise<Buffer> => {
      const bytes = Buffer.from(
        topicSerde.sourceKey?.(key) ?? topicSerde.serialize(key, { topic, part: 'key' }),
      );
      // A schema that adds defaults to the key would make the tombstone delete another row.
      if (!Buffer.from(storedBytes(await decode(bytes, { headers: NO_HEADERS }))).equals(storedBytes(key)))
        throw new Error("the topic's key serde does not preserve a stored key");
      return bytes;
    };
    const hashes = new KeyHashes();
    let failure: unknown;
    const read = async (records: readonly InputRecord[]): Promise<void> => {
      for (const record of records) {
        if (record.key === null || isReplicaMarker(record)) continue;
        const decoded = decode(record.key, record);
        const key = (isPromise(decoded) ? await decoded : decoded) ?? null;
        if (key !== null) hashes.add(storedBytes(key));
      }
    };
    const fail = (error: unknown): void => {
      failure = error;
      scan.stop();
    };
    const scan = this.options.changelogs.follow([
      {
        topic,
        partition,
        checkpoint: 0,
        restore: (records) => read(records).catch(fail),
        clear: () => fail(new Error('its first records were deleted')),
      },
    ]);
    this.scan = scan;
    const isComplete = await scan.catchUp();
    scan.stop();
    if (!isComplete) throw failure;
    const isInTopic = hashes.seal();
    const missing: Buffer[] = [];
    let rows = 0;
    for (const { key } of (store as unknown as TimestampedStore<unknown, unknown>).range()) {
      const bytes = storedBytes(key);
      if (!isInTopic(bytes))
        missing.push(isSameKeySerde(keySerde, topicSerde) ? Buffer.from(bytes) : await topicBytes(key));
      if (++rows % ROWS_PER_TURN === 0) await new Promise<void>((resolve) => this.env.timers.soon(resolve));
      if (this.isStopped) break;
    }
    return missing;
  }
}
