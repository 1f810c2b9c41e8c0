import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { LeaderAndIsrPartition } from '../../../../src/kafka/metadata/controller-commands.ts';
import {
  ResponseMemoryPool,
  ResponseReservation,
} from '../../../../src/kafka/network/response-memory-pool.ts';
import type {
  FetchingClient,
  FetchParams,
  PartitionFetch,
  PartitionFetched,
} from '../../../../src/kafka/replica/fetch.ts';
import { ReplicaManager } from '../../../../src/kafka/replica/replica-manager.ts';
import { ErrorCode, errorOf } from '../../../../src/wire/kafka/errors.ts';
import { type TestBatch, testBatch } from '../../../support/kafka/log-batches.ts';
import { BATCH_BYTES, type LogBed, logBed } from '../../../support/kafka/log-bed.ts';
import { A, B, CONSUMER, ME, Outcome, state, TOPIC_ID } from '../../../support/kafka/replica-bed.ts';
import { replicaManagerOptions } from '../../../support/kafka/replicas.ts';
import { itEach } from '../../../support/kafka/rule-tables.ts';
import { inTurns, VirtualTime } from '../../../support/virtual-time.ts';

interface Case {
  params?: Partial<FetchParams>;
  request?: Partial<PartitionFetch>;
  /** Whether the leader's throttle applies to the partition, and whether its quota is exceeded. */
  throttle?: { applies: boolean; isExceeded: boolean };
  meanwhile?: (bed: Bed) => unknown;
}
type Bed = LogBed & {
  replicas: ReplicaManager;
  assign: (changes: Partial<LeaderAndIsrPartition>) => Promise<unknown>;
};

const REQUEST: PartitionFetch = {
  topicPartition: A,
  topicId: TOPIC_ID,
  fetchOffset: 1,
  maxBytes: 1e6,
  currentLeaderEpoch: 5,
  lastFetchedEpoch: -1,
  logStartOffset: 0,
};
const FOLLOWER = { replicaId: 0, isolation: 'log-end' } as const;
const CLIENT = { rack: 'a', listenerName: 'L' };

/** A leader in epoch 5 whose log has the epochs 0, 0, 3 and starts at offset 1. Broker 0 is out of sync. */
async function leader({ applies, isExceeded } = { applies: false, isExceeded: false }, hotTailBytes = 1e6) {
  const bed = await logBed([0, 0, 3], {}, { hotTailBytes });
  const counted: number[] = [];
  const leaderQuota = {
    isThrottled: () => applies,
    isQuotaExceeded: () => isExceeded,
    record: (bytes: number) => counted.push(bytes / BATCH_BYTES),
  };
  const replicas = new ReplicaManager(bed.env, replicaManagerOptions(ME, bed.manager, { leaderQuota }));
  const assign = (changes: Partial<LeaderAndIsrPartition>) =>
    inTurns(
      bed.env.time,
      replicas.applyLeaderAndIsr({
        kind: 'leaderAndIsr',
        controllerId: 9,
        controllerEpoch: 1,
        brokerEpoch: 1,
        partitions: [state({ replicas: [0, 1], ...changes })],
      }),
    );
  await assign({});
  bed.log.maybeIncrementLogStartOffset(1, 'test');
  return { ...bed, replicas, assign, counted };
}

/** The number of batches, or why there are none. */
function summary({ error, divergingEpoch, bytes, chunks }: PartitionFetched): string | number {
  assert.equal(Buffer.concat(chunks).length, bytes);
  if (error !== ErrorCode.NONE) return errorOf(error).name;
  return divergingEpoch
    ? `epoch ${divergingEpoch.epoch} ends at ${divergingEpoch.endOffset}`
    : bytes / BATCH_BYTES;
}

async function fetched({ params, request, throttle, meanwhile }: Case) {
  const bed = await leader(throttle);
  const outcome = new Outcome(bed.replicas.fetch({ ...CONSUMER, ...params }, [{ ...REQUEST, ...request }]));
  if (meanwhile !== undefined) assert.equal(outcome.value, 'waiting');
  await meanwhile?.(bed);
  await bed.env.pass();
  const result = outcome.value === 'waiting' ? 'waiting' : outcome.value.map(summary)[0];
  return throttle === undefined ? result : { result, counted: bed.counted };
}

describe('a fetch', () => {
  itEach(fetched, [
    ['returns exactly min.bytes without waiting', { params: { minBytes: 2 * BATCH_BYTES } }, 2],
    ['waits for more', { params: { minBytes: 2 * BATCH_BYTES + 1 } }, 'waiting'],
    ['gets a whole first batch despite its limit', { request: { maxBytes: 1 } }, 1],
    [
      'gets no batch above its limit in old versions',
      { params: { hardMaxBytes: true }, request: { maxBytes: 1 } },
      0,
    ],
    [
      'reads no more than half of the free memory if it may have to convert',
      {
        params: {
          mayConvert: true,
          room: new ResponseReservation(new ResponseMemoryPool(3 * BATCH_BYTES), false, new VirtualTime()),
        },
      },
      1,
    ],
    ['is refused with another topic id', { request: { topicId: 'other' } }, 'INCONSISTENT_TOPIC_ID'],
    [
      'is refused with an earlier leader epoch',
      { request: { currentLeaderEpoch: 4 } },
      'FENCED_LEADER_EPOCH',
    ],
    ['is refused from a broker that is no replica', { params: { replicaId: 7 } }, 'UNKNOWN_LEADER_EPOCH'],
    [
      'is refused from such a broker without a leader epoch',
      { params: { replicaId: 7 }, request: { currentLeaderEpoch: -1 } },
      'NOT_LEADER_OR_FOLLOWER',
    ],
    ['does not diverge at the log start', { request: { lastFetchedEpoch: 0 } }, 2],
    ['does not diverge at the end of its epoch', { request: { lastFetchedEpoch: 0, fetchOffset: 2 } }, 1],
    [
      'diverges beyond the end of its epoch',
      { request: { lastFetchedEpoch: 0, fetchOffset: 3 } },
      'epoch 0 ends at 2',
    ],
    ['diverges in an epoch that the leader lacks', { request: { lastFetchedEpoch: 2 } }, 'epoch 0 ends at 2'],
    [
      "is out of range in an epoch after the leader's",
      { request: { lastFetchedEpoch: 6 } },
      'OFFSET_OUT_OF_RANGE',
    ],
    [
      'is out of range below the log start, even if it diverges',
      { request: { lastFetchedEpoch: 2, fetchOffset: 0 } },
      'OFFSET_OUT_OF_RANGE',
    ],
    [
      'of a lagging follower waits above the quota',
      { params: FOLLOWER, throttle: { applies: true, isExceeded: true } },
      { result: 'waiting', counted: [] },
    ],
    [
      'of such a follower ends without records',
      { params: { ...FOLLOWER, maxWaitMs: 0 }, throttle: { applies: true, isExceeded: true } },
      { result: 0, counted: [] },
    ],
    [
      'of a follower counts against the quota',
      { params: FOLLOWER, throttle: { applies: true, isExceeded: false } },
      { result: 2, counted: [2] },
    ],
    [
      'of another partition is not throttled',
      { params: FOLLOWER, throttle: { applies: false, isExceeded: true } },
      { result: 2, counted: [] },
    ],
    [
      'of a consumer is not throttled',
      { throttle: { applies: true, isExceeded: true } },
      { result: 2, counted: [] },
    ],
  ]);

  it('completes in the same turn without partitions, without a wait, or on a closed broker', async () => {
    const { replicas } = await leader();
    const atEnd = [{ ...REQUEST, fetchOffset: 3 }];
    assert.deepEqual(replicas.fetch(CONSUMER, []), []);
    assert.ok(Array.isArray(replicas.fetch({ ...CONSUMER, maxWaitMs: 0 }, atEnd)));
    replicas.close();
    assert.ok(Array.isArray(replicas.fetch(CONSUMER, atEnd)));
  });

  it("reports a follower's position only at its first read", async () => {
    const { replicas } = await leader();
    await replicas.fetch({ ...CONSUMER, ...FOLLOWER }, [{ ...REQUEST, fetchOffset: 2 }]);
    await replicas.fetch({ ...CONSUMER, ...FOLLOWER, isRepeated: true }, [REQUEST]);
    const [partition] = replicas.allPartitions();
    assert.equal(partition?.leadership?.followerStates.get(0)?.logEnd.messageOffset, 2);
  });

  it('does not pass the loss of the first segments on to a follower', async (test) => {
    const { replicas, log } = await leader();
    test.mock.getter(log, 'replicatedStartOffset', () => 0);
    const results = [
      await replicas.fetch({ ...CONSUMER, ...FOLLOWER }, [REQUEST]),
      await replicas.fetch(CONSUMER, [REQUEST]),
    ];
    assert.deepEqual(
      results.flat().map(({ logStartOffset }) => logStartOffset),
      [0, 1],
    );
  });

  it('does not hide an exception that is no log error', async (test) => {
    const { replicas, log } = await leader();
    test.mock.method(log, 'readSoon', () => Promise.reject(new Error('bug')));
    await assert.rejects(async () => replicas.fetch(CONSUMER, [REQUEST]), /bug/);
  });

  it('is redirected at once by a leader, but not by a follower', async (test) => {
    const { replicas, assign } = await leader();
    test.mock.method(replicas, 'preferredReplica', () => 0);
    const preferred = (client?: FetchingClient) => {
      const results = replicas.fetch({ ...CONSUMER, client }, [{ ...REQUEST, currentLeaderEpoch: -1 }]);
      assert.ok(Array.isArray(results));
      return results.flatMap((result) => [result.preferredReadReplica, summary(result)]);
    };
    assert.deepEqual(
      [preferred(CLIENT), preferred()],
      [
        [0, 0],
        [-1, 2],
      ],
    );
    await assign({ leaderEpoch: 6, leader: 0 });
    assert.deepEqual(
      [preferred(CLIENT), preferred()],
      [
        [-1, 2],
        [-1, 'NOT_LEADER_OR_FOLLOWER'],
      ],
    );
  });

  it('is refused if the leader stops during the read from disk', async (test) => {
    const { replicas, log } = await leader(undefined, 0);
    test.mock.method(log, 'readSoon', log.readAsync);
    const results = replicas.fetch(CONSUMER, [REQUEST]);
    replicas.abandon(A);
    assert.deepEqual((await results).map(summary), ['NOT_LEADER_OR_FOLLOWER']);
  });

  it('can leave a partition out only if the fetcher has all records and they are committed', async () => {
    const { replicas, log } = await leader();
    const isIdle = (changes: Partial<PartitionFetch>) =>
      replicas.watchIdle(
        {
          params: CONSUMER,
          request: { ...REQUEST, fetchOffset: 3, ...changes },
          logStartOffset: log.logStartOffset,
        },
        () => undefined,
      ) !== undefined;
    assert.deepEqual([{}, { topicPartition: B }, { currentLeaderEpoch: 4 }].map(isIdle), [
      true,
      false,
      false,
    ]);
    log.appendAsLeader(testBatch(), 5);
    assert.deepEqual([{}, { fetchOffset: 4 }].map(isIdle), [false, false]);
  });
});

describe('a fetch that waits at the log end', () => {
  const produce =
    (options: TestBatch = {}) =>
    ({ replicas }: Bed) =>
      replicas.append({ acks: 1, timeoutMs: 0 }, [{ topicPartition: A, records: testBatch(options) }]);
  const openTransaction = produce({ producerId: 1n, baseSequence: 0, transactional: true });
  itEach(
    (input: Case) => fetched({ ...input, request: { fetchOffset: 3, ...input.request } }),
    [
      ['ends with exactly min.bytes', { params: { minBytes: BATCH_BYTES }, meanwhile: produce() }, 1],
      ['goes on with less', { params: { minBytes: BATCH_BYTES + 1 }, meanwhile: produce() }, 'waiting'],
      [
        'ends with less in a new segment',
        { params: { minBytes: 1e5 }, meanwhile: produce({ timestamp: 1e12 }) },
        1,
      ],
      ['ends for an open transaction', { meanwhile: openTransaction }, 1],
      [
        'goes on for an open transaction with read_committed',
        { params: { isolation: 'last-stable-offset' }, meanwhile: openTransaction },
        'waiting',
      ],
      [
        'ends with the leader epoch',
        { meanwhile: ({ assign }) => assign({ leaderEpoch: 6 }) },
        'FENCED_LEADER_EPOCH',
      ],
      [
        'ends when the replica is removed',
        { meanwhile: ({ replicas }) => replicas.abandon(A) },
        'UNKNOWN_TOPIC_OR_PARTITION',
      ],
      [
        'ends when the log is truncated',
        {
          request: { currentLeaderEpoch: -1 },
          meanwhile: ({ log, assign }) => {
            log.truncateTo(2);
            return assign({ leaderEpoch: 6 });
          },
        },
        'OFFSET_OUT_OF_RANGE',
      ],
      [
        'ends when its last record is replaced',
        {
          request: { currentLeaderEpoch: -1, lastFetchedEpoch: 3 },
          meanwhile: ({ log, assign }) => {
            log.truncateTo(2);
            log.appendAsLeader(testBatch(), 5);
            return assign({ leaderEpoch: 6 });
          },
        },
        'epoch 0 ends at 2',
      ],
      [
        'ends when the log is closed',
        {
          request: { currentLeaderEpoch: -1 },
          params: FOLLOWER,
          meanwhile: (bed) => {
            void produce()(bed);
            bed.log.abandon();
          },
        },
        'KAFKA_STORAGE_ERROR',
      ],
    ],
  );
});

for (const source of ['memory', 'disk']) {
  describe(`a fetch of several partitions from ${source}`, () => {
    const small = { maxBytes: 1 };
    const one = { maxBytes: BATCH_BYTES };
    itEach(
      async ([maxBytes, ...requests]: [number, ...Partial<PartitionFetch>[]]) => {
        const { replicas, log } = await leader();
        if (source === 'disk') log.readSoon = log.readAsync;
        return (
          await replicas.fetch(
            { ...CONSUMER, maxBytes, maxWaitMs: 0 },
            requests.map((request) => ({ ...REQUEST, ...request })),
          )
        ).map(summary);
      },
      [
        ['shares the limit of the response', [2 * BATCH_BYTES, one, one, one], [1, 1, 0]],
        ['exceeds a limit only for the first batch', [1e6, small, small, small], [1, 0, 0]],
        ['does so for the first partition with records', [1e6, { ...small, fetchOffset: 3 }, small], [0, 1]],
        [
          'does not do so again after an empty partition',
          [BATCH_BYTES, one, { fetchOffset: 3 }, one],
          [1, 0, 0],
        ],
        ['counts that batch against the response', [BATCH_BYTES + 1, small, one], [1, 0]],
      ],
    );
  });
}
