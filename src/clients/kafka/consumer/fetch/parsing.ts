import { isError } from '../../../../base/realm.ts';
import { inBackground, type Timer, type Timers } from '../../../../env/timers.ts';
import { retryBackoffOf } from '../../cluster/backoff.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { KafkaError } from '../../common/kafka-error.ts';
import {
  type AsyncDeserializer,
  type Deserializer,
  isAsyncDeserializer,
  isRetriableSerdeError,
  isThenable,
} from '../../common/serde.ts';
import type { UnparsedRecord } from '../state/consumer-record.ts';
import type { RawRecord } from './record-decoder.ts';
import { type RecordRules, refused } from './record-factory.ts';

/** The deserialization state of one record. */
export interface Parse<K, V> {
  readonly raw: RawRecord;
  key: K | null;
  value: V | null;
  unparsed: UnparsedRecord | undefined;
  /** The part that is to be deserialized next; undefined once both are. */
  part: 'key' | 'value' | undefined;
  /** The last retriable error. */
  trouble: unknown;
}

/**
 * Deserializes records concurrently, for at most `apiTimeoutMs`. Retriable errors are retried and not
 * attributed to the record.
 */
export class Parsing<K, V> {
  /** In input order. */
  readonly parses: readonly Parse<K, V>[];
  /** The deadline has passed, and unfinished records are abandoned. */
  isLate = false;
  private readonly cluster: Cluster;
  private readonly timers: Timers;
  private readonly rules: RecordRules<K, V>;
  private readonly onChange: () => void;
  private readonly troubled: Parse<K, V>[] = [];
  private left: number;
  private retries = 0;
  private retry: Timer | undefined;
  private deadline: Timer | undefined;
  private isStopped = false;
  private isNotifying = false;

  /** `onChange` is called in a later turn, once for all records that finish together, and at the deadline. */
  constructor(cluster: Cluster, rules: RecordRules<K, V>, raws: readonly RawRecord[], onChange: () => void) {
    this.cluster = cluster;
    // These timers do not keep the process alive; a pending read does.
    this.timers = inBackground(cluster.env.timers);
    this.rules = rules;
    this.onChange = onChange;
    this.left = raws.length;
    this.parses = raws.map((raw) => ({
      raw,
      key: null,
      value: null,
      unparsed: undefined,
      part: 'key',
      trouble: undefined,
    }));
    for (const parse of this.parses) this.advance(parse);
    if (this.isDone) return;
    this.deadline = this.timers.after(cluster.settings.apiTimeoutMs, () => {
      this.stop();
      this.isLate = true;
      onChange();
    });
  }

  get isDone(): boolean {
    return this.left === 0;
  }

  /** Abandons the remaining records and ignores late results. */
  stop(): void {
    this.isStopped = true;
    this.retry?.cancel();
    this.deadline?.cancel();
  }

  /** The error for a record that missed the deadline. */
  timeoutError({ raw, part, trouble }: Parse<K, V>): KafkaError {
    const what = `the ${part} of ${raw.topic}-${raw.partition} at offset ${raw.offset}`;
    const why = isError(trouble) ? trouble.message : 'the deserializer has not returned';
    return new KafkaError(
      'TIMED_OUT',
      `${what} was not deserialized within ${this.cluster.settings.apiTimeoutMs} ms: ${why}; poll again to retry`,
      { cause: trouble, retriable: true },
    );
  }

  private advance(parse: Parse<K, V>): void {
    for (let { part } = parse; part !== undefined; { part } = parse) {
      try {
        const result = deserialized(parse.raw, part, this.rules[DESERIALIZERS[part]]);
        if (this.mustWait(part, result)) {
          void this.await(parse, part, result);
          return;
        }
        this.took(parse, part, result);
      } catch (error) {
        if (!this.failed(parse, part, error)) return;
      }
    }
    if (--this.left === 0) this.stop();
  }

  /** The result of a synchronous deserializer is never awaited, even if it is a promise. */
  private mustWait(part: 'key' | 'value', result: unknown): result is PromiseLike<unknown> {
    return isThenable(result) && isAsyncDeserializer<unknown>(this.rules[DESERIALIZERS[part]]);
  }

  private async await(
    parse: Parse<K, V>,
    part: 'key' | 'value',
    result: PromiseLike<unknown>,
  ): Promise<void> {
    try {
      const value = await result;
      if (this.isStopped) return;
      this.took(parse, part, value);
    } catch (error) {
      if (this.isStopped || !this.failed(parse, part, error)) return;
    }
    this.advance(parse);
    this.notify();
  }

  private took(parse: Parse<K, V>, part: 'key' | 'value', result: unknown): void {
    if (part === 'key') parse.key = result as K | null;
    else parse.value = result as V | null;
    parse.part = part === 'key' ? 'value' : undefined;
  }

  /** Returns true if the failure is final, and false if the part will be retried. */
  private failed(parse: Parse<K, V>, part: 'key' | 'value', error: unknown): boolean {
    if (!isRetriableSerdeError(error)) {
      parse.unparsed ??= refused(parse.raw, part, error);
      this.took(parse, part, null);
      return true;
    }
    parse.trouble = error;
    this.troubled.push(parse);
    this.retry ??= this.retryLater(parse);
    return false;
  }

  private retryLater({ raw: { topic, partition, offset }, trouble }: Parse<K, V>): Timer {
    const { env } = this.cluster;
    if (this.retries++ === 0) {
      const fields = { topic, partition, offset, error: trouble };
      env.log.warn('a record cannot be deserialized at the moment; retrying', fields);
    }
    return this.timers.after(Math.max(1, Math.ceil(retryBackoffOf(this.cluster, this.retries))), () => {
      this.retry = undefined;
      if (this.cluster.isClosed) return;
      for (const parse of this.troubled.splice(0)) this.advance(parse);
      this.notify();
    });
  }

  private notify(): void {
    if (this.isNotifying) return;
    this.isNotifying = true;
    this.timers.soon(() => {
      this.isNotifying = false;
      this.onChange();
    });
  }
}

const DESERIALIZERS = { key: 'keyDeserializer', value: 'valueDeserializer' } as const;

function deserialized(
  raw: RawRecord,
  part: 'key' | 'value',
  deserializer: Deserializer<unknown> | AsyncDeserializer<unknown>,
): unknown {
  const { topic, headers, [part]: bytes } = raw;
  if (bytes === null) return null;
  return isAsyncDeserializer(deserializer)
    ? deserializer.deserializeAsync(bytes, { topic, part, headers })
    : deserializer.deserialize(bytes, { topic, part });
}
