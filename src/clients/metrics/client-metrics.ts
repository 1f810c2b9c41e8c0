import type { Timers } from '../../env/timers.ts';
import { renderMetrics } from '../../metrics/exposition.ts';
import type { MetricFamily, MetricSource, Sample } from '../../metrics/families.ts';
import { Consumer } from '../kafka/consumer/consumer.ts';
import { Producer } from '../kafka/producer/producer.ts';
import { ShareConsumer } from '../kafka/share/share-consumer.ts';
import { measuredConsumers, measuredProducers } from '../kafkajs/common/measured.ts';
import { ZooKeeperClient } from '../zookeeper/core/zookeeper-client.ts';
import {
  type ClientFamily,
  OF_CONSUMERS,
  OF_PRODUCERS,
  OF_SHARE_CONSUMERS,
  OF_ZOOKEEPER_CLIENTS,
} from './client-families.ts';

/** A producer, a consumer, a share consumer or a client of ZooKeeper. */
export type MeasuredClient = Pick<Producer | Consumer | ShareConsumer | ZooKeeperClient, 'metrics'>;

/** A producer or a consumer of `streamkeeper/kafkajs`, whether it has the types of that or of kafkajs. */
interface KafkaJSClient {
  readonly events: { readonly CONNECT: 'producer.connect' | 'consumer.connect' };
}

/** What is needed of a `Registry` of prom-client, of whichever copy of that package. */
export interface MetricsRegistry {
  registerMetric(metric: never): void;
}

interface Client<M> {
  metrics(): M;
}

/** The open clients of one kind, by the label that tells them apart. */
class Kind<M extends { readonly isClosed: boolean; readonly clientId?: string }> {
  readonly #families: readonly ClientFamily<M>[];
  readonly #clients = new Map<string, Client<M>>();

  constructor(families: readonly ClientFamily<M>[]) {
    this.#families = families;
  }

  add(client: Client<M>, clientId: string | undefined): void {
    // Also where nobody scrapes, closed clients are let go of.
    this.#open();
    if ([...this.#clients.values()].includes(client)) return;
    const name = clientId ?? client.metrics().clientId ?? 'zookeeper';
    let id = name;
    for (let n = 2; this.#clients.has(id); n++) id = `${name}-${n}`;
    this.#clients.set(id, client);
  }

  /** All, also those that have no series now. */
  families(): MetricFamily[] {
    const open = this.#open();
    return this.#families.map(([name, help, read]) => {
      function* samples(): Iterable<Sample> {
        for (const [client_id, metrics] of open) {
          const values = read(metrics);
          const all: Sample[] = typeof values === 'number' ? [{ value: values }] : values;
          for (const { value, labels } of all) {
            yield { value, labels: { client_id, ...labels } };
          }
        }
      }
      return { name, help, type: name.endsWith('_total') ? 'counter' : 'gauge', samples: samples() };
    });
  }

  #open(): [id: string, metrics: M][] {
    const all = Array.from(this.#clients, ([id, client]): [string, M] => [id, client.metrics()]);
    for (const [id, { isClosed }] of all) if (isClosed) this.#clients.delete(id);
    return all.filter(([, { isClosed }]) => !isClosed);
  }
}

/** The metrics of some clients, for Prometheus. Clients are asked when it scrapes, and leave when they are closed. */
export class ClientMetrics implements MetricSource {
  readonly #timers: Pick<Timers, 'soon'>;
  readonly #producers = new Kind(OF_PRODUCERS);
  readonly #consumers = new Kind(OF_CONSUMERS);
  readonly #shareConsumers = new Kind(OF_SHARE_CONSUMERS);
  readonly #zookeepers = new Kind(OF_ZOOKEEPER_CLIENTS);

  constructor(env: { readonly timers: Pick<Timers, 'soon'> }) {
    this.#timers = env.timers;
  }

  /** Gives the client back. Its label `client_id` is `clientId` or its own, with `-2`, `-3` ... where that is taken. */
  add<C extends MeasuredClient | KafkaJSClient>(
    client: C,
    { clientId }: { readonly clientId?: string } = {},
  ): C {
    const producer = measuredProducers.get(client);
    const consumer = measuredConsumers.get(client);
    if (producer !== undefined) this.#producers.add(producer, clientId);
    else if (consumer !== undefined) this.#consumers.add(consumer, clientId);
    else if (client instanceof Producer) this.#producers.add(client, clientId);
    else if (client instanceof Consumer) this.#consumers.add(client, clientId);
    else if (client instanceof ShareConsumer) this.#shareConsumers.add(client, clientId);
    else if (client instanceof ZooKeeperClient) this.#zookeepers.add(client, clientId);
    else {
      throw new TypeError(
        'this has no metrics: add a producer, a consumer, a share consumer or a client of ZooKeeper of streamkeeper/clients, or a producer or a consumer of streamkeeper/kafkajs',
      );
    }
    return client;
  }

  /** In Prometheus' text format. */
  async text(): Promise<string> {
    return Buffer.concat(await renderMetrics(this.#timers, [this])).toString();
  }

  /** Makes them part of what a registry of prom-client gives, with the clients that are added later. */
  register(registry: MetricsRegistry): void {
    for (const kind of this.#kinds()) {
      for (const [index, { name, help, type }] of kind.families().entries()) {
        const metric = {
          name,
          type,
          // A registry for OpenMetrics renames counters.
          get: () => {
            const values = [...(kind.families()[index]?.samples ?? [])];
            return { name: metric.name, help, type, values, aggregator: 'sum' };
          },
          // The counts are the clients' own.
          reset: () => {},
        };
        registry.registerMetric(metric as never);
      }
    }
  }

  metrics(): Iterable<MetricFamily> {
    return this.#kinds().flatMap((kind) => kind.families());
  }

  #kinds() {
    return [this.#producers, this.#consumers, this.#shareConsumers, this.#zookeepers];
  }
}
