import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { OffsetCommitRequest } from '../../../../src/wire/kafka/messages/08-offset-commit.ts';
import { CreateTopicsRequest } from '../../../../src/wire/kafka/messages/19-create-topics.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

describe('the time limits of consumer and admin calls of the facade', () => {
  const world = new KafkaJSWorld(1);
  before(() => world.run(() => world.cluster.start(1)));
  after(() => world.cluster.end());

  let count = 0;
  function scenario(what: string, play: (trial: Trial) => Promise<void>): void {
    const trial = new Trial(world, `trial-${++count}`);
    it(what, () => world.run(() => play(trial).finally(() => trial.end())));
  }

  for (const [config, minMs, maxMs] of [
    [{}, 60_000, 61_000],
    [{ retry: { initialRetryTime: 10 } }, 60_000, 61_000],
    [{ retry: { retries: 0 } }, 0, 0],
    [{ retry: { retries: 2, initialRetryTime: 4000, factor: 0 } }, 12_000, 13_000],
  ] as const) {
    scenario(`commitOffsets with ${JSON.stringify(config)} is retried for ${minMs} ms`, async (trial) => {
      await trial.topic(1);
      const consumer = await trial.consume(config, { autoCommit: false });
      const partitions = [{ partitionIndex: 0, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }];
      trial.answer(OffsetCommitRequest, () => ({ topics: [{ name: trial.name, partitions }] }));
      const ms = await trial.failsAfterMs(() =>
        consumer.commitOffsets([{ topic: trial.name, partition: 0, offset: '0' }]),
      );
      assert.ok(ms !== undefined && ms >= minMs && ms <= maxMs, `failed after ${ms} ms`);
    });
  }

  scenario(
    'an admin disconnect waits 5 s for an earlier call, and does not fail a later one',
    async (trial) => {
      const admin = trial.admin({ retry: { retries: 1000, maxRetryTime: 100 } });
      trial.answer(CreateTopicsRequest, () => ({
        topics: [{ name: trial.name, errorCode: ErrorCode.NOT_CONTROLLER }],
      }));
      const earlier = trial.failsAfterMs(() => admin.createTopics({ topics: [{ topic: trial.name }] }));
      const [ms, , later] = await Promise.all([earlier, admin.disconnect(), admin.describeCluster()]);
      assert.deepEqual([ms, later.brokers.length], [5000, 1]);
    },
  );
});
