// Measures streams applications with default options, of this checkout and of another built one, in turns on one broker
// of this checkout. A rate is that of a backlog, from its first record until `caughtUp`. A latency is from a producer's
// `send` to a committed read of the result, at 20 records a second. Both are medians.
// usage: defaults.mjs OTHER_CHECKOUT [RECORDS] [ROUNDS] [FIRST_PORT]
import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const SCRIPT = fileURLToPath(import.meta.url);
const OURS = resolve(SCRIPT, '../../../..');
const KEYS = 10_000;
const PARTITIONS = 4;
const LATENCY_SAMPLES = 60;
const LATENCY_GAP_MS = 50;

const load = (checkout, entry) => createRequire(join(checkout, 'package.json'))(`streamkeeper/${entry}`);
const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1];

/** Each result has the value of the last input record that it includes. */
const KINDS = {
  copy: (stream) => stream,
  aggregate: (stream, { text }) =>
    stream
      .groupBy(({ key }) => `${key}!`, { key: text })
      .reduce((_, value) => value)
      .toStream(),
  join: (stream, { rows }) => stream.join(rows(), (value) => value),
};

/** Sends the time that its backlog took, and stops at the next message. */
async function runApplication({ checkout, kind, input, records = 0, id, bootstrapServers }) {
  const { stringSerde: text } = load(checkout, 'clients');
  const { createStreams, topic, topology } = load(checkout, 'streams');
  const texts = (name) => topic(name, { key: text, value: text });
  let start;
  let remaining = records;
  const built = topology((from) => {
    const stream = from.stream(texts(input)).peek(() => {
      start ??= { ms: performance.now(), cpu: process.cpuUsage() };
      remaining--;
    });
    KINDS[kind](stream, { text, rows: () => from.table(texts('rows')) }).to(texts(`${id}-out`));
  });
  const app = createStreams(built, { bootstrapServers, applicationId: id });
  const running = app.run();
  // An instance commits more often while a caller waits in `caughtUp`.
  while (remaining > 0) await Promise.race([running, sleep(5)]);
  await app.caughtUp();
  const { user, system } = process.cpuUsage(start?.cpu);
  process.send({
    ms: performance.now() - (start?.ms ?? 0),
    cpuUs: user + system,
    commits: app.metrics().commits,
  });
  await once(process, 'message');
  await Promise.all([app.stop(), running]);
  process.disconnect();
}

async function compare(other, records, rounds, bootstrapServers) {
  const { createAdmin, createConsumer, createProducer, stringSerde } = load(OURS, 'clients');
  const admin = createAdmin({ bootstrapServers });
  const producer = createProducer({ bootstrapServers, lingerMs: 0 });
  const create = (...names) => admin.createTopics(names.map((name) => ({ name, partitions: PARTITIONS })));
  const record = (topic, n) => ({ topic, key: `key-${(n * 7919) % KEYS}`, value: `${n}`.padEnd(100) });
  await create('rows', 'backlog');
  for (const [topic, count] of Object.entries({ rows: KEYS, backlog: records }))
    for (let first = 0; first < count; first += KEYS)
      await producer.sendMany(Array.from({ length: KEYS }, (_, n) => record(topic, first + n)));

  let applications = 0;
  async function during(application, measure) {
    const id = `app-${applications++}`;
    await create(`${id}-out`);
    const child = fork(SCRIPT, ['--application', JSON.stringify({ id, bootstrapServers, ...application })]);
    const exited = once(child, 'exit');
    const failed = exited.then(([code]) => Promise.reject(new Error(`${id} has exited with ${code}`)));
    const result = await Promise.race([
      failed,
      once(child, 'message').then(([backlog]) => measure(backlog, id)),
    ]);
    child.send('stop');
    await exited;
    return result;
  }

  async function latency(input, id) {
    const consumer = createConsumer({
      bootstrapServers,
      isolationLevel: 'read_committed',
      autoOffsetReset: 'earliest',
      valueDeserializer: stringSerde,
    });
    consumer.assign(
      Array.from({ length: PARTITIONS }, (_, partition) => ({ topic: `${id}-out`, partition })),
    );
    const sentMs = [];
    const sending = (async () => {
      for (let n = 0; n < LATENCY_SAMPLES; n++) {
        // An uneven pace does not stay in step with a commit interval.
        await sleep(LATENCY_GAP_MS * (0.5 + Math.random()));
        sentMs.push(performance.now());
        await producer.send(record(input, n));
      }
    })();
    const delays = [];
    for await (const { value } of consumer)
      if (delays.push(performance.now() - sentMs[Number(value)]) === LATENCY_SAMPLES) break;
    await Promise.all([sending, consumer.close()]);
    return median(delays);
  }

  const table = {};
  for (const kind of Object.keys(KINDS)) {
    const sides = [OURS, other].map((checkout) => ({ checkout, runs: [] }));
    for (let round = 0; round < rounds; round++)
      for (const { checkout, runs } of round % 2 === 0 ? sides : sides.toReversed())
        runs.push(await during({ checkout, kind, input: 'backlog', records }, (backlog) => backlog));
    for (const side of sides) {
      const input = `live-${applications}`;
      await create(input);
      side.latencyMs = await during({ checkout: side.checkout, kind, input }, (_, id) => latency(input, id));
    }
    for (const { checkout, runs, latencyMs } of sides) {
      const row = {
        'records/s': Math.round(median(runs.map(({ ms }) => (1000 * records) / ms))),
        ratio: Number(median(runs.map(({ ms }, round) => sides[1].runs[round].ms / ms)).toFixed(2)),
        'CPU µs/record': Number(median(runs.map(({ cpuUs }) => cpuUs / records)).toFixed(1)),
        commits: median(runs.map(({ commits }) => commits)),
        'latency ms': Number(latencyMs.toFixed(1)),
      };
      const name = `${kind}, ${checkout === OURS ? 'this' : 'other'}`;
      table[name] = row;
      console.error(name, JSON.stringify(row));
    }
  }
  console.table(table);
  await Promise.all([admin.close(), producer.close()]);
}

const [first, ...rest] = process.argv.slice(2);
if (first === '--application') await runApplication(JSON.parse(rest[0]));
else {
  const [records = 500_000, rounds = 5, port = 29_180] = rest.map(Number);
  const directory = mkdtempSync(join(tmpdir(), 'streams-defaults-'));
  const flags = `--no-console --no-metrics --no-schema-registry --zookeeper-port ${port} --kafka-port ${port + 1} --override group.initial.rebalance.delay.ms=0`;
  const broker = spawn(process.execPath, [join(OURS, 'bin/streamkeeper'), 'start', ...flags.split(' ')], {
    cwd: directory,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  const stopped = once(broker, 'exit');
  try {
    const failed = stopped.then(() => Promise.reject(new Error('the broker has stopped')));
    await Promise.race([failed, compare(resolve(first), records, rounds, `127.0.0.1:${port + 1}`)]);
  } finally {
    broker.kill();
    await stopped;
    rmSync(directory, { recursive: true });
  }
}
