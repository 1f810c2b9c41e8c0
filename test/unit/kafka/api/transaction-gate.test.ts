import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TransactionGate } from '../../../../src/kafka/api/common/transaction-gate.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';

it('records are not let into a partition that was led elsewhere when the coordinator was asked of the others', async () => {
  const verification = Symbol();
  const asked: number[] = [];
  const gate = new TransactionGate({
    replicas: {
      beginVerification: ({ partition }) =>
        partition === 0 ? verification : { error: ErrorCode.NOT_LEADER_OR_FOLLOWER },
    },
    verifier: {
      async verify(_, partitions) {
        asked.push(...partitions.map(({ partition }) => partition));
        return new Map();
      },
    },
    servesProtocol2: false,
  });
  const request = { transactionalId: 'id', producerId: 7n, producerEpoch: 0, protocol: 1 } as const;
  const entering = [0, 1].map((partition) => ({
    topicPartition: { topic: 'ledger', partition },
    firstSequence: 0,
  }));
  assert.deepEqual(await gate.open(request, entering, { knowsAbortable: true }), [
    { error: ErrorCode.NONE, verification },
    { error: ErrorCode.NOT_LEADER_OR_FOLLOWER, verification: undefined },
  ]);
  assert.deepEqual(asked, [0]);
});
