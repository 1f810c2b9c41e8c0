/** kafkajs does not validate numbers, so programs pass text from the environment, NaN, zeros and Infinity. */
import type { Logger } from '../types/logging.ts';
import type { ProducerBatch } from '../types/producer.ts';

const MAX_INT32 = 0x7fff_ffff;
/** Stands for no timeout: one day. */
export const NEVER_MS = 86_400_000;

/** Returns the value to use, or NaN if there is none. */
type Conversion = (value: number) => number;

const integerFrom =
  (min: number): Conversion =>
  (value) =>
    Math.min(MAX_INT32, Math.max(min, Math.trunc(value)));
const duration: Conversion = (ms) => (ms > MAX_INT32 ? NEVER_MS : Math.max(0, ms));
const timeLimit: Conversion = (ms) => (ms >= 1 ? duration(ms) : Number.NaN);

const CONVERSIONS = Object.entries<Conversion>({
  connectionTimeout: timeLimit,
  authenticationTimeout: timeLimit,
  requestTimeout: timeLimit,
  transactionTimeout: timeLimit,
  reauthenticationThreshold: duration,
  disconnectTimeout: duration,
  metadataMaxAge: duration,
  timeout: duration,
  maxInFlightRequests: integerFrom(0),
  sessionTimeout: integerFrom(1),
  rebalanceTimeout: integerFrom(0),
  heartbeatInterval: integerFrom(1),
  maxBytesPerPartition: integerFrom(1),
  minBytes: integerFrom(0),
  maxBytes: integerFrom(1),
  maxWaitTimeInMs: integerFrom(0),
  partitionsConsumedConcurrently: integerFrom(1),
  autoCommitInterval: Number,
  autoCommitThreshold: Number,
  initialRetryTime: duration,
  maxRetryTime: duration,
  factor: Number,
  multiplier: Number,
  retries: Number,
});

/** Whether the value is what a program gets from a variable that is not set. */
function isUnset(value: unknown): boolean {
  return value === undefined || value === '' || Number.isNaN(value);
}

/**
 * Converts the numeric options, including those of `retry`. One that is unset or invalid is left out, so
 * that its default applies. Returns `options` itself if nothing changes.
 */
export function withNumbers<T extends object | undefined>(options: T, logger: Logger): T {
  if (!options) return options;
  const given = options as Record<string, unknown>;
  const changes = new Map<string, unknown>();
  for (const [name, convert] of CONVERSIONS) {
    const value = given[name];
    if (value === undefined || value === null) continue;
    const number = isUnset(value) ? Number.NaN : convert(Number(value));
    if (Number.isNaN(number) && !isUnset(value))
      logger.warn(`Invalid ${name} "${value}": specify a positive number. The default is used`);
    if (number !== value) changes.set(name, number);
  }
  const retry = withNumbers(given.retry as object | undefined, logger);
  if (retry !== given.retry) changes.set('retry', retry);
  if (changes.size === 0) return options;
  const entries = Object.entries({ ...given, ...Object.fromEntries(changes) });
  const converted = Object.fromEntries(entries.filter(([, value]) => !Number.isNaN(value)));
  // The options can be an instance of a class, whose getters and methods may use its private fields.
  const get = (_: object, name: string): unknown => {
    const value = changes.has(name) ? undefined : given[name];
    return typeof value === 'function' && !(name in Object.prototype) ? value.bind(given) : value;
  };
  return Object.setPrototypeOf(converted, new Proxy(Object.create(Object.getPrototypeOf(options)), { get }));
}

/** Converts `acks` and `timeout`. An invalid value is kept, so that the send rejects and names it. */
export function batchWithNumbers(batch: ProducerBatch, isIdempotent: boolean): ProducerBatch {
  // kafkajs sends `acks: null` as 0, which an idempotent producer cannot use.
  const acks = batch.acks === null ? (isIdempotent ? -1 : 0) : sendOption(batch.acks);
  const timeout = sendOption(batch.timeout ?? undefined);
  if (acks === batch.acks && timeout === batch.timeout) return batch;
  const { compression, topicMessages } = batch;
  return { acks, timeout, compression, topicMessages } as ProducerBatch;
}

function sendOption(value: unknown): unknown {
  if (isUnset(value)) return undefined;
  const number = Number(value);
  if (Number.isNaN(number)) return value;
  return number > MAX_INT32 ? NEVER_MS : number;
}
