import assert from 'node:assert/strict';
import { pause } from '../../../../src/base/pause.ts';
import { stringSerde } from '../../../../src/clients/kafka/common/serde.ts';
import { Consumer } from '../../../../src/clients/kafka/consumer/consumer.ts';
import type { ConsumerOptions } from '../../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { deadLetters } from '../../../../src/clients/kafka/dead-letters.ts';
import { Producer } from '../../../../src/clients/kafka/producer/producer.ts';
import type { ProducerOptions } from '../../../../src/clients/kafka/producer/producer-options.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';

const bootstrapServers = 'broker-1:9092';

// biome-ignore lint/suspicious/noThenProperty: it is no function
export const PUT_ASIDE = { then: deadLetters() };

/** A broker with the topics `in` (two partitions), `in.dead` and `out`, and members of one group. */
export class HandlerWorld {
  readonly servers: ClusterSimulation;
  readonly sim: ClusterSimulation['sim'];

  constructor(config: Record<string, string> = {}) {
    this.servers = new ClusterSimulation(5, {
      'offsets.topic.replication.factor': '1',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.replication.factor': '1',
      'transaction.state.log.min.isr': '1',
      'transaction.state.log.num.partitions': '1',
      'group.initial.rebalance.delay.ms': '0',
      ...config,
    });
    this.sim = this.servers.sim;
  }

  static async tell(
    story: (world: HandlerWorld) => Promise<void>,
    config?: Record<string, string>,
  ): Promise<void> {
    const world = new HandlerWorld(config);
    await world.servers.run(1, async () => {
      await world.servers.createTopic('in', [[1], [1]]);
      for (const name of ['in.dead', 'out']) await world.servers.createTopic(name, [[1]]);
      await story(world);
    });
  }

  member<V = string>(name = 'a', options: Partial<ConsumerOptions<string, V>> = {}): Consumer<string, V> {
    const consumer = new Consumer(this.sim.host(name).env, {
      bootstrapServers,
      groupId: 'group',
      autoCommitIntervalMs: 200,
      keyDeserializer: stringSerde,
      valueDeserializer: stringSerde as never,
      ...options,
    });
    consumer.subscribe('in');
    return consumer;
  }

  producer<V = string>(options: Partial<ProducerOptions<string, V>> = {}): Producer<string, V> {
    return new Producer(this.sim.host('producer').env, { bootstrapServers, ...options });
  }

  /** The key of each is its first letter. */
  async send(values: readonly string[], partition = 0): Promise<void> {
    await using producer = this.producer();
    const headers = { origin: 'test' };
    await producer.sendMany(
      values.map((value) => ({ topic: 'in', partition, key: value[0], value, headers })),
    );
  }

  sleep(delayMs: number, signal?: AbortSignal): Promise<void> {
    return pause(this.sim.host('handler').env.timers, delayMs, signal);
  }

  until(condition: () => boolean): Promise<void> {
    return this.servers.until(`${condition}`, async () => condition());
  }

  async committed(partition = 0): Promise<number> {
    await using watcher = new Consumer(this.sim.host('watcher').env, { bootstrapServers, groupId: 'group' });
    return (await watcher.committed([{ topic: 'in', partition }]))[0]?.offset ?? 0;
  }

  /** The committed records of a topic. */
  async read(topic: string) {
    await using reader = new Consumer(this.sim.host('watcher').env, {
      bootstrapServers,
    });
    reader.assign([{ topic, partition: 0 }]);
    const records = await reader.poll({ timeoutMs: 1000 });
    assert.deepEqual(await reader.poll({ timeoutMs: 100 }), []);
    return records;
  }

  async values(topic: string): Promise<string[]> {
    return (await this.read(topic)).map(({ value }) => String(value));
  }
}

export function numbered(key: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${key}${index}`);
}
