import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Pace } from '../../../../src/base/pace.ts';
import type { Transaction } from '../../../../src/kafka/coordinator/transaction/transaction.ts';
import {
  TransactionCoordinator,
  type TransactionMarkers,
} from '../../../../src/kafka/coordinator/transaction/transaction-coordinator.ts';
import { flush, MemoryPartitionLog, quietLog } from '../../../support/group-harness.ts';
import { VirtualTime } from '../../../support/virtual-time.ts';

const IDS = ['one', 'two', 'three'];

function coordinatorOn(
  partitionLog: MemoryPartitionLog,
  time: VirtualTime,
  parts: { readonly tell: TransactionMarkers['write']; readonly shareUs: number },
): TransactionCoordinator {
  let producerId = 0n;
  const coordinator = new TransactionCoordinator({
    env: { clock: time, timers: time, log: quietLog },
    pace: new Pace(time, parts.shareUs),
    config: {
      maxTimeoutMs: () => 900_000,
      expirationMs: 604_800_000,
      expiryIntervalMs: 3_600_000,
      loadBufferBytes: 1_000_000,
      writeTimeoutMs: 30_000,
    },
    partitionLog,
    statePartitions: () => 1,
    producerIds: { next: async () => producerId++ },
    markers: { write: parts.tell, forget() {} },
  });
  partitionLog.onHighWatermark = (highWatermark) => coordinator.highWatermarkAdvanced(0, highWatermark);
  return coordinator;
}

describe('the next transaction coordinator', () => {
  it('completes what was decided, also when partitions answer before it has loaded everything', async () => {
    const log = new MemoryPartitionLog();
    const time = new VirtualTime();
    const silent = new Promise<boolean>(() => undefined);
    const first = coordinatorOn(log, time, { tell: () => silent, shareUs: Number.POSITIVE_INFINITY });
    await first.elect(0, 0);
    for (const transactionalId of IDS) {
      const producer = await first.init({ transactionalId, timeoutMs: 60_000, expected: undefined });
      const request = { transactionalId, ...producer };
      assert.equal(await first.addPartitions(request, new Map([['ledger', new Set([0])]])), 0);
      assert.equal(await first.end(request, true), 0);
    }
    time.dropTimers();

    const next = coordinatorOn(log, time, { tell: () => Promise.resolve(true), shareUs: 1 });
    void next.elect(0, 1);
    for (let turns = 0; turns < 50; turns++) {
      await flush();
      time.advance(0);
    }
    const states = IDS.map((id): Transaction['state'] | undefined => next.describe(id).transaction?.state);
    assert.deepEqual(states, ['CompleteCommit', 'CompleteCommit', 'CompleteCommit']);
  });
});

describe('a transaction coordinator that has missed the term of another one', () => {
  it('tells anew, once it is elected again, what partitions have refused for its old epoch', async () => {
    const coordinator = coordinatorOn(new MemoryPartitionLog(), new VirtualTime(), {
      tell: async ({ coordinatorEpoch }) => coordinatorEpoch >= 1,
      shareUs: Number.POSITIVE_INFINITY,
    });
    await coordinator.elect(0, 0);
    const transactionalId = 'one';
    const producer = await coordinator.init({ transactionalId, timeoutMs: 60_000, expected: undefined });
    const request = { transactionalId, ...producer };
    await coordinator.addPartitions(request, new Map([['ledger', new Set([0])]]));
    assert.equal(await coordinator.end(request, true), 0);
    await flush();
    assert.equal(coordinator.describe(transactionalId).transaction?.state, 'PrepareCommit');
    await coordinator.elect(0, 2);
    await flush();
    assert.equal(coordinator.describe(transactionalId).transaction?.state, 'CompleteCommit');
  });
});
