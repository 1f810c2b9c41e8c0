/** The throughput of Streamkeeper with its defaults, against Apache with its defaults and Apache that syncs. */
import type { Brokers } from '../brokers.ts';
import { consume, type Throughput } from '../java-loads.ts';
import { installLibrdkafka } from '../librdkafka.ts';
import { APACHE, OURS, withApache } from '../makes.ts';
import { baselineTable, compared, type Section } from '../section.ts';
import { type Figure, markdown, medianCell, type Samples, spreadCell } from '../table.ts';
import type { Load, Plan } from '../turns.ts';
import { mainThreadMeter } from '../usage.ts';
import { APACHE_SYNCED, configureInternalTopics, oneBroker, threeBrokers } from './beds.ts';
import { fsyncTime, type SlowDisk, withSlowFsync } from './disk.ts';
import {
  asynchronousCommits,
  awaitedSender,
  librdkafkaProducer,
  producerLoads,
  serialDiskProducers,
  transactions,
} from './loads.ts';

const ONE_BROKER = 'one broker';
const SLOW = 'slow fsync';
const SERIAL = 'serial fsync';
const PLAN: Plan = { warmUps: 6, turns: 11 };
/** No earlier load has warmed up the reading of files. */
const CONSUME_PLAN: Plan = { ...PLAN, warmUps: 16 };
const CLUSTER_PLAN: Plan = { warmUps: 4, turns: 7 };

/** Turns on these disks mostly wait, and so vary little. */
interface Disk extends SlowDisk {
  readonly plan: Plan;
}
const SLOW_DISK: Disk = { delayMs: 2, isSerial: false, plan: { warmUps: 2, turns: 5 } };
const SERIAL_DISK: Disk = { delayMs: 20, isSerial: true, plan: { warmUps: 1, turns: 3 } };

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

function onDisk(disk: Disk, load: Throughput): Row {
  return {
    ...load,
    plan: disk.plan,
    async prepare(brokers, job) {
      const run = await load.prepare(brokers, job);
      return run && { ...run, turn: () => withSlowFsync(job, disk, () => run.turn()) };
    },
  };
}

/** For a load that writes offsets or the states of transactions. */
function withInternalTopics(row: Row): Row {
  return {
    ...row,
    async prepare(brokers, job) {
      const run = await row.prepare(brokers, job);
      return run && { ...run, turn: () => configureInternalTopics(brokers).then(() => run.turn()) };
    },
  };
}

/** Syncing does not affect it, so it is only in the table of the defaults. */
function consumeFromFiles(): Throughput {
  const load = consume(`${ONE_BROKER}: consume from files`, { records: 300_000 });
  return {
    ...load,
    prepare: async (brokers, job) =>
      brokers.name === APACHE_SYNCED ? undefined : load.prepare(brokers, job),
  };
}

const batched = producerLoads(ONE_BROKER).map((load) => withMainThread(load));
const others = [
  withMainThread(librdkafkaProducer(ONE_BROKER)),
  withMainThread(awaitedSender(ONE_BROKER)),
  withInternalTopics(withMainThread(transactions(ONE_BROKER))),
  withInternalTopics(withMainThread(asynchronousCommits(ONE_BROKER, 0.1))),
  withMainThread(consumeFromFiles(), CONSUME_PLAN),
  ...[...producerLoads(SLOW), librdkafkaProducer(SLOW), awaitedSender(SLOW)].map((load) =>
    onDisk(SLOW_DISK, load),
  ),
  withInternalTopics(onDisk(SLOW_DISK, asynchronousCommits(SLOW, 0.04))),
  ...serialDiskProducers(SERIAL).map((load) => onDisk(SERIAL_DISK, load)),
  withInternalTopics(onDisk(SERIAL_DISK, asynchronousCommits(SERIAL, 0.02))),
];
const replicated = producerLoads('three brokers').map((load): Row => ({ ...load, plan: CLUSTER_PLAN }));
const allRows = [...batched, ...others, ...replicated];

const COLUMNS = ['unit', APACHE, OURS, 'rate / Apache', 'server CPU / Apache'];

/** The name of a row, and its cells in {@link COLUMNS} for one of Apache's sides. */
function cellsOf(samples: Samples, { figures: [rate, cpu] }: Row, apache: string): string[] {
  return [
    rate.name,
    rate.unit,
    ...[apache, OURS].map((side) => medianCell(samples.of(rate, side))),
    ...[rate, cpu].map((figure) => spreadCell(samples.paired(figure, [OURS, apache]))),
  ];
}

function defaultsTable(samples: Samples, rows: readonly Row[]): string {
  const cells = rows.map((row) => {
    const [rate, , mainThread] = row.figures;
    const limit = mainThread === undefined ? '' : medianCell(samples.of(mainThread, OURS));
    return [...cellsOf(samples, row, APACHE), limit, `${samples.of(rate, OURS).length}`];
  });
  return markdown(['both with defaults', ...COLUMNS, "main thread's limit", 'turns'], cells);
}

/** Undefined if no row was measured with a synced Apache. */
function syncedTable(samples: Samples, rows: readonly Row[]): string | undefined {
  const measured = rows.filter(({ figures: [rate] }) => samples.of(rate, APACHE_SYNCED).length > 0);
  if (measured.length === 0) return undefined;
  const cells = measured.map((row) => cellsOf(samples, row, APACHE_SYNCED));
  return markdown(['both synced', ...COLUMNS], cells);
}

export const durability: Section = compared({
  marker: 'durability',
  peers: withApache.peers,
  conditions: (job) =>
    `${fsyncTime(job)} A slow fsync takes ${SLOW_DISK.delayMs} ms longer, and a serial fsync ${SERIAL_DISK.delayMs} ms.`,
  install: (toolbox) => Promise.all([toolbox.apache(), installLibrdkafka(toolbox)]),
  steps: [
    // The README's row runs last, when the clients and the brokers are warmest.
    ...oneBroker.steps(...batched.toReversed(), ...others),
    ...threeBrokers.steps(...replicated.toReversed()),
  ],
  rows: allRows.map(({ figures: [rate] }) => rate),
  report(job, rates) {
    const rows = allRows.filter(({ figures: [rate] }) => rates.includes(rate));
    const figures = rows.flatMap((row) => row.figures);
    return {
      text: [defaultsTable(job.samples, rows), syncedTable(job.samples, rows) ?? []].flat().join('\n\n'),
      baseline: baselineTable(job, figures),
    };
  },
});
