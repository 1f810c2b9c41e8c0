import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { logLevel } from '../../../../src/clients/kafkajs/types/constants.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { FetchRequest } from '../../../../src/wire/kafka/messages/01-fetch.ts';
import { OffsetCommitRequest } from '../../../../src/wire/kafka/messages/08-offset-commit.ts';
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
  scenario('reads an added topic within a second of stop()', async (trial, { sim, cluster }) => {
    await cluster.createTopic('added', [[1]]);
    await trial.send({ topic: 'added' });
    const consumer = await trial.consume();
    const startMs = sim.nowMs;
    await consumer.stop();
    await consumer.subscribe({ topic: 'added', fromBeginning: true });
    await new Promise<void>((resolve) => void consumer.run({ eachMessage: async () => resolve() }));
    assert.ok(sim.nowMs - startMs < 1000, `${sim.nowMs - startMs} ms`);
  });

  scenario('applies a seek at once, and then returns to long fetches', async (trial, { sim }) => {
    const consumer = await trial.consume();
    consumer.seek({ topic: 't', partition: 0, offset: '0' });
    await sim.advance(100);
    assert.equal(trial.seen.length, 2);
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
  scenario('ends soon in an outage, and blames the commit and not the handler', async (_trial, world) => {
    const lines: string[] = [];
    const consumer = world
      .kafka('reader', {
        logLevel: logLevel.WARN,
        logCreator: () => (entry) => void lines.push(entry.log.message),
      })
      .consumer({ groupId: 'g' });
    await consumer.subscribe({ topic: 't', fromBeginning: true });
    await new Promise(
      (resolve) => void consumer.run({ eachMessage: async () => resolve(world.cluster.kill(1)) }),
    );
    const startMs = world.sim.nowMs;
    await consumer.disconnect();
    assert.ok(world.sim.nowMs - startMs < 10_000, `${world.sim.nowMs - startMs} ms`);
    assert.match(lines.join('\n'), /The last offsets were not committed/);
    assert.doesNotMatch(lines.join('\n'), /handler/);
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
