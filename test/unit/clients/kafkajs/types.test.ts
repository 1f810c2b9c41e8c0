import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { KafkaConfig } from 'kafkajs';
import * as facade from '../../../../src/clients/kafkajs/index.ts';
import type { Untyped } from '../../../../src/clients/kafkajs/types/loose.ts';

// The build checks that these lines compile.
describe('the types of the kafkajs facade', () => {
  it('accept a computed log level, the error of a log entry, and a library typed for kafkajs', () => {
    const lengths: number[] = [];
    const config: facade.KafkaConfig = {
      brokers: [],
      logCreator:
        () =>
        ({ log }) =>
          lengths.push(log.error?.length),
    };
    const logger = new facade.Kafka({ ...(config satisfies KafkaConfig), logLevel: Number('1') }).logger();
    logger.error('logged', { error: 'abc' });
    logger.warn('not logged');
    assert.deepEqual(lengths, [3]);
  });

  it('let a switch on the configured log level be exhaustive', () => {
    const isVerbose = (config: facade.KafkaConfig): boolean => {
      switch (config.logLevel ?? facade.logLevel.INFO) {
        case facade.logLevel.NOTHING:
        case facade.logLevel.ERROR:
        case facade.logLevel.WARN:
          return false;
        case facade.logLevel.INFO:
        case facade.logLevel.DEBUG:
          return true;
      }
    };
    assert.equal(isVerbose({ brokers: [], logLevel: facade.logLevel.WARN }), false);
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
