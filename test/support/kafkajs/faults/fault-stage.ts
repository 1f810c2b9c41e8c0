import type * as kafkajs from 'kafkajs';
import type { KafkaEffects, RequestFilter, TestCluster } from '../../../../src/testkit/index.ts';
import type { Library } from '../kafkajs-stage.ts';

/** Exists in every case's cluster, with one partition unless the case sets `topics`. */
export const TOPIC = 'orders';
export const SHORT_RETRY = { retries: 2, initialRetryTime: 20, maxRetryTime: 100 };
/** Far above what {@link SHORT_RETRY} needs on a loaded machine, and below the clients' default timeouts. */
const PENDING_MS = 25_000;

export type Observations = Record<string, unknown>;

interface Client {
  readonly events: object;
  on(name: never, listener: () => void): unknown;
  disconnect(): Promise<void>;
}

/** The class of an error, its protocol error type, and the same for its cause. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { type, cause } = error as Error & { type?: string };
  // Timing decides whether a socket is closed or reset.
  const name = error.name.replace('ConnectionClosedError', 'ConnectionError');
  const own = type === undefined ? name : `${name} ${type}`;
  const hasCause = cause instanceof Error && cause.name.startsWith('KafkaJS');
  return hasCause ? `${own} caused by ${describeError(cause)}` : own;
}

/** The value of a call, `resolved` if it has none, its error, or `pending` after `withinMs`. */
async function outcomeOf(call: () => unknown, withinMs: number): Promise<unknown> {
  let timer: NodeJS.Timeout | undefined;
  const pending = new Promise((resolve) => {
    timer = setTimeout(resolve, withinMs, 'pending');
  });
  try {
    return (await Promise.race([call(), pending])) ?? 'resolved';
  } catch (error) {
    return describeError(error);
  } finally {
    clearTimeout(timer);
  }
}

/** One run of a case: a library, a cluster of its own, and what the program has observed. */
export class FaultStage {
  readonly library: Library;
  readonly cluster: TestCluster;
  readonly observations: Observations = {};
  private readonly clients: Client[] = [];

  constructor(library: Library, cluster: TestCluster) {
    this.library = library;
    this.cluster = cluster;
  }

  kafka(config: Partial<kafkajs.KafkaConfig> = {}): kafkajs.Kafka {
    return new this.library.Kafka({
      brokers: this.cluster.bootstrapServers.split(','),
      logLevel: this.library.logLevel.NOTHING,
      connectionTimeout: PENDING_MS,
      retry: SHORT_RETRY,
      ...config,
    });
  }

  /** Records the named events of a client under `events`, and disconnects the client after the case. */
  track<C extends Client>(client: C, events: readonly string[] = ['CONNECT', 'DISCONNECT']): C {
    this.clients.push(client);
    for (const name of events) {
      client.on(Reflect.get(client.events, name) as never, () => {
        this.observations.events = [...((this.observations.events ?? []) as string[]), name];
      });
    }
    return client;
  }

  on(api: NonNullable<RequestFilter['api']>, filter: RequestFilter = {}): KafkaEffects {
    return this.cluster.faults.on({ api, ...filter });
  }

  note(label: string, value: unknown): void {
    if (label in this.observations) throw new Error(`the label "${label}" is used twice`);
    this.observations[label] = value;
  }

  /**
   * Records the outcome of a call, and never rejects. The time to fail is compared only as settled or `pending`: note a
   * fault's `hits` to compare attempts. Pass a short `withinMs` only if the call is expected to stay pending.
   */
  async step(label: string, call: () => unknown, withinMs = PENDING_MS): Promise<void> {
    this.note(label, await outcomeOf(call, withinMs));
  }

  /** Lifts all faults and starts the brokers that are down. */
  async recover(): Promise<void> {
    this.cluster.faults.liftAll();
    await Promise.all(this.cluster.brokers.filter(({ isRunning }) => !isRunning).map((each) => each.start()));
  }

  /** Recovers, and records the committed values of {@link TOPIC}, without padding, under `written`. */
  async noteWritten(): Promise<void> {
    await this.recover();
    const records = (await this.cluster.topic(TOPIC).read()).toSorted(
      (a, b) => a.partition - b.partition || a.offset - b.offset,
    );
    this.note(
      'written',
      records.map(({ value }) => value?.trim()),
    );
  }

  async close(): Promise<void> {
    await this.recover();
    await Promise.all(this.clients.map((client) => outcomeOf(() => client.disconnect(), PENDING_MS)));
  }
}
