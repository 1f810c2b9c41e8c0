import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { sinkConnector } from '../../../src/connect/core/connector.ts';
import { alterOffsets } from '../../../src/connect/tasks/connector-offsets.ts';
import { confirmStopped, type TaskBench, withTasks } from '../../support/connect/task-bench.ts';

const SETTINGS = { 'connector.class': 'sink', topics: 'data' };

function setUp(bench: TaskBench) {
  const written: unknown[] = [];
  const put = (records: readonly { value: unknown }[]) =>
    void written.push(...records.map(({ value }) => value));
  const host = bench.host([sinkConnector({ name: 'sink', config: {}, open: () => ({ put }) })]);
  return {
    written,
    host,
    send: (...values: string[]) => bench.producer.sendMany(values.map((value) => ({ topic: 'data', value }))),
    expire: (beforeOffset = -1) => bench.admin.deleteRecords([{ topic: 'data', partition: 0, beforeOffset }]),
    async run(until: () => boolean, more = {}) {
      const runner = bench.start(host, { ...SETTINGS, ...more });
      await bench.until(until);
      await runner.stop();
    },
  };
}

describe('a sink whose topic loses records to retention', () => {
  for (const remedy of ['offset', 'reset policy'])
    withTasks(`stops at unread ones in each run, until the user sets its ${remedy}`, async (bench) => {
      const { written, host, send, expire, run } = setUp(bench);
      await send('a');
      await run(() => written.length === 1);
      await send('b', 'c', 'd');
      await expire(3);
      for (const _ of [1, 2]) {
        bench.reports.length = 0;
        await run(() => /^FAILED.*Offsets 1 to 2 of data-0 were deleted/.test(bench.status));
      }
      assert.deepEqual(written, ['a']);
      const change = { partition: { kafka_topic: 'data', kafka_partition: 0 }, offset: { kafka_offset: 3 } };
      if (remedy === 'offset')
        await alterOffsets(host, { name: 'c', settings: SETTINGS }, [change], confirmStopped);
      await run(
        () => written.length > 1,
        remedy === 'offset' ? {} : { 'consumer.override.auto.offset.reset': 'earliest' },
      );
      assert.deepEqual(written, ['a', 'd']);
    });

  withTasks('stops also if it had never received a record', async (bench) => {
    const { written, host, send, expire, run } = setUp(bench);
    const runner = bench.start(host, SETTINGS);
    await bench.wait(7000);
    await runner.stop();
    await send('a', 'b');
    await expire(1);
    await run(() => /^FAILED.*Offsets 0 to 0 /.test(bench.status));
    assert.deepEqual(written, []);
  });

  withTasks('continues if they were written, aborted, markers, or older than the sink', async (bench) => {
    const { written, host, send, expire, run } = setUp(bench);
    await send('old');
    await expire();
    const runner = bench.start(host, SETTINGS);
    const producer = new Producer(bench.env, { bootstrapServers: 'broker-1:9092', transactionalId: 'x' });
    await producer.initTransactions();
    await producer.transaction(() => producer.send({ topic: 'data', value: 'a' }));
    await bench.wait(8000);
    const abort = async () => {
      await producer.send({ topic: 'data', value: 'aborted' });
      throw new Error('abort');
    };
    await assert.rejects(producer.transaction(abort), /abort/);
    await bench.wait(1000);
    await runner.stop();
    await expire();
    await send('b');
    await run(() => written.length > 1);
    assert.deepEqual(written, ['a', 'b']);
  });
});
