import type { Env } from '../env/env.ts';
import { Interference } from './cluster/interference.ts';
import { TestTopic } from './cluster/topic.ts';
import type { ClusterGeneration } from './cluster-generation.ts';
import type { Layout } from './common/layout.ts';
import { TestBroker } from './servers.ts';

interface Generations {
  readonly real: Env;
  readonly layout: Layout;
  readonly patienceMs: number;
  /** Returns undefined between generations. */
  current(): ClusterGeneration | undefined;
  /** Throws between generations. */
  now(): ClusterGeneration;
}

/** One instance serves all generations, so that a reference to `cluster.faults` stays valid after a reset. */
export function interferenceOf({ real, layout, patienceMs, current, now }: Generations): Interference {
  return new Interference({
    get env() {
      return current()?.inspector.env ?? real;
    },
    patience: { timers: real.timers, ms: patienceMs },
    seed: 1,
    brokerIds: layout.brokerIds,
    zookeeperIds: layout.zookeeperIds,
    files: real.disk,
    failed: (error) => real.log.error(error.message),
    isRunning: (machine) => current()?.nodes.isRunning(machine) === true,
    killBroker: async (id) => new TestBroker(now, { role: 'broker', id }).kill(),
    moveLeader: async (topic, partition) => new TestTopic(() => now().inspector, topic).moveLeader(partition),
    asKit: (work) => work(now().inspector.env, now().inspector.clientOptions),
  });
}
