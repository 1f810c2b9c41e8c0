import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Consumer } from '../../../../../../src/clients/kafka/consumer/consumer.ts';
import { pollProgress, readUntil } from '../../../../../../src/clients/kafka/consumer/read-until.ts';
import type { ConsumerOptions } from '../../../../../../src/clients/kafka/consumer/state/consumer-options.ts';
import { SubscriptionPattern } from '../../../../../../src/clients/kafka/consumer/state/subscription-pattern.ts';
import { batchFrom, ConsumerBrokers, place } from '../../../../../support/kafka/manual/consumer-bed.ts';
import {
  BOOTSTRAP,
  DISCONNECTED,
  LOGIN_REFUSED,
  MALFORMED,
  TOPIC_IDS,
} from '../../../../../support/kafka/manual/manual-brokers.ts';
import { Deferred, states, watch } from '../../../../../support/kafka/manual/outcome.ts';
import {
  ConsumerGroupHeartbeat,
  Fetch,
  LeaveGroup,
  ListOffsets,
  OffsetFetch,
} from '../../../../../support/kafka/pairs.ts';

const GROUP = { groupId: 'g' };

class CallsBed extends ConsumerBrokers {
  readonly consumer: Consumer;

  constructor(options: Partial<ConsumerOptions> = {}) {
    super();
    this.consumer = new Consumer(this.env, { ...BOOTSTRAP, ...options });
    this.attach(this.consumer['cluster']);
  }

  async call<T>(action: (consumer: Consumer) => Promise<T>) {
    const outcome = watch(action(this.consumer));
    await this.advance();
    return outcome;
  }

  /** Assigns partitions 0 and 1 at offset 5, and responds to the first fetch. */
  async fetched(first = batchFrom(5, 3), second: Buffer | null = null) {
    this.consumer.assign([0, 1].map(place));
    for (const one of this.consumer.assignment()) this.consumer.seek(one, 5);
    await this.advance(100);
    await this.answerFetch([{ records: first, lastStableOffset: 50 }, { records: second }]);
    return this;
  }

  async joined() {
    this.consumer.subscribe('t');
    await this.call((consumer) => consumer.poll({ timeoutMs: 1 }));
    await this.admit(1, [0]);
    await this.advance(1);
    return this;
  }
}

describe('a consumer', () => {
  it('refuses calls that do not fit its state', async () => {
    assert.throws(() => new CallsBed().consumer.subscribe('t'), /needs a group/);
    const { consumer } = new CallsBed(GROUP);
    await assert.rejects(consumer.poll(), /no subscription/);
    assert.throws(() => consumer.subscribe(new SubscriptionPattern('t')), /needs groupProtocol/);
    consumer.assign([place(0)]);
    consumer.seek(place(0), 0);
    for (const offset of [-1, 0.5])
      assert.throws(() => consumer.seek(place(0), offset), /specify an integer/);
    assert.throws(() => consumer.subscribe('t'), /already uses assign/);
  });

  for (const [then, lookups] of [
    ['nothing', []],
    ['subscribe', ['u']],
    ['subscribe and close', []],
  ] as const) {
    it(`applies ${then} only after an unsubscribe has finished`, async () => {
      const bed = await new CallsBed(GROUP).fetched();
      const unsubscribe = await bed.call((consumer) => consumer.unsubscribe());
      assert.throws(() => bed.consumer.assign([]), /in progress/);
      if (then !== 'nothing') bed.consumer.subscribe(then === 'subscribe' ? 'u' : /u/);
      if (then === 'subscribe and close') void bed.consumer.close();
      bed.lookups.length = 0;
      await bed.answerCommit(0, 0);
      assert.deepEqual([unsubscribe.state, bed.lookups], ['resolved', lookups]);
      if (then === 'subscribe') assert.throws(() => bed.consumer.assign([]), /already uses subscribe/);
    });
  }

  for (const [topics, names, regex] of [
    [/u/, ['u'], null],
    [new SubscriptionPattern('u'), [], 'u'],
  ] as const) {
    it(`subscribes with a ${topics.constructor.name}`, async () => {
      const bed = new CallsBed({ ...GROUP, groupProtocol: 'consumer' });
      bed.consumer.subscribe(topics);
      await bed.next(ConsumerGroupHeartbeat).respond(DISCONNECTED);
      await bed.advance(100);
      const { body } = bed.next(ConsumerGroupHeartbeat);
      assert.deepEqual(
        [body.subscribedTopicNames, body.subscribedTopicRegex, bed.lookups.length],
        [names, regex, names.length],
      );
    });
  }

  for (const [options, lookups] of [
    [{ isolationLevel: 'read_uncommitted' }, 0],
    [{ isolationLevel: 'read_uncommitted', enableAutoCommit: false }, 1],
    [{}, 1],
  ] as const) {
    it(`fetches the offset of an assigned partition ${lookups} more times at the first read with ${JSON.stringify(options)}`, async () => {
      const bed = new CallsBed({ ...GROUP, ...options });
      bed.consumer.assign([place(0)]);
      await bed.advance();
      await bed.answerOffsetFetch({ committedOffset: 5 });
      await bed.call((consumer) => consumer.poll());
      assert.equal(bed.all(OffsetFetch).length, lookups);
    });
  }

  it('waits for a position until the timeout', async () => {
    const bed = new CallsBed();
    bed.consumer.assign([place(0)]);
    const position = await bed.call((consumer) => consumer.position(place(0), { timeoutMs: 10 }));
    assert.equal(position.state, 'pending');
    await bed.advance(10);
    await bed.consumer.unsubscribe();
    assert.deepEqual([position.state, bed.consumer.assignment()], ['TIMED_OUT', []]);
  });

  it('seeks to a time in each partition that is still assigned, or to the end', async () => {
    const bed = new CallsBed(GROUP);
    bed.topics.t.leaders = [1, 1, 1];
    const kept = [place(0), place(1), { topic: 'u', partition: 0 }];
    bed.consumer.assign([...kept, place(2)]);
    const seek = await bed.call((consumer) => consumer.seekToTime(7));
    bed.consumer.assign(kept);
    const partitions = [0, -1, 3].map((offset, partitionIndex) => ({ offset, partitionIndex }));
    await bed.next(ListOffsets).respond({
      topics: [
        { name: 't', partitions },
        { name: 'u', partitions: [{ offset: 4 }] },
      ],
    });
    assert.deepEqual(
      [seek.state, bed.consumer.metrics().partitions.map(({ position }) => position)],
      ['resolved', [0, undefined, 4]],
    );
  });

  for (const [options, position, lag] of [
    [{ isolationLevel: 'read_uncommitted' }, 6, 94],
    [{ ...GROUP, isolationLevel: 'read_committed' }, 5, 45],
  ] as const) {
    it(`continues at ${position} after a loop exits at 5, with ${JSON.stringify(options)}`, async () => {
      const { consumer } = await new CallsBed(options).fetched();
      for await (const _ of consumer) break;
      consumer.pause();
      assert.deepEqual(await consumer.poll({ timeoutMs: 0 }), []);
      assert.deepEqual(
        [
          await consumer.position(place(0)),
          consumer.metrics().partitions[0]?.lag,
          consumer.metrics().isClosed,
        ],
        [position, lag, false],
      );
    });
  }

  it('ends a waiting iterator and later ones at close', async () => {
    const bed = await new CallsBed().fetched(batchFrom(5));
    assert.equal((await bed.consumer.batches().next()).done, false);
    const waiting = await bed.call((consumer) => consumer.records().next());
    await bed.call((consumer) => consumer.close());
    assert.deepEqual(
      [waiting.value?.done, (await bed.consumer.records().next()).done, bed.consumer.metrics().isClosed],
      [true, true, true],
    );
    await assert.rejects(bed.consumer.endOffsets([]), { code: 'CLOSED' });
  });

  it('sends nothing after an authorization error until a read has reported it', async () => {
    const bed = await new CallsBed().fetched();
    await bed.next(Fetch).respond(LOGIN_REFUSED);
    await bed.advance(1000);
    assert.deepEqual(
      [bed.waiting, (await bed.call((consumer) => consumer.records().next())).state],
      [[], LOGIN_REFUSED.code],
    );
  });

  for (const [commit, commits] of [
    [true, ['0@5', '1@5']],
    [false, []],
  ] as const) {
    it(`commits [${commits}] at a close with commit ${commit}`, async () => {
      const bed = await new CallsBed(GROUP).fetched();
      assert.equal((await bed.consumer.poll()).length, 3);
      await bed.call((consumer) => consumer.close({ commit }));
      assert.deepEqual(bed.commits, commits);
    });
  }

  for (const [options, close, leaves] of [
    [{}, {}, 1],
    [{}, { leaveGroup: false }, 0],
    [{ groupInstanceId: 'i' }, { leaveGroup: true }, 1],
  ] as const) {
    it(`leaves ${leaves} times with ${JSON.stringify({ ...options, ...close })}, and serves lookups meanwhile`, async () => {
      const bed = await new CallsBed({ ...GROUP, ...options }).joined();
      await bed.answerOffsetFetch({ committedOffset: 5 });
      void bed.consumer.close(close);
      const found = await bed.call((consumer) => consumer.committed([0, 1].map(place)));
      await bed.answerOffsetFetch({ committedOffset: 5 }, { committedOffset: -1 });
      assert.deepEqual([bed.all(LeaveGroup).length, found.value?.map(({ offset }) => offset)], [leaves, [5]]);
    });
  }

  it('leaves no timer after close, and then refuses lookups', async () => {
    const bed = await new CallsBed().fetched();
    const close = await bed.call((consumer) => consumer.close());
    assert.deepEqual([close.state, bed.time.timersSet], ['resolved', 0]);
    await assert.rejects(bed.consumer.position(place(0)), { code: 'CLOSED' });
  });

  it('fetches again after the backoff, without a read', async () => {
    const bed = await new CallsBed().fetched();
    await bed.next(Fetch).respond(DISCONNECTED);
    await bed.expectAfter(100, Fetch);
  });

  it('passes an error to its stream, and commits only records that have left the stream', async () => {
    const bed = await new CallsBed({ ...GROUP, enableAutoCommit: true }).fetched();
    const all = await bed.call((consumer) => consumer.stream().toArray());
    await bed.next(Fetch).respond(MALFORMED);
    await bed.advance(5000);
    assert.deepEqual([all.state, bed.commits], ['MALFORMED', ['0@7', '1@5']]);
  });

  it('waits for a running handler at close, and commits its record', async () => {
    const bed = await new CallsBed(GROUP).fetched(batchFrom(5));
    const handler = new Deferred();
    await bed.call((consumer) => consumer.run(() => handler.promise));
    await bed.call((consumer) => consumer.close());
    assert.deepEqual(bed.commits, []);
    handler.resolve();
    await bed.advance();
    assert.equal(bed.commits[0], '0@6');
  });
});

describe('readUntil', () => {
  async function read(consumer: Consumer, ends: number[], signal?: AbortSignal) {
    const steps = [];
    for await (const step of readUntil(
      consumer,
      ends.map((offset, index) => ({ ...place(index), offset })),
      { stallTimeoutMs: 1000, signal },
    ))
      steps.push(
        [step.records, step.positions].map((all) =>
          all.map(({ partition, offset }) => `${partition}@${offset}`).join(' '),
        ),
      );
    return steps;
  }

  for (const [ends, step, positions] of [
    [
      [6, 0],
      ['0@5', '0@6'],
      [6, 5],
    ],
    [
      [8, 6],
      ['0@5 0@6 0@7 1@5', '0@8 1@6'],
      [8, 6],
    ],
  ] as const) {
    it(`stops at [${ends}], where the consumer can continue`, async () => {
      const { consumer } = await new CallsBed().fetched(batchFrom(5, 3), batchFrom(5));
      assert.deepEqual(
        [
          await read(consumer, [...ends]),
          consumer.metrics().partitions.map(({ position }) => position),
          consumer.paused(),
        ],
        [[step], positions, []],
      );
    });
  }

  for (const [ends, message] of [
    [[9], /t-0 up to offset 9 has not/],
    [[9, 9], /and 1 more/],
  ] as const) {
    it(`reports a stall before [${ends}], and leaves paused partitions paused`, async () => {
      const bed = await new CallsBed().fetched();
      bed.consumer.pause([place(1)]);
      const reading = await bed.call((consumer) => read(consumer, [...ends]));
      await bed.advance(1000);
      assert.match(`${reading.error}`, message);
      assert.deepEqual(bed.consumer.paused(), [place(1)]);
    });
  }

  it('ends for its signal and for a recreated topic, which has no position until a seek', async () => {
    const bed = await new CallsBed({ autoOffsetReset: 'none' }).fetched();
    await assert.rejects(read(bed.consumer, [9], AbortSignal.abort(MALFORMED)), MALFORMED);
    const reading = await bed.call((consumer) => read(consumer, [9]));
    bed.consumer.pause();
    bed.consumer.seekToEnd([place(1)]);
    bed.topics.t.topicId = TOPIC_IDS.other;
    await bed.next(Fetch).respond(DISCONNECTED);
    assert.deepEqual(states(reading, await bed.call((consumer) => pollProgress(consumer))), [
      'UNKNOWN_TOPIC_ID',
      'pending',
    ]);
  });

  it('ends without a record if the position is at the end', async () => {
    const bed = await new CallsBed().fetched(Buffer.alloc(0));
    assert.deepEqual((await bed.call((consumer) => read(consumer, [5]))).value, [['', '0@5']]);
  });

  it('returns records before a repeated error', async () => {
    const bed = await new CallsBed().fetched(batchFrom(5), batchFrom(0));
    await assert.rejects(bed.consumer.poll(), { code: 'CORRUPT_MESSAGE' });
    await bed.advance(100);
    await bed.answerFetch([{}]);
    await bed.answerFetch([{}, { records: batchFrom(0) }]);
    assert.deepEqual(await read(bed.consumer, [6]), [['0@5', '0@6']]);
  });
});
