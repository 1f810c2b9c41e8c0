import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterImage } from '../../../../src/kafka/metadata/cluster-image.ts';
import { ReplicaManager } from '../../../../src/kafka/replica/replica-manager.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { logBed } from '../../../support/kafka/log-bed.ts';
import { append, errorsOf, followerAt, ME, state } from '../../../support/kafka/replica-bed.ts';
import { replicaManagerOptions } from '../../../support/kafka/replicas.ts';
import { fake } from '../../../support/kafka/rule-tables.ts';
import { inTurns } from '../../../support/virtual-time.ts';

const HEADER = { kind: 'leaderAndIsr', controllerId: 9, controllerEpoch: 1, brokerEpoch: 1 } as const;

function imageOf(ids: number[]): ClusterImage {
  const brokers = new Map(ids.map((id) => [id, { id, epoch: 1, endpoints: [] }]));
  return fake({ brokers, broker: (id: number) => brokers.get(id), partition: () => undefined });
}

/** A leader with one record and an exceeded throttle. Its controller refuses ISR changes. */
async function leader(isr = [ME]) {
  const { env, manager } = await logBed([1]);
  const listeners: ((image: ClusterImage, before: ClusterImage) => void)[] = [];
  const metadata = { image: imageOf([ME, 2, 3]), listen: listeners.push.bind(listeners) };
  const replicas = new ReplicaManager(
    env,
    replicaManagerOptions(ME, manager, {
      metadata: fake(metadata),
      leaderQuota: { isThrottled: () => true, isQuotaExceeded: () => true, record: () => undefined },
      isrChanges: { submit: (_, done) => done({ error: ErrorCode.INELIGIBLE_REPLICA }) },
    }),
  );
  const partitions = [state({ isNew: false, replicas: [ME, 2], isr })];
  await inTurns(env.time, replicas.applyLeaderAndIsr({ ...HEADER, partitions }));
  const [partition = assert.fail()] = replicas.allPartitions();
  const setBrokers = (ids: number[]) => {
    const before = metadata.image;
    metadata.image = imageOf(ids);
    for (const listener of listeners) listener(metadata.image, before);
    return env.pass();
  };
  return { env, replicas, setBrokers, isThrottled: (id: number) => replicas.isThrottled(partition, id) };
}

describe('when the broker of a caught-up follower leaves, the high watermark', () => {
  for (const [rule, isr, expected] of [
    ['advances if the follower is outside the ISR', [ME], [ErrorCode.NONE]],
    ['still waits if the follower is in the ISR', [ME, 2], 'waiting'],
  ] as const) {
    it(rule, async () => {
      const { env, replicas, setBrokers } = await leader([...isr]);
      followerAt(replicas, 1);
      const write = append(replicas, -1);
      await env.pass();
      await setBrokers([ME, 2]);
      assert.equal(errorsOf(write), 'waiting');
      await setBrokers([ME, 4]);
      assert.deepEqual(errorsOf(write), expected);
    });
  }
});

describe('the leader throttle', () => {
  it('exempts a follower outside the ISR only while it counts as caught up', async () => {
    const { env, replicas, isThrottled } = await leader();
    assert.equal(isThrottled(2), true);
    followerAt(replicas, 1);
    append(replicas, 1);
    await env.pass(10_000);
    assert.equal(isThrottled(2), false);
    await env.pass(1);
    assert.equal(isThrottled(2), true);
  });

  it('exempts an ISR member, but not a broker without a replica', async () => {
    const { isThrottled } = await leader([ME, 2]);
    assert.deepEqual([2, 3].map(isThrottled), [false, true]);
  });
});
