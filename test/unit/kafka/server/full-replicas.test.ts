import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { FullReplicas } from '../../../../src/kafka/server/recovery/full-replicas.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { recordingEnv } from '../../../support/kafka/log-bed.ts';
import { A } from '../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';

it('a full leader resigns only without a pending ISR change, and does not lead again with an older ISR', async () => {
  const sim = new Simulation({ seed: 1 });
  const topicPartition = { topic: 'traces', partition: 0 };
  const space = { isFull: true, measure() {} };
  const log = { topicPartition, space, highWatermark: 0, logEndOffset: 0 };
  const leadership: { committedEpoch?: number } = {};
  let hasResigned = false;
  let timesAsked = 0;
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
      askController: () => timesAsked++,
    } as never);
    const leadAlone = (partitionEpoch: number) =>
      replicas.withheld({ ...topicPartition, leader: 1, isr: [1], partitionEpoch } as never);
    await sim.advance(1500);
    assert.equal(hasResigned, false);
    leadership.committedEpoch = 5;
    await sim.advance(1000);
    assert.deepEqual([hasResigned, timesAsked], [true, 1]);
    assert.deepEqual([leadAlone(4), leadAlone(6)], [ErrorCode.STALE_CONTROLLER_EPOCH, undefined]);
    replicas.close();
  });
});

describe('a full leader', () => {
  const FULL = { totalBytes: 100, usableBytes: 1 };
  itEach(
    async ({ isr = [1, 2, 3], volumes }: { isr?: number[]; volumes?: object[] }) => {
      const env = recordingEnv();
      const space = { isFull: true, measure() {} };
      const replicas = new FullReplicas(
        fake({
          env,
          brokerId: 1,
          brokerEpoch: () => 1,
          logs: {
            liveLogDirs: ['/a'],
            space: { of: () => space },
            allLogs: () => [{ topicPartition: A, space }],
          },
          metadata: {
            image: { brokers: new Map(), partition: () => ({ leader: 1, isr }) },
            listen: () => () => {},
          },
          replicaEnds: { volumesOf: async () => [volumes] },
          replicaOf: () => ({ leadership: { isr: new Set(isr) } }),
          setting: () => 10,
        }),
      );
      await env.pass();
      replicas.close();
      assert.deepEqual(env.logged.error, []);
      return replicas.mayHandOver(A);
    },
    [
      ['cannot hand over if it is alone in the ISR', { isr: [1] }, false],
      ['cannot hand over if all followers are full', { volumes: [FULL, FULL] }, false],
      ['may hand over if a follower has not responded', { volumes: [FULL] }, true],
      ["may hand over if a follower's space is unknown", { volumes: [FULL, { totalBytes: -1 }] }, true],
    ],
  );
});
