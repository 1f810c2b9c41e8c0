import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { batchesOf } from '../../../src/wire/kafka/records/batch.ts';
import { overwriteDurably } from '../../support/damage-block.ts';
import { append, BrokerSimulation, createTopic, TOPIC } from '../../support/kafka/broker-simulation.ts';
import { testBatch } from '../../support/kafka/log-batches.ts';
import { Fetch } from '../../support/kafka/pairs.ts';
import type { RawKafkaClient } from '../../support/kafka/raw-kafka-client.ts';

/** Large enough to be sent straight from the file. */
const batch = (): Buffer => testBatch({ valueBytes: 150_000 });
const BATCH_BYTES = batch().length;

/** Fetches one batch. Returns the error code, and whether each batch in the response is intact. */
async function fetch(client: RawKafkaClient, fetchOffset: number): Promise<unknown[]> {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: BATCH_BYTES }];
  const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: TOPIC, partitions }] };
  const { responses } = await client.call(Fetch, 11, { ...request, forgottenTopicsData: [] });
  const { errorCode, records } = responses[0]?.partitions[0] ?? assert.fail();
  return [errorCode, ...batchesOf(records ?? Buffer.alloc(0)).map((each) => each.isValid())];
}

it('a bit that changes on disk between two fetches more than a second apart is never served', async (t) => {
  // The bit changes before, while and after the broker verifies the third batch ahead of the consumer.
  for (const changeAfterMs of [0, 1, 5, 100, 1000]) {
    const world = new BrokerSimulation(1);
    await world.run(async (first) => {
      const producer = await world.connect();
      await createTopic(producer);
      await world.leaderEpoch(producer);
      for (let count = 0; count < 5; count++) await append(producer, batch());
      await first.close();
      await world.startBroker();
      const consumer = await world.connect();
      await world.leaderEpoch(consumer);
      const files = new Map(world.host.disk.tree.files('/kafka'));
      const file = files.get(`/kafka/${TOPIC}-0/${'0'.repeat(20)}.log`) ?? assert.fail();
      const reads = t.mock.method(file, 'read');
      for (const offset of [0, 1]) assert.deepEqual(await fetch(consumer, offset), [ErrorCode.NONE, true]);

      await world.sim.advance(changeAfterMs);
      overwriteDurably(file, 2 * BATCH_BYTES + 1000, Buffer.of('v'.charCodeAt(0) ^ 1));
      await world.sim.advance(1000 - changeAfterMs);
      assert.ok(
        reads.mock.calls.some(({ arguments: [, position] }) => position === 2 * BATCH_BYTES),
        'the third batch was read ahead',
      );
      assert.deepEqual(await fetch(consumer, 2), [ErrorCode.CORRUPT_MESSAGE]);
    });
  }
});
