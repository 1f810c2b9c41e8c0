import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ReplicaManager } from '../../../../src/kafka/replica/replica-manager.ts';
import { TransactionEnds } from '../../../../src/kafka/server/coordinators/transactions/transaction-ends.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { loadedManager, logEnv } from '../../../support/kafka/log-env.ts';
import { replicaManagerOptions } from '../../../support/kafka/replicas.ts';
import { inTurns } from '../../../support/virtual-time.ts';

const OFFSETS = { topic: '__consumer_offsets', partition: 0 };

describe('the end of a transaction that has committed offsets', () => {
  it('is written though the groups there cannot be read: its producer could begin no other', async () => {
    const env = logEnv();
    const logManager = await loadedManager(env);
    const replicas = new ReplicaManager(env, replicaManagerOptions(1, logManager));
    const ends = new TransactionEnds({
      clock: env.clock,
      replicas,
      groups: { endTransaction: async () => ErrorCode.NOT_COORDINATOR },
      timeoutMs: () => 1000,
    });
    const roles = { leader: 1, isr: [1], replicas: [1], addingReplicas: [], removingReplicas: [] };
    const epochs = { leaderEpoch: 0, partitionEpoch: 0, controllerEpoch: 1, leaderRecovering: false };
    const partition = { ...OFFSETS, ...roles, ...epochs, topicId: 'Bjv0gMjFRrS1EkfKZmOutg', isNew: true };
    const header = { controllerId: 1, controllerEpoch: 1, brokerEpoch: 1 };
    await inTurns(
      env.time,
      replicas.applyLeaderAndIsr({ kind: 'leaderAndIsr', ...header, partitions: [partition] }),
    );
    const end = {
      producerId: 7n,
      producerEpoch: 0,
      committed: true,
      coordinatorEpoch: 0,
      protocol: 1,
    } as const;
    const errors = await inTurns(env.time, ends.write(end, [OFFSETS]));
    assert.deepEqual([...errors], [[OFFSETS, ErrorCode.NONE]]);
    assert.equal(logManager.get(OFFSETS)?.logEndOffset, 1);
    replicas.close();
  });
});
