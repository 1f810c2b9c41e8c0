import { KafkaError } from '../kafka-error.ts';
import { reasonOf } from './call.ts';
import type { Feed, Run } from './feed.ts';
import type { ConsumerStatus, StatusOptions, TransformSource } from './handler-types.ts';
import { stalledAfterMs } from './settings.ts';
import { statusOf } from './status.ts';

/** By consumer: producers reach them so, and users do not. */
const known = new WeakMap<object, unknown>();

/** The run that a consumer has, if any. */
export class Handlers<K, V> {
  private readonly feed: Feed<K, V>;
  private active: { readonly run: Run; readonly sinceMs: number } | undefined;
  private ended: Promise<void> = Promise.resolve();
  private lastError: string | undefined;

  constructor(consumer: TransformSource<K, V>, feed: Feed<K, V>) {
    this.feed = feed;
    known.set(consumer, this);
  }

  static of<K, V>(consumer: TransformSource<K, V>): Handlers<K, V> {
    const handlers = known.get(consumer);
    if (handlers instanceof Handlers) return handlers;
    throw new KafkaError('INVALID_ARGUMENT', 'transform takes a consumer first, as createConsumer gives it');
  }

  get isActive(): boolean {
    return this.active !== undefined;
  }

  /** What waits for the end of the run; a handler would wait for itself. */
  outside(end: Promise<void>): Promise<void> {
    if (this.active?.run.isCalling !== true) return end;
    // Whoever calls again from outside hears of it.
    end.catch((error: unknown) =>
      this.feed.context.cluster.env.log.warn('the consumer has not ended well', { error }),
    );
    return Promise.resolve();
  }

  /** Settles as the run does that `make` gives. */
  async start(make: (feed: Feed<K, V>) => Run): Promise<void> {
    const { feed } = this;
    if (this.active !== undefined) {
      throw new KafkaError('INVALID_STATE', 'the consumer has a handler already: stop() it first');
    }
    feed.reader.check();
    const run = make(feed);
    this.active = { run, sinceMs: feed.context.cluster.env.clock.monotonicMs() };
    this.lastError = undefined;
    const done = run.run().finally(() => {
      this.active = undefined;
    });
    // The error is for who has started it.
    this.ended = done.catch((error: unknown) => {
      this.lastError = reasonOf(error);
    });
    await done;
  }

  /** Resolves when the run has ended. */
  stop(): Promise<void> {
    this.active?.run.stop();
    return this.ended;
  }

  abandon(): void {
    this.active?.run.abandon();
  }

  status(options: StatusOptions): ConsumerStatus {
    const status = statusOf(this.feed, this.active, stalledAfterMs(options));
    return this.active === undefined ? { ...status, reason: this.lastError } : status;
  }
}
