import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type FetchContext,
  FetchSessions,
  NO_SESSION,
  type SessionPartition,
  type SessionPartitionResponse,
  type SessionRequest,
} from '../../../../src/kafka/replica/fetch-session.ts';
import { Purgatory } from '../../../../src/kafka/replica/purgatory.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { logEnv } from '../../../support/kafka/log-env.ts';
import { TOPIC_ID } from '../../../support/kafka/replica-bed.ts';
import { fake, itEach } from '../../../support/kafka/rule-tables.ts';
import { VirtualTime } from '../../../support/virtual-time.ts';

const EVICTION_MS = 1000;
const wanted = (partition: number, fetchOffset = 5) =>
  fake<SessionPartition>({ topic: 't', topicId: TOPIC_ID, partition, fetchOffset });
const UNCHANGED: SessionPartitionResponse = {
  error: ErrorCode.NONE,
  highWatermark: 5,
  logStartOffset: 0,
  bytes: 0,
  divergingEpoch: undefined,
  preferredReadReplica: -1,
};
const numbers = (context: FetchContext | undefined) => context?.partitions.map(({ partition }) => partition);

function sessionCache(slots = 2) {
  const env = logEnv();
  const cache = new FetchSessions({ ...env, slots, evictionMs: EVICTION_MS });
  /** Opens a session that has all records of its partitions. */
  function open(
    count: number,
    options: Partial<SessionRequest> = {},
    firstResponse: Partial<SessionPartitionResponse> = {},
  ) {
    let [sessionId, sessionEpoch] = [NO_SESSION, 0];
    const watches = new Map<number | undefined, () => void>();
    const confirmed: (number | undefined)[] = [];
    const changed = new Set<number | undefined>();
    const request = (changes: Partial<SessionRequest> = {}) =>
      cache.begin({
        sessionId,
        sessionEpoch: sessionEpoch++,
        byTopicId: false,
        privileged: false,
        skipsIdle: true,
        conditions: fake({ aclRevision: 1 }),
        partitions: [],
        forgotten: [],
        ...options,
        ...changes,
      });
    const begin = (changes: Partial<SessionRequest> = {}) => {
      const context = request(changes);
      assert.ok('finish' in context);
      return context;
    };
    /** Responds with `first` for the first partition. */
    const finish = (context: FetchContext, first: Partial<SessionPartitionResponse> = {}, isTrial = false) =>
      context.finish(
        context.partitions.map((_, index) => ({ ...UNCHANGED, ...(index === 0 ? first : {}) })),
        isTrial,
        (index) => (onChange) => {
          const partition = context.partitions[index]?.partition;
          assert.ok(!watches.has(partition));
          watches.set(partition, onChange);
          return {
            cancel: () => watches.delete(partition),
            confirm() {
              confirmed.push(partition);
              return !changed.has(partition);
            },
          };
        },
      );
    sessionId = finish(
      begin({ partitions: Array.from({ length: count }, (_, index) => wanted(index)) }),
      firstResponse,
    ).sessionId;
    return { time: env.time, cache, request, begin, finish, watches, confirmed, changed };
  }
  return { time: env.time, open };
}

describe('an incremental response', () => {
  const failed = { error: ErrorCode.NOT_LEADER_OR_FOLLOWER };
  itEach(
    ([first, ...later]: Partial<SessionPartitionResponse>[]) => {
      const { begin, finish } = sessionCache().open(1, {}, first);
      return later.map((response) => {
        const context = begin();
        const isInTrial = finish(context, response, true).included(0);
        assert.equal(finish(context, response).included(0), isInTrial);
        return isInTrial;
      });
    },
    [
      ['has a new high watermark once', [{}, { highWatermark: 6 }, { highWatermark: 6 }], [true, false]],
      ['has a new log start once', [{}, { logStartOffset: 1 }, { logStartOffset: 1 }], [true, false]],
      [
        'has records, divergence and a preferred replica',
        [{}, { bytes: 1 }, { divergingEpoch: {} }, { preferredReadReplica: 0 }],
        [true, true, true],
      ],
      ['has an error, and the recovery from it', [{}, failed, {}, {}], [true, true, false]],
      ['has the recovery from an error of the full response', [failed, {}], [true]],
    ],
  );
});

describe('a fetch session', () => {
  it('identifies partitions either by topic name or by topic id', () => {
    for (const byTopicId of [true, false]) {
      const { begin, request } = sessionCache().open(1, { byTopicId });
      assert.equal(
        begin({ partitions: [{ ...wanted(0), topicId: 'other' }] }).partitions.length,
        byTopicId ? 2 : 1,
      );
      assert.deepEqual(request({ byTopicId: !byTopicId }), { error: ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR });
    }
  });

  itEach(
    ({ isTrial = false, ...request }: Partial<SessionRequest> & { isTrial?: boolean }) => {
      const { begin, finish, cache } = sessionCache().open(1);
      finish(begin(request), {}, isTrial);
      return cache.size;
    },
    [
      ['ends with the final epoch', { sessionEpoch: -1 }, 0],
      ['ends with its last partition', { forgotten: [wanted(0), wanted(9)] }, 0],
      ['is replaced by a full fetch', { sessionEpoch: 0 }, 1],
      ['is not created by a trial response', { sessionEpoch: 0, isTrial: true }, 0],
    ],
  );

  itEach(
    ({
      privileged = false,
      highWatermark = 6,
      afterMs = 0,
    }: {
      privileged?: boolean;
      highWatermark?: number;
      afterMs?: number;
    }) => {
      const { begin, time } = sessionCache().open(2, { privileged }, { highWatermark });
      begin({ forgotten: [wanted(0)] });
      time.advance(afterMs);
      return begin().idleWaitMs;
    },
    [
      ['shortens waits for 10 s after a partition with records is removed', { afterMs: 10_000 }, 5000],
      ['does not shorten them later', { afterMs: 10_001 }, undefined],
      ['does not shorten them for a partition without records', { highWatermark: 5 }, undefined],
      ['does not shorten them for a follower', { privileged: true }, undefined],
    ],
  );
});

describe('the idle partitions of a session', () => {
  function idle(count = 4, options: Partial<SessionRequest> = {}) {
    const session = sessionCache().open(count, options);
    session.finish(session.begin());
    return session;
  }

  itEach(
    ({ count, afterMs = 0, ...request }: Partial<SessionRequest> & { count?: number; afterMs?: number }) => {
      const { begin, finish, time, watches, confirmed } = idle(count);
      time.advance(afterMs);
      const context = begin(request);
      finish(context);
      return [numbers(context), context.omitted && { confirmed }, watches.size];
    },
    [
      ['are left out, except one to wait on', { afterMs: 249 }, [[0], { confirmed: [] }, 4]],
      ['are confirmed every 250 ms, and one is read', { afterMs: 250 }, [[0], { confirmed: [1, 2, 3] }, 4]],
      [
        'are read when the conditions of the fetch change',
        { afterMs: 250, conditions: fake<SessionRequest['conditions']>({ aclRevision: 2 }) },
        [[0, 1, 2, 3], undefined, 4],
      ],
      ['are always read in a session of three', { count: 3 }, [[0, 1, 2], undefined, 0]],
      [
        'are read by a fetch that waits for more than one record',
        { skipsIdle: false },
        [[0, 1, 2, 3], undefined, 0],
      ],
      [
        'become active when the fetcher moves back',
        { partitions: [wanted(2, 4)] },
        [[2], { confirmed: [] }, 3],
      ],
      ['are not watched once they are removed', { forgotten: [wanted(0)] }, [[1], { confirmed: [] }, 3]],
    ],
  );

  it('wake the current fetch when they change, and no earlier one', () => {
    const { begin, finish, watches } = idle();
    const [earlier, current] = [begin(), begin()];
    const woken: string[] = [];
    current.omitted?.whenWoken(() => woken.push('current'));
    earlier.omitted?.whenWoken(() => woken.push('earlier'));
    assert.equal(woken.length, 0);
    watches.get(2)?.();
    current.omitted?.whenWoken(() => woken.push('late'));
    assert.deepEqual(
      [woken, numbers(current.omitted?.reselect()), earlier.omitted?.reselect()],
      [['current', 'late'], [2], undefined],
    );
    assert.equal(finish(earlier).error, ErrorCode.INVALID_FETCH_SESSION_EPOCH);
  });

  it('are confirmed by a new request only, and read if that fails', () => {
    const { begin, time, confirmed, changed } = idle();
    const { omitted } = begin();
    time.advance(250);
    changed.add(2);
    assert.deepEqual([numbers(omitted?.reselect()), confirmed], [[0], []]);
    assert.deepEqual(numbers(begin()), [0, 2]);
  });

  it('do not change that a partition with records is read last', () => {
    const { begin, finish, time } = idle();
    finish(begin({ partitions: [wanted(1, 0), wanted(2, 0)] }), { bytes: 1 });
    assert.deepEqual(numbers(begin()), [2, 1]);
    time.advance(250);
    assert.deepEqual(numbers(begin({ conditions: fake({ aclRevision: 2 }) })), [0, 2, 3, 1]);
  });

  it('are not watched after the session is closed', () => {
    const { begin, finish, watches } = idle();
    const context = begin();
    begin({ sessionEpoch: -1 });
    finish(context);
    assert.equal(watches.size, 0);
  });
});

describe('a full session cache', () => {
  // The last size is that of the new session, and `followers` are indexes. The result is the index that has no session.
  itEach(
    ({
      sizes,
      followers = [],
      ageMs = EVICTION_MS + 1,
      areUsed = true,
    }: {
      sizes: number[];
      followers?: number[];
      ageMs?: number;
      areUsed?: boolean;
    }) => {
      const { open, time } = sessionCache(sizes.length - 1);
      const openAt = (index: number) => open(sizes[index] ?? 0, { privileged: followers.includes(index) });
      const sessions = sizes.slice(0, -1).map((_, index) => openAt(index));
      time.advance(ageMs);
      if (areUsed) for (const session of sessions) session.begin();
      return [...sessions, openAt(sessions.length)].findIndex((session) => 'error' in session.request());
    },
    [
      ['creates no session without slots', { sizes: [1] }, 0],
      ['evicts an unused session of any size', { sizes: [3, 1], areUsed: false }, 0],
      [
        'evicts no session at exactly the eviction time',
        { sizes: [1, 3], areUsed: false, ageMs: EVICTION_MS },
        1,
      ],
      ['evicts the first of the smallest sessions, for one of equal size', { sizes: [3, 2, 2, 3, 2] }, 1],
      ['evicts no larger session', { sizes: [2, 1] }, 1],
      ['evicts no follower for a consumer', { sizes: [1, 3], followers: [0] }, 1],
      ['evicts a consumer before a follower', { sizes: [1, 3, 2], followers: [0, 2] }, 1],
      ['evicts a smaller follower for a follower', { sizes: [1, 2], followers: [0, 1] }, 0],
    ],
  );
});

describe('the purgatory', () => {
  function purgatoryWith(keys: string[], isComplete = false) {
    const time = new VirtualTime();
    const purgatory = new Purgatory(time);
    const calls: string[] = [];
    const add = () =>
      purgatory.add(
        {
          tryComplete: () => isComplete,
          tryCompleteAt: () => calls.push('completed') > 0,
          expire: () => calls.push('expired'),
        },
        keys,
        10,
      );
    return { time, purgatory, calls, ends: [add(), add()] };
  }

  it('does not hold an operation that is complete', () => {
    assert.equal(purgatoryWith(['a'], true).purgatory.size, 0);
  });

  it('checks the remaining operations of a key in order, whichever one has expired', () => {
    for (const expired of [0, 1, 2]) {
      const { purgatory } = purgatoryWith([], true);
      const checked: number[] = [];
      const add = (id: number) =>
        purgatory.add(
          { tryComplete: () => false, tryCompleteAt: () => checked.push(id) > 0, expire: () => undefined },
          ['a'],
          10,
        );
      [0, 1, 2].map(add)[expired]?.();
      add(3);
      purgatory.check('a');
      assert.deepEqual([checked, purgatory.size], [[0, 1, 2, 3].toSpliced(expired, 1), 0]);
    }
  });

  it('completes each operation once, and then forgets its keys', () => {
    const { time, purgatory, calls, ends } = purgatoryWith(['a', 'a', 'b']);
    ends[1]?.();
    purgatory.check('a');
    for (const end of ends) end?.();
    purgatory.checkSoon('b');
    assert.deepEqual([calls, purgatory.size, time.timersSet], [['expired', 'completed'], 0, 0]);
  });

  it('calls a listener once, in one later turn, unless it is canceled', () => {
    const { time, purgatory, calls } = purgatoryWith([], true);
    const listen = (name: string) => purgatory.once('a', () => calls.push(name));
    const cancelFirst = listen('first');
    listen('canceled')();
    purgatory.check('a');
    listen('second');
    cancelFirst();
    purgatory.checkSoon('a');
    purgatory.checkSoon('a');
    assert.equal(time.timersSet, 1);
    time.advance(0);
    listen('canceled')();
    purgatory.checkSoon('a');
    assert.deepEqual([calls, time.timersSet], [['first', 'second'], 0]);
  });
});
