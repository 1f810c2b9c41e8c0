import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { FullReplicas } from '../../../../src/kafka/server/recovery/full-replicas.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';

it('a full leader resigns only without a pending ISR change, and does not lead again with an older ISR', async () => {
  const sim = new Simulation({ seed: 1 });
  const topicPartition = { topic: 'traces', partition: 0 };
  const space = { isFull: true, measure() {} };
  const log = { topicPartition, space, highWatermark: 0, logEndOffset: 0 };
  const leadership: { committedEpoch?: number } = {};
  let hasResigned = false;
  await sim.run(async () => {
    const replicas = new FullReplicas({
      env: sim.host('broker').env,
      brokerId: 1,
      brokerEpoch: () => 1,
      logs: { liveLogDirs: ['/kafka'], space: { of: () => space }, allLogs: () => [log] },
      metadata: {
        image: { brokers: new Map(), partition: () => ({ leader: 1, isr: [1, 2] }) },
        listen: () => () => {},
      },
      replicaEnds: { volumesOf: async () => [[{ totalBytes: 100, usableBytes: 100 }]] },
      replicaOf: () => (hasResigned ? undefined : { leadership }),
      resign() {
        hasResigned = true;
      },
      setting() {},
      askController() {},
    } as never);
    const leadAlone = (partitionEpoch: number) =>
      replicas.withheld({ ...topicPartition, leader: 1, isr: [1], partitionEpoch } as never);
    await sim.advance(1500);
    assert.equal(hasResigned, false);
    leadership.committedEpoch = 5;
    await sim.advance(1000);
    assert.equal(hasResigned, true);
    assert.deepEqual([leadAlone(4), leadAlone(6)], [ErrorCode.STALE_CONTROLLER_EPOCH, undefined]);
    replicas.close();
  });
});
