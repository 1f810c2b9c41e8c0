/**
 * The native client and the kafkajs facade beside the other clients for Node, on the loads of ordinary
 * applications. Records are keyed JSON orders of about 250 B. All clients use `acks=all` without idempotence or
 * linger time. Consumers parse existing orders in a new group, timed from the first one. Building Confluent's
 * client needs `g++`.
 */
import { Bed } from './bed.ts';
import { ourBroker } from './brokers.ts';
import { installLoadPrograms } from './clients.ts';
import { installConfluentClient } from './confluent-client.ts';
import { Program } from './program.ts';
import { compared } from './section.ts';
import { comparison, type Figure, markdown, median, medianCell, type Samples, spreadCell } from './table.ts';
import { createTopic, deleteTopic } from './topics.ts';
import { type Job, type Load, type Run, type Side, sized } from './turns.ts';
import { peakMegabytes } from './usage.ts';

const PEERS = { kafkajs: 'kafkajs', platformatic: '@platformatic/kafka', confluent: "Confluent's client" };
const OWN = { native: 'clients', facade: 'kafkajs' };
const SEND_MS = 250;
const BACKLOG = 100_000;

/** See clients/orders.mjs. */
interface OrderLoad {
  readonly kind: 'send' | 'fill' | 'handle' | 'batches' | 'start';
  readonly perCall?: number;
  readonly callers?: number;
  /** Default 6. */
  readonly partitions?: number;
  readonly hasHeaders?: boolean;
  readonly codec?: 'gzip' | 'zstd';
  readonly awaits?: number;
}

interface Client extends Side {
  start(topic: string, load: OrderLoad): Program;
}

const bed = new Bed<Client>(async (job) => {
  const { dir, node } = await installLoadPrograms(job.toolbox);
  const { bootstrap } = await ourBroker.get(job);
  const client = (name: string, id: string, path: string): Client => ({
    name,
    start: (topic, load) =>
      new Program([node, `${dir}/orders.mjs`, id, path, bootstrap, topic, JSON.stringify(load)]),
  });
  const ownOf = (root: string, prefix: string): Client[] =>
    Object.entries(OWN).map(([id, bundle]) => client(prefix + id, id, `${root}/dist/bundle/${bundle}.mjs`));
  return [
    client(PEERS.kafkajs, 'kafkajs', 'kafkajs'),
    client(PEERS.platformatic, 'platformatic', '@platformatic/kafka'),
    client(PEERS.confluent, 'confluent', await installConfluentClient(job.toolbox)),
    ...ownOf(job.toolbox.root, ''),
    ...(job.baseline === undefined ? [] : ownOf(job.baseline.root, 'baseline ')),
  ];
});

async function prepare(client: Client, job: Job, load: OrderLoad): Promise<Run> {
  const broker = await ourBroker.get(job);
  const topic = await createTopic(broker, load.partitions ?? 6);
  if (load.kind === 'start') {
    const turn = async (): Promise<number[]> => {
      const fromMs = performance.now();
      const program = client.start(topic, load);
      await program.nextLine();
      const tookMs = performance.now() - fromMs;
      await program.stop();
      return [1000 / tookMs];
    };
    return { turn, end: () => deleteTopic(broker, topic) };
  }
  const amount = sized(job, load.kind === 'send' ? SEND_MS : BACKLOG);
  if (load.kind !== 'send') {
    // One client writes for all, so that they read equal batches.
    const writer = (await bed.get(job)).find(({ name }) => name === 'native')?.start(topic, { kind: 'fill' });
    await writer?.turn(amount).finally(() => writer.stop());
  }
  const program = client.start(topic, load);
  return {
    turn: () => program.turn(amount),
    ...(load.kind === 'send' && { final: () => [peakMegabytes(program)] }),
    end: () => program.stop().then(() => deleteTopic(broker, topic)),
  };
}

const memoryOf = ({ name }: Figure): Figure => ({ name: `${name}, peak RSS`, unit: 'MiB' });

function orderLoad(name: string, load: OrderLoad): Load<Client> {
  const rate = { name, unit: load.kind === 'start' ? 'starts/s' : 'records/s' };
  return {
    figures: load.kind === 'send' ? [rate, memoryOf(rate)] : [rate],
    plan: { warmUps: load.kind === 'send' ? 4 : 1, turns: load.kind === 'start' ? 11 : 5 },
    prepare: (client, job) => prepare(client, job, load),
  };
}

/** Each of our clients beside the same client of the baseline. */
function baselineTable(samples: Samples, figures: readonly Figure[]): string {
  const ratios = Object.keys(OWN).map((id) => [id, `baseline ${id}`] as const);
  return comparison(samples, figures, { sides: ratios.flat(), ratios });
}

/** The rates of our clients over that of the fastest peer in the same turns. */
function table(samples: Samples, figures: readonly Figure[]): string {
  const own = Object.keys(OWN);
  const rows = figures
    .filter(({ unit }) => unit !== 'MiB')
    .map((figure) => {
      const rateOf = (side: string): number => median(samples.of(figure, side));
      const [best = ''] = Object.values(PEERS).sort((a, b) => rateOf(b) - rateOf(a));
      return [
        figure.name,
        best,
        `${medianCell(samples.of(figure, best))} ${figure.unit}`,
        ...own.map((side) => spreadCell(samples.paired(figure, [side, best]))),
        ...own.map((side) => medianCell(samples.of(memoryOf(figure), side))),
      ];
    });
  const columns = [...own.map((side) => `${side} / fastest`), ...own.map((side) => `${side}, peak MiB`)];
  return markdown(['load', 'fastest other client', 'its rate', ...columns], rows);
}

const concurrent: OrderLoad = { kind: 'send', perCall: 1, callers: 100 };
const batches: OrderLoad = { kind: 'send', perCall: 100, callers: 1 };

export const clientLoads = compared({
  marker: 'orders',
  install: (toolbox) => Promise.all([toolbox.node(), installConfluentClient(toolbox)]),
  steps: bed.steps(
    orderLoad('Send and await single orders', { kind: 'send', perCall: 1, callers: 1 }),
    orderLoad('Send 100 orders concurrently', concurrent),
    orderLoad('Send 100 orders concurrently to 48 partitions', { ...concurrent, partitions: 48 }),
    orderLoad('Send batches of 100', batches),
    orderLoad('Send batches of 100 to 48 partitions', { ...batches, partitions: 48 }),
    orderLoad('Send batches of 100 with three headers', { ...batches, hasHeaders: true }),
    orderLoad('Send batches of 100 with gzip', { ...batches, codec: 'gzip' }),
    orderLoad('Send batches of 100 with zstd', { ...batches, codec: 'zstd' }),
    orderLoad('Handle each order', { kind: 'handle', awaits: 1 }),
    orderLoad('Handle each order with 20 awaits', { kind: 'handle', awaits: 20 }),
    orderLoad('Handle batches of orders', { kind: 'batches' }),
    orderLoad('Start a process and send one order', { kind: 'start' }),
  ),
  report: ({ samples, baseline }, figures) => ({
    text: table(samples, figures),
    baseline: baseline && baselineTable(samples, figures),
  }),
});
