import { Sequence } from '../../base/collections.ts';
import { type Duration, millisecondsOf } from '../../base/duration.ts';
import { isPromise } from '../../base/realm.ts';
import type { ProducerRecord } from '../../clients/kafka/producer/state/producer-record.ts';
import { laterContentOf } from '../../clients/kafka/producer/state/serialized.ts';
import { StreamsError } from '../core/errors.ts';
import type { OutputRecord, StreamRecord } from '../core/record.ts';
import type { Topic } from '../core/topic.ts';
import { checkTopic } from '../dsl/builders.ts';
import type { Stores, Topology } from '../dsl/topology.ts';
import { decoderOf } from '../task/input-queue.ts';
import type { TaskMetrics } from '../task/options.ts';
import { buffersOf } from '../task/sink.ts';
import { Driver, type TestStreamsOptions } from './driver.ts';

/** The default timestamp is the test's wall clock. */
export type TestRecord<K, V> = Pick<ProducerRecord<K, V>, 'key' | 'timestamp' | 'headers'> & {
  readonly value?: V | null | undefined;
};

/** A topology that runs without a broker. See docs/streams/testing.md. */
export interface TestStreams<T> extends Disposable {
  /** The stores of the tables that the topology's function returned. */
  readonly stores: Stores<T>;
  readonly metrics: Readonly<TaskMetrics>;
  /** Processes the records one by one, each with all that follows from it. Rejects if processing fails. */
  send<K, V>(topic: Topic<K, V>, ...records: readonly NoInfer<TestRecord<K, V>>[]): Promise<void>;
  /** Removes and returns the records that were written to an output, dead-letter or internal topic. */
  read<K, V>(topic: Topic<K, V>): StreamRecord<K | null, V | null>[];
  /** As `read`, for serdes that return promises. */
  readAsync<K, V>(topic: Topic<K, V>): Promise<StreamRecord<K | null, V | null>[]>;
  /** Advances the wall clock in one jump, then runs wall-clock punctuators and the idle timeout. */
  advance(duration: Duration): Promise<void>;
  /** Closes the processors. */
  close(): void;
}

/** Runs a topology in memory, with one partition per topic and without a write cache. */
export function testStreams<T>(topology: Topology<T>, options: TestStreamsOptions = {}): TestStreams<T> {
  const driver = new Driver(topology.model, options);
  const steps = new Sequence();
  const unread = new Map<string, (OutputRecord & { readonly timestamp: number })[]>();
  const keep = (records: readonly OutputRecord[]): void => {
    for (const record of records) {
      const kept = unread.get(record.topic) ?? [];
      kept.push({ ...record, timestamp: record.timestamp ?? driver.wallClock });
      unread.set(record.topic, kept);
    }
  };
  const decode = <K, V>({ name, key, value }: Topic<K, V>): StreamRecord[] => {
    driver.checkWritten(name);
    const [decodeKey, decodeValue] = [decoderOf(key, name, 'key'), decoderOf(value, name, 'value')];
    return (unread.get(name) ?? []).map((record) => ({
      key: decodeKey(record.key, record),
      value: decodeValue(record.value, record),
      timestamp: record.timestamp,
      headers: record.headers,
    }));
  };
  const stores = Object.entries(topology.queryable).map(([name, spec]) => [
    name,
    driver.queryable(spec.name),
  ]);

  return {
    stores: Object.fromEntries(stores),
    get metrics() {
      return driver.metrics;
    },
    send: (topic, ...records) =>
      steps.run(async () => {
        checkTopic(topic);
        if (records.some((record) => typeof record !== 'object' || record === null || Array.isArray(record)))
          throw new StreamsError(
            'INVALID_ARGUMENT',
            'send takes each record as an argument of the form { key, value }',
          );
        for (const record of records) {
          const content = buffersOf(
            await laterContentOf({ topic: topic.name, ...record, value: record.value ?? null }, topic),
          );
          keep(await driver.pipe({ topic: topic.name, timestamp: record.timestamp, ...content }));
        }
      }),
    read<K, V>(topic: Topic<K, V>) {
      const records = decode(topic);
      const pending = records.flatMap(({ key, value }) => [key, value]).filter(isPromise);
      if (pending.length > 0) {
        void Promise.allSettled(pending);
        throw new StreamsError('INVALID_ARGUMENT', `a serde of ${topic.name} is asynchronous: use readAsync`);
      }
      unread.delete(topic.name);
      return records as StreamRecord<K | null, V | null>[];
    },
    async readAsync<K, V>(topic: Topic<K, V>) {
      const records = decode(topic).map(async (record) => {
        const [key, value] = await Promise.all([record.key, record.value]);
        return { ...record, key: key as K | null, value: value as V | null };
      });
      unread.delete(topic.name);
      return Promise.all(records);
    },
    advance: (duration) =>
      steps.run(async () => keep(await driver.advance(Math.round(millisecondsOf(duration, 'the duration'))))),
    close: () => driver.close(),
    [Symbol.dispose]: () => driver.close(),
  };
}
