/**
 * Streamkeeper's Connect worker beside Apache's distributed worker on one Streamkeeper broker.
 *
 * - Settings are equal: one task, one partition, `JsonConverter` with schemas, an exactly-once source and an
 *   at-least-once sink. Apache's worker has the heap of `connect-distributed.sh`, and the faster
 *   `plugin.discovery=service_load`.
 * - A turn copies a file to a new topic, and that topic to a new file. Each copy is timed from its first record
 *   until its last, and compared with the input.
 * - Startup lasts until `GET /health` succeeds, and includes creating the worker's topics.
 */
import { startApacheConnect, startOurConnect } from '../../../tools/peers/connect.ts';
import { Postgres } from '../../../tools/peers/postgres.ts';
import { versions } from '../../../tools/peers/toolbox.ts';
import { Bed } from '../bed.ts';
import { ourBroker } from '../brokers.ts';
import { OURS } from '../makes.ts';
import { compared } from '../section.ts';
import { format } from '../table.ts';
import { COLD, type Job, type Load, ONCE, type Side, sized } from '../turns.ts';
import { peakMegabytes } from '../usage.ts';
import { fileSink, fileSource, type Lines, lineOf, type Running, snapshot } from './jobs.ts';

const JAVA = 'Kafka Connect';

const bed = new Bed<Side>(async () => [{ name: JAVA }, { name: OURS }]);

let names = 0;

async function startWorker({ name }: Side, job: Job): Promise<Running & AsyncDisposable> {
  const { toolbox, workspace } = job;
  const { bootstrap } = await ourBroker.get(job);
  const config = { 'exactly.once.source.support': 'enabled', 'producer.batch.size': '131072' };
  const begin = name === JAVA ? startApacheConnect : startOurConnect;
  const worker = await begin(toolbox, { bootstrap, workspace, group: `workers-${names++}`, config });
  return { worker, bootstrapServers: bootstrap, [Symbol.asyncDispose]: () => worker.stop('SIGKILL') };
}

function linesOf({ workspace }: Job, count: number): Lines {
  const text = Array.from({ length: count }, (_, n) => `${lineOf(n)}\n`).join('');
  return { count, file: workspace.file(`lines-${count}.txt`, text) };
}

const files: Load<Side> = {
  figures: [
    { name: 'Connect: file source', unit: 'records/s' },
    { name: 'Connect: file sink', unit: 'records/s' },
    { name: 'Connect: file source and sink, peak RSS', unit: 'MiB' },
  ],
  plan: { warmUps: 2, turns: 5 },
  async prepare(side, job) {
    const lines = linesOf(job, sized(job, 250_000));
    const running = await startWorker(side, job);
    return {
      async turn() {
        const topic = `lines-${names++}`;
        return [await fileSource(running, lines, topic), await fileSink(running, lines, topic)];
      },
      final: () => [peakMegabytes(running.worker.daemon)],
      end: () => running.worker.stop('SIGKILL'),
    };
  },
};

const startup: Load<Side> = {
  figures: [{ name: 'Connect: startup', unit: 'ms' }],
  plan: COLD,
  async prepare(side, job) {
    // The broker's start is not timed.
    await ourBroker.get(job);
    return {
      async turn() {
        const fromMs = performance.now();
        await using _ = await startWorker(side, job);
        return [performance.now() - fromMs];
      },
    };
  },
};

/** A new worker of ours captures a table. */
function snapshotOf(rows: number): Load<Side> {
  const name = `Connect: PostgreSQL snapshot of ${format(rows)} rows`;
  return {
    figures: [
      { name, unit: 'rows/s' },
      { name: `${name}, peak RSS`, unit: 'MiB' },
    ],
    plan: ONCE,
    async prepare(side, job) {
      if (side.name !== OURS) return undefined;
      const postgres = await Postgres.create();
      return {
        async turn() {
          await using running = await startWorker(side, job);
          return [await snapshot(running, postgres, sized(job, rows)), peakMegabytes(running.worker.daemon)];
        },
        end: () => postgres.remove(),
      };
    },
  };
}

export const connect = compared({
  marker: 'connect',
  peers: `${JAVA} ${versions.kafka}`,
  install: (toolbox) => toolbox.connect(),
  steps: bed.steps(files, startup, snapshotOf(1_000_000)),
  columns: { sides: [JAVA, OURS], ratios: [[OURS, JAVA]] },
});
