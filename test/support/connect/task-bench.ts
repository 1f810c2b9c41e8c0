import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pause } from '../../../src/base/pause.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { Consumer } from '../../../src/clients/kafka/consumer/consumer.ts';
import type { ConsumerRecord } from '../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import type { Settings } from '../../../src/connect/core/config.ts';
import type { Plugin } from '../../../src/connect/core/plugin-finder.ts';
import { BUILT_IN } from '../../../src/connect/plugins/built-in.ts';
import { PluginTable } from '../../../src/connect/plugins/plugin-table.ts';
import type { TaskHost } from '../../../src/connect/tasks/host.ts';
import type { TaskOptions, TaskReport } from '../../../src/connect/tasks/session.ts';
import { TaskRunner } from '../../../src/connect/tasks/task-runner.ts';
import type { Env } from '../../../src/env/env.ts';
import { ClusterSimulation } from '../kafka/cluster-simulation.ts';
import { SinkInvariant } from './sink-invariant.ts';

const CONNECTION = { bootstrapServers: 'broker-1:9092' };
const BROKER = {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '500',
  'group.initial.rebalance.delay.ms': '0',
};

const USED = /^(String|Json|SimpleHeader)Converter$|^(RegexRouter|Filter|TopicNameMatches)$/;

/** An import takes real time, during which the simulated clock would run on. */
function preload(): Promise<Plugin[]> {
  const entries = BUILT_IN.filter(({ names }) => USED.test(names[0]));
  return Promise.all(entries.map(async ({ names, load }) => ({ ...(await load()), aliases: names })));
}

/** A simulated broker, and task runners without a worker. The connector is named `c`, and the workers' group `g`. */
export class TaskBench {
  readonly cluster: ClusterSimulation;
  readonly env: Env;
  readonly admin: Admin;
  readonly producer: Producer;
  readonly reports: TaskReport[] = [];
  builtIn: Plugin[] = [];
  readonly topicsUsed = new Set<string>();
  readonly sinks = new SinkInvariant();

  constructor(broker: Settings = {}) {
    this.cluster = new ClusterSimulation(1, { ...BROKER, ...broker });
    this.env = this.cluster.sim.host('client').env;
    this.admin = new Admin(this.env, CONNECTION);
    this.producer = new Producer(this.env, CONNECTION);
  }

  host(plugins: readonly Plugin[], settings: Settings = {}, env: Env = this.env): TaskHost {
    const observed = plugins.map((plugin) => (plugin.kind === 'sink' ? this.sinks.observe(plugin) : plugin));
    return {
      env,
      groupId: 'g',
      offsetsTopic: 'offsets',
      clientSettings: { 'bootstrap.servers': CONNECTION.bootstrapServers },
      settings: {
        'key.converter': 'StringConverter',
        'value.converter': 'StringConverter',
        'offset.flush.interval.ms': '200',
        ...settings,
      },
      plugins: new PluginTable([...observed, ...this.builtIn]),
      resolvePath: (path) => path,
    };
  }

  start(host: TaskHost, settings: Settings, options: Partial<TaskOptions> = {}): TaskRunner {
    return new TaskRunner(host, {
      name: 'c',
      taskId: 0,
      settings,
      onStatus: (report) => this.reports.push(report),
      onTopic: (topic) => this.topicsUsed.add(topic),
      requestTaskConfigs: () => undefined,
      confirmOwnership: async () => undefined,
      ...options,
    });
  }

  get status(): string {
    const last = this.reports.at(-1);
    return [last?.state, last?.trace].filter(Boolean).join(': ');
  }

  wait(ms: number): Promise<void> {
    return pause(this.env.timers, ms);
  }

  async until(condition: () => boolean | Promise<boolean>): Promise<void> {
    for (const endMs = this.cluster.sim.nowMs + 60_000; !(await condition()); await this.wait(50)) {
      if (this.cluster.sim.nowMs > endMs)
        throw new Error(`timed out on ${condition}; the status is ${this.status}`);
    }
  }

  /** The committed records of a topic. */
  async read(topic: string): Promise<ConsumerRecord[]> {
    const consumer = new Consumer(this.env, {
      ...CONNECTION,
      isolationLevel: 'read_committed',
      autoOffsetReset: 'earliest',
    });
    const partitions = (await this.producer.partitionsFor(topic)).map(({ partition }) => ({
      topic,
      partition,
    }));
    consumer.assign(partitions);
    const records: ConsumerRecord[] = [];
    for (const end of await consumer.endOffsets(partitions)) {
      while ((await consumer.position(end)) < end.offset)
        records.push(...(await consumer.poll({ timeoutMs: 10 })));
    }
    await consumer.close({ timeoutMs: 0 });
    return records;
  }

  async values(topic: string): Promise<string[]> {
    return (await this.read(topic)).map(({ value }) => String(value));
  }
}

export function withTasks(
  name: string,
  body: (bench: TaskBench) => Promise<void>,
  broker: Settings = {},
): void {
  it(name, async () => {
    const bench = new TaskBench(broker);
    bench.builtIn = await preload();
    const { cluster } = bench;
    const run = cluster.run(1, async () => {
      await bench.admin.createTopics([{ name: 'offsets', partitions: 2 }, { name: 'data' }]);
      await body(bench);
      cluster.sim.host('client').kill();
    });
    // A violation takes precedence over the test's own failure, which it may have caused.
    await run.finally(() => assert.deepEqual(bench.sinks.violations, []));
  });
}

export const numbers = (count: number, from = 0): string[] =>
  Array.from({ length: count }, (_, n) => String(from + n));

export const confirmStopped = async (): Promise<void> => undefined;
