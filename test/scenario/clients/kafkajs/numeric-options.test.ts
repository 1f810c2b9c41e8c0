import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import type { KafkaConfig } from '../../../../src/clients/kafkajs/types/common.ts';
import { ProduceRequest } from '../../../../src/wire/kafka/messages/00-produce.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

describe('loosely specified options of the kafkajs facade', () => {
  const world = new KafkaJSWorld(1);
  before(() => world.run(() => world.cluster.start(1)));
  after(() => world.cluster.end());

  let trials = 0;
  function scenario(name: string, test: (t: Trial) => Promise<void>): void {
    it(name, () =>
      world.run(async () => {
        const trial = new Trial(world, `numbers-${++trials}`);
        await trial.topic(1);
        await test(trial).finally(() => trial.end());
      }),
    );
  }

  const warningsTo = (lines: string[]): Partial<KafkaConfig> => ({
    logLevel: 2,
    logCreator:
      () =>
      ({ log }) =>
        lines.push(log.message),
  });

  for (const given of ['10000', '', Number.NaN, Infinity]) {
    scenario(`all clients accept "${given}" as a number`, async (t) => {
      const value = given as number;
      const common = {
        connectionTimeout: value,
        requestTimeout: value,
        retry: { retries: value, maxRetryTime: value },
      };
      await t.send({ timeout: value }, { metadataMaxAge: value, maxInFlightRequests: value }, common);
      await t.consume({ metadataMaxAge: value, maxBytes: value }, { partitionsConsumedConcurrently: value });
      assert.equal(t.seen.length, 1);
      assert.ok(
        await t.admin({}, common).createTopics({ topics: [{ topic: `${t.name}-new` }], timeout: value }),
      );
    });
  }

  scenario('heartbeatInterval and sessionTimeout are compared as numbers', async (t) => {
    await t.send();
    await t.consume({ heartbeatInterval: '3000', sessionTimeout: '10000' } as object);
    assert.equal(t.seen.length, 1);
  });

  scenario('acks can be null, text or NaN', async (t) => {
    for (const acks of [null, '1', Number.NaN]) await t.send({ acks: acks as number });
    assert.deepEqual(
      t.asked(ProduceRequest).map(({ acks }) => acks),
      [0, 1, -1],
    );
    await assert.rejects(t.send({ acks: 'some' } as object), /Invalid acks some/);
  });

  scenario('a boolean option can be text from the environment', async (t) => {
    const text = 'true' as never;
    await t.send({}, { idempotent: text, allowAutoTopicCreation: text });
    await t.consume({ allowAutoTopicCreation: text });
    assert.equal(t.seen.length, 1);
  });

  scenario('null as heartbeatInterval or sessionTimeout means the default', async (t) => {
    await t.send();
    await t.consume({ heartbeatInterval: null as never, sessionTimeout: null as never });
    assert.equal(t.seen.length, 1);
  });

  scenario('an invalid number is logged under the name of its option', async (t) => {
    const lines: string[] = [];
    await t.send({}, {}, { ...warningsTo(lines), connectionTimeout: '10s' } as object);
    assert.match(lines.join(), /Invalid connectionTimeout "10s"/);
  });
});
