/**
 * The leak check. docs/internals/measurements.md says what it shows.
 *
 * A round stands for 5 s of the endurance run, and has at least its topics, groups, transactions, connections
 * and sessions. State expires after 15 s. Limits without a setting are lowered in a copy of the bundles
 * (`small-limits.ts`), so that the caches fill early. After N, 3N and 10N rounds, the check waits for the
 * expiry, and takes the lowest of five readings after GC.
 *
 * The servers run without V8's optimizing compiler, because its metadata would count as growth. `--plant-leak`
 * makes each server keep 100 bytes per connection, to show that the check can fail. `TMPDIR=/dev/shm` keeps the
 * data in memory.
 */
import assert from 'node:assert/strict';
import { constants } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { markdown } from '../../bench/macro/table.ts';
import { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';
import type { Daemon } from '../../tools/peers/process.ts';
import { Toolbox } from '../../tools/peers/toolbox.ts';
import { Workspace } from '../../tools/workspace.ts';
import { WAIT } from '../compat/endurance/workload.ts';
import { Churn } from './churn.ts';
import { Client } from './client.ts';
import { growthOf, MAX_GROWTH_BYTES, type Sample, type Samples } from './growth.ts';
import { BROKER_SETTINGS, copyWithSmallLimits, ZOOKEEPER_SETTINGS } from './small-limits.ts';

/** The endurance run has a round every 5 s. */
const ROUNDS_PER_DAY = 86_400 / 5;
const PROBES_PER_SAMPLE = 5;
const PROBE_INTERVAL_MS = 1000;
const PROGRESS_INTERVAL_MS = 10_000;

const USAGE = `usage: npm run leak -- [--days D] [--plant-leak]
  --days        the amount of work, in days of the endurance run; default 1
  --plant-leak  makes each server keep 100 bytes per connection, which must fail the check
The servers' data is in TMPDIR. A file system in memory, such as /dev/shm, is faster.`;

const kib = (bytes: number): string => Math.round(bytes / 1024).toLocaleString('en-US');

class Server {
  readonly name: string;
  private readonly daemon: Daemon;
  private readonly taken: Sample[] = [];
  private probeCount = 0;

  constructor(name: string, daemon: Daemon | undefined) {
    assert.ok(daemon !== undefined, `${name} did not start`);
    this.name = name;
    this.daemon = daemon;
  }

  get samples(): Samples {
    const [first, second, third] = this.taken;
    assert.ok(first !== undefined && second !== undefined && third !== undefined);
    return [first, second, third];
  }

  /** Takes the minimum of several probes, because background work such as compaction holds memory briefly. */
  async measure(rounds: number): Promise<void> {
    const probes: Omit<Sample, 'rounds'>[] = [];
    while (probes.length < PROBES_PER_SAMPLE) {
      await delay(PROBE_INTERVAL_MS);
      process.kill(this.daemon.pid, 'SIGUSR2');
      const line = new RegExp(`memory probe ${++this.probeCount}: (.*)\n`);
      const [, json = ''] = await this.daemon.shows(line, WAIT.withinMs);
      probes.push(JSON.parse(json));
    }
    const least = (key: keyof (typeof probes)[number]): number =>
      Math.min(...probes.map((probe) => probe[key]));
    const [heap, external, connections] = [least('heap'), least('external'), least('connections')];
    this.taken.push({ rounds, heap, external, connections });
    console.log(
      `${this.name}: heap ${kib(heap)} KiB, external ${kib(external)} KiB, ${connections} connections`,
    );
  }
}

async function runAndMeasure(cluster: KafkaCluster, days: number): Promise<Server[]> {
  const controller = await cluster.controller();
  assert.ok(controller !== undefined, 'there is no controller');
  const leader = await cluster.ensemble.serving();
  const servers = [
    ...cluster.brokers.map(
      (broker) => new Server(broker === controller ? 'Broker, controller' : 'Broker', broker.daemon),
    ),
    ...cluster.ensemble.members.map(
      (member) => new Server(`ZooKeeper ${member === leader ? 'leader' : 'follower'}`, member.daemon),
    ),
  ];
  const n = Math.ceil((days * ROUNDS_PER_DAY) / 10);
  const admin = await Client.connect(cluster, 'admin');
  const churn = new Churn(cluster, admin, controller.id);
  const showProgress = (): void =>
    console.log(`round ${churn.rounds} of ${10 * n}, ${churn.leaderChanges} leader changes`);
  const progress = setInterval(showProgress, PROGRESS_INTERVAL_MS);
  try {
    await churn.createLastingTopics();
    for (const rounds of [n, 3 * n, 10 * n]) {
      while (churn.rounds < rounds) await churn.runBatch(rounds - churn.rounds);
      await churn.expired();
      showProgress();
      await Promise.all(servers.map((server) => server.measure(rounds)));
    }
    return servers;
  } finally {
    clearInterval(progress);
    admin.close();
  }
}

/** Prints the results, and returns the exit code. */
function report(servers: readonly Server[], days: number): number {
  const series = servers.flatMap(({ name, samples }) =>
    (['heap', 'external'] as const).map((memory) => ({
      name,
      memory,
      samples,
      ...growthOf(samples, memory),
    })),
  );
  const head = [
    'Server',
    'Memory',
    'N (KiB)',
    '3N (KiB)',
    '10N (KiB)',
    'Bytes per round',
    'Bytes per connection',
  ];
  const rows = series.map(({ name, memory, samples, bytesPerRound, bytesPerConnection }) => [
    name,
    memory,
    ...samples.map((sample) => kib(sample[memory])),
    bytesPerRound.toFixed(1),
    bytesPerConnection.toFixed(1),
  ]);
  console.log(`\nNode ${process.version}\n\n${markdown(head, rows)}\n`);
  if (days < 1) console.log('The run has less than a day of work, so it finds only larger leaks.');
  const growing = series.filter(({ isLevel }) => !isLevel);
  const rule = `grew by more than ${kib(MAX_GROWTH_BYTES)} KiB from 3N to 10N`;
  for (const { name, memory } of growing) console.log(`FAILED: ${name}: ${memory} memory ${rule}`);
  if (growing.length === 0) console.log(`passed: nothing ${rule}`);
  return growing.length === 0 ? 0 : 1;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      days: { type: 'string', default: '1' },
      'plant-leak': { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const days = Number(values.days);
  if (values.help || !Number.isFinite(days) || days <= 0) {
    console.log(USAGE);
    return values.help ? 0 : 2;
  }
  const toolbox = new Toolbox();
  const probe = join(toolbox.root, 'test/leak/memory-probe.cjs');
  const env = {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(probe)}`,
    PLANT_LEAK: `${values['plant-leak']}`,
    // Each copy would leave a cache file behind.
    STREAMKEEPER_DISABLE_CODE_CACHE: '1',
  };
  const copy = new Workspace('leak');
  let cluster: KafkaCluster | undefined;
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      const servers = cluster === undefined ? [] : [...cluster.brokers, ...cluster.ensemble.members];
      for (const { daemon } of servers) daemon?.child.kill('SIGKILL');
      Workspace.removeAll();
      process.exit(128 + constants.signals[signal]);
    });
  }
  try {
    copyWithSmallLimits(toolbox.root, copy.path);
    cluster = await KafkaCluster.start(
      { toolbox },
      {
        checkout: copy.path,
        brokers: ['ours', 'ours'],
        config: BROKER_SETTINGS,
        env,
        zookeeper: ['ours', 'ours'],
        zookeeperConfig: ZOOKEEPER_SETTINGS,
        zookeeperEnv: env,
      },
    );
    return report(await runAndMeasure(cluster, days), days);
  } finally {
    await cluster?.stop();
    copy.remove();
  }
}

process.exitCode = await main();
