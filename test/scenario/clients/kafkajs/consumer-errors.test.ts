import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { protocolError } from '../../../../src/clients/kafkajs/common/error-types.ts';
import { logLevel } from '../../../../src/clients/kafkajs/types/constants.ts';
import type { EachMessageHandler } from '../../../../src/clients/kafkajs/types/consumer.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { FetchRequest, type FetchResponse } from '../../../../src/wire/kafka/messages/01-fetch.ts';
import { MetadataRequest, type MetadataResponse } from '../../../../src/wire/kafka/messages/03-metadata.ts';
import { OffsetForLeaderEpochRequest } from '../../../../src/wire/kafka/messages/23-offset-for-leader-epoch.ts';
import type { Infer, Message } from '../../../../src/wire/kafka/schema/index.ts';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

const DENIED = ErrorCode.TOPIC_AUTHORIZATION_FAILED;

/** One broker with the topics `a` and `b`, and a consumer whose crashes and log lines are recorded. */
class Stage {
  readonly world = new KafkaJSWorld(1, { 'max.incremental.fetch.session.cache.slots': '0' });
  readonly trial = new Trial(this.world, 'a');
  readonly lines: string[] = [];
  readonly crashes: unknown[] = [];
  readonly values: string[] = [];
  readonly consumer = this.world
    .kafka('reader', {
      logLevel: logLevel.WARN,
      logCreator: () => (entry) => void this.lines.push(entry.log.message),
    })
    .consumer({
      groupId: 'g',
      sessionTimeout: 6000,
      heartbeatInterval: 500,
      maxWaitTimeInMs: 200,
      metadataMaxAge: 1000,
      allowAutoTopicCreation: false,
    });
  private metadata: Infer<typeof MetadataResponse> | undefined;
  private readonly changes = new Map<number | undefined, (response: never) => unknown>();

  constructor() {
    this.world.cluster.interceptors.push((_request, { apiKey, clientId }, next) => {
      const change = clientId === 'reader' ? this.changes.get(apiKey) : undefined;
      if (change === undefined) return next();
      const response = next();
      return response instanceof Promise ? response.then(change as never) : change(response as never);
    });
  }

  change(request: Message, change: (response: never) => unknown): void {
    this.changes.set(request.key, change);
  }

  async run(
    eachMessage: EachMessageHandler = async ({ message }) => void this.values.push(`${message.value}`),
  ) {
    this.consumer.on('consumer.crash', ({ payload: { error, restart } }) =>
      this.crashes.push([((error.cause ?? error) as { type?: string }).type, restart]),
    );
    await this.consumer.subscribe({ topics: ['a', 'b'], fromBeginning: true });
    await this.consumer.run({ eachMessage });
    await this.world.sim.advance(1000);
  }

  denyFetch(...topics: string[]): Promise<void> {
    return this.failFetch(DENIED, topics);
  }

  async failFetch(errorCode: number, topics: string[]): Promise<void> {
    const { topics: known } = this.metadata ?? { topics: [] };
    const ids = known.filter(({ name }) => topics.includes(`${name}`)).map(({ topicId }) => `${topicId}`);
    this.change(FetchRequest, (response: Infer<typeof FetchResponse>) => ({
      ...response,
      responses: response.responses.map((one) =>
        ids.includes(`${one.topicId}`)
          ? {
              ...one,
              partitions: one.partitions.map((each) => ({ ...each, errorCode, records: null })),
            }
          : one,
      ),
    }));
    await this.world.sim.advance(5000);
  }

  changeTopics(change: (topic: Infer<typeof MetadataResponse>['topics'][number]) => unknown): void {
    this.change(MetadataRequest, (response: Infer<typeof MetadataResponse>) => {
      this.metadata = response;
      return { ...response, topics: response.topics.map(change) };
    });
  }
}

function scenario(name: string, play: (stage: Stage) => Promise<void>): void {
  it(name, async () => {
    const stage = new Stage();
    const { world, trial, consumer } = stage;
    await world.run(async () => {
      await world.cluster.start(1);
      for (const topic of ['a', 'b']) await world.cluster.createTopic(topic, [[1]]);
      stage.changeTopics((topic) => topic);
      await play(stage).finally(() => Promise.all([consumer.disconnect(), trial.end()]));
    });
    await world.cluster.end();
  });
}

describe('a consumer of the facade with unauthorized topics', () => {
  scenario('crashes when it may read none', async (stage) => {
    await stage.run();
    await stage.denyFetch('a', 'b');
    assert.deepEqual(stage.crashes, [['TOPIC_AUTHORIZATION_FAILED', false]]);
  });

  scenario('crashes when it may describe none', async (stage) => {
    await stage.run();
    stage.changeTopics((topic) => ({ ...topic, errorCode: DENIED, partitions: [] }));
    await stage.world.sim.advance(5000);
    assert.deepEqual(stage.crashes, [['TOPIC_AUTHORIZATION_FAILED', false]]);
  });

  scenario('continues while one is authorized, and logs each denied topic once', async (stage) => {
    await stage.run();
    await stage.denyFetch('a');
    await stage.denyFetch('b');
    await stage.trial.send();
    await stage.world.sim.advance(2000);
    assert.deepEqual([stage.crashes, stage.values, stage.lines.length], [[], ['x'], 2]);
  });
});

describe('a consumer of the facade with a damaged partition', () => {
  scenario('handles the other partitions between its retries, and then crashes', async (stage) => {
    await stage.run();
    await stage.failFetch(ErrorCode.CORRUPT_MESSAGE, ['b']);
    // By now, the error recurs during every backoff.
    await stage.world.sim.advance(3000);
    await stage.trial.send();
    await stage.world.until('the healthy message', () => stage.values.length === 1);
    assert.deepEqual(stage.crashes, []);
    assert.match(`${stage.lines[0]}`, /b-0 .*damaged/);
    await stage.world.until('the crash', () => stage.crashes.length > 0);
  });
});

describe('a consumer of the facade logs', () => {
  scenario('the membership error of another client, and backs off', async (stage) => {
    await stage.trial.send();
    let calls = 0;
    await stage.run(async () => {
      if (++calls < 50) throw protocolError(ErrorCode.REBALANCE_IN_PROGRESS);
    });
    assert.ok(calls > 1 && calls < 6, `${calls} calls`);
    assert.deepEqual(stage.lines, Array(calls).fill('Error when calling eachMessage'));
    await stage.world.until('the successful call', () => calls === 50);
    assert.deepEqual(stage.crashes, []);
  });

  scenario('why it leaves its group', async (stage) => {
    await stage.trial.send();
    await stage.run(() => stage.world.sleep('reader', 9000));
    await stage.world.sim.advance(7000);
    assert.equal(stage.lines.filter((line) => /Leaving the group.*sessionTimeout/.test(line)).length, 1);
  });

  scenario('a recreated topic', async (stage) => {
    await stage.trial.send();
    await stage.run();
    await stage.trial.admin().deleteTopics({ topics: ['a'] });
    await stage.world.sim.advance(1000);
    assert.ok(await stage.trial.admin().createTopics({ topics: [{ topic: 'a' }] }));
    await stage.world.sim.advance(3000);
    assert.equal(stage.lines.filter((line) => /recreated/.test(line)).length, 1);
  });

  scenario('a truncated log', async (stage) => {
    await stage.trial.send();
    await stage.run();
    const partitions = [{ errorCode: 0, partition: 0, leaderEpoch: 0, endOffset: 0 }];
    stage.change(OffsetForLeaderEpochRequest, () => ({ topics: [{ topic: 'a', partitions }] }));
    stage.changeTopics((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) => ({ ...one, leaderEpoch: topic.name === 'a' ? 1 : 0 })),
    }));
    await stage.world.sim.advance(3000);
    assert.equal(stage.lines.filter((line) => /truncated/.test(line)).length, 1);
  });
});

describe('setOffsets of the facade', () => {
  scenario('rejects an offset that is not a number', async ({ trial }) => {
    const partitions = [{ partition: 0, offset: 'x' }];
    await assert.rejects(trial.admin().setOffsets({ groupId: 'g', topic: 'a', partitions }), {
      name: 'KafkaJSNonRetriableError',
      message: 'Invalid offset, expected a long received x',
    });
  });
});
