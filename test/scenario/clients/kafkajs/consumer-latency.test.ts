import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { logLevel } from '../../../../src/clients/kafkajs/types/constants.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { FetchRequest } from '../../../../src/wire/kafka/messages/01-fetch.ts';
import { MetadataRequest } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import { OffsetCommitRequest } from '../../../../src/wire/kafka/messages/08-offset-commit.ts';
import { ApiVersionsRequest } from '../../../../src/wire/kafka/messages/18-api-versions.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

/** Topic `t` has two partitions, and one message in the first. */
function scenario(what: string, play: (trial: Trial, world: KafkaJSWorld) => Promise<void>): void {
  it(what, async (t) => {
    const world = new KafkaJSWorld(1);
    t.after(() => world.cluster.end());
    const trial = new Trial(world, 't');
    await world.run(async () => {
      await world.cluster.start(1);
      await trial.topic(2);
      await trial.send({ messages: [{ partition: 0, value: 'x' }] });
      await play(trial, world).finally(() => trial.end());
    });
  });
}

describe('a facade consumer of a quiet topic', () => {
  scenario('reads an added topic within a second of a deployment', async (trial, { sim, cluster }) => {
    await cluster.createTopic('added', [[1]]);
    await trial.send({ topic: 'added' });
    await (await trial.consume()).disconnect();
    const consumer = trial.world.kafka('reader').consumer({ groupId: 't' });
    const startMs = sim.nowMs;
    await consumer.subscribe({ topics: ['t', 'added'], fromBeginning: true });
    await new Promise<void>((resolve) => void consumer.run({ eachMessage: async () => resolve() }));
    assert.ok(sim.nowMs - startMs < 1000, `${sim.nowMs - startMs} ms`);
    await consumer.disconnect();
  });

  scenario('looks for a missing topic once per fetch, and finds it', async (trial, world) => {
    const consumer = world.kafka('reader').consumer({ groupId: 'g', allowAutoTopicCreation: false });
    await consumer.subscribe({ topic: 't' });
    await assert.rejects(consumer.subscribe({ topic: 'late', fromBeginning: true }));
    await consumer.run({ eachMessage: async ({ message }) => void trial.seen.push(message) });
    await world.sim.advance(7000);
    const before = world.asked('reader', MetadataRequest).length;
    await world.sim.advance(20_000);
    assert.equal(world.asked('reader', MetadataRequest).length - before, 4);
    await trial.send({ topic: 'late' });
    await world.until('the message arrives', () => trial.seen.length === 1, 11_000);
    await consumer.disconnect();
  });

  scenario('applies a seek after the fetch in flight, on the same connection', async (trial, { sim }) => {
    const consumer = await trial.consume();
    const handshakes = trial.asked(ApiVersionsRequest).length;
    consumer.seek({ topic: 't', partition: 0, offset: '0' });
    await sim.advance(3500);
    assert.equal(trial.seen.length, 2);
    assert.equal(trial.asked(ApiVersionsRequest).length, handshakes);
    const before = trial.asked(FetchRequest).length;
    await sim.advance(21_000);
    assert.equal(trial.asked(FetchRequest).length - before, 4);
  });

  scenario(
    'does not wait for its old session after a crash in an outage',
    async (trial, { sim, cluster }) => {
      const consumer = await trial.consume();
      cluster.kill(1);
      await new Promise((resolve) => consumer.on('consumer.crash', resolve));
      await cluster.startBroker(1);
      await trial.send();
      await sim.advance(20_000);
      assert.equal(trial.seen.length, 2);
    },
  );

  scenario('limits its fetches during repeated seeks, and still delivers', async (trial, { sim }) => {
    const consumer = await trial.consume();
    const before = trial.asked(FetchRequest).length;
    for (let count = 0; count < 100; count++) {
      consumer.seek({ topic: 't', partition: 0, offset: '1' });
      await sim.advance(20);
      if (count === 50) await trial.send({ messages: [{ partition: 1, value: 'y' }] });
    }
    assert.equal(trial.seen.length, 2);
    assert.ok(trial.asked(FetchRequest).length - before <= 10);
  });
});

describe('disconnect of a facade consumer with a pending commit', () => {
  for (const state of ['dead', 'frozen']) {
    scenario(
      `ends in a grace period with a ${state} broker, and blames the commit`,
      async (_trial, world) => {
        const fail = () => (state === 'dead' ? world.cluster.kill(1) : world.cluster.host(1).suspend());
        const lines: string[] = [];
        const consumer = world
          .kafka('reader', {
            logLevel: logLevel.WARN,
            logCreator: () => (entry) => void lines.push(entry.log.message),
          })
          .consumer({ groupId: 'g' });
        await consumer.subscribe({ topic: 't', fromBeginning: true });
        await new Promise((resolve) => void consumer.run({ eachMessage: async () => resolve(fail()) }));
        const startMs = world.sim.nowMs;
        await consumer.disconnect();
        assert.ok(world.sim.nowMs - startMs < 21_000, `${world.sim.nowMs - startMs} ms`);
        assert.match(lines.join('\n'), /The last offsets were not committed/);
        assert.doesNotMatch(lines.join('\n'), /handler/);
      },
    );
  }

  for (const [outageMs, retries] of [
    [15_000, 5],
    [25_000, 7],
  ] as const) {
    scenario(
      `commits after an outage of ${outageMs} ms with ${retries} retries`,
      async (trial, { sim, cluster }) => {
        const consumer = await trial.consume(
          { retry: { retries } },
          { eachMessage: () => sim.advance(2500) },
        );
        cluster.kill(1);
        await Promise.all([consumer.disconnect(), sim.advance(outageMs).then(() => cluster.startBroker(1))]);
        await trial.consume();
        assert.equal(trial.seen.length, 0);
      },
    );
  }

  scenario('commits after a handler that outlasts the timeout', async (trial, { sim }) => {
    await (await trial.consume({}, { eachMessage: () => sim.advance(25_000) })).disconnect();
    await trial.consume();
    assert.equal(trial.seen.length, 0);
  });

  scenario('waits for a coordinator that is loading', async (trial, world) => {
    const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }];
    const untilMs = world.sim.nowMs + 3500;
    trial.answer(OffsetCommitRequest, () =>
      world.sim.nowMs < untilMs ? { topics: [{ name: 't', partitions }] } : undefined,
    );
    await (await trial.consume()).disconnect();
    await trial.consume();
    assert.equal(trial.seen.length, 1);
  });
});

describe('disconnect of a facade producer with an open transaction', () => {
  scenario('ends in a grace period with a frozen broker', async (trial, { sim, cluster }) => {
    const lines: string[] = [];
    const producer = await trial.producer(
      { transactionalId: 'x' },
      { logLevel: logLevel.WARN, logCreator: () => (entry) => void lines.push(entry.log.message) },
    );
    await (await producer.transaction()).send(trial.record());
    cluster.host(1).suspend();
    const startMs = sim.nowMs;
    await producer.disconnect();
    assert.ok(sim.nowMs - startMs < 21_000, `${sim.nowMs - startMs} ms`);
    await sim.advance(1);
    assert.match(lines.join('\n'), /a transaction was left unfinished/);
  });
});
