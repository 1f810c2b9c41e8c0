import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { AssignerProtocol } from '../../../../src/clients/kafkajs/common/assigner-protocol.ts';
import { cooperativeSticky } from '../../../../src/clients/kafkajs/common/cooperative-assigner.ts';
import { roundRobin } from '../../../../src/clients/kafkajs/common/round-robin-assigner.ts';
import { logLevel } from '../../../../src/clients/kafkajs/types/constants.ts';
import type {
  Consumer,
  ConsumerConfig,
  ConsumerRunConfig,
} from '../../../../src/clients/kafkajs/types/consumer.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../../../src/wire/kafka/messages/08-offset-commit.ts';
import { JoinGroupRequest } from '../../../../src/wire/kafka/messages/11-join-group.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

describe('a consumer of the facade', () => {
  // Without fetch sessions, so that the broker does not rotate the partitions of a fetch.
  const world = new KafkaJSWorld(1, { 'max.incremental.fetch.session.cache.slots': '0' });
  before(() => world.run(() => world.cluster.start(1)));
  after(() => world.cluster.end());
  const consumers: Consumer[] = [];

  let count = 0;
  function scenario(what: string, partitions: number, play: (trial: Trial) => Promise<void>): void {
    const trial = new Trial(world, `trial-${++count}`);
    it(what, () =>
      world.run(async () => {
        await trial.topic(partitions);
        try {
          await play(trial);
        } finally {
          await trial.end();
          for (const consumer of consumers.splice(0)) await consumer.disconnect();
        }
      }),
    );
  }

  /** A consumer that is neither subscribed nor running, and the values that `run` will collect. */
  function member({ name }: Trial, config: Partial<ConsumerConfig> = {}) {
    const options = { groupId: name, maxWaitTimeInMs: 200, heartbeatInterval: 500, ...config };
    const consumer = world.kafka(name).consumer(options);
    consumers.push(consumer);
    const values: string[] = [];
    const run = (more: ConsumerRunConfig = {}) =>
      consumer.run({ eachMessage: async ({ message }) => void values.push(String(message.value)), ...more });
    return { consumer, values, run };
  }

  const toEach = (partitions: number[], value: string) => ({
    messages: partitions.map((partition) => ({ partition, value })),
  });

  async function committed(trial: Trial): Promise<string[] | undefined> {
    const [topic] = await trial.admin().fetchOffsets({ groupId: trial.name, topics: [trial.name] });
    return topic?.partitions.map(({ offset }) => offset);
  }

  for (const method of ['stop', 'disconnect'] as const) {
    for (const handler of ['eachMessage', 'eachBatch'] as const) {
      scenario(`lets ${handler} await ${method}, and commits what it has handled`, 2, async (trial) => {
        await trial.send(toEach([0, 1], 'x'));
        const { consumer } = member(trial);
        const steps: string[] = [];
        consumer.on(consumer.events.STOP, () => void steps.push('stopped'));
        await consumer.subscribe({ topic: trial.name, fromBeginning: true });
        const handle = async () => {
          await world.sleep(trial.name, 500);
          await consumer[method]();
          steps.push('returned');
        };
        await consumer.run({ [handler]: handle, partitionsConsumedConcurrently: 2 });
        await world.until('the stop', () => steps.includes('stopped'), 5000);
        assert.deepEqual(steps, ['returned', 'returned', 'stopped']);
        assert.deepEqual(await committed(trial), ['1', '1']);
      });
    }

    scenario(`lets a handler subscribe and run again after it has awaited ${method}`, 1, async (trial) => {
      await trial.send({ messages: [{ value: 'a' }, { value: 'b' }] });
      const { consumer, values, run } = member(trial);
      await consumer.subscribe({ topic: trial.name, fromBeginning: true });
      await consumer.run({
        eachMessage: async () => {
          await consumer[method]();
          await consumer.connect();
          await consumer.subscribe({ topic: trial.name, fromBeginning: true });
          await run();
        },
      });
      await world.until('the second run', () => values.length > 0, 10_000);
      assert.deepEqual(values, ['b']);
    });
  }

  scenario('completes a stop before it resolves for a handler that does not await it', 1, async (trial) => {
    await trial.send();
    const { consumer } = member(trial);
    const steps: string[] = [];
    consumer.on(consumer.events.STOP, () => void steps.push('stopped'));
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await consumer.run({
      eachMessage: async () => {
        void consumer.stop().then(() => steps.push('resolved'));
        await world.sleep(trial.name, 1000);
      },
    });
    await world.until('the stop', () => steps.length === 2);
    assert.deepEqual(steps, ['stopped', 'resolved']);
  });

  scenario('gets what was written to a quiet partition while it was stopped', 2, async (trial) => {
    await (await trial.consume({}, {}, false)).disconnect();
    await trial.send(toEach([0, 1], 'x'));
    await trial.consume({}, {}, false);
    assert.equal(trial.seen.length, 2);
  });

  for (const kind of ['name', 'pattern']) {
    scenario(`reads a topic whose subscription by ${kind} is not awaited`, 1, async (trial) => {
      await trial.send();
      const { consumer, values, run } = member(trial);
      const topic = kind === 'name' ? trial.name : new RegExp(`^${trial.name}$`, 'g');
      await Promise.all([consumer.subscribe({ topic, fromBeginning: true }), run()]);
      await world.until('the message', () => values.length === 1, 5000);
    });
  }

  scenario('reads all partitions in turn when a response holds only one batch', 3, async (trial) => {
    const producer = await trial.producer();
    for (let round = 0; round < 4; round++) await producer.send(trial.record(toEach([0, 1, 2], 'x')));
    const order: number[] = [];
    await trial.consume(
      { maxBytes: 1 },
      { eachMessage: async ({ partition }) => void order.push(partition) },
    );
    assert.equal(order.join(''), '012012012012');
  });

  scenario('shares a group with a member that subscribes to another topic', 2, async (trial) => {
    const other = `${trial.name}-other`;
    await world.cluster.createTopic(other, [[1], [1]]);
    const members = [member(trial), member(trial)];
    for (const [index, topic] of [trial.name, other].entries()) {
      await trial.send({ topic, ...toEach([0, 1], topic) });
      await members[index]?.consumer.subscribe({ topic, fromBeginning: true });
      await members[index]?.run();
    }
    await trial.send(toEach([0, 1], 'later'));
    await world.until('all messages', () => members.flatMap(({ values }) => values).length === 6, 5000);
  });

  for (const [name, assigner] of Object.entries({ roundRobin, cooperativeSticky })) {
    scenario(`reads a topic that a static member adds at a restart, with ${name}`, 1, async (trial) => {
      const topic = `${trial.name}-added`;
      await trial.send({ topic });
      const partitionAssigners = [assigner];
      await trial.consume({ partitionAssigners, heartbeatInterval: 500 });
      const { consumer, values, run } = member(trial, { partitionAssigners, staticInstanceId: 'one' });
      await consumer.subscribe({ topic: trial.name });
      await run();
      await world.sim.advance(1000);
      await consumer.stop();
      await consumer.subscribe({ topic, fromBeginning: true });
      await run();
      await world.until('the message', () => values.length === 1, 5000);
    });
  }

  scenario('fetches each batch once while handlers run concurrently', 2, async (trial) => {
    const producer = await trial.producer();
    for (let round = 0; round < 3; round++) await producer.send(trial.record(toEach([0, 0, 0], 'x')));
    const { consumer, run } = member(trial, { maxBytesPerPartition: 120 });
    const starts: string[] = [];
    consumer.on('consumer.start_batch_process', ({ payload }) => starts.push(payload.firstOffset));
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await run({ partitionsConsumedConcurrently: 2, eachMessage: () => world.sleep(trial.name, 50) });
    await world.sim.advance(2000);
    assert.deepEqual(starts, ['0', '3', '6']);
  });

  scenario('commits past transaction markers and aborted records', 1, async (trial) => {
    await trial.consume({ maxWaitTimeInMs: 200 });
    const producer = await trial.producer({ transactionalId: trial.name });
    for (const end of ['commit', 'abort'] as const) {
      const transaction = await producer.transaction();
      await transaction.send(trial.record());
      await transaction[end]();
      await world.sim.advance(1000);
    }
    assert.deepEqual([trial.seen.length, await committed(trial)], [1, ['4']]);
  });

  scenario('continues with its other topic when one is deleted under its handler', 1, async (trial) => {
    const topic = `${trial.name}-deleted`;
    await trial.send({ topic });
    const { consumer, values, run } = member(trial, { allowAutoTopicCreation: false });
    const crashes: Error[] = [];
    consumer.on('consumer.crash', ({ payload }) => crashes.push(payload.error));
    await consumer.subscribe({ topics: [topic, trial.name], fromBeginning: true });
    await run({
      eachMessage: async (payload) => {
        if (payload.topic === topic) await trial.admin().deleteTopics({ topics: [topic] });
        values.push(payload.topic);
      },
    });
    await world.sim.advance(2000);
    await trial.send();
    await world.sim.advance(2000);
    assert.deepEqual([values, crashes, await committed(trial)], [[topic, trial.name], [], ['1']]);
  });

  scenario('starts at the beginning when kafkajs has committed -2', 1, async (trial) => {
    await trial.send();
    await (await trial.consume()).disconnect();
    const topics = [
      { name: trial.name, partitions: [{ partitionIndex: 0, committedOffset: -2, committedMetadata: null }] },
    ];
    await world.cluster.ask(1, { request: OffsetCommitRequest, response: OffsetCommitResponse }, 8, {
      groupId: trial.name,
      topics,
    });
    await trial.consume({}, {}, false);
    assert.equal(trial.seen.length, 2);
  });

  scenario('accepts an assignment that is too large for an argument list', 1, async (trial) => {
    await trial.send();
    const assignment = { [trial.name]: new Array<number>(200_000).fill(0) };
    const memberAssignment = AssignerProtocol.MemberAssignment.encode({
      version: 0,
      assignment,
      userData: Buffer.alloc(0),
    });
    await trial.consume({
      partitionAssigners: [
        (config) => ({
          ...roundRobin(config),
          assign: async ({ members }) => members.map(({ memberId }) => ({ memberId, memberAssignment })),
        }),
      ],
    });
    assert.equal(trial.seen.length, 1);
  });

  scenario('backs off while the coordinator keeps asking for a member id', 1, async (trial) => {
    trial.answer(JoinGroupRequest, () => ({
      errorCode: ErrorCode.MEMBER_ID_REQUIRED,
      memberId: 'id',
      leader: '',
      protocolName: '',
      members: [],
    }));
    const { consumer, run } = member(trial);
    await consumer.subscribe({ topic: trial.name });
    void run();
    await world.sim.advance(1000);
    assert.ok(trial.asked(JoinGroupRequest).length < 15, `${trial.asked(JoinGroupRequest).length} joins`);
  });

  scenario('runs once when a crash listener calls run before the restart', 1, async (trial) => {
    await trial.send();
    const { consumer, run } = member(trial, { retry: { retries: 0 } });
    let starts = 0;
    consumer.on('consumer.connect', () => starts++);
    consumer.on('consumer.crash', () => void run());
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await run({ eachMessage: () => Promise.reject(new Error('failed')) });
    await world.sim.advance(5000);
    assert.equal(starts, 2);
  });

  scenario('stops within 5 s of its handler while the group waits for another member', 2, async (trial) => {
    await trial.send(toEach([0, 1], 'x'));
    const [stopping, slow, newcomer] = [member(trial), member(trial), member(trial)];
    for (const { consumer } of [stopping, slow, newcomer]) await consumer.subscribe({ topic: trial.name });
    await stopping.run({ eachMessage: () => world.sleep(trial.name, 2000) });
    await slow.run({ eachMessage: () => world.sleep(trial.name, 20_000) });
    await world.sim.advance(2000);
    await trial.send(toEach([0, 1], 'x'));
    void newcomer.run();
    await world.sim.advance(1000);
    const startMs = world.sim.nowMs;
    await stopping.consumer.stop();
    assert.ok(world.sim.nowMs - startMs < 6500, `${world.sim.nowMs - startMs} ms`);
  });

  scenario('keeps a header whose key is a property of every object', 1, async (trial) => {
    await trial.send({ messages: [{ value: 'x', headers: { constructor: 'a' } }] });
    await trial.consume();
    assert.deepEqual(trial.seen[0]?.headers, { constructor: Buffer.from('a') });
  });

  scenario('gives its partitions to another member while its handler is blocked', 1, async (trial) => {
    await trial.send();
    const blocked = member(trial, { sessionTimeout: 6000 });
    let heartbeats = 0;
    blocked.consumer.on('consumer.heartbeat', () => heartbeats++);
    await blocked.consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await blocked.run({ eachMessage: () => world.sleep(trial.name, 15_000) });
    await world.sim.advance(8000);
    await trial.consume();
    assert.deepEqual([trial.seen.length, heartbeats <= 1], [1, true]);
  });

  scenario('completes commits that were not awaited before it rejoins', 1, async (trial) => {
    await trial.send({ messages: [{ value: 'a' }, { value: 'b' }] });
    const { consumer } = member(trial);
    const commits: Promise<void>[] = [];
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await consumer.run({
      autoCommit: false,
      eachBatch: async ({ batch: { topic, partition, messages } }) => {
        await world.sleep(trial.name, 2000);
        for (const { offset } of messages) {
          await world.sleep(trial.name, 0);
          commits.push(consumer.commitOffsets([{ topic, partition, offset: String(Number(offset) + 1) }]));
        }
      },
    });
    await world.sim.advance(500);
    await trial.consume();
    await Promise.all(commits);
    assert.deepEqual([commits.length, trial.seen.length], [2, 0]);
  });

  for (const explicit of ['0', '2']) {
    scenario(`does not overwrite a pending commit of ${explicit} with start position 1`, 1, async (trial) => {
      await trial.send();
      const topic = trial.name;
      const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }];
      trial.answer(OffsetCommitRequest, () => ({ throttleTimeMs: 0, topics: [{ name: topic, partitions }] }));
      const consumer = await trial.consume({}, {}, false);
      const offset = { partition: 0, offset: explicit, metadata: 'explicit' };
      const calls = Promise.all([consumer.commitOffsets([{ topic, ...offset }]), consumer.stop()]);
      await world.sim.advance(1);
      world.answer = undefined;
      await calls;
      assert.deepEqual(await trial.admin().fetchOffsets({ groupId: topic, topics: [topic] }), [
        { topic, partitions: [offset] },
      ]);
    });
  }

  scenario('keeps a commit before its start position until it has handled a message', 1, async (trial) => {
    await trial.send();
    const consumer = await trial.consume({ maxWaitTimeInMs: 200 }, {}, false);
    await consumer.commitOffsets([{ topic: trial.name, partition: 0, offset: '0' }]);
    await world.sim.advance(10_000);
    assert.deepEqual(await committed(trial), ['0']);
    await trial.send();
    await world.sim.advance(1000);
    assert.deepEqual([trial.seen.map(({ offset }) => offset), await committed(trial)], [['1'], ['2']]);
  });

  for (const offset of ['0', '5']) {
    scenario(
      `keeps a commit of ${offset} after its last batch, while idle and at a disconnect`,
      1,
      async (trial) => {
        await trial.send();
        const consumer = await trial.consume({ maxWaitTimeInMs: 200 });
        await consumer.commitOffsets([{ topic: trial.name, partition: 0, offset }]);
        await world.sim.advance(10_000);
        await consumer.disconnect();
        assert.deepEqual([trial.seen.length, await committed(trial)], [1, [offset]]);
      },
    );
  }

  for (const autoCommit of [true, false]) {
    for (const fromBeginning of [true, false]) {
      const options = JSON.stringify({ autoCommit, fromBeginning });
      scenario(`starts at an offset that is committed right after run, with ${options}`, 1, async (trial) => {
        await trial.send({ messages: [{ value: 'a' }, { value: 'b' }, { value: 'c' }] });
        const { consumer, values, run } = member(trial);
        await consumer.subscribe({ topic: trial.name, fromBeginning });
        await run({ autoCommit });
        await consumer.commitOffsets([{ topic: trial.name, partition: 0, offset: '1' }]);
        await world.sim.advance(2000);
        assert.deepEqual([values, await committed(trial)], [['b', 'c'], [autoCommit ? '3' : '1']]);
      });
    }
  }

  scenario('does not start at an offset whose commit is rejected', 1, async (trial) => {
    await trial.send({ messages: [{ value: 'a' }, { value: 'b' }] });
    const { consumer, values, run } = member(trial);
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await run();
    const offset = { topic: trial.name, partition: 0, offset: '1', metadata: 'x'.repeat(5000) };
    await assert.rejects(consumer.commitOffsets([offset]), /metadata/i);
    await world.sim.advance(2000);
    assert.deepEqual(values, ['a', 'b']);
  });

  for (const cause of ['batch', 'seek']) {
    scenario(`keeps a commit made while the auto-commit of a ${cause} is in flight`, 1, async (trial) => {
      await trial.send({ messages: [{ value: 'a' }, { value: 'b' }] });
      const consumer = await trial.consume({ maxWaitTimeInMs: 200 });
      const topic = trial.name;
      const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }];
      trial.answer(OffsetCommitRequest, () => ({ throttleTimeMs: 0, topics: [{ name: topic, partitions }] }));
      const earlier = trial.asked(OffsetCommitRequest).length;
      if (cause === 'batch') await trial.send();
      else {
        consumer.pause([{ topic }]);
        consumer.seek({ topic, partition: 0, offset: '1' });
      }
      await world.until('an auto-commit is sent', () => trial.asked(OffsetCommitRequest).length > earlier);
      const explicit = consumer.commitOffsets([{ topic, partition: 0, offset: '0' }]);
      await world.sim.advance(1);
      world.answer = undefined;
      await explicit;
      await world.sim.advance(10_000);
      await consumer.disconnect();
      assert.deepEqual(await committed(trial), ['0']);
    });
  }

  scenario('commits a seek although commitOffsets follows it', 1, async (trial) => {
    await trial.send();
    const consumer = await trial.consume({ maxWaitTimeInMs: 200 });
    const place = { topic: trial.name, partition: 0 };
    consumer.pause([{ topic: trial.name }]);
    consumer.seek({ ...place, offset: '0' });
    await consumer.commitOffsets([{ ...place, offset: '5' }]);
    await consumer.disconnect();
    assert.deepEqual(await committed(trial), ['0']);
  });

  scenario('commits the offset of a failed message after commitOffsets has passed it', 1, async (trial) => {
    await trial.send();
    const consumer = await trial.consume(
      { maxWaitTimeInMs: 200 },
      {
        eachMessage: async ({ message }) => {
          if (message.offset === '1') throw new Error('the handler fails');
        },
      },
    );
    await consumer.commitOffsets([{ topic: trial.name, partition: 0, offset: '2' }]);
    await trial.send();
    await world.sim.advance(1000);
    assert.deepEqual(await committed(trial), ['1']);
  });

  scenario('lists an offset that is resolved during a commit as uncommitted', 1, async (trial) => {
    await trial.send();
    const listed: (string | undefined)[] = [];
    await trial.consume(
      {},
      {
        eachBatch: async ({ commitOffsetsIfNecessary, resolveOffset, uncommittedOffsets }) => {
          const topics = [{ topic: trial.name, partitions: [{ partition: 0, offset: '0' }] }];
          const pending = commitOffsetsIfNecessary({ topics });
          await world.sleep(trial.name, 0);
          resolveOffset('0');
          listed.push(uncommittedOffsets().topics[0]?.partitions[0]?.offset);
          await pending;
        },
      },
    );
    assert.deepEqual(listed, ['1']);
  });

  scenario('accepts the heartbeat function of a batch from before a rebalance', 1, async (trial) => {
    await trial.send();
    const { consumer } = member(trial);
    const heartbeats: (() => Promise<void>)[] = [];
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await consumer.run({ eachBatch: async ({ heartbeat }) => void heartbeats.push(heartbeat) });
    await world.until('the batch', () => heartbeats.length === 1, 5000);
    await trial.consume();
    await assert.doesNotReject(Promise.all(heartbeats.map((heartbeat) => heartbeat())));
  });

  scenario('logs an offset that is out of range, and the loss of its membership', 1, async (trial) => {
    await trial.send();
    const errors: string[] = [];
    const consumer = world
      .kafka(trial.name, {
        logLevel: logLevel.ERROR,
        logCreator: () => (entry) => void errors.push(entry.log.message),
      })
      .consumer({ groupId: trial.name, sessionTimeout: 6000, heartbeatInterval: 500 });
    consumers.push(consumer);
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await consumer.run({ eachMessage: () => world.sleep(trial.name, 8000) });
    consumer.seek({ topic: trial.name, partition: 0, offset: '99' });
    await world.sim.advance(10_000);
    assert.deepEqual(errors, [
      'Offset out of range, resetting to default offset',
      'The coordinator is not aware of this member, re-joining the group',
    ]);
  });

  scenario('leaves its group when its assigner throws', 1, async (trial) => {
    await trial.consume({
      partitionAssigners: [
        (config) => ({ ...roundRobin(config), assign: () => Promise.reject(new Error('failed')) }),
      ],
    });
    const { groups } = await trial.admin().describeGroups([trial.name]);
    assert.deepEqual(groups[0]?.members, []);
  });

  scenario('crashes when the cluster is unreachable, and restarts', 1, async (trial) => {
    const { consumer, values, run } = member(trial, { sessionTimeout: 6000, retry: { retries: 1 } });
    const crashes: [string, boolean][] = [];
    consumer.on('consumer.crash', ({ payload }) => crashes.push([payload.error.name, payload.restart]));
    await consumer.subscribe({ topic: trial.name, fromBeginning: true });
    await run();
    world.sim.network.isolate(trial.name);
    await world.until('the crash', () => crashes.length > 0, 600_000);
    world.sim.network.heal();
    await trial.send();
    await world.until('the message', () => values.length === 1);
    assert.deepEqual(crashes[0], ['KafkaJSNonRetriableError', true]);
  });
});
