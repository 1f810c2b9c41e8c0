import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { describe, it } from 'node:test';
import {
  batchOf,
  type ConsumerRecord,
} from '../../../../../../src/clients/kafka/consumer/state/consumer-record.ts';
import {
  ConsumerTraces,
  type ReceiveTrace,
} from '../../../../../../src/clients/kafka/consumer/state/consumer-traces.ts';
import { place } from '../../../../../support/kafka/manual/consumer-bed.ts';
import { MALFORMED } from '../../../../../support/kafka/manual/manual-brokers.ts';

/** The attributes of the first message that `action` publishes on a channel. */
async function attributesOn(channel: string, action: () => unknown) {
  const found: ReceiveTrace[] = [];
  const listener = (trace: unknown) => void found.push(trace as ReceiveTrace);
  subscribe(channel, listener);
  try {
    await action();
  } finally {
    unsubscribe(channel, listener);
  }
  return found[0]?.attributes ?? assert.fail(`nothing was published on ${channel}`);
}

describe("a consumer's traces", () => {
  const PREFIX = 'streamkeeper:kafka:consumer';
  const traces = new ConsumerTraces('client', 'g');
  const record = { ...place(0), offset: 5 } as ConsumerRecord;

  it('name the group only if there is one', async () => {
    const member = await attributesOn(`${PREFIX}:rebalance`, () => traces.rebalanced('lost', []));
    const alone = await attributesOn(`${PREFIX}:receive`, () =>
      new ConsumerTraces('client', undefined).received(record, 5),
    );
    assert.deepEqual(
      [member['messaging.consumer.group.name'], 'messaging.consumer.group.name' in alone],
      ['g', false],
    );
  });

  it('describe a record or a batch, and leave a handler synchronous without subscribers', async () => {
    const batch = batchOf({ ...record, highWatermark: 6 }, [record]);
    const ofRecord = await attributesOn(`tracing:${PREFIX}:process:asyncEnd`, () =>
      traces.processed({ record }, () => {}),
    );
    const ofBatch = await attributesOn(`tracing:${PREFIX}:process:asyncEnd`, () =>
      traces.processed({ batch }, () => {}),
    );
    assert.deepEqual(
      [
        ofRecord['messaging.kafka.offset'],
        ofBatch['messaging.batch.message_count'],
        traces.processed({ record }, () => 'result'),
      ],
      [5, 1, 'result'],
    );
  });

  for (const [error, types] of [
    [MALFORMED, ['MALFORMED', 'MALFORMED']],
    [new RangeError(), ['RangeError', 'Error']],
    ['text', ['Error', 'Error']],
  ] as const) {
    it(`give a failed handler and a failed commit the error types [${types}]`, async () => {
      const fail = () => Promise.reject(error);
      const handler = await attributesOn(`tracing:${PREFIX}:process:error`, () =>
        assert.rejects(async () => traces.processed({ record }, fail)),
      );
      const commit = await attributesOn(`tracing:${PREFIX}:commit:error`, () =>
        assert.rejects(traces.committed([], fail)),
      );
      assert.deepEqual([handler['error.type'], commit['error.type']], types);
    });
  }
});
