import assert from 'node:assert/strict';
import { it } from 'node:test';
import { recordsByTopic } from '../../../../src/clients/kafkajs/producer/messages.ts';

it('a message gets the current time only if its timestamp is absent or -1', () => {
  const messages = [
    { value: 'x' },
    ...['-1', '-2', '0', '1'].map((timestamp) => ({ value: 'x', timestamp })),
  ];
  const [group] = recordsByTopic([{ topic: 'logs', messages }], 5000);
  assert.deepEqual(
    group?.records.map(({ timestamp }) => timestamp),
    [5000, 5000, -2, 0, 1],
  );
});
