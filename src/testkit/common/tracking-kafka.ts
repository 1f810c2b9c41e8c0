import { CompatKafka } from '../../clients/kafkajs/kafka.ts';
import type { Admin, AdminConfig } from '../../clients/kafkajs/types/admin.ts';
import type { Consumer, ConsumerConfig } from '../../clients/kafkajs/types/consumer.ts';
import type { Producer, ProducerConfig } from '../../clients/kafkajs/types/producer.ts';

/** A kafkajs `Kafka` that tracks the clients it creates, so that none outlives a test. */
export class TrackingKafka extends CompatKafka {
  readonly #clients: { disconnect(): Promise<void> }[] = [];
  #isOver = false;

  get clients(): readonly unknown[] {
    return this.#clients;
  }

  override producer(config?: ProducerConfig): Producer {
    return this.#kept(super.producer(config));
  }

  override consumer(config: ConsumerConfig): Consumer {
    return this.#kept(super.consumer(config));
  }

  override admin(config?: AdminConfig): Admin {
    return this.#kept(super.admin(config));
  }

  disconnectAll(): Promise<unknown> {
    this.#isOver = true;
    return Promise.all(this.#clients.map((client) => client.disconnect()));
  }

  #kept<C extends { disconnect(): Promise<void> }>(client: C): C {
    // The new client could never connect.
    if (this.#isOver)
      throw new Error(
        'this Kafka has been killed, or its cluster reset or closed: call cluster.kafkajs() again',
      );
    this.#clients.push(client);
    return client;
  }
}
