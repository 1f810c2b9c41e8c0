import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { TimeSlicer } from '../../../../src/base/time-slicer.ts';
import { addPartitionsToTxnHandler } from '../../../../src/kafka/api/24-add-partitions-to-txn.ts';
import { TransactionCoordinator } from '../../../../src/kafka/coordinator/transaction/transaction-coordinator.ts';
import { ClusterImage } from '../../../../src/kafka/metadata/cluster-image.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
} from '../../../../src/wire/kafka/messages/24-add-partitions-to-txn.ts';
import { callHandler } from '../../../support/kafka/call-handler.ts';
import { MemoryPartitionLog, quietLog } from '../../../support/kafka/group-harness.ts';
import { VirtualTime } from '../../../support/virtual-time.ts';

describe('AddPartitionsToTxn', () => {
  it('adds all partitions of a topic that is named twice', async () => {
    const time = new VirtualTime();
    const partitionLog = new MemoryPartitionLog();
    const coordinator = new TransactionCoordinator({
      env: { clock: time, timers: time, log: quietLog },
      pace: new TimeSlicer(time, Number.POSITIVE_INFINITY),
      config: {
        maxTimeoutMs: () => 900_000,
        expirationMs: 900_000,
        expiryIntervalMs: 900_000,
        loadBufferBytes: 1000,
        writeTimeoutMs: 1000,
      },
      partitionLog,
      statePartitions: () => 1,
      producerIds: { next: async () => 7n },
      markers: { write: async () => true, forget: () => undefined },
    });
    partitionLog.onHighWatermark = (offset) => coordinator.highWatermarkAdvanced(0, offset);
    await coordinator.elect(0, 0);
    await coordinator.init({ transactionalId: 'x', timeoutMs: 1000, expected: undefined });
    const common = { leader: 1, leaderEpoch: 0, isr: [1], leaderRecovering: false, partitionEpoch: 0 };
    const partitions = [0, 1].map((partition) => ({
      ...{ topic: 'a', partition, controllerEpoch: 0, replicas: [1], offlineReplicas: [] },
      ...common,
    }));
    const image = ClusterImage.empty.with({ partitions });
    const handler = addPartitionsToTxnHandler({
      coordinator,
      image: () => image,
      groupPartition: () => 0,
      servesProtocol2: false,
    });
    const messages = { request: AddPartitionsToTxnRequest, response: AddPartitionsToTxnResponse };
    const answer = await callHandler(handler, messages, 3, {
      v3AndBelowTransactionalId: 'x',
      v3AndBelowProducerId: 7n,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [
        { name: 'a', partitions: [0] },
        { name: 'a', partitions: [1] },
      ],
    });
    const errors = answer?.resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) =>
      resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode),
    );
    assert.deepEqual(errors, [ErrorCode.NONE, ErrorCode.NONE]);
    const added = coordinator.describe('x').transaction?.partitions.get('a');
    assert.deepEqual([...(added ?? [])], [0, 1]);
    coordinator.close();
  });
});
