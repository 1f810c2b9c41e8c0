import { readdirSync, readFileSync, rmSync } from 'node:fs';
import type { Daemon } from '../../tools/peers/process.ts';
import { freePorts, startOurBroker, startOurZooKeeper } from '../../tools/peers/targets.ts';
import type { Toolbox } from '../../tools/peers/toolbox.ts';
import type { Workspace } from '../../tools/workspace.ts';
import { createTopic } from './kafka-loads.ts';
import { latency } from './light/latency.ts';
import { produce } from './light/produce.ts';
import { format } from './table.ts';

interface Job {
  readonly toolbox: Toolbox;
  readonly workspace: Workspace;
  readonly rounds: number;
  readonly quick: boolean;
  chosen(name: string): boolean;
}

interface Load {
  readonly name: string;
  readonly partitions: number;
  /** Of one turn, which takes about a quarter of a second. */
  readonly records: number;
  run(bootstrap: string, topic: string, records: number): Promise<unknown>;
}

export const metricsLoads: readonly Load[] = [
  {
    name: 'metrics, a request for each record of 100 bytes',
    partitions: 1,
    records: 10_000,
    run: (bootstrap, topic, records) =>
      produce(bootstrap, topic, { recordBytes: 100, batchBytes: 1, compression: 'none', records }),
  },
  {
    name: 'metrics, batches of 16 KB to six partitions',
    partitions: 6,
    records: 500_000,
    run: (bootstrap, topic, records) =>
      produce(bootstrap, topic, { recordBytes: 100, batchBytes: 16_384, compression: 'none', records }),
  },
  {
    name: 'metrics, each record produced and fetched',
    partitions: 1,
    records: 2000,
    run: (bootstrap, topic, records) => latency(bootstrap, topic, { records }),
  },
];

const SCRAPE_EVERY_MS = 1000;

interface Spent {
  wallMs: number;
  cpuMs: number;
}

/** A broker, with an endpoint or without. */
class Side {
  readonly bootstrap: string;
  private readonly daemon: Daemon;
  private readonly url: string | undefined;
  /** Of load: the other side's turns do not count, or a scrape would weigh twice as much as it does. */
  private untilScrapeMs = 0;

  constructor(daemon: Daemon, port: number, url: string | undefined) {
    this.daemon = daemon;
    this.bootstrap = `127.0.0.1:${port}`;
    this.url = url;
  }

  async turn(work: () => Promise<unknown>, spent: Spent): Promise<void> {
    const [cpuBefore, from] = [this.cpuMs(), performance.now()];
    await Promise.all([work(), this.scrapeIfDue()]);
    const tookMs = performance.now() - from;
    this.untilScrapeMs -= tookMs;
    spent.wallMs += tookMs;
    spent.cpuMs += this.cpuMs() - cpuBefore;
  }

  private async scrapeIfDue(): Promise<void> {
    for (; this.url !== undefined && this.untilScrapeMs <= 0; this.untilScrapeMs += SCRAPE_EVERY_MS) {
      const text = await (await fetch(this.url)).text();
      if (!text.includes('kafka_log_log_size')) throw new Error(`${this.url} tells nothing of logs`);
    }
  }

  /** From the scheduler, in nanoseconds: ticks of 10 ms are too coarse for a turn. */
  private cpuMs(): number {
    const tasks = `/proc/${this.daemon.pid}/task`;
    const ofTask = (task: string) => Number.parseInt(readFileSync(`${tasks}/${task}/schedstat`, 'utf8'), 10);
    return readdirSync(tasks).reduce((sum, task) => sum + ofTask(task), 0) / 1e6;
  }
}

interface Outcome {
  readonly records: number;
  readonly off: Spent;
  readonly on: Spent;
}

/** Short turns in the order off, on, on, off: what else the machine does meets both alike. */
async function compare(off: Side, on: Side, load: Load, quick: boolean): Promise<Outcome> {
  const [warmUps, turns] = quick ? [1, 2] : [4, 16];
  const records = quick ? load.records / 4 : load.records;
  const outcome = { records: records * turns, off: { wallMs: 0, cpuMs: 0 }, on: { wallMs: 0, cpuMs: 0 } };
  const both = [
    { side: off, spent: outcome.off, topic: await createTopic(off, load.partitions) },
    { side: on, spent: outcome.on, topic: await createTopic(on, load.partitions) },
  ];
  for (let turn = -warmUps; turn < turns; turn++) {
    for (const { side, spent, topic } of turn % 2 === 0 ? both : both.toReversed()) {
      await side.turn(
        () => load.run(side.bootstrap, topic, records),
        turn < 0 ? { wallMs: 0, cpuMs: 0 } : spent,
      );
    }
  }
  return outcome;
}

/** Two new processes each time: no two are compiled alike, which no number of turns evens out. */
async function measurePair(job: Job, loads: readonly Load[]): Promise<Outcome[]> {
  const { toolbox, workspace } = job;
  const [keeperPort = 0, offPort = 0, onPort = 0, metricsPort = 0] = await freePorts(4);
  const home = `metrics-${keeperPort}`;
  const daemons: Daemon[] = [];
  const start = async (port: number, listener: string) => {
    const config = { 'streamkeeper.metrics.listener': listener };
    const [logDir, zookeeper] = [workspace.dir(`${home}/${port}`), `127.0.0.1:${keeperPort}/${port}`];
    const daemon = await startOurBroker(toolbox, { logDir, port, zookeeper, config, workspace });
    daemons.push(daemon);
    return new Side(daemon, port, listener === '' ? undefined : `http://${listener}/metrics`);
  };
  try {
    const dataDir = workspace.dir(`${home}/zookeeper`);
    daemons.push(await startOurZooKeeper(toolbox, { dataDir, port: keeperPort, workspace }));
    const [off, on] = [await start(offPort, ''), await start(onPort, `127.0.0.1:${metricsPort}`)];
    const outcomes: Outcome[] = [];
    for (const load of loads) outcomes.push(await compare(off, on, load, job.quick));
    return outcomes;
  } finally {
    await Promise.all(daemons.map((daemon) => daemon.stop('SIGKILL')));
    rmSync(workspace.dir(home), { recursive: true });
  }
}

const mean = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/** The mean over the pairs with its standard error, in per cent. */
function change(ratios: readonly number[]): string {
  const middle = mean(ratios);
  const text = `${middle < 1 ? '' : '+'}${(100 * (middle - 1)).toFixed(1)} %`;
  if (ratios.length < 2) return text;
  const error = Math.sqrt(mean(ratios.map((ratio) => (ratio - middle) ** 2)) / (ratios.length - 1));
  return `${text} ± ${(100 * error).toFixed(1)}`;
}

function row(name: string, pairs: readonly Outcome[]): string {
  const cells = [
    name,
    format(mean(pairs.map(({ records, off }) => (records * 1000) / off.wallMs))),
    change(pairs.map(({ on, off }) => off.wallMs / on.wallMs)),
    format(mean(pairs.map(({ records, off }) => (off.cpuMs * 1000) / records))),
    change(pairs.map(({ on, off }) => on.cpuMs / off.cpuMs)),
  ];
  return `| ${cells.join(' | ')} |`;
}

/** A broker that is scraped each second beside one without an endpoint. Resolves to the table. */
export async function measureMetricsCost(job: Job): Promise<{ pairs: number; table: string }> {
  const loads = metricsLoads.filter(({ name }) => job.chosen(name));
  const pairs = job.quick ? 1 : 2 * job.rounds;
  const outcomes: Outcome[][] = [];
  for (let pair = 1; pair <= pairs; pair++) {
    const measured = await measurePair(job, loads);
    outcomes.push(measured);
    const costs = measured.map(({ on, off }) => change([on.cpuMs / off.cpuMs]));
    console.log(`pair ${pair}/${pairs}: CPU with metrics ${costs.join(', ')}`);
  }
  const rows = loads.map(({ name }, at) =>
    row(
      name,
      outcomes.flatMap((pair) => pair[at] ?? []),
    ),
  );
  const head = '| measure | records/s without | with metrics | µs of CPU a record without | with metrics |';
  return { pairs, table: [head, '|---|---|---|---|---|', ...rows].join('\n') };
}
