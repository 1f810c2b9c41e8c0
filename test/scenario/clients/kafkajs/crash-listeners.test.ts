import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Trial } from '../../../support/kafkajs/kafkajs-trial.ts';
import { KafkaJSWorld } from '../../../support/kafkajs/kafkajs-world.ts';

/**
 * The calls of the listener, and the handlers that then get the failed message (0) and a later one (1). The calls
 * after `return` are made when the listener has returned.
 */
const CASES: [calls: string, handled: string[], crashes?: number][] = [
  ['disconnect connect', ['old 0', 'old 1']],
  ['disconnect connect', ['old 0', 'old 1'], 3],
  ['disconnect wait connect', ['old 0', 'old 1']],
  ['disconnect connect subscribe', ['old 0', 'old 1']],
  ['disconnect connect subscribe run', ['new 0', 'new 1']],
  ['disconnect connect wait subscribe wait run', ['new 0', 'new 1']],
  ['disconnect connect wait setOffsets run', ['new 1']],
  ['disconnect return wait connect subscribe run', ['new 0', 'new 1']],
  ['disconnect connect return wait subscribe run', ['old 0', 'new 1']],
  ['disconnect connect return wait subscribe run', ['old 0', 'new 1'], 3],
  ['disconnect connect return wait run', ['old 0', 'new 1']],
  ['disconnect connect return wait subscribe', ['old 0', 'old 1']],
  ['disconnect connect return wait subscribe disconnect', ['old 0']],
  ['disconnect', []],
  ['disconnect connect disconnect connect', []],
  ['disconnect connect stop', []],
  ['stop connect', []],
];

describe('a CRASH listener of the facade', () => {
  const world = new KafkaJSWorld(1);
  before(() => world.run(() => world.cluster.start(1)));
  after(() => world.cluster.end());

  for (const [index, [calls, handled, crashes = 1]] of CASES.entries()) {
    it(`that calls ${calls} (crashes: ${crashes}) leads to the handler calls [${handled}]`, () =>
      world.run(async () => {
        const topic = `trial-${index}`;
        const trial = new Trial(world, topic);
        await trial.topic(1);
        await trial.send();
        const consumer = world.kafka(topic).consumer({ groupId: topic, retry: { retries: 0 } });
        const seen: string[] = [];
        const steps = {
          connect: () => consumer.connect(),
          disconnect: () => consumer.disconnect(),
          stop: () => consumer.stop(),
          wait: () => world.sleep(topic, 4000),
          subscribe: () => consumer.subscribe({ topic, fromBeginning: true }),
          setOffsets: () =>
            trial.admin().setOffsets({ groupId: topic, topic, partitions: [{ partition: 0, offset: '1' }] }),
          run: () =>
            consumer.run({ eachMessage: async ({ message }) => void seen.push(`new ${message.offset}`) }),
        };
        const errors: unknown[] = [];
        const play = async (names: string | undefined) => {
          for (const name of names?.split(' ') ?? [])
            await steps[name as keyof typeof steps]().catch((error: unknown) => errors.push(error));
        };
        const [awaited, later] = calls.split(' return ');
        consumer.on('consumer.crash', async () => {
          await play(awaited);
          void play(later);
        });
        let failures = 0;
        await steps.subscribe();
        await consumer.run({
          eachMessage: async ({ message }) => {
            if (++failures <= crashes) throw new Error('failed');
            seen.push(`old ${message.offset}`);
          },
        });
        await world.sim.advance(12_000);
        await trial.send();
        await world.sim.advance(2000);
        await consumer.disconnect();
        await trial.end();
        assert.deepEqual({ seen, errors }, { seen: handled, errors: [] });
      }));
  }
});
