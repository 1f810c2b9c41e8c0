import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { pause } from '../../../../src/base/pause.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { CreateTopicsRequest } from '../../../../src/wire/kafka/messages/19-create-topics.ts';
import { InitProducerIdRequest } from '../../../../src/wire/kafka/messages/22-init-producer-id.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

describe('disconnect of a client of the facade', () => {
  const world = new KafkaJSWorld(1);
  before(() => world.run(() => world.cluster.start(1)));
  after(() => world.cluster.end());

  let count = 0;
  function scenario(what: string, play: (trial: Trial) => Promise<void>): void {
    const trial = new Trial(world, `trial-${++count}`);
    it(what, () => world.run(() => play(trial).finally(() => trial.end())));
  }

  /** Disconnects after 1 s. Returns the outcome of the pending call, and how long both have taken from then on. */
  async function end(client: { disconnect(): Promise<void> }, pending: Promise<unknown>) {
    const outcome = pending.then(
      () => 'resolved',
      (error: Error) => error.name,
    );
    await world.sim.advance(1000);
    const startMs = world.sim.nowMs;
    await client.disconnect();
    return [await outcome, Math.round(world.sim.nowMs - startMs)];
  }

  for (const kind of ['producer', 'consumer', 'admin'] as const) {
    scenario(`ends the retries of ${kind}.connect, and a later connect succeeds`, async ({ name }) => {
      let port = 1;
      const config = { brokers: () => [`broker-1:${port}`], retry: { retries: 10 } };
      const client = world.kafka(name, config)[kind]({ groupId: name } as never);
      assert.deepEqual(await end(client, client.connect()), ['KafkaJSNumberOfRetriesExceeded', 0]);
      port = 9092;
      await client.connect();
      await client.disconnect();
    });

    scenario(
      `does not wait for the first attempt of ${kind}.connect, which decides its result`,
      async ({ name }) => {
        const outcomes: string[] = [];
        for (const port of [1, 9092]) {
          const brokers = () => pause(world.sim.host(name).env.timers, 1500).then(() => [`broker-1:${port}`]);
          const client = world.kafka(name, { brokers })[kind]({ groupId: name } as never);
          const pending = client.connect().then(
            () => 'resolved',
            (error: Error) => error.name,
          );
          assert.deepEqual(await end(client, Promise.resolve()), ['resolved', 0]);
          outcomes.push(await pending);
        }
        assert.deepEqual(outcomes, ['KafkaJSNumberOfRetriesExceeded', 'resolved']);
      },
    );
  }

  scenario('ends the backoff of an admin call, which makes no further attempt', async (trial) => {
    const admin = trial.admin({ retry: { initialRetryTime: 20_000 } });
    const topics = [{ name: trial.name, errorCode: ErrorCode.NOT_CONTROLLER }];
    trial.answer(CreateTopicsRequest, () => ({ topics }));
    const pending = admin.createTopics({ topics: [{ topic: trial.name }] });
    assert.deepEqual(await end(admin, pending), ['KafkaJSNonRetriableError', 5000]);
    assert.equal(trial.asked(CreateTopicsRequest).length, 1);
  });

  scenario('ends a first transaction() that gets no producer id', async (trial) => {
    const producer = await trial.producer({ transactionalId: trial.name });
    trial.answer(InitProducerIdRequest, () => ({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }));
    const [outcome, ms] = await end(producer, producer.transaction());
    assert.deepEqual([outcome !== 'resolved', ms], [true, 5000]);
  });
});
