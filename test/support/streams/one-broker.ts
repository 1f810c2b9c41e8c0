import { it } from 'node:test';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import type { Env } from '../../../src/env/env.ts';
import { ClusterSimulation } from '../kafka/cluster-simulation.ts';

export const CONNECTION = { bootstrapServers: 'broker-1:9092' };

export const SETTINGS = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
  'group.initial.rebalance.delay.ms': '0',
  'log.cleaner.backoff.ms': '500',
};

export interface OneBroker {
  readonly cluster: ClusterSimulation;
  readonly env: Env;
  readonly admin: Admin;
  readonly producer: Producer;
}

/** Declares a test with a simulated broker and clients on another host. */
export function withBroker(
  name: string,
  body: (setup: OneBroker) => Promise<void>,
  settings: Record<string, string> = {},
): void {
  it(name, async () => {
    const cluster = new ClusterSimulation(1, { ...SETTINGS, ...settings });
    const run = async () => {
      const host = cluster.sim.host('client');
      const { env } = host;
      await body({
        cluster,
        env,
        admin: new Admin(env, CONNECTION),
        producer: new Producer(env, CONNECTION),
      });
      host.kill();
    };
    await cluster.run(1, run, { withinMs: 120_000 });
  });
}
