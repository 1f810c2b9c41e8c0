/** Java's clients on brokers that sync before they acknowledge, and on brokers that do not. */
import type { Brokers } from '../brokers.ts';
import { consume, type Throughput } from '../java-loads.ts';
import { APACHE, BASELINE, OURS, withApache } from '../makes.ts';
import { compared, type Section } from '../section.ts';
import { comparison, type Figure, markdown, medianCell, type Samples, spreadCell } from '../table.ts';
import type { Load, Plan } from '../turns.ts';
import { mainThreadMeter } from '../usage.ts';
import { oneBroker, syncedAndUnsynced, threeBrokers, unsynced, unsyncedName } from './beds.ts';
import { FSYNC_DELAY_MS, fsyncTime, withSlowFsync } from './disk.ts';
import { awaitedSender, producerLoads, transactions } from './loads.ts';

const ONE_BROKER = 'one broker';
const SLOW = 'slow fsync';
const PLAN: Plan = { warmUps: 8, turns: 11 };
/** No earlier load has warmed up the reading of files. */
const CONSUME_PLAN: Plan = { ...PLAN, warmUps: 16 };
/** These turns mostly wait for the disk, and so vary little. */
const SLOW_PLAN: Plan = { warmUps: 3, turns: 5 };
const CLUSTER_PLAN: Plan = { warmUps: 5, turns: 7 };

interface Row extends Load<Brokers> {
  readonly figures: readonly [rate: Figure, cpu: Figure, ...mainThread: Figure[]];
}

/** Adds the rate at which the main thread would use a whole core. */
function withMainThread(load: Throughput, plan = PLAN): Row {
  const [rate, cpu] = load.figures;
  return {
    figures: [rate, cpu, { name: `${rate.name}, main thread's limit`, unit: rate.unit }],
    plan,
    async prepare(brokers, job) {
      const run = await load.prepare(brokers, job);
      if (run === undefined) return undefined;
      return {
        ...run,
        async turn() {
          const share = mainThreadMeter(brokers.pids);
          const [perSecond, cpuPerThousand = Number.NaN] = await run.turn();
          return [perSecond, cpuPerThousand, 1000 / (cpuPerThousand * share())];
        },
      };
    },
  };
}

function onSlowDisk(load: Throughput): Row {
  return {
    ...load,
    plan: SLOW_PLAN,
    async prepare(brokers, job) {
      const run = await load.prepare(brokers, job);
      return run && { ...run, turn: () => withSlowFsync(job, () => run.turn()) };
    },
  };
}

/** Its topic is not synced, only so that it fills quickly. */
function consumeFromFiles(): Throughput {
  const load = consume(`${ONE_BROKER}: consume from files`, { records: 300_000 });
  return { ...load, prepare: (brokers, job) => load.prepare(unsynced(brokers), job) };
}

const bothWays = producerLoads(ONE_BROKER).map((load) => withMainThread(load));
const syncedOnly = [
  ...[awaitedSender(ONE_BROKER), transactions(ONE_BROKER)].map((load) => withMainThread(load)),
  withMainThread(consumeFromFiles(), CONSUME_PLAN),
  ...[...producerLoads(SLOW), awaitedSender(SLOW)].map(onSlowDisk),
];
const replicated = producerLoads('three brokers').map((load): Row => ({ ...load, plan: CLUSTER_PLAN }));
const allRows = [...bothWays, ...syncedOnly, ...replicated];

function syncedTable(samples: Samples, rows: readonly Row[]): string {
  const cells = rows.map(({ figures: [rate, cpu, mainThread] }) => [
    rate.name,
    rate.unit,
    ...[APACHE, OURS].map((side) => medianCell(samples.of(rate, side))),
    ...[rate, cpu].map((figure) => spreadCell(samples.paired(figure, [OURS, APACHE]))),
    mainThread === undefined ? '' : medianCell(samples.of(mainThread, OURS)),
    `${samples.of(rate, OURS).length}`,
  ]);
  const ratios = ['rate / Apache', 'server CPU / Apache'];
  return markdown(['both synced', 'unit', APACHE, OURS, ...ratios, "main thread's limit", 'turns'], cells);
}

function unsyncedTable(samples: Samples, rows: readonly Row[]): string {
  const [apache, ours] = [unsyncedName(APACHE), unsyncedName(OURS)];
  const cells = rows.map(({ figures: [rate, cpu] }) => [
    rate.name,
    rate.unit,
    ...[apache, ours].map((side) => medianCell(samples.of(rate, side))),
    ...[rate, cpu].map((figure) => spreadCell(samples.paired(figure, [ours, apache]))),
    spreadCell(samples.paired(rate, [OURS, apache])),
  ]);
  const ratios = ['rate / Apache', 'server CPU / Apache', 'Streamkeeper synced / Apache unsynced'];
  return markdown(['both unsynced', 'unit', APACHE, OURS, ...ratios], cells);
}

function againstBaseline(samples: Samples, rows: readonly Row[], ours: string, baseline: string): string {
  const figures = rows.flatMap((row) => row.figures);
  return comparison(samples, figures, { sides: [baseline, ours], ratios: [[ours, baseline]] });
}

export const durability: Section = compared({
  marker: 'durability',
  ...withApache,
  conditions: (job) => `${fsyncTime(job)} A slow fsync takes ${FSYNC_DELAY_MS} ms longer.`,
  steps: [
    // The README's row runs last, when the clients and the brokers are warmest.
    ...syncedAndUnsynced.steps(...bothWays.toReversed()),
    ...oneBroker.steps(...syncedOnly),
    ...threeBrokers.steps(...replicated.toReversed()),
  ],
  rows: allRows.map(({ figures: [rate] }) => rate),
  report({ samples, baseline }, rates) {
    const isChosen = ({ figures: [rate] }: Row): boolean => rates.includes(rate);
    const [rows, unsyncedRows] = [allRows.filter(isChosen), bothWays.filter(isChosen)];
    const both = (synced: string, other: string): string =>
      unsyncedRows.length === 0 ? synced : `${synced}\n\n${other}`;
    return {
      text: both(syncedTable(samples, rows), unsyncedTable(samples, unsyncedRows)),
      baseline:
        baseline &&
        both(
          againstBaseline(samples, rows, OURS, BASELINE),
          againstBaseline(samples, unsyncedRows, unsyncedName(OURS), unsyncedName(BASELINE)),
        ),
    };
  },
});
