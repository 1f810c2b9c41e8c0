import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { stringSerde as text } from '../../../src/clients/kafka/common/serde.ts';
import { type Sources, topology, tumbling } from '../../../src/streams/index.ts';
import { committedRows, runToEnd, runToFailure, texts } from '../../support/streams/application.ts';
import { type OneBroker, withBroker } from '../../support/streams/one-broker.ts';

const HOUR = 3_600_000;

const createTopics = ({ admin }: OneBroker) =>
  admin.createTopics([
    { name: 'in', partitions: 2 },
    { name: 'rows', partitions: 2 },
    { name: 'out' },
    { name: 'failed' },
  ]);
const send = ({ env, producer }: OneBroker, value: string, aheadMs = 0) =>
  producer.send({ topic: 'in', key: 'k', value, timestamp: Math.floor(env.clock.nowMs()) + aheadMs });

const windowed = (from: Sources, graceMs: number, name = 'in') =>
  from
    .stream(texts(name))
    .groupBy(({ value }) => value, { key: text })
    .windowedBy(tumbling({ sizeMs: HOUR, graceMs }))
    .count()
    .toStream()
    .map(({ key, value }) => ({ key: key.key, value: `${value}` }))
    .to(texts('out'));

describe('a future timestamp', () => {
  withBroker('stops a window, and with deadLetterTopic the later records are counted', async (setup) => {
    const built = topology((from) => windowed(from, 0));
    await createTopics(setup);
    await send(setup, 'odd', 24 * HOUR);
    await send(setup, 'punctual');
    await runToFailure(setup, built, /ahead of the clock.*maxFutureMs \(600000\).*deadLetterTopic/);
    await runToEnd(setup, built, { deadLetterTopic: 'failed' });
    assert.deepEqual(await committedRows(setup, 'out'), [['punctual', '1']]);
    assert.deepEqual(await committedRows(setup, 'failed'), [['k', 'odd']]);
  });

  const harmless: Record<string, (from: Sources) => void> = {
    'without windows': (from) =>
      from
        .stream(texts('in'))
        .groupByKey()
        .reduce((_, value) => value)
        .toStream()
        .to(texts('out')),
    'within the grace period': (from) => windowed(from, 48 * HOUR),
    'beside the windows of another input'(from) {
      from.stream(texts('in')).to(texts('out'));
      windowed(from, 0, 'rows');
    },
    'in a stream that looks up a versioned table': (from) =>
      from
        .stream(texts('in'))
        .leftJoin(from.table(texts('rows'), { historyMs: 1000 }), (value) => value)
        .to(texts('out')),
  };
  for (const [place, build] of Object.entries(harmless))
    withBroker(`is processed ${place}`, async (setup) => {
      await createTopics(setup);
      await send(setup, 'odd', 24 * HOUR);
      await runToEnd(setup, topology(build), { instances: 1 });
      assert.equal((await committedRows(setup, 'out')).length, 1);
    });
});

describe('a record without a group', () => {
  withBroker('stops an aggregation, and is counted once it gets a key', async (setup) => {
    const totals = (fallback?: string) =>
      topology((from) =>
        from
          .stream(texts('in'))
          .groupBy(({ value }) => value || fallback, { name: 'by-country', key: text })
          .count({ name: 'totals' })
          .toStream()
          .mapValues(({ value }) => `${value}`)
          .to(texts('out')),
      );
    await createTopics(setup);
    for (const country of ['NO', '', 'NO']) await send(setup, country);
    await runToFailure(setup, totals(), /belongs to no group: give it a key/);
    await runToEnd(setup, totals('unknown'));
    assert.deepEqual(Object.fromEntries((await committedRows(setup, 'out')) as [string, string][]), {
      NO: '2',
      unknown: '1',
    });
  });
});
