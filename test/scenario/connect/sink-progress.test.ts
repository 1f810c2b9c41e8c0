import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { headerOf } from '../../../src/clients/kafka/consumer/state/consumer-record.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { httpSink } from '../../../src/connect/connectors/http/index.ts';
import { sinkConnector } from '../../../src/connect/core/connector.ts';
import { RetriableError } from '../../../src/connect/core/errors.ts';
import { HttpServer } from '../../../src/http/http-server.ts';
import { numbers, type TaskBench, withTasks } from '../../support/connect/task-bench.ts';

const SINK = {
  topics: 'data',
  'consumer.override.max.poll.interval.ms': '3000',
  'consumer.override.heartbeat.interval.ms': '500',
};
const HTTP = { ...SINK, 'connector.class': 'HttpSink', 'http.api.url': 'http://api/' };
const OWN = { ...SINK, 'connector.class': 'own' };
const TOLERANT = { 'errors.tolerance': 'all', 'errors.deadletterqueue.topic.name': 'dead' };

const send = (bench: TaskBench, values: string[]) =>
  bench.producer.sendMany(values.map((value) => ({ topic: 'data', value })));
const committed = async (bench: TaskBench) =>
  (await bench.admin.listConsumerGroupOffsets(['connect-c'])).get('connect-c')?.get('data-0')?.offset;

/** Returns the bodies that the endpoint has received. */
async function endpoint(bench: TaskBench, statusOf: (body: string) => number | Promise<number>) {
  const bodies: string[] = [];
  await new HttpServer({
    env: bench.cluster.sim.host('api').env,
    host: '0.0.0.0',
    port: 80,
    idleTimeoutMs: 600_000,
    async answer({ readBody }) {
      const body = `${await readBody(1000)}`;
      bodies.push(body);
      return { body: '', status: await statusOf(body) };
    },
  }).start();
  return bodies;
}

describe('a sink with a slow or failing write', () => {
  withTasks('stays in its group and commits the written records', async (bench) => {
    const bodies = await endpoint(bench, (body) => bench.wait(body === '3' ? 12_000 : 1).then(() => 200));
    await send(bench, numbers(5));
    bench.start(bench.host([httpSink]), HTTP);
    await bench.until(async () => (await committed(bench)) === 3);
    await bench.until(async () => (await committed(bench)) === 5);
    assert.deepEqual(bodies, numbers(5));
  });

  withTasks('keeps its retry count across a pause and a rebalance', async (bench) => {
    const bodies = await endpoint(bench, (body) => (body === '2' ? 500 : 200));
    const settings = { ...HTTP, ...TOLERANT, 'max.retries': '5', 'retry.backoff.ms': '2000' };
    const host = bench.host([httpSink]);
    await send(bench, numbers(4));
    const first = bench.start(host, settings);
    await bench.until(() => bodies.length === 4);
    await first.stop();
    bench.start(host, settings, { taskId: 1 });
    await bench.until(() => bodies.length === 5);
    bench.start(host, settings);
    await bench.until(async () => (await committed(bench)) === 4);
    assert.deepEqual([bodies.join(''), await bench.values('dead')], ['012222223', ['2']]);
  });

  withTasks('skips no record of a topic that was recreated just before a write ended', async (bench) => {
    const bodies = await endpoint(bench, async (body) => {
      if (body !== '2') return 200;
      await bench.admin.deleteTopics(['data']);
      await bench.wait(500);
      await bench.admin.createTopics([{ name: 'data', partitions: 1 }]);
      await bench.wait(200);
      void first.stop();
      return 200;
    });
    const host = bench.host([httpSink]);
    await send(bench, numbers(3));
    const first = bench.start(host, { ...HTTP, 'consumer.override.allow.auto.create.topics': 'false' });
    await bench.until(() => bodies.length === 3);
    await bench.wait(5000);
    assert.equal((await committed(bench)) ?? 0, 0);
    await send(bench, ['a', 'b', 'c', 'd']);
    bench.start(host, HTTP);
    await bench.until(() => bodies.includes('d'));
    assert.equal(bodies.join(''), '012abcd');
  });

  withTasks('does not commit the offsets of a deleted topic for its replacement', async (bench) => {
    const bodies = await endpoint(bench, (body) => (body === '2' ? 503 : 200));
    const host = bench.host([httpSink]);
    await send(bench, numbers(4));
    const first = bench.start(host, { ...HTTP, 'max.retries': '100' });
    await bench.until(async () => (await committed(bench)) === 2);
    await bench.admin.deleteTopics(['data']);
    await bench.wait(500);
    await bench.admin.createTopics([{ name: 'data' }]);
    await send(bench, numbers(4, 10));
    await bench.wait(5000);
    await first.stop();
    bench.start(host, HTTP);
    await bench.until(() => bodies.includes('13'));
    assert.deepEqual(bodies.slice(-4), numbers(4, 10));
  });

  withTasks('commits the records before one that fails the task', async (bench) => {
    await endpoint(bench, (body) => (body === '2' ? 400 : 200));
    await send(bench, numbers(4));
    bench.start(bench.host([httpSink]), HTTP);
    await bench.until(() => /^FAILED.*data-0@2/.test(bench.status));
    assert.equal(await committed(bench), 2);
  });

  withTasks('reads unflushed records again when a rebalance interrupts the retries', async (bench) => {
    const durable: unknown[] = [];
    let [isDown, puts] = [false, 0];
    const own = sinkConnector({
      name: 'own',
      config: {},
      open() {
        const buffer: unknown[] = [];
        return {
          put(records) {
            puts++;
            buffer.push(...records.map(({ value }) => value));
            if (isDown) throw new RetriableError('down');
          },
          flush: () => void durable.push(...buffer.splice(0)),
        };
      },
    });
    const host = bench.host([own], { 'offset.flush.interval.ms': '8000' });
    bench.start(host, OWN);
    await send(bench, ['0']);
    await bench.until(() => puts === 1);
    isDown = true;
    await send(bench, ['1']);
    await bench.until(() => puts === 3);
    bench.start(host, OWN, { taskId: 1 });
    await bench.wait(4000);
    assert.equal((await committed(bench)) ?? 0, 0);
    const failing = puts;
    await bench.until(() => puts > failing);
    isDown = false;
    await bench.until(async () => (await committed(bench)) === 2);
    assert.deepEqual([...new Set(durable)], numbers(2));
  });
});

describe('a sink with large records', () => {
  withTasks('limits a batch by its decompressed size', async (bench) => {
    const sizes: number[] = [];
    const own = sinkConnector({
      name: 'own',
      config: {},
      open: () => ({ put: (all) => void sizes.push(all.length) }),
    });
    const producer = new Producer(bench.env, { bootstrapServers: 'broker-1:9092', compression: 'gzip' });
    await producer.sendMany(numbers(12).map(() => ({ topic: 'data', value: Buffer.alloc(1_000_000) })));
    bench.start(bench.host([own]), OWN);
    await bench.until(async () => (await committed(bench)) === 12);
    assert.deepEqual(sizes, [9, 3]);
  });

  for (const limit of ['producer', 'topic'])
    withTasks(`writes the position of a dead letter that is too large for the ${limit}`, async (bench) => {
      const configs = { 'max.message.bytes': limit === 'topic' ? '3000' : '100000' };
      await bench.admin.createTopics([{ name: 'dead', configs }]);
      await send(bench, ['x'.repeat(5000), 'y']);
      bench.start(bench.host([httpSink]), {
        ...HTTP,
        ...TOLERANT,
        'value.converter': 'JsonConverter',
        'producer.override.max.request.size': limit === 'producer' ? '3000' : '100000',
      });
      await bench.until(async () => (await committed(bench)) === 2);
      const letters = (await bench.read('dead')).map(
        (one) => `${one.key} ${one.value} ${headerOf(one, '__connect.errors.omitted.bytes')}`,
      );
      assert.deepEqual(letters.sort(), ['data-0@0  5000', 'null y undefined']);
    });
});

const DELETE = '{"op":"d"}';
const MARKED = [{ key: '__streamkeeper.source', value: 'table=t' }];
for (const [subject, before, headers, stops] of [
  ['stops at a tombstone after a row', ['{"id":1}'], [], true],
  ['stops at a first tombstone', [], [], true],
  ['stops at a tombstone whose delete event was compacted away', ['{"op":"c"}'], MARKED, true],
  ['skips the tombstone after a delete event', [DELETE], [], false],
  ['skips a tombstone whose delete event an earlier task has sent', [], MARKED, false],
] as const)
  withTasks(`the HTTP sink ${subject}`, async (bench) => {
    const bodies = await endpoint(bench, () => 200);
    await send(bench, [...before]);
    await bench.producer.send({ topic: 'data', key: Buffer.of(0xff), value: null, headers: [...headers] });
    await send(bench, ['last']);
    const runner = bench.start(bench.host([httpSink]), HTTP);
    if (stops) {
      await bench.until(() => /^FAILED.*set behavior.on.null.values/.test(bench.status));
      await runner.stop();
      bench.start(bench.host([httpSink]), { ...HTTP, 'behavior.on.null.values': 'ignore' });
    }
    await bench.until(() => bodies.includes('last'));
    assert.deepEqual(bodies, [...before, 'last']);
  });
