import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ClientMetrics } from '../../../../src/clients/metrics/client-metrics.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

describe('a producer of the facade that is kept between the calls of a function', () => {
  it('writes each message once, however long its process was frozen and whatever became of its connections', async () => {
    const world = new KafkaJSWorld(1);
    await world.run(async () => {
      await world.cluster.start(1);
      const producer = world
        .kafka('function', { requestTimeout: 3000 })
        .producer({ idempotent: true, retry: { retries: 3 } });
      const metrics = new ClientMetrics(world.sim.host('function').env);
      metrics.add(producer);
      const offsets: unknown[] = [];
      for (const frozenMs of [1000, 60_000, 660_000, 0]) {
        await producer.connect();
        const [report] = await producer.send({
          topic: 'clicks',
          messages: [{ value: 'x' }],
          timeout: 1 + frozenMs,
        });
        offsets.push(report?.baseOffset);
        const thaw = world.sim.host('function').suspend();
        world.sim.network.breakConnections(['function'], ['broker-1']);
        await world.sim.advance(frozenMs);
        thaw();
      }
      assert.deepEqual(offsets, ['0', '1', '2', '3']);
      assert.match(await metrics.text(), /record_error_total\{client_id="function"\} 0\n/);
      await producer.disconnect();
      world.cluster.end();
    });
  });
});
