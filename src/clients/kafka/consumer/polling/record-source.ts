import { bytesSerde } from '../../common/serde.ts';
import { AsyncDecoder } from '../fetch/async-decoder.ts';
import type { Fetcher } from '../fetch/fetcher.ts';
import { keepBytes } from '../fetch/original-bytes.ts';
import { RecordDecoder, type RecordFactory } from '../fetch/record-decoder.ts';
import { areSyncRules, type RecordRules, recordFactory, type SyncRules } from '../fetch/record-factory.ts';
import type { AssignedPartition, FetchedChunk } from '../state/assigned-partition.ts';
import type { ConsumerContext } from '../state/consumer-ports.ts';
import type { ConsumerBatch, ConsumerRecord } from '../state/consumer-record.ts';

/** The chunk that is being handed out. */
interface OpenChunk<K, V> {
  readonly partition: AssignedPartition;
  readonly chunk: FetchedChunk;
  readonly decoder: RecordDecoder<ConsumerRecord<K, V>> | AsyncDecoder<K, V>;
  readonly jumps: number;
}

/** Hands out what the fetcher has, and moves the positions with it. */
export class RecordSource<K, V> {
  private readonly context: ConsumerContext;
  private readonly fetcher: Fetcher;
  private readonly rules: RecordRules<K, V>;
  private readonly factories = new Map<string, RecordFactory<ConsumerRecord<K, V>>>();
  private current: OpenChunk<K, V> | undefined;
  /** Partitions of which records were handed out that are not dealt with yet. */
  private readonly touched = new Set<AssignedPartition>();
  private lastTouched: AssignedPartition | undefined;
  private isUnfinished = false;
  private hasLoggedRedelivery = false;
  private keepsBytes = false;
  /** By what is left of their chunks: a partition is held often, and in the middle of batches. */
  private readonly parked = new WeakMap<FetchedChunk, OpenChunk<K, V>>();

  constructor(context: ConsumerContext, fetcher: Fetcher, rules: RecordRules<K, V>) {
    this.context = context;
    this.fetcher = fetcher;
    this.rules = rules;
  }

  /** Says of which parts `originalBytes` is to know, for the records that {@link next} gives from now on. */
  keepBytesOf(parts: 'nothing' | 'keys' | 'all'): void {
    const { keyDeserializer, valueDeserializer } = this.rules as RecordRules<unknown, unknown>;
    this.keepsBytes =
      (parts !== 'nothing' && keyDeserializer !== bytesSerde) ||
      (parts === 'all' && valueDeserializer !== bytesSerde);
  }

  /** What was handed out has been dealt with: others are asked for. */
  consume(): void {
    this.goBack();
    for (const partition of this.touched) partition.consume();
    this.forgetTouched();
  }

  /** Whoever read has left without asking for more: what was handed out last may have failed. */
  breakOff(): void {
    this.isUnfinished = true;
  }

  /** Hands out again what the last reader has not finished, unless it was committed since. */
  goBack(): void {
    if (!this.isUnfinished) return;
    this.isUnfinished = false;
    for (const partition of this.touched) {
      const { gone, hasPosition, consumed, consumedEpoch, position } = partition;
      if (gone || !hasPosition || consumed < 0 || consumed >= position) continue;
      partition.jump(consumed, consumedEpoch);
      this.logRedeliveryOnce(partition);
    }
    this.forgetTouched();
  }

  /** The next record; undefined when nothing is there. Throws what does not decode, again with every call. */
  next(): ConsumerRecord<K, V> | undefined {
    for (;;) {
      const open = this.current ?? this.open();
      if (open === undefined) return undefined;
      if (this.isOutdated(open)) continue;
      const record = this.read(open);
      if (record !== undefined) {
        this.context.metrics.records++;
        if (this.keepsBytes) keepBytes(record, open.decoder.lastRaw);
        return record;
      }
      if (isWaiting(open)) return undefined;
      this.close(open);
    }
  }

  /** All records that were fetched together and wait. */
  nextBatch(): ConsumerBatch<K, V> | undefined {
    for (;;) {
      const open = this.current ?? this.open();
      if (open === undefined) return undefined;
      if (this.isOutdated(open)) continue;
      const records: ConsumerRecord<K, V>[] = [];
      try {
        for (let record = this.read(open); record !== undefined; record = this.read(open))
          records.push(record);
        if (!isWaiting(open)) this.close(open);
        else if (records.length === 0) return undefined;
      } catch (error) {
        // What stands before it goes first; it is met again.
        if (records.length === 0) throw error;
      }
      const [first] = records;
      if (first === undefined) continue;
      this.context.metrics.records += records.length;
      const { topic, partition, highWatermark, position } = open.partition;
      return {
        topic,
        partition,
        records,
        firstOffset: first.offset,
        lastOffset: (records[records.length - 1] ?? first).offset,
        nextOffset: position,
        highWatermark,
      };
    }
  }

  private read({ partition, decoder }: OpenChunk<K, V>): ConsumerRecord<K, V> | undefined {
    try {
      return decoder.next();
    } finally {
      partition.position = decoder.nextOffset;
      if (decoder.leaderEpoch >= 0) partition.positionEpoch = decoder.leaderEpoch;
      if (this.lastTouched !== partition) {
        this.lastTouched = partition;
        this.touched.add(partition);
      }
    }
  }

  /** Who leaves loops to take a few records may wonder. */
  private logRedeliveryOnce({ topic, partition, consumed }: AssignedPartition): void {
    if (this.hasLoggedRedelivery) return;
    this.hasLoggedRedelivery = true;
    const { log } = this.context.cluster.env;
    log.info(
      'the last loop was left at a record that comes again now: commit() before leaving says it is done',
      {
        topic,
        partition,
        offset: consumed,
      },
    );
  }

  private forgetTouched(): void {
    this.touched.clear();
    this.lastTouched = undefined;
  }

  private open(): OpenChunk<K, V> | undefined {
    for (;;) {
      const partition = this.fetcher.ready();
      const chunk = partition === undefined ? undefined : this.fetcher.take(partition);
      if (partition === undefined || chunk === undefined) return undefined;
      this.current = this.parked.get(chunk);
      if (this.current !== undefined) return this.current;
      const { topic, jumps } = partition;
      const { checkCrcs } = this.context.settings;
      const source = { ...chunk, topic, partition: partition.partition, checkCrcs };
      this.context.traces.received(partition, chunk.fromOffset);
      const { rules } = this;
      const decoder = areSyncRules(rules)
        ? new RecordDecoder(source, this.factoryOf(topic, rules))
        : new AsyncDecoder(source, this.context, rules);
      this.current = { partition, chunk, decoder, jumps };
      return this.current;
    }
  }

  private factoryOf(topic: string, rules: SyncRules<K, V>): RecordFactory<ConsumerRecord<K, V>> {
    const known = this.factories.get(topic);
    if (known !== undefined) return known;
    const maker = recordFactory(topic, rules);
    this.factories.set(topic, maker);
    return maker;
  }

  /** Whether the chunk is not to be handed out, at least not now. */
  private isOutdated(open: OpenChunk<K, V>): boolean {
    const { partition, chunk, decoder, jumps } = open;
    const isGone = partition.gone || partition.jumps !== jumps;
    if (!isGone && !partition.isWithheld) return false;
    this.current = undefined;
    const rest = { ...chunk, fromOffset: decoder.nextOffset };
    if (!isGone && !partition.paused) this.parked.set(rest, open);
    else if (decoder instanceof AsyncDecoder) decoder.stop();
    // The rest waits for the partition to be resumed.
    if (!isGone) partition.chunks.unshift(rest);
    return true;
  }

  private close({ partition, chunk, decoder }: OpenChunk<K, V>): void {
    this.current = undefined;
    // Nothing may have stood at the end but what is passed over.
    partition.position = Math.max(partition.position, decoder.nextOffset, chunk.endOffset);
    this.fetcher.release(partition, chunk);
    this.context.drive();
  }
}

/** Whether the chunk has more, with which a deserializer is not done yet. */
function isWaiting<K, V>({ decoder }: OpenChunk<K, V>): boolean {
  return decoder instanceof AsyncDecoder && decoder.isWaiting;
}
