import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { offsetOnly } from '../../../../src/kafka/log/common/log-types.ts';
import type { ClusterImage } from '../../../../src/kafka/metadata/cluster-image.ts';
import type { LeaderAndIsrPartition } from '../../../../src/kafka/metadata/controller-commands.ts';
import type { LeaderAndIsr } from '../../../../src/kafka/metadata/model.ts';
import { FollowerState } from '../../../../src/kafka/replica/partition/follower-state.ts';
import {
  AlterPartitionQueue,
  type IsrChangeOutcome,
} from '../../../../src/kafka/replica/partition/isr-changes.ts';
import { selectReadReplica } from '../../../../src/kafka/replica/read-replica.ts';
import { ErrorCode, errorOf } from '../../../../src/wire/kafka/errors.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { logBed, recordingEnv, replicatedBatch } from '../../../support/kafka/log-bed.ts';
import { LAG_MS, PartitionBed } from '../../../support/kafka/partition-bed.ts';
import { A, state, TOPIC_ID } from '../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';
import { settle } from '../../../support/settle.ts';

/** A leader whose epoch starts at offset 2 and whose log ends at 10. */
async function leader(isr: number[], changes: Partial<LeaderAndIsrPartition> = {}) {
  const bed = new PartitionBed(await logBed([0, 0])).lead(isr, changes);
  await bed.produce(8);
  return bed;
}

describe('a follower outside the ISR', () => {
  itEach(
    async ({
      offset = 5,
      highWatermark = 5,
      brokerEpoch = 30,
      registered = 30,
      isAlive = true,
    }: {
      offset?: number;
      highWatermark?: number;
      brokerEpoch?: number;
      registered?: number;
      isAlive?: boolean;
    }) => {
      const bed = await leader([1, 2]);
      bed.fetched(2, highWatermark);
      if (isAlive) bed.live.set(3, registered);
      else bed.live.delete(3);
      return [errorOf(bed.fetched(3, offset, { brokerEpoch })).name, bed.proposed];
    },
    [
      ['does not join below the high watermark', { offset: 4 }, ['NONE', []]],
      ['joins at the high watermark', {}, ['NONE', [[1, 2, 3]]]],
      ['does not join below the start of the leader epoch', { highWatermark: 0, offset: 1 }, ['NONE', []]],
      ['joins at the start of the leader epoch', { highWatermark: 0, offset: 2 }, ['NONE', [[1, 2, 3]]]],
      ['does not join while its broker is not registered', { isAlive: false, brokerEpoch: -1 }, ['NONE', []]],
      ['does not join before the leader knows its new broker epoch', { brokerEpoch: 31 }, ['NONE', []]],
      ['is refused with a stale broker epoch', { brokerEpoch: 29 }, ['NOT_LEADER_OR_FOLLOWER', []]],
      ['joins if it sends no broker epoch', { brokerEpoch: -1 }, ['NONE', [[1, 2, 3]]]],
      ['joins if its registered broker epoch is unknown', { registered: -1 }, ['NONE', [[1, 2, 3]]]],
    ],
  );

  it('is refused with a broker epoch below that of its last fetch', async () => {
    const bed = await leader([1]);
    bed.fetched(3, 0, { brokerEpoch: 31 });
    assert.equal(bed.fetched(3, 10), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  });

  it('waits until the pending ISR change is confirmed', async () => {
    const bed = await leader([1]);
    bed.fetched(2, 10);
    bed.fetched(3, 10);
    assert.deepEqual([bed.proposed, bed.leadership.isrState.kind], [[[1, 2]], 'expanding']);
    bed.grant();
    bed.fetched(3, 10);
    const change = bed.submitted[1]?.change;
    assert.deepEqual(
      [change?.partitionEpoch, change?.isr.map(({ brokerEpoch }) => brokerEpoch)],
      [1, [10, 20, 30]],
    );
    assert.deepEqual([bed.counts.isrExpands, bed.counts.isrShrinks], [1, 0]);
  });

  itEach(
    async ({
      isPending = false,
      afterMs = 0,
      isAlive = true,
    }: {
      isPending?: boolean;
      afterMs?: number;
      isAlive?: boolean;
    }) => {
      const bed = await leader([1]);
      bed.fetched(2, 10);
      if (!isPending) bed.submitted[0]?.done({ error: ErrorCode.INELIGIBLE_REPLICA });
      if (!isAlive) bed.live.delete(2);
      bed.env.time.advance(afterMs);
      await bed.produce(1);
      return bed.log.highWatermark;
    },
    [
      ['holds the high watermark back once it is proposed', { isPending: true, afterMs: LAG_MS + 1 }, 10],
      ['holds the high watermark back while it is caught up', { afterMs: LAG_MS }, 10],
      ['does not hold it back when it lags', { afterMs: LAG_MS + 1 }, 11],
      ['does not hold it back when its broker is gone', { isAlive: false }, 11],
    ],
  );
});

describe('a follower in the ISR', () => {
  itEach(
    async ([offset, afterMs]: [number, number]) => {
      const bed = await leader([1, 2]);
      bed.fetched(2, offset);
      bed.env.time.advance(afterMs);
      bed.partition.checkIsr();
      bed.partition.checkIsr();
      return bed.proposed;
    },
    [
      ['stays for replica.lag.time.max.ms', [9, LAG_MS], []],
      ['is removed after that, with one request', [9, LAG_MS + 1], [[1]]],
      ['stays without fetching if it has the whole log', [10, 5 * LAG_MS], []],
    ],
  );

  it('is removed when it fetches below the high watermark, and counts until that is confirmed', async () => {
    const bed = await leader([1, 2]);
    for (const offset of [5, 5]) bed.fetched(2, offset);
    assert.deepEqual(bed.proposed, []);
    bed.env.time.advance(LAG_MS + 1);
    for (const offset of [4, 3]) bed.fetched(2, offset);
    assert.deepEqual(
      [bed.proposed, bed.leadership.isrState.kind, bed.log.highWatermark],
      [[[1]], 'shrinking', 5],
    );
    bed.grant();
    assert.deepEqual(
      [bed.partition.isr, bed.log.highWatermark, bed.counts.isrShrinks, bed.counts.isrExpands],
      [[1], 10, 1, 0],
    );
  });

  it('limits the high watermark, also before its first fetch', async () => {
    const bed = await leader([1, 2, 3]);
    bed.fetched(2, 6);
    assert.equal(bed.leadership.committableEnd(), undefined);
    bed.fetched(3, 0);
    assert.equal(bed.leadership.committableEnd()?.messageOffset, 0);
    bed.fetched(3, 8);
    assert.equal(bed.log.highWatermark, 6);
  });

  it('keeps its position when the leader is reelected, unless it is no replica any more', async () => {
    const bed = await leader([1, 2, 3]);
    bed.fetched(2, 6);
    bed.lead([1, 2], { leaderEpoch: 6, replicas: [1, 2] });
    assert.deepEqual([bed.log.highWatermark, [...bed.leadership.followerStates.keys()]], [6, [2]]);
    bed.notified.length = 0;
    assert.deepEqual([bed.fetched(3, 10), bed.notified], [ErrorCode.UNKNOWN_LEADER_EPOCH, []]);
  });
});

describe('the time at which a follower was last caught up', () => {
  // The fetches come at 10 and 20 ms, when the leader's log ends at 10 and 20.
  itEach(
    ({ offsets, isNewLeader = true }: { offsets: number[]; isNewLeader?: boolean }) => {
      const follower = new FollowerState();
      follower.reset({ nowMs: 5, leaderEndOffset: 15, isNewLeader, inSync: true });
      for (const [index, offset] of offsets.entries()) {
        const atMs = 10 * (index + 1);
        follower.record({
          logEnd: offsetOnly(offset),
          logStartOffset: 0,
          atMs,
          leaderEndOffset: atMs,
          brokerEpoch: 1,
        });
      }
      return follower.lastCaughtUpMs;
    },
    [
      ['is that of a fetch from the log end', { offsets: [0, 20] }, 20],
      ['is that of the previous fetch, if it has what the leader had then', { offsets: [0, 10] }, 10],
      ['stays if it has less', { offsets: [0, 9] }, 5],
      ['stays if it lacks records from before a reelection', { offsets: [0, 10], isNewLeader: false }, 5],
    ],
  );
});

describe('the response to an ISR change', () => {
  const granted = (changes: Partial<LeaderAndIsr>) => ({
    state: state({ isr: [1, 2], partitionEpoch: 4, ...changes }),
  });
  const pending = { kind: 'expanding', isr: [1], requests: 1, counted: 0 };
  const applied = { kind: 'committed', isr: [1, 2], requests: 1, counted: 1 };
  const canceled = { ...pending, kind: 'committed' };
  itEach(
    async (outcome: IsrChangeOutcome) => {
      const bed = await leader([1], { partitionEpoch: 3 });
      bed.fetched(2, 10);
      bed.submitted[0]?.done(outcome);
      return {
        kind: bed.leadership.isrState.kind,
        isr: bed.partition.isr,
        requests: bed.submitted.length,
        counted: bed.counts.isrExpands + bed.counts.isrShrinks,
      };
    },
    [
      ['is applied with a newer partition epoch', granted({}), applied],
      ['is applied with the same partition epoch', granted({ partitionEpoch: 3 }), applied],
      ['is not counted if the ISR is unchanged', granted({ isr: [1] }), canceled],
      ['is ignored with an older partition epoch', granted({ partitionEpoch: 2 }), pending],
      ['is ignored with another leader epoch', granted({ leaderEpoch: 6 }), pending],
      ['restores the ISR if the change was not applied', { error: ErrorCode.INELIGIBLE_REPLICA }, canceled],
      [
        'leaves the change pending if the leader is fenced',
        { error: ErrorCode.FENCED_LEADER_EPOCH },
        pending,
      ],
      [
        'causes a retry after any other error',
        { error: ErrorCode.UNKNOWN_SERVER_ERROR },
        { ...pending, requests: 2 },
      ],
    ],
  );

  it('is ignored after the broker has closed', async () => {
    const env = recordingEnv();
    const queue = new AlterPartitionQueue(
      env,
      { brokerId: 1, brokerEpoch: () => 1 },
      {
        alterPartition: async () => ({
          errorCode: ErrorCode.NONE,
          partitions: [{ ...A, topicId: TOPIC_ID, errorCode: ErrorCode.NONE, state: state() }],
        }),
      },
    );
    const outcomes: IsrChangeOutcome[] = [];
    queue.submit(fake(A), (outcome) => outcomes.push(outcome));
    env.time.advance(0);
    queue.close();
    await settle();
    assert.deepEqual([outcomes, env.time.timersSet], [[], 0]);
  });

  it('is ignored after a newer command of the controller', async () => {
    const bed = await leader([1]);
    bed.fetched(2, 10);
    bed.lead([1, 3], { leaderEpoch: 6 });
    bed.submitted[0]?.done({ error: ErrorCode.INELIGIBLE_REPLICA });
    assert.deepEqual(bed.partition.isr, [1, 3]);
  });
});

describe('a leader with min.insync.replicas=2', () => {
  itEach(
    async (changes: Partial<LeaderAndIsrPartition>) => {
      const bed = await leader([1], changes);
      bed.minIsr = 2;
      return (['isUnderMinIsr', 'isAtMinIsr', 'isUnderReplicated', 'isReassigning'] as const).filter(
        (flag) => bed.leadership[flag],
      );
    },
    [
      ['is under the minimum alone', {}, ['isUnderMinIsr', 'isUnderReplicated']],
      ['is at the minimum with one follower', { isr: [1, 2] }, ['isAtMinIsr', 'isUnderReplicated']],
      ['is healthy with all followers', { isr: [1, 2, 3] }, []],
      [
        'does not miss a replica that is being added',
        { isr: [1, 2], addingReplicas: [3] },
        ['isAtMinIsr', 'isReassigning'],
      ],
      ['needs no more replicas than are assigned', { replicas: [1] }, ['isAtMinIsr']],
      [
        'needs one replica while a single replica moves',
        { replicas: [2, 1], addingReplicas: [2], removingReplicas: [1] },
        ['isAtMinIsr', 'isReassigning'],
      ],
      [
        'needs one replica while a single replica gets two more',
        { addingReplicas: [2, 3] },
        ['isAtMinIsr', 'isReassigning'],
      ],
      [
        'needs two replicas until a move from two to one ends',
        { addingReplicas: [3], removingReplicas: [1, 2] },
        ['isUnderMinIsr', 'isUnderReplicated', 'isReassigning'],
      ],
    ],
  );

  it('neither accepts nor acknowledges acks=-1 alone, and commits nothing', async () => {
    const bed = await leader([1]);
    assert.deepEqual(bed.partition.checkEnoughReplicas(10), { done: true, error: ErrorCode.NONE });
    bed.minIsr = 2;
    assert.deepEqual(bed.partition.append(testBatch(), -1, 'client'), {
      error: ErrorCode.NOT_ENOUGH_REPLICAS,
    });
    assert.deepEqual(bed.partition.checkEnoughReplicas(10), {
      done: true,
      error: ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
    });
    await bed.produce(1);
    assert.deepEqual([bed.log.logEndOffset, bed.partition.checkEnoughReplicas(11).done], [11, false]);
  });
});

describe('a leader', () => {
  it('does not know the end offset until the high watermark reaches its epoch', async () => {
    const bed = await leader([1, 2]);
    bed.fetched(2, 1);
    assert.equal(bed.partition.isEndUnknown, true);
    bed.fetched(2, 2);
    assert.equal(bed.partition.isEndUnknown, false);
    assert.equal(bed.follow().partition.isEndUnknown, false);
  });

  it('takes the low watermark from the live replicas', async () => {
    const bed = await leader([1]);
    bed.fetched(2, 9, { logStartOffset: 2 });
    bed.fetched(3, 9, { logStartOffset: 3 });
    assert.deepEqual(bed.partition.deleteRecords(0), { requestedOffset: 0, lowWatermark: 0 });
    assert.deepEqual(bed.partition.deleteRecords(-1), { requestedOffset: 10, lowWatermark: 2 });
    assert.deepEqual(bed.partition.deleteRecords(-2), { error: ErrorCode.OFFSET_OUT_OF_RANGE });
    bed.live.delete(2);
    assert.equal(bed.partition.lowWatermark(), 3);
  });

  it('notifies its listener only of watermarks that a fetch has moved', async () => {
    const bed = await leader([1, 2]);
    bed.fetched(2, 5);
    bed.fetched(2, 5);
    bed.partition.checkIsr();
    assert.deepEqual(bed.notified, ['high watermark', 'low watermark']);
  });

  it('keeps an epoch without records when its log moves to another directory', async () => {
    const { partition } = new PartitionBed(await logBed([0, 0])).lead([1]);
    const copy = await logBed([0, 0]);
    partition.moveTo(copy.log);
    assert.deepEqual(copy.log.leaderEpochs.at(-1), { epoch: 5, startOffset: 2 });
  });

  it('never truncates its log or appends fetched records', async () => {
    const { partition, log } = await leader([1]);
    partition.truncateTo(0);
    partition.startAt(50);
    assert.throws(() => partition.appendFetched(replicatedBatch(10), log, 5), /only a follower/);
    assert.equal(log.logEndOffset, 10);
  });
});

describe('the preferred read replica for offset 5', () => {
  type Follower = { id: number; end?: number; logStart?: number; caughtUpMs?: number };
  type Case = {
    followers?: Follower[];
    isr?: number[];
    inRack?: number[];
    rack?: string;
    listenerName?: string;
    leads?: boolean;
  };
  itEach(
    ({
      followers = [{ id: 2 }],
      isr = [2, 3],
      inRack = [2, 3],
      rack = 'a',
      listenerName = 'L',
      leads = true,
    }: Case) => {
      const image = fake<ClusterImage>({
        broker: (id: number) => ({
          rack: inRack.includes(id) ? rack : 'b',
          endpoints: [{ listenerName: 'L' }],
        }),
      });
      const followerStates = new Map(
        followers.map(({ id, end = 5, logStart = 5, caughtUpMs = 0 }) => [
          id,
          { logEnd: offsetOnly(end), logStartOffset: logStart, lastCaughtUpMs: caughtUpMs },
        ]),
      );
      const leadership = leads ? { followerStates, isr: new Set(isr) } : undefined;
      return selectReadReplica(image, fake({ leaderId: 1, leadership }), { rack, listenerName }, 5);
    },
    [
      ["is a follower in the client's rack", {}, 2],
      ['is the leader if that is in the rack too', { inRack: [1, 2] }, -1],
      ['is the leader for a client without a rack', { rack: '' }, -1],
      ['is not chosen by a follower', { leads: false }, -1],
      ['is not in another rack', { inRack: [] }, -1],
      ['is not outside the ISR', { isr: [] }, -1],
      ["has the client's listener", { listenerName: 'other' }, -1],
      ['has reached the offset', { followers: [{ id: 2, end: 4 }] }, -1],
      ['has not deleted the offset', { followers: [{ id: 2, end: 7, logStart: 6 }] }, -1],
      [
        'has the longest log',
        {
          followers: [
            { id: 2, end: 6 },
            { id: 3, caughtUpMs: 9 },
          ],
        },
        2,
      ],
      ['was caught up last, among equal logs', { followers: [{ id: 3 }, { id: 2, caughtUpMs: 9 }] }, 2],
      ['has the highest id, among equals', { followers: [{ id: 2 }, { id: 3 }] }, 3],
      ['does not depend on the order of the replicas', { followers: [{ id: 3 }, { id: 2 }] }, 3],
    ],
  );
});
