import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replicationProtocol } from '../../../../../src/kafka/config/replication-protocol.ts';
import type { Broker } from '../../../../../src/kafka/metadata/model.ts';
import { Fetchers, isElsewhere } from '../../../../../src/kafka/replica/fetcher/fetcher-manager.ts';
import type { FetcherSettings } from '../../../../../src/kafka/replica/fetcher/fetcher-settings.ts';
import type { FollowedPartition } from '../../../../../src/kafka/replica/fetcher/followed-partition.ts';
import type { LeaderPort } from '../../../../../src/kafka/replica/fetcher/leader-port.ts';
import { ReplicaFetcher } from '../../../../../src/kafka/replica/fetcher/replica-fetcher.ts';
import { ErrorCode } from '../../../../../src/wire/kafka/errors.ts';
import { ZERO_UUID } from '../../../../../src/wire/kafka/schema/index.ts';
import { BATCH_BYTES, corrupted, logBed, replicatedBatch } from '../../../../support/kafka/log-bed.ts';
import { PartitionBed } from '../../../../support/kafka/partition-bed.ts';
import { B, ME, state, TOPIC_ID } from '../../../../support/kafka/replica-bed.ts';
import { replicaManagerOptions, SILENT_LEADER } from '../../../../support/kafka/replicas.ts';
import { fake, itEach } from '../../../../support/kafka/rule-tables.ts';

const BACKOFF_MS = 1000;
/** A protocol in which followers send OffsetForLeaderEpoch before they fetch. */
const BEFORE_KIP_595 = '2.6-IV0';

interface Sent {
  readonly api: string;
  readonly version: number;
  readonly body: {
    maxWaitMs?: number;
    replicaId?: number;
    forgottenTopicsData?: { partitions: number[] }[];
    topics: { partitions: Record<string, number>[] }[];
  };
  readonly resolve: (response: unknown) => void;
  readonly reject: (error: Error) => void;
}

/** A follower whose high watermark is 1, and a leader that the test plays. */
async function following({ protocol = '3.9-IV0', epochs = [1, 1, 3, 3], topicId = TOPIC_ID } = {}) {
  const bed = await logBed(epochs);
  const { env, log } = bed;
  log.updateHighWatermark(1);
  const { partition } = new PartitionBed(bed).follow();
  const sent: Sent[] = [];
  const truncations: string[] = [];
  const throttle = { applies: false, isExceeded: false, bytes: 0 };
  const settings = fake<FetcherSettings>({
    ...replicaManagerOptions(ME, bed.manager).fetching,
    brokerId: ME,
    brokerEpoch: () => 10,
    checkpoints: bed.manager.checkpoints,
    protocol: replicationProtocol(protocol),
    events: { record: ({ cause }: { cause: string }) => truncations.push(cause) },
    quota: {
      isThrottled: () => throttle.applies,
      isQuotaExceeded: () => throttle.isExceeded,
      record: (bytes: number) => {
        throttle.bytes += bytes;
      },
    },
  });
  const request = (messages: { request: { name: string } }, version: number, body: Sent['body']) =>
    new Promise((resolve, reject) =>
      sent.push({ api: messages.request.name, version, body, resolve, reject }),
    );
  const fetcher = new ReplicaFetcher(env, settings, 2, fake({ request, close: () => undefined }));
  const followed = { partition, topicId, leaderEpoch: 5 };
  fetcher.add(followed);
  await env.pass();
  return {
    ...bed,
    fetcher,
    followed,
    sent,
    truncations,
    throttle,
    /** Responds to the request in flight, with these fields for each of its partitions. */
    async respond(fields: object = {}, top: object = {}) {
      const asked = sent.shift();
      assert.ok(asked !== undefined);
      const defaults = {
        errorCode: 0,
        highWatermark: 1,
        logStartOffset: 0,
        divergingEpoch: { epoch: -1 },
        oldStyleOffsets: [],
      };
      const partitions = partitionsOf(asked).map(({ partition = 0 }) => ({
        partition,
        partitionIndex: partition,
        ...defaults,
        ...fields,
      }));
      const topics = [{ topic: 't', name: 't', topicId, partitions }];
      asked.resolve({ errorCode: 0, sessionId: 0, topics, responses: topics, ...top });
      await env.pass();
    },
    /** The next request, and how long it takes to come. */
    async next() {
      await env.pass();
      let ms = 0;
      for (; sent.length === 0 && ms < 2 * BACKOFF_MS; ms++) env.time.advance(1);
      if (sent.length === 0) return 'nothing';
      return sent.map(describeRequest).join(' and ') + (ms > 0 ? ` after ${ms} ms` : '');
    },
  };
}

function partitionsOf({ body }: Sent) {
  return body.topics.flatMap(({ partitions }) => partitions);
}

function describeRequest(sent: Sent): string {
  return partitionsOf(sent)
    .map(({ fetchOffset, lastFetchedEpoch, timestamp, leaderEpoch }) => {
      if (sent.api.startsWith('ListOffsets')) return timestamp === -1 ? 'log end' : 'log start';
      if (!sent.api.startsWith('Fetch')) return `end of epoch ${leaderEpoch}`;
      return lastFetchedEpoch === undefined
        ? `fetch ${fetchOffset}`
        : `fetch ${fetchOffset}, epoch ${lastFetchedEpoch}`;
    })
    .join('; ');
}

/** The next request after some responses, followed by the causes of truncations. */
async function afterResponses(responses: object[], options: Parameters<typeof following>[0] = {}) {
  const bed = await following(options);
  for (const response of responses) await bed.respond(response);
  return [await bed.next(), ...bed.truncations];
}

describe('a fetcher whose log has the epochs 1, 1, 3, 3', () => {
  const outOfRange = { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE };
  const notLeader = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER };
  const diverging = (epoch: number, endOffset: number) => ({ divergingEpoch: { epoch, endOffset } });
  itEach(afterResponses, [
    ['starts at its log end', [], ['fetch 4, epoch 3']],
    ['keeps its position after an empty response', [{}], ['fetch 4, epoch 3']],
    ['continues after the fetched records', [{ records: replicatedBatch(4, 5) }], ['fetch 5, epoch 5']],
    [
      'keeps its epoch after records without one',
      [{ records: replicatedBatch(4, -1) }],
      ['fetch 5, epoch 3'],
    ],
    [
      'backs off after corrupt records',
      [{ records: corrupted(replicatedBatch(4, 5)) }],
      ['fetch 4, epoch 3 after 1000 ms'],
    ],
    ["truncates to the end of the leader's epoch", [diverging(3, 3)], ['fetch 3, epoch 3', 'diverged']],
    ['truncates an epoch that the leader lacks', [diverging(2, 9)], ['fetch 2, epoch 1', 'diverged']],
    ['truncates everything if the logs diverge at 0', [diverging(0, 0)], ['fetch 0', 'diverged']],
    ['stops when it is fenced', [{ errorCode: ErrorCode.FENCED_LEADER_EPOCH }], ['nothing']],
    ['retries soon if a new leader is not ready', [notLeader], ['fetch 4, epoch 3 after 25 ms']],
    ['asks for the log end when it is out of range', [outOfRange], ['log end']],
    [
      "truncates to a leader's shorter log",
      [outOfRange, { offset: 3 }],
      ['fetch 3, epoch 3', 'ahead-of-leader'],
    ],
    ['asks for the log start otherwise', [outOfRange, { offset: 4 }], ['log start']],
    [
      'restarts at a log start beyond its end',
      [outOfRange, { offset: 9 }, { offset: 5 }],
      ['fetch 5', 'behind-log-start'],
    ],
    [
      "keeps a log that reaches the leader's start",
      [outOfRange, { offset: 9 }, { offset: 4 }],
      ['fetch 4, epoch 3 after 1000 ms'],
    ],
    [
      'keeps its log if ListOffsets fails',
      [outOfRange, { ...notLeader, offset: -1 }],
      ['fetch 4, epoch 3 after 25 ms'],
    ],
    [
      'repeats ListOffsets if the response lacks the partition',
      [outOfRange, { partitionIndex: 7, offset: 0 }],
      ['log end after 1000 ms'],
    ],
  ]);

  describe('before KIP-595', () => {
    const agreed = { leaderEpoch: 3, endOffset: 4 };
    itEach(
      (responses: object[]) => afterResponses(responses, { protocol: BEFORE_KIP_595 }),
      [
        ['first asks for the end of its last epoch', [], ['end of epoch 3']],
        ['keeps a log that the leader has too', [agreed], ['fetch 4']],
        ['sends no last fetched epoch', [agreed, { records: replicatedBatch(4, 5) }], ['fetch 5']],
        [
          'asks again after truncating an epoch that the leader lacks',
          [{ leaderEpoch: 2, endOffset: 9 }],
          ['end of epoch 1', 'diverged'],
        ],
        [
          'truncates to its high watermark if the leader knows no epoch',
          [{ leaderEpoch: -1, endOffset: -1 }],
          ['fetch 1', 'high-watermark'],
        ],
        ['keeps its log after an error', [{ ...notLeader, endOffset: -1 }], ['end of epoch 3 after 25 ms']],
        [
          'asks again if the response lacks the partition',
          [{ ...agreed, partition: 7 }],
          ['end of epoch 3 after 1000 ms'],
        ],
      ],
    );
  });

  it('truncates to its high watermark before KIP-101', async () => {
    assert.deepEqual(await afterResponses([], { protocol: '0.10.2-IV0' }), ['fetch 1', 'high-watermark']);
  });

  type Case = {
    protocol?: string;
    before?: object[];
    change?: Partial<FollowedPartition> | 'remove' | 'close';
    response?: object;
  };
  itEach(
    async ({ before = [], change = { leaderEpoch: 6 }, response = diverging(3, 3), ...options }: Case) => {
      const bed = await following(options);
      for (const each of before) await bed.respond(each);
      if (change === 'remove') bed.fetcher.remove('t-0');
      else if (change === 'close') bed.fetcher.close();
      else bed.fetcher.add({ ...bed.followed, ...change });
      await bed.env.pass();
      await bed.respond(response);
      return [await bed.next(), bed.log.logEndOffset];
    },
    [
      ['ignores a Fetch response for an earlier leader epoch', {}, ['fetch 4, epoch 3', 4]],
      [
        'ignores a Fetch response for another topic id',
        { change: { topicId: 'other' } },
        ['fetch 4, epoch 3', 4],
      ],
      ['ignores a Fetch response for a removed partition', { change: 'remove' }, ['nothing', 4]],
      ['ignores a Fetch response once it is closed', { change: 'close' }, ['nothing', 4]],
      [
        'ignores ListOffsets for an earlier leader epoch',
        { before: [outOfRange], response: { offset: 0 } },
        ['fetch 4, epoch 3', 4],
      ],
      [
        'is not fenced by a response for an earlier leader epoch',
        { protocol: BEFORE_KIP_595, response: { errorCode: ErrorCode.FENCED_LEADER_EPOCH } },
        ['end of epoch 3', 4],
      ],
      [
        'keeps its state if the partition is added again',
        { before: [outOfRange], change: {}, response: { offset: 9 } },
        ['log start', 4],
      ],
    ],
  );

  for (const [what, responses] of Object.entries({
    records: [{ records: replicatedBatch(4, 5) }],
    'a diverging epoch': [diverging(3, 3)],
    'a log end': [outOfRange, { offset: 0 }],
  })) {
    it(`ignores ${what} once its log directory has failed`, async () => {
      const bed = await following();
      for (const response of responses.slice(0, -1)) await bed.respond(response);
      bed.followed.partition.markOffline();
      bed.fetcher.add({ ...bed.followed, leaderEpoch: 6 });
      await bed.respond(responses.at(-1));
      assert.deepEqual([await bed.next(), bed.log.logEndOffset], ['nothing', 4]);
    });
  }

  it('leaves no gap if its log was truncated during the fetch', async () => {
    const bed = await following();
    bed.log.truncateTo(2);
    await bed.respond({ records: replicatedBatch(4, 5) });
    assert.equal(await bed.next(), 'fetch 2, epoch 1 after 1000 ms');
  });

  it('waits and backs off in full 250 ms after the partition was added', async () => {
    const bed = await following();
    assert.equal(bed.sent[0]?.body.maxWaitMs, 25);
    await bed.env.pass(250);
    await bed.respond();
    assert.equal(bed.sent[0]?.body.maxWaitMs, 500);
    await bed.respond(notLeader);
    assert.equal(await bed.next(), 'fetch 4, epoch 3 after 1000 ms');
  });

  it('backs off after each failed request, and warns once', async () => {
    const bed = await following();
    for (let attempt = 0; attempt < 2; attempt++) {
      bed.sent.shift()?.reject(new Error('reset'));
      assert.equal(await bed.next(), 'fetch 4, epoch 3 after 1000 ms');
    }
    assert.equal(bed.env.logged.warn.length, 1);
  });

  it('warns of missing ACLs, but not of a leader that is not ready', async () => {
    const bed = await following();
    bed.env.time.advance(BACKOFF_MS);
    await bed.respond({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER });
    await bed.next();
    await bed.respond({ errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED });
    assert.match(bed.env.logged.warn.join('\n'), /^Broker 2 denies .* Describe on all topics$/);
  });

  it('warns again, and opens a new session, if a request fails after a success', async () => {
    const bed = await following();
    for (let attempt = 0; attempt < 2; attempt++) {
      await bed.respond({}, { sessionId: 7 });
      bed.sent.shift()?.reject(new Error('reset'));
      assert.equal(await bed.next(), 'fetch 4, epoch 3 after 1000 ms');
    }
    assert.equal(bed.env.logged.warn.length, 2);
  });

  it('has one timer during a backoff, and neither a timer nor a partition once it is closed', async () => {
    const { env, sent, fetcher, followed } = await following();
    const timersBefore = env.time.timersSet;
    sent.shift()?.reject(new Error('reset'));
    await env.pass();
    fetcher.add({ ...followed, leaderEpoch: 6 });
    await env.pass();
    assert.equal(env.time.timersSet, timersBefore + 1);
    fetcher.close();
    assert.deepEqual([env.time.timersSet, fetcher.size], [timersBefore, 0]);
  });

  it('asks for the log end again when it is out of range a second time', async () => {
    const responses = [outOfRange, { offset: 9 }, { offset: 5 }, outOfRange];
    assert.deepEqual(await afterResponses(responses), ['log end', 'behind-log-start']);
  });

  it('reports its lag behind the high watermark of the leader', async () => {
    const bed = await following();
    await bed.respond({ records: replicatedBatch(4, 5), highWatermark: 8 });
    assert.equal(bed.fetcher.followed()[0]?.lag, 3);
  });

  itEach(
    async (errorCode: ErrorCode) => {
      const bed = await following();
      await bed.respond({ records: replicatedBatch(4, 5) }, { errorCode });
      return bed.next();
    },
    [
      [
        'opens a new session at once if its session is unknown',
        ErrorCode.FETCH_SESSION_ID_NOT_FOUND,
        'fetch 4, epoch 3',
      ],
      [
        'opens a new session at once after a wrong session epoch',
        ErrorCode.INVALID_FETCH_SESSION_EPOCH,
        'fetch 4, epoch 3',
      ],
      [
        'backs off after another error of the whole fetch',
        ErrorCode.UNKNOWN_SERVER_ERROR,
        'fetch 4, epoch 3 after 1000 ms',
      ],
    ],
  );

  itEach(
    async ({
      applies = true,
      isExceeded = true,
      highWatermark = 6,
    }: {
      applies?: boolean;
      isExceeded?: boolean;
      highWatermark?: number;
    }) => {
      const bed = await following();
      Object.assign(bed.throttle, { applies, isExceeded });
      await bed.respond({ records: replicatedBatch(4, 5), highWatermark });
      return [await bed.next(), bed.throttle.bytes];
    },
    [
      ['pauses a lagging partition above its quota', {}, ['nothing', BATCH_BYTES]],
      [
        'does not throttle a partition that is caught up',
        { highWatermark: 5 },
        ['fetch 5, epoch 5', BATCH_BYTES],
      ],
      ['does not throttle within the quota', { isExceeded: false }, ['fetch 5, epoch 5', BATCH_BYTES]],
      ['neither throttles nor counts other partitions', { applies: false }, ['fetch 5, epoch 5', 0]],
    ],
  );

  itEach(
    async (isr: number[]) => {
      const bed = await following();
      Object.assign(bed.throttle, { applies: true, isExceeded: true });
      bed.followed.partition.makeFollower(
        state({ leader: 2, leaderEpoch: 6, replicas: [ME, 2], isr }),
        bed.log,
      );
      bed.fetcher.add({ ...bed.followed, leaderEpoch: 6 });
      await bed.respond();
      return bed.next();
    },
    [
      ['does not throttle the first fetch of a leader epoch in the ISR', [ME, 2], 'fetch 4, epoch 3'],
      ['throttles the first fetch of a leader epoch outside the ISR', [2], 'nothing'],
    ],
  );

  it('delays other partitions for at most 20 ms while records are stored, then sends a short fetch', async () => {
    const bed = await following();
    const log = bed.manager.getOrCreate(B, { isNew: true, topicId: undefined });
    bed.fetcher.add({
      ...bed.followed,
      partition: new PartitionBed({ env: bed.env, log }).follow().partition,
    });
    await bed.env.pass(250);
    bed.log.cleanable.segments.active.holdWritesUntil(
      new Promise((resolve) => bed.env.time.after(30, resolve)),
    );
    await bed.respond({ records: replicatedBatch(4, 5) });
    assert.equal(await bed.next(), 'fetch 0 after 20 ms');
    assert.equal(bed.sent[0]?.body.maxWaitMs, 25);
    await bed.env.pass(10);
    await bed.respond();
    assert.equal(await bed.next(), 'fetch 0; fetch 5, epoch 5');
    assert.equal(bed.sent[0]?.body.maxWaitMs, 500);
  });

  it('takes a removed partition out of its session with the next request', async () => {
    const bed = await following();
    await bed.respond({}, { sessionId: 7 });
    bed.fetcher.remove('t-0');
    await bed.respond({}, { sessionId: 7 });
    assert.deepEqual(
      bed.sent.map(({ body }) => body.forgottenTopicsData?.flatMap(({ partitions }) => partitions)),
      [[0]],
    );
  });

  it('asks for 0 bytes once per backoff while its disk is full, and for records when it has room', async () => {
    const bed = await following();
    const maxBytes = () => bed.sent.flatMap(partitionsOf).map(({ partitionMaxBytes }) => partitionMaxBytes);
    bed.log.space.hasRoom = () => false;
    await bed.env.pass(300);
    await bed.respond({ records: replicatedBatch(4, 5) });
    assert.deepEqual([await bed.next(), maxBytes()], ['fetch 4, epoch 3 after 700 ms', [0]]);
    await bed.respond();
    assert.deepEqual([await bed.next(), maxBytes()], ['fetch 4, epoch 3 after 1000 ms', [0]]);
    await bed.respond({}, { sessionId: 7 });
    await bed.respond({}, { sessionId: 7 });
    await bed.next();
    bed.log.space.hasRoom = () => true;
    await bed.respond({}, { sessionId: 7, responses: [] });
    assert.deepEqual(maxBytes(), [1024 * 1024]);
  });

  it('pauses a lagging partition above its quota even if the last response has left it out', async () => {
    const bed = await following();
    await bed.respond({ highWatermark: 9 }, { sessionId: 7 });
    Object.assign(bed.throttle, { applies: true, isExceeded: true });
    await bed.respond({}, { sessionId: 7, responses: [] });
    assert.deepEqual(bed.sent[0]?.body.forgottenTopicsData?.[0]?.partitions, [0]);
  });

  it('ignores the activation of a partition that it does not follow', async () => {
    const bed = await following();
    bed.fetcher.activate('other-0');
    await bed.respond();
    assert.equal(await bed.next(), 'fetch 4, epoch 3');
  });

  it("reports an idle partition's new log start once it is activated and the offset is checkpointed", async () => {
    const bed = await following();
    const nextLogStarts = async () => {
      await bed.respond({}, { sessionId: 7 });
      return bed.sent.flatMap(partitionsOf).map(({ logStartOffset }) => logStartOffset);
    };
    await nextLogStarts();
    bed.log.maybeIncrementLogStartOffset(1, 'retention');
    assert.deepEqual(await nextLogStarts(), []);
    bed.fetcher.activate(bed.followed.partition.key);
    assert.deepEqual(await nextLogStarts(), []);
    assert.deepEqual(await nextLogStarts(), [1]);
  });
});

describe('a fetcher with an empty log', () => {
  it('continues after offset 0 of epoch 0', async () => {
    assert.deepEqual(await afterResponses([{ records: replicatedBatch(0, 0) }], { epochs: [] }), [
      'fetch 1, epoch 0',
    ]);
  });

  itEach(
    async (options: { protocol?: string; topicId?: string }) => {
      const [sent] = (await following({ epochs: [], ...options })).sent;
      return [sent?.version, sent?.body.replicaId ?? 'replica state'];
    },
    [
      ['uses topic ids from version 13', { protocol: '3.1-IV0' }, [13, ME]],
      ['sends its broker epoch from version 15', { protocol: '3.5-IV1' }, [15, 'replica state']],
      ['falls back to version 12 for a topic without an id', { topicId: ZERO_UUID }, [12, ME]],
    ],
  );
});

describe('the fetchers of a broker', () => {
  it('keep one connection to the current leader, and reconnect early only to a broker that has changed', async () => {
    const bed = await logBed();
    const { partition } = new PartitionBed(bed).follow();
    const events: string[] = [];
    const connect = (id: number): LeaderPort => ({
      request: () => {
        events.push(`request ${id}`);
        return Promise.reject(new Error('refused'));
      },
      close: () => events.push(`close ${id}`),
    });
    const fetchers = new Fetchers(bed.env, {
      ...replicaManagerOptions(ME, bed.manager).fetching,
      brokerId: ME,
      brokerEpoch: () => 1,
      checkpoints: bed.manager.checkpoints,
      connect,
    });
    const follow = (id: number, leaderEpoch: number) =>
      fetchers.follow(id, { partition, topicId: TOPIC_ID, leaderEpoch });
    const steps: [() => void, string[]][] = [
      [() => follow(2, 5), ['request 2']],
      [() => follow(2, 6), []],
      [() => fetchers.brokerChanged(3), []],
      [() => fetchers.brokerChanged(2), ['request 2']],
      [() => follow(3, 7), ['request 3']],
      [() => fetchers.closeIdle(), ['close 2']],
      [() => fetchers.close(), ['close 3']],
      [() => follow(2, 8), []],
    ];
    for (const [step, expected] of steps) {
      step();
      await bed.env.pass();
      assert.deepEqual([events.splice(0), [...fetchers.lags()]], [expected, []]);
    }
  });

  it('spread their partitions again when their number changes, and close those without any', async () => {
    const bed = await logBed();
    const slots = new Set<number>();
    let count = 2;
    const fetchers = new Fetchers(bed.env, {
      ...replicaManagerOptions(ME, bed.manager).fetching,
      brokerId: ME,
      brokerEpoch: () => 1,
      checkpoints: bed.manager.checkpoints,
      fetchersPerLeader: () => count,
      connect: (_, slot) => {
        slots.add(slot);
        return { ...SILENT_LEADER, close: () => slots.delete(slot) };
      },
    });
    for (const log of [bed.log, bed.manager.getOrCreate(B, { isNew: true, topicId: undefined })]) {
      const { partition } = new PartitionBed({ env: bed.env, log }).follow();
      fetchers.follow(2, { partition, topicId: TOPIC_ID, leaderEpoch: 5 });
    }
    for (count of [1, 2]) {
      fetchers.resize();
      assert.deepEqual([slots.size, fetchers.size], [count, count]);
    }
    fetchers.close();
    assert.deepEqual([slots.size, fetchers.size], [0, 0]);
  });

  it('count a new, restarted or moved broker as changed', () => {
    const broker = (epoch: number, port: number) => fake<Broker>({ epoch, endpoints: [{ host: 'h', port }] });
    const earlier = [undefined, broker(0, 1), broker(1, 2), broker(1, 1)];
    assert.deepEqual(
      earlier.map((before) => isElsewhere(broker(1, 1), before)),
      [true, true, true, false],
    );
  });
});
