import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { ApiVersions, DeleteRecords, FindCoordinator } from '../../support/kafka/pairs.ts';
import { GROUP, type RawShareMember, ShareBed, TOPIC } from '../../support/kafka/share-bed.ts';

type Story = (bed: ShareBed, ann: RawShareMember, bob: RawShareMember) => Promise<void>;

function story(name: string, tell: Story, settings: Readonly<Record<string, string>> = {}): void {
  test(name, () =>
    ShareBed.tell({ settings }, async (bed) => {
      await bed.initialize();
      await tell(bed, await bed.member('ann'), await bed.member('bob'));
    }),
  );
}

const SHORT_LOCKS = {
  'group.share.min.record.lock.duration.ms': '1000',
  'group.share.record.lock.duration.ms': '2000',
};

story('members share a partition in whole batches, or record by record', async (bed, ann, bob) => {
  await bed.produce(4, 4, 4, 4, 4);
  assert.equal(await ann.fetch({ maxRecords: 5, batchSize: 3 }), '0-3#1 4-7#1');
  assert.equal(await bob.fetch({ maxRecords: 5, shareAcquireMode: 1 }), '8-12#1');
  assert.equal(await ann.fetch({ maxBytes: 1 }), '13-15#1');
  assert.equal(await bob.fetch(), '16-19#1');
  assert.equal(await ann.fetch(), '');
});

story('what is accepted or rejected is gone, what is released comes again', async (bed, ann, bob) => {
  await bed.produce(6);
  assert.equal(await ann.fetch(), '0-5#1');
  assert.equal(await ann.say([0, 5, 'accept', 'release', 'release', 'reject', 'gap', 'release']), 'NONE');
  assert.deepEqual(await bed.progress(), [1, 2]);
  assert.equal(await bob.fetch(), '1-2#2 5-5#2');
  assert.equal(await bob.fetch({}, [1, 2, 'accept'], [5, 5, 'accept']), '');
  assert.deepEqual(await bed.progress(), [6, 0]);
});

story('an acknowledgement that is wrong in any part changes nothing', async (bed, ann, bob) => {
  await bed.produce(2, 2);
  assert.equal(await ann.fetch({ maxRecords: 2 }), '0-1#1');
  assert.equal(await bob.fetch(), '2-3#1');
  assert.equal(await ann.say([0, 1, 'accept'], [2, 2, 'accept']), 'INVALID_RECORD_STATE');
  assert.equal(await ann.say([0, 1, 'accept'], [1, 1, 'release']), 'INVALID_RECORD_STATE');
  assert.equal(await ann.say([0, Number.MAX_SAFE_INTEGER, 'accept']), 'INVALID_REQUEST');
  assert.equal(await ann.say([1, 1, 'accept'], [0, 0, 'accept']), 'INVALID_REQUEST');
  assert.equal(await ann.say([0, 1, 'accept', 'accept', 'accept']), 'INVALID_REQUEST');
  assert.equal(await ann.say([0, 1]), 'INVALID_REQUEST');
  assert.deepEqual(await bed.progress(), [0, 0]);
  assert.equal(await ann.say([0, 1, 'accept']), 'NONE');
});

story(
  'records that keep failing come in smaller numbers, at last alone, and then no more',
  async (bed, ann) => {
    await bed.produce(4);
    const deliveries: string[] = [];
    for (let got = await ann.fetch(); got !== ''; got = await ann.fetch()) {
      deliveries.push(got);
      const [first = 0, last = 0] = got.split(/[-#]/).map(Number);
      await ann.say([first, last, 'release']);
    }
    assert.equal(deliveries.join(' '), '0-3#1 0-3#2 0-3#3 0-1#4 0-0#5 1-1#5 2-3#4 2-2#5 3-3#5');
    assert.deepEqual(await bed.progress(), [4, 0]);
  },
);

story(
  'a lock expires unless it is renewed, and a waiting fetch gets the record at once',
  async (bed, ann, bob) => {
    const { sim } = bed.cluster;
    await bed.produce(2);
    assert.equal(await ann.fetch(), '0-1#1');
    const startedMs = sim.nowMs;
    await sim.advance(1500);
    assert.equal(await ann.say([0, 0, 'renew']), 'NONE');
    assert.equal(await bob.fetch({ maxWaitMs: 10_000 }), '1-1#2');
    assert.ok(Math.abs(sim.nowMs - startedMs - 2000) < 100);
    assert.equal(await ann.say([1, 1, 'accept']), 'INVALID_RECORD_STATE');
    await bed.configure('share.renew.acknowledge.enable', 'false');
    assert.equal(await ann.say([0, 0, 'renew']), 'INVALID_RECORD_STATE');
    assert.equal(await ann.say([0, 0, 'accept']), 'NONE');
  },
  SHORT_LOCKS,
);

story('a fetch waits for records, and for as many bytes as it asks for', async (bed, ann) => {
  const { sim } = bed.cluster;
  const startedMs = sim.nowMs;
  const waiting = ann.fetch({ maxWaitMs: 10_000, minBytes: 100 });
  await sim.advance(1000);
  await bed.produce(1);
  await sim.advance(1000);
  await bed.produce(1);
  assert.equal(await waiting, '0-1#1');
  assert.ok(sim.nowMs - startedMs < 3000);
  await bed.produce(1);
  assert.equal(await ann.fetch({ maxWaitMs: 2000, minBytes: 100 }), '2-2#1');
  assert.ok(sim.nowMs - startedMs > 4000);
  await bed.produce(1);
  await sim.advance(2000);
  assert.equal(await ann.fetch({ maxWaitMs: 0 }), '3-3#1');
});

story(
  'no more records are in flight than the group may lock',
  async (bed, ann, bob) => {
    await bed.produce(60, 60, 60);
    assert.equal(await ann.fetch(), '0-119#1');
    assert.equal(await ann.say([1, 119, 'accept']), 'NONE');
    assert.equal(await bob.fetch(), '');
    const waiting = bob.fetch({ maxWaitMs: 10_000 });
    assert.equal(await ann.say([0, 0, 'accept']), 'NONE');
    assert.equal(await waiting, '120-179#1');
  },
  { 'group.share.partition.max.record.locks': '100' },
);

story('what a member holds is released when its session or its connection ends', async (bed, ann, bob) => {
  await bed.produce(3);
  assert.equal(await ann.fetch(), '0-2#1');
  assert.equal(await ann.leave([0, 0, 'accept']), 'NONE');
  assert.equal(await ann.fetch(), 'SHARE_SESSION_NOT_FOUND');
  assert.equal(await bob.fetch(), '1-2#2');
  const unanswered = assert.rejects(bob.fetch({ maxWaitMs: 10_000 }));
  await bed.cluster.sim.advance(100);
  bob.client.destroy();
  await unanswered;
  await bed.produce(1);
  assert.equal(await (await bed.member('cy')).fetch(), '1-2#3 3-3#1');
});

story(
  'sessions count their requests, and there are only so many',
  async (bed, ann, bob) => {
    assert.equal(await ann.fetch(), '');
    assert.equal(await bob.fetch(), 'SHARE_SESSION_LIMIT_REACHED');
    assert.equal(await ann.fetch({ shareSessionEpoch: 7 }), 'INVALID_SHARE_SESSION_EPOCH');
    const partitions = Array.from({ length: 1001 }, (_, at) => ({
      partitionIndex: at + 1,
      acknowledgementBatches: [],
    }));
    const topics = [{ topicId: bed.topicId, partitions }];
    assert.equal(await ann.fetch({ shareSessionEpoch: 1, topics }), 'UNKNOWN_TOPIC_OR_PARTITION');
    assert.equal(await ann.fetch({ shareSessionEpoch: 2 }), 'SHARE_SESSION_NOT_FOUND');
    assert.equal(await bob.fetch({ shareSessionEpoch: 0 }), '');
  },
  { 'group.share.max.share.sessions': '1', 'group.share.max.size': '10' },
);

for (const [reset, expected] of [
  ['latest', '4-4#1'],
  ['by_duration:PT5S', '2-4#1'],
  ['by_duration:PT0S', '4-4#1'],
] as const) {
  story(`a group begins where ${reset} says, and keeps that place over a restart`, async (bed, ann) => {
    await bed.configure('share.auto.offset.reset', reset);
    await bed.produce(2);
    await bed.cluster.sim.advance(6000);
    await bed.produce(2);
    await bed.cluster.sim.advance(10);
    await ann.fetch();
    await bed.produce(1);
    bed.cluster.kill(1);
    await bed.cluster.startBroker(1);
    assert.equal(await (await bed.member('bob')).fetch({ maxWaitMs: 5000 }), expected);
  });
}

story('records that were deleted from the log are skipped', async (bed, ann, bob) => {
  await bed.produce(4, 4);
  assert.equal(await ann.fetch({ maxRecords: 4 }), '0-3#1');
  const topics = [{ name: TOPIC, partitions: [{ partitionIndex: 0, offset: 6 }] }];
  await bed.cluster.ask(1, DeleteRecords, 2, { topics, timeoutMs: 1000 });
  assert.equal(await bob.fetch(), '6-7#1');
  assert.equal(await ann.say([0, 3, 'release']), 'NONE');
  assert.deepEqual(await bed.progress(), [6, 0]);
});

story('read_committed waits for open transactions and delivers nothing aborted', async (bed, ann) => {
  await bed.configure('share.isolation.level', 'read_committed');
  const options = { bootstrapServers: 'broker-1:9092', transactionalId: 'clerk' };
  const producer = new Producer(bed.cluster.sim.host('client').env, options);
  await producer.initTransactions();
  for (const end of ['abortTransaction', 'commitTransaction'] as const) {
    producer.beginTransaction();
    await producer.send({ topic: TOPIC, value: end });
    assert.equal(await ann.fetch(), '');
    await producer[end]();
    assert.equal(await ann.fetch({ maxWaitMs: 5000 }), end === 'abortTransaction' ? '1-1#1' : '2-3#1');
  }
  assert.equal(await ann.say([1, 3, 'gap', 'accept', 'gap']), 'NONE');
  assert.deepEqual(await bed.progress(), [4, 0]);
  await producer.close();
});

story('the partitions of a session take turns', async (bed, ann) => {
  const { cluster } = bed;
  await cluster.createTopic('mails', [[1]]);
  const mails = await ShareBed.of(cluster, 'mails');
  await mails.initialize();
  for (const each of [bed, mails]) await each.produce(1, 1, 1, 1);
  const partitions = [{ partitionIndex: 0, acknowledgementBatches: [] }];
  await ann.fetch({ maxRecords: 0, topics: [bed, mails].map(({ topicId }) => ({ topicId, partitions })) });
  const served = new Set<string>();
  for (let turn = 0; turn < 3; turn++) {
    for (const { topicId, partitions } of (await ann.ask({ maxRecords: 1 })).responses) {
      if (turn > 0 && partitions[0]?.acquiredRecords.length === 1) served.add(topicId);
    }
    await ann.say();
  }
  assert.equal(served.size, 2);
});

/** Six topics with a backlog. `next` accepts the last records, fetches, and returns the topics' indexes. */
async function backlogs(bed: ShareBed, leader: number) {
  const ids: string[] = [];
  const coordinators: number[] = [];
  for (const name of ['a', 'b', 'c', 'd', 'e', 'f']) {
    await bed.cluster.createTopic(name, [[leader]]);
    const each = await ShareBed.of(bed.cluster, name);
    await each.initialize();
    await each.produce(20);
    ids.push(each.topicId);
    coordinators.push(await each.coordinator());
  }
  const member = await bed.member('slow', leader);
  const named = (topicId: string, ranges: readonly { firstOffset: number; lastOffset: number }[] = []) => {
    const acknowledgementBatches = ranges.map((range) => ({ acknowledgeTypes: [1], ...range }));
    return { topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] };
  };
  let topics = ids.map((id) => named(id));
  const next = async (maxRecords: number) => {
    const { responses } = await member.ask({ maxRecords, shareAcquireMode: 1, topics });
    topics = responses
      .filter(({ partitions }) => partitions[0]?.acquiredRecords.length)
      .map(({ topicId, partitions }) => named(topicId, partitions[0]?.acquiredRecords));
    return topics.map(({ topicId }) => ids.indexOf(topicId));
  };
  return { next, coordinators };
}

story('a slow member gets partitions in turn, and all in one response if they fit', async (bed) => {
  const { next } = await backlogs(bed, 1);
  for (let turn = 0; turn < 6; turn++) {
    assert.deepEqual(await next(1), [turn]);
    await bed.cluster.sim.advance(1300);
  }
  assert.equal((await next(500)).length, 6);
});

test('an unavailable share coordinator delays the other partitions of a session only once', () => {
  const settings = {
    'share.coordinator.state.topic.num.partitions': '2',
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.min.isr': '1',
  };
  return ShareBed.tell({ brokers: 2, settings }, async (bed) => {
    const { sim } = bed.cluster;
    const { next, coordinators } = await backlogs(bed, 1);
    assert.equal(new Set(coordinators).size, 2);
    bed.cluster.kill(2);
    let waitedMs = 0;
    for (let turn = 0; turn < 12; turn++) {
      const startMs = sim.nowMs;
      assert.deepEqual(
        (await next(1)).map((index) => coordinators[index]),
        [1],
      );
      waitedMs += sim.nowMs - startMs;
      await sim.advance(1300);
    }
    assert.ok(waitedMs < 900, `${waitedMs} ms`);
  });
});

story(
  'a fetch whose connection has closed, or that a later one has overtaken, acquires nothing',
  async (bed, ann, bob) => {
    assert.equal(await ann.fetch(), '');
    const overtaken = await bed.member('ann');
    const parked = overtaken.fetch({ shareSessionEpoch: 1, maxWaitMs: 60_000 });
    await bed.cluster.sim.advance(20);
    const closed = await bed.member('ann');
    const cut = assert.rejects(closed.fetch({ shareSessionEpoch: 2, maxWaitMs: 60_000 }));
    assert.equal(await parked, '');
    closed.client.destroy();
    await cut;
    await bed.cluster.sim.advance(20);
    await bed.produce(4);
    assert.equal(await bob.fetch(), '0-3#1');
  },
);

test('a group without state gets an error that says so', () =>
  ShareBed.tell({}, async (bed) => {
    const { responses } = await (await bed.member('ann')).ask({ maxWaitMs: 10_000 });
    assert.equal(responses[0]?.partitions[0]?.errorCode, ErrorCode.UNKNOWN_SERVER_ERROR);
    assert.match(responses[0]?.partitions[0]?.errorMessage ?? '', /no state/);
  }));

test('a broker that serves no share groups offers nothing of them', () =>
  ShareBed.tell(
    { settings: { 'group.coordinator.rebalance.protocols': 'classic' } },
    async ({ cluster, topicId }) => {
      const { apiKeys } = await cluster.ask(1, ApiVersions, 0, {});
      assert.deepEqual(
        apiKeys.filter(({ apiKey }) => apiKey >= 76),
        [],
      );
      const coordinatorKeys = [`${GROUP}:${topicId}:0`];
      const { coordinators } = await cluster.ask(1, FindCoordinator, 6, { keyType: 2, coordinatorKeys });
      assert.equal(coordinators[0]?.errorCode, ErrorCode.COORDINATOR_NOT_AVAILABLE);
      await cluster.sim.advance(1000);
      assert.deepEqual(await cluster.partitions('__share_group_state'), []);
    },
  ));
