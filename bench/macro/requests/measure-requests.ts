/**
 * Requests with many partitions or groups: from Java's clients, and replayed by a light client.
 *
 * With zstd and gzip batches, Java's producer limits the rate of both sides, because it compresses on one
 * thread. Apache's CPU time for the gzip batches can differ by a factor of four between runs. The rate of a
 * replayed request includes the client's time.
 */
import { replayLoads } from '../../replay/all-loads.ts';
import type { ReplayLoad } from '../../replay/load.ts';
import { produceJson } from '../applications/produce-json.ts';
import { Bed, Shared } from '../bed.ts';
import { type Brokers, startSingle } from '../brokers.ts';
import { APACHE, BASELINE, killedLater, OURS, startEach, withApache } from '../makes.ts';
import { javaCommand, Program } from '../program.ts';
import { compared, type Section } from '../section.ts';
import { type Figure, markdown, medianCell, spreadCell } from '../table.ts';
import { createTopic } from '../topics.ts';
import { type Job, type Load, sized, THOROUGH } from '../turns.ts';
import { cpuMeter } from '../usage.ts';
import { compaction } from './compaction.ts';

const JAVA_TURN_MS = 300;
const REPLAY_TURN_MS = 150;
const CHANGES_PER_TURN = 100;

/** Not a `Tool`: its clients stay connected, so it stops with the servers. */
const clients = new Shared(async (job, defer) => {
  const jars = await job.toolbox.apache();
  const program = new Program(
    await javaCommand(job, 'requests/RequestTurns', jars, ['applications/ApplicationTurns']),
  );
  defer(() => program.stop());
  return program;
});

function figuresOf(name: string): Figure[] {
  return [
    { name, unit: 'calls/s' },
    { name: `${name}, server CPU`, unit: 'µs' },
  ];
}

async function javaTurn(
  program: Program,
  { pids }: Brokers,
  words: readonly (string | number)[],
): Promise<number[]> {
  const cpuSeconds = cpuMeter(pids);
  const [calls, seconds] = await program.turn<[number, number]>(...words);
  return [calls / seconds, (cpuSeconds() * 1e6) / calls];
}

function javaCalls(name: string, call: string, topicCount: number, partitions: number): Load<Brokers> {
  return {
    figures: figuresOf(name),
    plan: THOROUGH,
    async prepare(brokers, job) {
      const program = await clients.get(job);
      const topics: string[] = [];
      while (topics.length < topicCount) topics.push(await createTopic(brokers, partitions));
      const words = [call, brokers.bootstrap, ...topics];
      await program.turn(0, 1, ...words);
      return { turn: () => javaTurn(program, brokers, [sized(job, JAVA_TURN_MS), 1, ...words]) };
    },
  };
}

/** Each change leaves a notification in ZooKeeper for 15 minutes, so all sides make the same number of them. */
const settingChanges: Load<Brokers> = {
  figures: figuresOf("change of a topic's setting, after 2,400 others"),
  plan: { warmUps: 2400 / CHANGES_PER_TURN, turns: THOROUGH.turns },
  async prepare(brokers, job) {
    const program = await clients.get(job);
    const words = ['alterConfigs', brokers.bootstrap, await createTopic(brokers, 1)];
    return { turn: () => javaTurn(program, brokers, [0, sized(job, CHANGES_PER_TURN), ...words]) };
  },
};

function zstdJson(name: string, batchBytes: number): Load<Brokers> {
  const settings = ['compression.type=zstd', 'linger.ms=5', `batch.size=${batchBytes}`];
  // Few requests carry many records, so Apache's broker still compiles after its CPU time first looks stable.
  return { ...produceJson(name, 12, 80_000, settings), plan: { ...THOROUGH, warmUps: 15 } };
}

function replayed(load: ReplayLoad): Load<Brokers> {
  return {
    figures: figuresOf(`replayed ${load.name}`),
    plan: { ...THOROUGH, turns: 7 },
    async prepare({ bootstrap, zookeeper = '', pids }, job) {
      const closers: (() => unknown)[] = [];
      const repeat = await load.prepare({ bootstrap, zookeeper }, (close) => closers.push(close));
      return {
        async turn() {
          const cpuSeconds = cpuMeter(pids);
          const fromMs = performance.now();
          let calls = 0;
          for (; performance.now() - fromMs < sized(job, REPLAY_TURN_MS); calls++) await repeat();
          return [(calls * 1000) / (performance.now() - fromMs), (cpuSeconds() * 1e6) / calls];
        },
        async end() {
          for (const close of closers) await close();
        },
      };
    },
  };
}

/** One row for each load, with the ratios of its rate and its CPU time. */
function table({ samples }: Job, loads: readonly Load<Brokers>[], side: string): string {
  const rows = loads.flatMap(({ figures: [rate, cpu] }) => {
    if (rate === undefined || cpu === undefined || samples.of(rate, side).length === 0) return [];
    const ratios = [rate, cpu].map((figure) => spreadCell(samples.paired(figure, [side, APACHE])));
    return [[rate.name, `${medianCell(samples.of(rate, side))} ${rate.unit}`, ...ratios]];
  });
  return markdown(['load', side, 'rate / Apache', 'server CPU / Apache'], rows);
}

function section(marker: string, loads: readonly Load<Brokers>[]): Section {
  const bed = new Bed<Brokers>((job, defer) =>
    startEach(job, async (make) => killedLater(defer, await startSingle(make, job))),
  );
  return compared({
    marker,
    ...withApache,
    steps: bed.steps(...loads),
    report: (job) => ({
      text: table(job, loads, OURS),
      baseline: job.baseline && table(job, loads, BASELINE),
    }),
  });
}

export const requests = section('requests', [
  // First, because the cleaner's search for work would visit the partitions that the other loads leave.
  compaction,
  produceJson('produce to 200 partitions, 1 KB batches', 200, 15_000, ['batch.size=1024']),
  produceJson('produce to 200 partitions, 1 KB batches with zstd', 200, 10_000, [
    'batch.size=1024',
    'compression.type=zstd',
  ]),
  produceJson('produce uncompressed to a zstd topic', 12, 30_000, ['linger.ms=5'], {
    'compression.type': 'zstd',
  }),
  zstdJson('produce zstd batches of the default size', 16_384),
  zstdJson('produce zstd batches of up to 256 KB', 262_144),
  produceJson('produce gzip batches above 128 KiB', 1, 30_000, [
    'compression.type=gzip',
    'linger.ms=1000',
    'batch.size=900000',
  ]),
  settingChanges,
  javaCalls('transaction over 100 partitions', 'transaction', 1, 100),
  javaCalls('`commitSync` of 30 partitions, 8 groups', 'commitSync', 1, 30),
  javaCalls('`offsetsForTimes` of 60 partitions', 'offsetsForTimes', 1, 60),
  javaCalls('`endOffsets` of 1,000 partitions', 'endOffsets', 10, 100),
  javaCalls('metadata of 100 topics with 10 partitions', 'describeTopics', 100, 10),
]);

export const replayedRequests = section('replayed', replayLoads.map(replayed));
