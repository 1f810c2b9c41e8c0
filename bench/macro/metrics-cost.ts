/**
 * A broker without a metrics endpoint beside one that is scraped once per 15 s of load, as in the Prometheus
 * sample. It needs `taskset`, but no Java.
 *
 * - The brokers' event loops are pinned to one core and the load to another. CPU time covers the whole process.
 * - JIT compilation differs between processes, so each round starts new pairs of brokers. Figures are means
 *   across pairs, and ± is the standard error. Resolving one percent takes `--rounds 15`.
 * - Both brokers count traffic and detect slow requests, which cannot be disabled. That cost is timed in a
 *   separate loop.
 */
import { rmSync } from 'node:fs';
import { nodeClock } from '../../src/env/node/node-clock.ts';
import { createNodeLog } from '../../src/env/node/node-log.ts';
import type { ConnectionInfo } from '../../src/kafka/api/common/handler.ts';
import { RequestCounts, RequestTrace } from '../../src/kafka/network/request-counts.ts';
import { TopicTraffic } from '../../src/kafka/replica/partition/replica-counts.ts';
import { ApiKey, apis } from '../../src/wire/kafka/apis.ts';
import { ErrorCode } from '../../src/wire/kafka/errors.ts';
import type { Daemon } from '../../tools/peers/process.ts';
import { freePorts, startOurBroker, startOurZooKeeper } from '../../tools/peers/targets.ts';
import { latency } from './light/latency.ts';
import { produce } from './light/produce.ts';
import { onOwnCores } from './own-cores.ts';
import type { Report, Section } from './section.ts';
import { format, markdown, median } from './table.ts';
import { createTopic } from './topics.ts';
import { inTurn, type Job } from './turns.ts';
import { cpuMeter } from './usage.ts';

interface Load {
  readonly name: string;
  readonly partitions: number;
  /**
   * Records per turn. A shared machine changes speed several times a second, so there are many short turns.
   */
  readonly records: number;
  readonly turns: number;
  /** Turns that do not count, an even number. The first load meets processes that have compiled nothing yet. */
  readonly warmUps: number;
  /** `before`: the records of earlier turns. */
  run(bootstrap: string, topic: string, records: number, before: number): Promise<unknown>;
}

const metricsLoads: readonly Load[] = [
  {
    name: 'metrics, a request for each record of 100 bytes',
    partitions: 1,
    records: 500,
    turns: 120,
    warmUps: 100,
    run: (bootstrap, topic, records) =>
      produce(bootstrap, topic, { recordBytes: 100, batchBytes: 1, records }),
  },
  {
    name: 'metrics, each record produced and fetched',
    partitions: 1,
    records: 100,
    turns: 80,
    warmUps: 40,
    run: (bootstrap, topic, records, endOffset) => latency(bootstrap, topic, { records, endOffset }),
  },
  // Last, because the kernel would write back its gigabyte during the next load.
  {
    name: 'metrics, batches of 16 KB to six partitions',
    partitions: 6,
    records: 60_000,
    turns: 40,
    warmUps: 10,
    run: (bootstrap, topic, records) =>
      produce(bootstrap, topic, { recordBytes: 100, batchBytes: 16_384, records }),
  },
];

/** As in config/prometheus/prometheus.yml. */
const SCRAPE_EVERY_MS = 15_000;
/** The scrape code is recompiled during the first scrapes, once per broker process. */
const FIRST_SCRAPES = 30;
/** No further pair begins that would end after this much for each round. */
const ROUND_MS = 44_000;
const ROUNDS = 3;
const TIMED_SCRAPES = 5;

interface Spent {
  wallMs: number;
  cpuMs: number;
}

/** A broker, with an endpoint or without. */
class Side {
  readonly bootstrap: string;
  readonly pid: number;
  private readonly url: string | undefined;
  private readonly cpuSeconds: () => number;

  constructor(daemon: Daemon, port: number, url: string | undefined) {
    this.pid = daemon.pid;
    this.bootstrap = `127.0.0.1:${port}`;
    this.url = url;
    this.cpuSeconds = cpuMeter([daemon.pid]);
  }

  async scrape(): Promise<void> {
    if (this.url === undefined) return;
    const text = await (await fetch(this.url)).text();
    if (!text.includes('kafka_log_log_size')) throw new Error(`${this.url} reports no log metrics`);
  }

  cpuMs(): number {
    return this.cpuSeconds() * 1000;
  }
}

interface Outcome {
  readonly records: number;
  readonly off: Spent;
  readonly on: Spent;
}

/** For each load, how long it has run since its last scrape. It goes on from pair to pair, whose loads are shorter than the interval. */
type ScrapeClocks = Map<Load, number>;

/** Short turns in the order off, on, on, off, so that other work on the machine affects both equally. */
async function compare(
  off: Side,
  on: Side,
  load: Load,
  quick: boolean,
  clocks: ScrapeClocks,
): Promise<Outcome> {
  const [warmUps, turns] = quick ? [2, 2] : [load.warmUps, load.turns];
  const { records } = load;
  const outcome = { records: records * turns, off: { wallMs: 0, cpuMs: 0 }, on: { wallMs: 0, cpuMs: 0 } };
  const both = [
    { side: off, spent: outcome.off, topic: await createTopic(off, load.partitions) },
    { side: on, spent: outcome.on, topic: await createTopic(on, load.partitions) },
  ];
  for (let turn = -warmUps; turn < turns; turn++) {
    if (turn === -warmUps / 2) for (let left = FIRST_SCRAPES; left > 0; left--) await on.scrape();
    // From here to the end, since a broker collects garbage and writes in the other's turns too.
    if (turn === 0) for (const { side, spent } of both) spent.cpuMs = -side.cpuMs();
    const before = (warmUps + turn) * records;
    for (const { side, spent, topic } of inTurn(both, turn)) {
      const isCounted = side === on && turn >= 0;
      const sinceMs = clocks.get(load) ?? SCRAPE_EVERY_MS / 2;
      const isDue = isCounted && sinceMs >= SCRAPE_EVERY_MS;
      const from = performance.now();
      await Promise.all([load.run(side.bootstrap, topic, records, before), isDue && side.scrape()]);
      const tookMs = performance.now() - from;
      if (turn >= 0) spent.wallMs += tookMs;
      if (isCounted) clocks.set(load, sinceMs + tookMs - (isDue ? SCRAPE_EVERY_MS : 0));
    }
  }
  for (const { side, spent } of both) spent.cpuMs += side.cpuMs();
  return outcome;
}

async function cpuOfScrape(side: Side): Promise<number> {
  const times: number[] = [];
  while (times.length < TIMED_SCRAPES) {
    const before = side.cpuMs();
    await side.scrape();
    times.push(side.cpuMs() - before);
  }
  return median(times);
}

/**
 * The metrics cost of a Produce on a broker without an endpoint, in microseconds: it reads the clock, counts
 * traffic, and checks for a slow request.
 */
function alwaysCountedUs(): number {
  const requests = 2_000_000;
  const [trace, traffic] = [new RequestTrace(), new TopicTraffic()];
  const counts = new RequestCounts({ clock: nodeClock, log: createNodeLog() }, false);
  counts.slowMs = 5000;
  const api = apis.get(ApiKey.Produce);
  if (api === undefined) throw new Error('Produce is not known');
  const appended = { error: ErrorCode.NONE, baseOffset: 0, nextOffset: 1 };
  const before = process.cpuUsage();
  for (let request = 0; request < requests; request++) {
    trace.begin(api, 8, null, undefined);
    trace.arrivedMs = nodeClock.monotonicMs();
    traffic.appended(100, appended);
    trace.readyMs = nodeClock.monotonicMs();
    counts.completed(trace, {} as ConnectionInfo);
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / traffic.produces;
}

interface Pair {
  readonly outcomes: readonly Outcome[];
  readonly scrapeMs: number;
}

/**
 * Uses two new processes each time: JIT compilation differs between processes, and more turns do not even
 * that out.
 */
async function measurePair(
  job: Job,
  loads: readonly Load[],
  clocks: ScrapeClocks,
  isOnFirst: boolean,
): Promise<Pair> {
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
    // The start order alternates between pairs.
    const early = isOnFirst ? await start(onPort, `127.0.0.1:${metricsPort}`) : undefined;
    const off = await start(offPort, '');
    const on = early ?? (await start(onPort, `127.0.0.1:${metricsPort}`));
    return await onOwnCores([off.pid, on.pid], async () => {
      const outcomes: Outcome[] = [];
      for (const load of loads) outcomes.push(await compare(off, on, load, job.quick, clocks));
      return { outcomes, scrapeMs: await cpuOfScrape(on) };
    });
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

function row(name: string, pairs: readonly Outcome[]): string[] {
  return [
    name,
    format(mean(pairs.map(({ records, off }) => (records * 1000) / off.wallMs))),
    change(pairs.map(({ on, off }) => off.wallMs / on.wallMs)),
    format(mean(pairs.map(({ records, off }) => (off.cpuMs * 1000) / records))),
    change(pairs.map(({ on, off }) => on.cpuMs / off.cpuMs)),
  ];
}

/** A broker that is scraped beside one without an endpoint. */
export const metrics: Section = { marker: 'metrics', rows: metricsLoads, measure };

async function measure(job: Job): Promise<Report> {
  const { rounds = ROUNDS } = job;
  const loads = metricsLoads.filter(({ name }) => job.chosen(name));
  const most = job.quick ? 1 : 3 * rounds;
  const clocks: ScrapeClocks = new Map();
  const pairs: Pair[] = [];
  const from = performance.now();
  const endOfNextMs = () => ((performance.now() - from) * (pairs.length + 1)) / pairs.length;
  do {
    const pair = await measurePair(job, loads, clocks, pairs.length % 2 === 1);
    pairs.push(pair);
    const costs = pair.outcomes.map(({ on, off }) => change([on.cpuMs / off.cpuMs]));
    console.log(`pair ${pairs.length}: CPU with metrics ${costs.join(', ')}`);
  } while (pairs.length < most && endOfNextMs() < rounds * ROUND_MS);
  const rows = loads.map(({ name }, at) =>
    row(
      name,
      pairs.flatMap(({ outcomes }) => outcomes[at] ?? []),
    ),
  );
  const head = [
    'benchmark',
    'records/s without metrics',
    'with metrics',
    'CPU µs per record without metrics',
    'with metrics',
  ];
  const scrapeMs = format(mean(pairs.map(({ scrapeMs }) => scrapeMs)));
  const rest = `A scrape takes ${scrapeMs} ms of CPU. The counters that are always on take ${format(alwaysCountedUs())} µs per request.`;
  return { text: `${markdown(head, rows)}\n\nPairs of brokers: ${pairs.length}. ${rest}` };
}
