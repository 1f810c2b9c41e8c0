import type { Clock } from '../../../env/clock.ts';
import type { InstrumentationEvent } from '../types/common.ts';
import { KafkaJSNonRetriableError } from '../types/errors.ts';
import type { Logger } from '../types/logging.ts';

type Listener = (event: InstrumentationEvent<unknown>) => unknown;

/** Numbers the events of all clients of this process. */
let nextId = 0;

/** The event emitter of one kafkajs client. */
export class Instrumentation<Events extends Readonly<Record<string, string>>> {
  readonly events: Events;
  private readonly clock: Clock;
  private readonly logger: Logger;
  /** The client's name in its events: `consumer` for `consumer.crash`. */
  private readonly client: string;
  private readonly listeners = new Map<string, Set<Listener>>();

  constructor(clock: Clock, logger: Logger, client: string, events: Events) {
    this.clock = clock;
    this.logger = logger;
    this.client = client;
    this.events = events;
  }

  /** Adds a listener. Throws a KafkaJSNonRetriableError for an unknown event name. */
  on(eventName: string, listener: Listener): () => void {
    if (!Object.values(this.events).includes(eventName)) {
      const names = Object.keys(this.events).map((key) => `${this.client}.events.${key}`);
      throw new KafkaJSNonRetriableError(`Event name should be one of ${names.join(', ')}`);
    }
    const safeListener = (event: InstrumentationEvent<unknown>): void => {
      const result = new Promise<unknown>((resolve) => resolve(listener(event)));
      // Only log a listener's error: the emitting code must continue, for example to handle responses.
      result.catch((error: Error) => {
        this.logger.error(`Failed to execute listener: ${error.message}`, { eventName, stack: error.stack });
      });
    };
    const listeners = this.listeners.get(eventName) ?? new Set();
    this.listeners.set(eventName, listeners.add(safeListener));
    return () => {
      listeners.delete(safeListener);
    };
  }

  has(eventName: string): boolean {
    return (this.listeners.get(eventName)?.size ?? 0) > 0;
  }

  emit(eventName: string, payload?: object): void {
    if (!this.has(eventName)) return;
    for (const listener of [...(this.listeners.get(eventName) ?? [])]) {
      const event = { id: nextId++, type: eventName, timestamp: this.clock.nowMs(), payload };
      // kafkajs declares ids as strings but emits numbers.
      listener(event as unknown as InstrumentationEvent<unknown>);
    }
  }
}
