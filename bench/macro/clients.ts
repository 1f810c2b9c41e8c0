/**
 * Streamkeeper's clients beside kafkajs, @platformatic/kafka and librdkafka in a C program. Each runs in its
 * own process, with its own topic on one Streamkeeper broker. CPU covers only the client.
 *
 * - Producers send the same records with `acks=all` and no compression, with ten calls in flight. Following
 *   their defaults, only Streamkeeper's is idempotent. librdkafka keeps the same number of records in flight.
 * - Consumers form a new group in each turn, and the first tenth of the records is not timed. kafkajs verifies
 *   no checksums. librdkafka has `fetch.queue.backoff.ms=10`, because by default it pauses for a second when
 *   its queue is full.
 * - In "end to end", the producer is always Streamkeeper's.
 */
import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Toolbox } from '../../tools/peers/toolbox.ts';
import { Bed } from './bed.ts';
import { ourBroker } from './brokers.ts';
import { compileWithLibrdkafka, installLibrdkafka } from './librdkafka.ts';
import { OURS } from './makes.ts';
import { Program } from './program.ts';
import { compared } from './section.ts';
import type { Figure } from './table.ts';
import { createTopic, deleteTopic, sendRecords } from './topics.ts';
import { type Job, type Load, type Side, sized, WARM } from './turns.ts';

/** By their names in clients/turns.mjs. */
const CLIENTS = { kafkajs: 'kafkajs', platformatic: '@platformatic/kafka', streamkeeper: OURS };
const LIBRDKAFKA = 'librdkafka';
const SOURCES = 'bench/macro/clients';
const PRODUCE_MS = 400;

interface Client extends Side {
  /** Undefined if the client does not take part in the load. */
  command(bootstrap: string, topic: string, load: ClientLoad): readonly string[] | undefined;
}

/** It has no call that waits for its records, so it takes part only in the bulk loads. */
async function librdkafka(job: Job): Promise<Client> {
  const program = await compileWithLibrdkafka(job, 'clients/librdkafka.c');
  return {
    name: LIBRDKAFKA,
    command: (bootstrap, topic, { kind, bytes, perCall = 0, lanes = 0 }) =>
      kind === 'latency' || perCall === 1
        ? undefined
        : [program, bootstrap, topic, kind, `${bytes}`, `${perCall * lanes}`],
  };
}

/** Copies the load programs to the directory in which the other clients are installed. */
export async function installLoadPrograms(toolbox: Toolbox): ReturnType<Toolbox['node']> {
  const installed = await toolbox.node();
  const sources = join(toolbox.root, SOURCES);
  for (const file of readdirSync(sources)) copyFileSync(join(sources, file), join(installed.dir, file));
  return installed;
}

/** The clients, side by side on one broker of ours. */
const bed = new Bed<Client>(async (job) => {
  const { dir, node } = await installLoadPrograms(job.toolbox);
  const [script, ours] = [join(dir, 'turns.mjs'), join(job.toolbox.root, 'dist/bundle/clients.js')];
  const forNode = Object.entries(CLIENTS).map(
    ([id, name]): Client => ({
      name,
      command: (bootstrap, topic, load) => [node, script, id, ours, bootstrap, topic, JSON.stringify(load)],
    }),
  );
  return [...forNode, await librdkafka(job)];
});

/** A figure, and its key in the program's result. */
type Keyed = Figure & { readonly key: string };

interface ClientLoad {
  readonly kind: 'produce' | 'read' | 'latency';
  /** The length of a turn: ms for `produce`, otherwise records. */
  readonly amount: number;
  readonly bytes: number;
  /** Default 6. */
  readonly partitions?: number;
  readonly perCall?: number;
  /** Concurrent calls. */
  readonly lanes?: number;
}

/** Each client has its own process and topic. */
function clientLoad(figures: readonly Keyed[], load: ClientLoad): Load<Client> {
  return {
    figures,
    plan: load.kind === 'read' ? { warmUps: 2, turns: 5 } : WARM,
    async prepare(client, job) {
      const broker = await ourBroker.get(job);
      const topic = await createTopic(broker, load.partitions ?? 6);
      const command = client.command(broker.bootstrap, topic, load);
      if (command === undefined) return deleteTopic(broker, topic).then(() => undefined);
      const amount = sized(job, load.amount);
      if (load.kind === 'read') {
        const value = Buffer.alloc(load.bytes, 'x');
        // More than is read: a consumer that closes would wait for its fetch at the end of the topic.
        const count = amount + Math.ceil(2e7 / load.bytes);
        await sendRecords({ bootstrapServers: broker.bootstrap }, topic, count, (n) => ({
          key: `key-${n}`,
          value,
        }));
      }
      const program = new Program(command);
      return {
        async turn() {
          const result = await program.turn<Record<string, number>>(amount);
          return figures.map(({ key }) => result[key]);
        },
        async end() {
          await program.stop();
          await deleteTopic(broker, topic);
        },
      };
    },
  };
}

function throughput(name: string, unit: 'MB/s' | 'records/s', load: ClientLoad): Load<Client> {
  const figures = [
    { name, unit, key: unit === 'MB/s' ? 'mbPerSecond' : 'recordsPerSecond' },
    { name: `${name}, CPU per record`, unit: 'µs', key: 'cpuMicrosPerRecord' },
  ];
  return clientLoad(figures, load);
}

function latency(name: string, partitions: number): Load<Client> {
  const median = { name: `${name}, median`, unit: 'ms', key: 'p50Ms' };
  return clientLoad([median], { kind: 'latency', amount: 500, bytes: 100, partitions });
}

function producing(bytes: number, perCall: number, lanes: number): ClientLoad {
  return { kind: 'produce', amount: PRODUCE_MS, bytes, perCall, lanes };
}

const producingSmall = producing(100, 1000, 10);
const readingSmall: ClientLoad = { kind: 'read', amount: 2_000_000, bytes: 100 };
const PEERS = [CLIENTS.kafkajs, CLIENTS.platformatic, LIBRDKAFKA];

export const clients = compared({
  marker: 'clients',
  install: (toolbox) => Promise.all([toolbox.node(), installLibrdkafka(toolbox)]),
  steps: bed.steps(
    throughput(
      'Clients produce 1 KB, 1 per call, 500 concurrent calls',
      'records/s',
      producing(1000, 1, 500),
    ),
    throughput('Clients produce 100 B, 1,000 per call', 'records/s', producingSmall),
    throughput('Clients produce 100 B, 1,000 per call, 200 partitions', 'records/s', {
      ...producingSmall,
      partitions: 200,
    }),
    throughput('Clients read 1 KB', 'MB/s', { kind: 'read', amount: 300_000, bytes: 1000 }),
    throughput('Clients read 100 B', 'records/s', readingSmall),
    throughput('Clients read 100 B, 200 partitions', 'records/s', { ...readingSmall, partitions: 200 }),
    latency('Clients end to end', 6),
    latency('Clients end to end, 200 partitions', 200),
  ),
  columns: { sides: [...PEERS, OURS], ratios: PEERS.map((peer) => [OURS, peer]) },
});
