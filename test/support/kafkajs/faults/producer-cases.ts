import type { FaultCase } from './comparison.ts';
import { TOPIC } from './fault-stage.ts';

export const PRODUCER_CASES: readonly FaultCase[] = [
  {
    name: 'a send is retried after a retriable error',
    async play(stage) {
      const producer = stage.track(stage.kafka().producer());
      await producer.connect();
      const fault = stage.on('Produce').error('NOT_ENOUGH_REPLICAS').once();
      await stage.step('send', () => producer.send({ topic: TOPIC, messages: [{ value: 'a' }] }));
      stage.note('refusals', fault.hits);
      await stage.noteWritten();
    },
  },
];
