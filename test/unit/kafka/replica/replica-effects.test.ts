import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { storageError } from '../../../../src/kafka/log/common/log-error.ts';
import type { LeaderAndIsrPartition } from '../../../../src/kafka/metadata/controller-commands.ts';
import { ActivePartitions } from '../../../../src/kafka/replica/active-partitions.ts';
import { ReplicaFetcher } from '../../../../src/kafka/replica/fetcher/replica-fetcher.ts';
import { ReplicaManager, type ReplicaManagerOptions } from '../../../../src/kafka/replica/replica-manager.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ZERO_UUID } from '../../../../src/wire/kafka/schema/index.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { ioError, logBed } from '../../../support/kafka/log-bed.ts';
import { NoRoom } from '../../../support/kafka/no-room.ts';
import {
  A,
  append,
  B,
  CONSUMER,
  errorsOf,
  fetch,
  followerAt,
  ME,
  state,
  TOPIC_ID,
} from '../../../support/kafka/replica-bed.ts';
import { replicaManagerOptions, SILENT_LEADER } from '../../../support/kafka/replicas.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';
import { inTurns } from '../../../support/virtual-time.ts';

const HEADER = { controllerId: 9, controllerEpoch: 1, brokerEpoch: 1 };
const FOLLOWER = { replicaId: 2, isolation: 'log-end' } as const;
const { NONE, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR } = ErrorCode;

/** Broker 1 with the log of t-0 in /a, which it shares with broker 2. */
async function broker(options: Partial<ReplicaManagerOptions> = {}) {
  const bed = await logBed([], {}, { logDirs: ['/a', '/b'] });
  const { env, manager } = bed;
  await env.pass();
  const timersBefore = env.time.timersSet;
  const counts = { connections: 0, asked: 0, throttledBytes: 0 };
  const defaults = replicaManagerOptions(ME, manager, { askController: () => counts.asked++, ...options });
  const connect = () => {
    counts.connections += 1;
    return { ...SILENT_LEADER, close: () => counts.connections-- };
  };
  const replicas = new ReplicaManager(env, {
    ...defaults,
    fetching: { ...defaults.fetching, connect },
    alterLogDirsQuota: {
      isThrottled: () => true,
      isQuotaExceeded: () => counts.throttledBytes > 0,
      record: (bytes) => {
        counts.throttledBytes += bytes;
      },
    },
  });
  const assign = (changes: Partial<LeaderAndIsrPartition> = {}) => {
    const partitions = [state({ isNew: false, replicas: [ME, 2], isr: [ME, 2], ...changes })];
    return inTurns(env.time, replicas.applyLeaderAndIsr({ kind: 'leaderAndIsr', ...HEADER, partitions }));
  };
  const stop = (deletePartition: boolean) => {
    const partitions = [{ ...A, leaderEpoch: 5, deletePartition }];
    return inTurns(env.time, replicas.applyStopReplica({ kind: 'stopReplica', ...HEADER, partitions }));
  };
  return { ...bed, replicas, counts, assign, stop, ownTimers: () => env.time.timersSet - timersBefore };
}
type Bed = Awaited<ReturnType<typeof broker>>;
type Action = (bed: Bed) => unknown;

describe('waiting produces, consumer fetches and follower fetches are completed at once', () => {
  itEach(
    async (end: Action) => {
      const bed = await broker();
      const { replicas, env } = bed;
      await bed.assign();
      const waiting = [
        append(replicas, -1),
        fetch(replicas),
        fetch(replicas, { ...FOLLOWER, minBytes: 1e6 }),
      ];
      await env.pass();
      assert.deepEqual(replicas.waiting, { produces: 1, fetches: 2, deletes: 0 });
      await end(bed);
      await env.pass();
      assert.deepEqual(replicas.waiting, { produces: 0, fetches: 0, deletes: 0 });
      return [...new Set(waiting.flatMap(errorsOf))];
    },
    [
      [
        'when the leader changes',
        (bed) => bed.assign({ leaderEpoch: 6, leader: 2 }),
        [NOT_LEADER_OR_FOLLOWER],
      ],
      ['when the replica is stopped', (bed) => bed.stop(false), [NOT_LEADER_OR_FOLLOWER]],
      ['when the replica is deleted', (bed) => bed.stop(true), [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]],
      ['when the replica goes offline', (bed) => bed.replicas.markOffline([A]), [KAFKA_STORAGE_ERROR]],
      ['when the broker closes', (bed) => bed.replicas.close(), [ErrorCode.REQUEST_TIMED_OUT, NONE]],
    ],
  );
});

describe('a follower closes its connection to the leader', () => {
  itEach(
    async (end: Action) => {
      const bed = await broker();
      await bed.assign({ leader: 2 });
      assert.equal(bed.counts.connections, 1);
      await end(bed);
      return bed.counts.connections;
    },
    (
      [
        ['when it becomes the leader', (bed) => bed.assign({ leaderEpoch: 6 })],
        ['when there is no leader', (bed) => bed.assign({ leaderEpoch: 6, leader: -1 })],
        ['when it is stopped', (bed) => bed.stop(false)],
        ['when it is deleted', (bed) => bed.stop(true)],
        ['when it is abandoned', (bed) => bed.replicas.abandon(A)],
        ['when the broker closes', (bed) => bed.replicas.close()],
        [
          'when it goes offline',
          (bed) => {
            bed.replicas.markOffline([A]);
            return bed.assign(B);
          },
        ],
      ] satisfies [string, Action][]
    ).map(([rule, end]) => [rule, end, 0]),
  );
});

describe('the replica manager', () => {
  it('gives a topic id in the same leader epoch to the partition, its log and its fetcher', async ({
    mock,
  }) => {
    const { assign, replicas, log } = await broker();
    await assign({ leader: 2, topicId: ZERO_UUID });
    const follow = mock.method(replicas['fetchers'], 'follow').mock;
    await assign({ leader: 2 });
    const [partition] = replicas.allPartitions();
    assert.deepEqual(
      [partition?.topicId, log.topicId, follow.calls[0]?.arguments[1].topicId],
      [TOPIC_ID, TOPIC_ID, TOPIC_ID],
    );
  });

  it('asks the controller again after each failure to open a log, but not once it is closed', async () => {
    const { assign, replicas, env, counts } = await broker();
    env.disks.isOutOfDescriptors = true;
    for (const closes of [false, false, true]) {
      await assign(B);
      if (closes) replicas.close();
      await env.pass(5000);
    }
    assert.equal(counts.asked, 2);
  });

  it('leaves no timer when it is closed, and lets no later fetch wait', async () => {
    const { assign, replicas, env, log, ownTimers } = await broker();
    await assign();
    log.appendAsLeader(testBatch(), 5);
    await replicas.moves.move(A, '/b');
    fetch(replicas);
    await env.pass();
    replicas.close();
    const later = fetch(replicas);
    await env.pass();
    assert.deepEqual([errorsOf(later), ownTimers()], [[NONE], 0]);
  });

  it('releases the memory of what a fetch has read before it waits', async () => {
    const { assign, replicas, log } = await broker();
    await assign();
    log.appendAsLeader(testBatch(), 5);
    let clears = 0;
    const room = Object.assign(new NoRoom(), { take: () => true, clear: () => clears++ });
    const waiting = fetch(replicas, { ...FOLLOWER, minBytes: 1e6, room });
    assert.deepEqual([errorsOf(waiting), clears], ['waiting', 1]);
  });
});

describe('a fetch above the high watermark', () => {
  for (const isolation of ['high-watermark', 'last-stable-offset'] as const) {
    it(`waits until it can read a record, with isolation ${isolation}`, async () => {
      const { assign, replicas, env, log } = await broker();
      await assign();
      log.appendAsLeader(testBatch(), 5);
      const waiting = fetch(replicas, { isolation }, [[A, log.logEndOffset]]);
      followerAt(replicas, log.logEndOffset);
      await env.pass();
      assert.equal(errorsOf(waiting), 'waiting');
      log.appendAsLeader(testBatch(), 5);
      followerAt(replicas, log.logEndOffset);
      await env.pass();
      assert.ok(Array.isArray(waiting.value));
      assert.equal(waiting.value[0]?.bytes, testBatch().length);
    });
  }

  it('gets OFFSET_OUT_OF_RANGE once it finds the log truncated', async () => {
    const { assign, replicas, env, log } = await broker();
    await assign();
    log.appendAsLeader(testBatch(), 5);
    const kept = log.logEndOffset;
    log.appendAsLeader(testBatch(), 5);
    const waiting = fetch(replicas, {}, [[A, log.logEndOffset]]);
    log.truncateTo(kept);
    followerAt(replicas, kept);
    await env.pass();
    assert.deepEqual(errorsOf(waiting), [ErrorCode.OFFSET_OUT_OF_RANGE]);
  });
});

describe('a move pauses the log cleaner', () => {
  const damaged = () => storageError('damaged', ioError('EIO'));
  const ends: [string, Action][] = [
    [
      'it is complete',
      ({ counts }) => {
        counts.throttledBytes = 0;
      },
    ],
    ['it is canceled', ({ replicas }) => replicas.moves.cancel(A)],
    ['the replica is abandoned', ({ replicas }) => replicas.abandon(A)],
    ['the replica is deleted', ({ stop }) => stop(true)],
    ['the replica goes offline', ({ replicas }) => replicas.markOffline([A])],
    [
      'the copy cannot be truncated',
      ({ replicas, manager }) => {
        manager.getFuture(A)?.abandon();
        return replicas.moves.prepareTruncation(A, 0, () => true);
      },
    ],
    [
      'the copy fails while its truncation is prepared',
      ({ replicas, manager }) => {
        const future = manager.getFuture(A);
        assert.ok(future !== undefined);
        future.abandon();
        future.prepareTruncation = () => Promise.reject(damaged());
        return replicas.moves.prepareTruncation(A, 0, () => true);
      },
    ],
  ];
  for (const [when, end] of ends) {
    it(`until ${when}`, async ({ mock }) => {
      const bed = await broker();
      const calls = (['pauseCleaning', 'resumeCleaning'] as const).map(
        (name) => mock.method(bed.manager, name).mock,
      );
      const counted = () => calls.map((each) => each.callCount());
      await bed.assign();
      bed.log.appendAsLeader(testBatch(), 5);
      await bed.replicas.moves.move(A, '/b');
      await bed.env.pass();
      assert.deepEqual(counted(), [1, 0]);
      await end(bed);
      await bed.env.pass(1000);
      assert.deepEqual(counted(), [1, 1]);
    });
  }
});

describe('an idle partition of a fetch session', () => {
  function idle() {
    const partitions = new ActivePartitions(new Map(['a', 'b', 'c', 'd'].map((name) => [name, name])));
    const watches = new Map<string, () => void>();
    partitions.select();
    for (const name of ['a', 'b', 'c']) {
      partitions.suspend(name, (onChange) => {
        watches.set(name, onChange);
        return { cancel: () => watches.delete(name), confirm: () => true };
      });
    }
    const woken: string[] = [];
    return {
      partitions,
      watches,
      woken,
      wait: (name: string) => partitions.whenWoken(() => woken.push(name)),
    };
  }

  it('does not wake an earlier fetch, and wakes one that has not begun to wait', () => {
    const { partitions, watches, woken, wait } = idle();
    wait('earlier');
    partitions.select();
    watches.get('a')?.();
    wait('current');
    assert.deepEqual(woken, ['current']);
  });

  it('wakes a fetch once, and is read again', () => {
    const { partitions, watches, woken, wait } = idle();
    wait('first');
    for (const name of ['a', 'b']) watches.get(name)?.();
    assert.deepEqual(partitions.select(), ['d', 'a', 'b']);
    wait('second');
    assert.deepEqual(woken, ['first']);
  });

  it('stays active if it has changed since it was read', () => {
    const { partitions } = idle();
    partitions.suspend('d', () => undefined);
    assert.deepEqual(partitions.select(), ['d']);
  });

  it('is neither watched nor read once it is removed', () => {
    const { partitions, watches } = idle();
    partitions.remove('a');
    assert.deepEqual([[...watches.keys()], partitions.select()], [['b', 'c'], ['d']]);
    partitions.activateAll();
    assert.equal(watches.size, 0);
  });
});

it('a follower in controlled shutdown fetches only while it is in the ISR', async () => {
  const { replicas, assign, counts } = await broker();
  await assign({ leader: 2, isr: [2] });
  assert.equal(counts.connections, 1);
  replicas.beginControlledShutdown();
  await assign({ leader: 2, leaderEpoch: 6 });
  assert.equal(counts.connections, 1);
  await assign({ leader: 2, leaderEpoch: 7, isr: [2] });
  assert.equal(counts.connections, 0);
});

describe('the sessions of consumers and followers read an idle partition again', () => {
  itEach(
    async (change: Action) => {
      const bed = await broker({
        isrChanges: { submit: (_, done) => done({ state: state({ partitionEpoch: 1 }) }) },
      });
      const { replicas, env } = bed;
      await bed.assign();
      await env.pass();
      const woken: number[] = [];
      for (const params of [CONSUMER, { ...CONSUMER, ...FOLLOWER }]) {
        replicas.watchIdle(
          {
            params,
            request: fake({ topicPartition: A, fetchOffset: 0, currentLeaderEpoch: 5 }),
            logStartOffset: 0,
          },
          () => woken.push(params.replicaId),
        );
      }
      await change(bed);
      await env.pass();
      return woken.toSorted();
    },
    [
      ['not while nothing changes', () => undefined, []],
      ['when its settings change', ({ log }) => log.updateConfig(log.config), [-1, 2]],
      ['when it is trimmed', ({ log }) => log.maybeIncrementLogStartOffset(0, 'test'), [-1, 2]],
      ['when it moves to another log directory', ({ replicas }) => replicas.moves.move(A, '/b'), [-1, 2]],
      ['when its ISR shrinks', ({ env }) => env.pass(15_000), [-1, 2]],
    ],
  );
});

it("a change of a follower's log activates the partition in its fetcher", async ({ mock }) => {
  const { assign, log } = await broker();
  await assign({ leader: 2 });
  const activate = mock.method(ReplicaFetcher.prototype, 'activate').mock;
  log.updateConfig(log.config);
  assert.deepEqual(
    activate.calls.map((call) => call.arguments),
    [['t-0']],
  );
});

describe('a leader with a full disk', () => {
  itEach(
    async ({ mayHandOver = true, isCoordinator = false, hasFailed = false }: Record<string, boolean>) => {
      const { assign, replicas, log, env } = await broker({ mayHandOver: () => mayHandOver });
      await assign();
      log.space.hasRoom = () => false;
      if (hasFailed)
        log.appendAsLeader = () => {
          throw storageError('damaged');
        };
      if (isCoordinator) return [replicas.appendHere(A, testBatch()).error];
      const appended = append(replicas, 1);
      await env.pass();
      return errorsOf(appended);
    },
    [
      ['makes producers look for the next leader', {}, [NOT_LEADER_OR_FOLLOWER]],
      ['returns a storage error if no replica can take over', { mayHandOver: false }, [KAFKA_STORAGE_ERROR]],
      ['returns a storage error to a coordinator', { isCoordinator: true }, [KAFKA_STORAGE_ERROR]],
      ['does not hide another storage error', { hasFailed: true }, [KAFKA_STORAGE_ERROR]],
    ],
  );
});
