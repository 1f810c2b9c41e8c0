import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { firstCause } from '../../clients/kafka/handlers/transform.ts';
import { type ProducerOptions, producerSettings } from '../../clients/kafka/producer/producer-options.ts';
import type { Env } from '../../env/env.ts';
import { RECORD_OVERHEAD } from '../task/dead-letters.ts';

/** After this long, a topic's limit is forgotten, so that a raised `max.message.bytes` takes effect. */
const EXPIRY_MS = 300_000;
/** The broker checks a timestamp later, and by its own clock. Each further refusal narrows the range by the next margin. */
const MARGINS_MS = [0, 1000, 10_000, 60_000];

/** What a topic requires of keys and timestamps. */
interface Rules {
  readonly needsKey: boolean;
  readonly beforeMs: number;
  readonly afterMs: number;
  readonly refusals: number;
}

/**
 * The records that an application that may skip records does not send. A topic's limits are learned when
 * the broker refuses a record. After a rollback, that record then fails in its operator, where it can be skipped.
 */
export class RecordLimits {
  private readonly env: Env;
  private readonly admin: Admin;
  private readonly producerLimit: number;
  private readonly isCompressed: boolean;
  private readonly learned = new Map<string, number>();
  private readonly rules = new Map<string, Rules>();
  /** By topic, the largest size that has passed. */
  private readonly largest = new Map<string, number>();

  constructor(env: Env, admin: Admin, producer: ProducerOptions) {
    const { maxRequestBytes, bufferBytes } = producerSettings(producer);
    this.env = env;
    this.admin = admin;
    this.producerLimit = Math.min(maxRequestBytes, bufferBytes);
    this.isCompressed = (producer.compression ?? 'none') !== 'none';
  }

  /** The limit for a record of `size` bytes, which is about to be written if it fits. */
  limitFor(topic: string, size: number): number {
    const limit = this.learned.get(topic) ?? this.producerLimit;
    if (size <= limit && size > (this.largest.get(topic) ?? 0)) this.largest.set(topic, size);
    return limit;
  }

  /** Why the topic would refuse such a record, if that is known. */
  refusal(topic: string, hasKey: boolean, timestamp: number | undefined): string | undefined {
    const rules = this.rules.get(topic);
    if (rules === undefined) return undefined;
    if (rules.needsKey && !hasKey) return `a record for ${topic} has no key, but the topic is compacted`;
    const ageMs = timestamp === undefined ? 0 : this.env.clock.nowMs() - timestamp;
    if (ageMs <= rules.beforeMs && -ageMs <= rules.afterMs) return undefined;
    return `a record for ${topic} has the timestamp ${timestamp}, which is out of range: raise message.timestamp.${ageMs > 0 ? 'before' : 'after'}.max.ms of the topic`;
  }

  /** Narrows a topic's limits if the error says that the broker refused a record. Returns whether it did. */
  async learnFrom(error: unknown): Promise<boolean> {
    const cause = firstCause(error);
    // An error without a partition comes from the producer's own limits.
    if (!(cause instanceof KafkaError) || cause.partition === undefined) return false;
    const { topic } = cause;
    // An application that skips no records never asks for a limit.
    if (topic === undefined || !this.largest.has(topic)) return false;
    if (cause.code === 'MESSAGE_TOO_LARGE') return this.learnSize(topic);
    return (cause.code === 'INVALID_RECORD' || cause.code === 'INVALID_TIMESTAMP') && this.learnRules(topic);
  }

  private async learnRules(topic: string): Promise<boolean> {
    const refusals = this.rules.get(topic)?.refusals ?? 0;
    const marginMs = MARGINS_MS[refusals];
    if (marginMs === undefined) return false;
    const configs = await this.configsOf(topic);
    if (configs === undefined) {
      this.env.log.warn(
        `cannot skip the record that ${topic} refused: reading the topic's settings failed; it needs the DescribeConfigs permission`,
      );
      return false;
    }
    const limit = (side: 'before' | 'after'): number => {
      if (configs.get('message.timestamp.type') === 'LogAppendTime') return Infinity;
      const set = [side, 'difference'].map((name) =>
        Number(configs.get(`message.timestamp.${name}.max.ms`) ?? Infinity),
      );
      const ms = set.find((value) => value <= Number.MAX_SAFE_INTEGER) ?? Infinity;
      return ms - Math.min(marginMs, ms / 2);
    };
    const needsKey = configs.get('cleanup.policy')?.includes('compact') === true;
    const rules = { needsKey, beforeMs: limit('before'), afterMs: limit('after'), refusals: refusals + 1 };
    if (!needsKey && rules.beforeMs === Infinity && rules.afterMs === Infinity) return false;
    this.remember(this.rules, topic, rules);
    this.env.log.warn(`records whose key or timestamp ${topic} refuses now go to the error handler`);
    return true;
  }

  private async learnSize(topic: string): Promise<boolean> {
    const largest = this.largest.get(topic) ?? 0;
    if (largest <= RECORD_OVERHEAD) return false;
    // The broker limits the compressed size, so larger records than its setting may fit.
    const configured = this.isCompressed
      ? undefined
      : (await this.configsOf(topic))?.get('max.message.bytes');
    const limit = Math.min(largest - 1, configured ? Number(configured) : Infinity);
    this.largest.delete(topic);
    this.remember(this.learned, topic, limit);
    this.env.log.warn(`records of more than ${limit} bytes for ${topic} now go to the error handler`);
    return true;
  }

  private remember<T>(known: Map<string, T>, topic: string, value: T): void {
    known.set(topic, value);
    const forget = (): void => {
      if (known.get(topic) === value) known.delete(topic);
    };
    this.env.timers.after(EXPIRY_MS, forget, { inBackground: true });
  }

  /** Undefined if the settings cannot be read, for example without the DescribeConfigs permission. */
  private async configsOf(name: string): Promise<Map<string, string | null> | undefined> {
    const [outcome] = (await this.admin.describeConfigs([{ type: 'TOPIC', name }]).settled()).values();
    if (outcome === undefined || outcome instanceof KafkaError) return undefined;
    return new Map(outcome.entries.map((entry) => [entry.name, entry.value ?? null]));
  }
}
