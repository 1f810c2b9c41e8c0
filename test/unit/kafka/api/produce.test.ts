import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type ProduceDependencies, produceHandler } from '../../../../src/kafka/api/00-produce.ts';
import type { RequestContext } from '../../../../src/kafka/api/common/handler.ts';
import type { PartitionAppend } from '../../../../src/kafka/replica/delayed-produce.ts';
import { BatchField } from '../../../../src/wire/kafka/records/batch.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { settle } from '../../../support/settle.ts';

it('records of a transaction are appended in the order of their connection, whichever is verified first', async () => {
  const verify: (() => void)[] = [];
  const appended: number[] = [];
  const produce = produceHandler({
    metadata: { image: { topic: () => ({ partitions: new Map([[0, {}]]) }) } },
    gate: { open: () => new Promise((resolve) => verify.push(() => resolve([{ error: 0 }]))) },
    replicas: {
      lookup: () => ({ leadership: {} }),
      append(_: unknown, appends: PartitionAppend[]) {
        for (const { records } of appends) appended.push(records.readInt32BE(BatchField.baseSequence));
        // Replication that completes immediately.
        return new Promise(() => undefined);
      },
    },
  } as unknown as ProduceDependencies);
  const [one, other] = [{ id: 1 }, { id: 2 }];
  for (const [baseSequence, connection] of [one, one, one, other].entries()) {
    const records = testBatch({ producerId: 1n, producerEpoch: 0, baseSequence, transactional: true });
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    void produce.handle({ transactionalId: 'a', acks: -1, topicData }, {
      apiVersion: 9,
      connection,
    } as RequestContext);
  }
  for (const pass of verify.toReversed()) {
    pass();
    await settle();
  }
  assert.deepEqual(appended, [3, 0, 1, 2]);
});
