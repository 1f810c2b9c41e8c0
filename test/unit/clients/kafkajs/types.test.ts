import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { KafkaConfig } from 'kafkajs';
import * as facade from '../../../../src/clients/kafkajs/index.ts';
import type { Untyped } from '../../../../src/clients/kafkajs/types/loose.ts';

// The build checks that these lines compile.
describe('the types of the kafkajs facade', () => {
  it('accept a computed log level, any field of a log entry, and a library typed for kafkajs', () => {
    const lengths: number[] = [];
    const config: facade.KafkaConfig = {
      brokers: [],
      logLevel: Number('1'),
      logCreator:
        () =>
        ({ log }) =>
          lengths.push(log.error?.length),
    };
    const logger = new facade.Kafka(config satisfies KafkaConfig).logger();
    logger.error('logged', { error: 'abc' });
    logger.warn('not logged');
    assert.deepEqual(lengths, [3]);
  });

  it('accept one listener for all events', async () => {
    const level: facade.logLevel.NOTHING = facade.logLevel.NOTHING;
    const producer = new facade.Kafka({ brokers: [], logLevel: level }).producer();
    const names: facade.ValueOf<facade.ProducerEvents>[] = Object.values(producer.events);
    const seen: string[] = [];
    for (const name of names)
      producer.on(name, ({ type, payload }: facade.InstrumentationEvent<Untyped>) =>
        seen.push(payload?.apiName ?? type),
      );
    await producer.disconnect();
    assert.deepEqual(seen, ['producer.disconnect']);
  });
});
