import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { stringSerde as text } from '../../../src/clients/kafka/common/serde.ts';
import { keyValueStore, topology } from '../../../src/streams/index.ts';
import { Application, committedRows, runToEnd, texts } from '../../support/streams/application.ts';
import { type OneBroker, withBroker } from '../../support/streams/one-broker.ts';
import { StateDirectory } from '../../swarm/streams/state-directory.ts';

const EAGER = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '1000',
  'segment.ms': '200',
  'min.cleanable.dirty.ratio': '0.01',
};

const send = ({ producer }: OneBroker, key: string, value: string | null) =>
  producer.send({ topic: 'rows', key, value });

async function createRows(setup: OneBroker, configs: Record<string, string> = EAGER): Promise<void> {
  await setup.admin.createTopics([{ name: 'rows', configs }, { name: 'out' }]);
  for (const key of ['ada', 'bob']) await send(setup, key, 'admin');
}

/** Writes another key until the topic has no record of bob. */
async function compactBobAway(setup: OneBroker, topic = 'rows'): Promise<void> {
  do await send(setup, 'other', 'guest');
  while ((await committedRows(setup, topic)).some(([key]) => key === 'bob'));
}

function directoryOf({ cluster, env }: OneBroker) {
  const directory = new StateDirectory();
  return () => ({ instances: 1, directory: directory.open({ env, random: cluster.sim.random.fork() }) });
}

describe('a key whose tombstone was compacted while the application was stopped', () => {
  for (const isVersioned of [false, true])
    withBroker(`is deleted from a table and downstream, versioned: ${isVersioned}`, async (setup) => {
      const built = topology((from) => {
        const rows = isVersioned
          ? from.table(texts('rows'), { name: 'rows', historyMs: 60_000 })
          : from.table(texts('rows'), { name: 'rows' });
        rows.toStream().to(texts('out'));
      });
      await createRows(setup);
      await runToEnd(setup, built);
      await send(setup, 'bob', null);
      await compactBobAway(setup);
      await runToEnd(setup, built);
      const updates = (await committedRows(setup, 'out')).filter(([key]) => key !== 'other');
      assert.deepEqual(updates, [
        ['ada', 'admin'],
        ['bob', 'admin'],
        ['bob', null],
      ]);
    });

  withBroker('is deleted from a global table on disk', async (setup) => {
    const built = topology((from) => {
      from.stream(texts('out')).forEach(() => {});
      return { rows: from.globalTable(texts('rows'), { name: 'rows' }) };
    });
    const onDisk = directoryOf(setup);
    await createRows(setup);
    await runToEnd(setup, built, onDisk());
    await send(setup, 'bob', null);
    await compactBobAway(setup);
    const [app] = (await new Application(setup, built, onDisk()).settle()).instances;
    assert.deepEqual(
      ['ada', 'bob'].map((key) => app?.stores.rows.get(key)),
      ['admin', undefined],
    );
  });

  withBroker('is deleted from a store on disk, and a store without a changelog is kept', async (setup) => {
    const stores = {
      logged: keyValueStore({ name: 'logged', key: text, value: text, topicConfigs: EAGER }),
      local: keyValueStore({ name: 'local', key: text, value: text, logged: false }),
    };
    const built = topology((from) => {
      from.stream(texts('rows')).process(
        (context) =>
          ({ key, value }) => {
            for (const spec of Object.values(stores)) context.store(spec).put(`${key}`, value);
          },
        { stores: Object.values(stores) },
      );
      return stores;
    });
    const onDisk = directoryOf(setup);
    await createRows(setup, {});
    await runToEnd(setup, built, onDisk());
    const other = new Application(setup, built, { instances: 1 });
    await send(setup, 'bob', null);
    await compactBobAway(setup, 'app-logged-changelog');
    await other.finish();
    const [app] = (await new Application(setup, built, onDisk()).settle()).instances;
    const { logged, local } = app?.stores ?? {};
    assert.deepEqual(
      [logged?.get('ada'), logged?.get('bob'), local?.get('ada')],
      ['admin', undefined, 'admin'],
    );
  });
});

describe('a table keeps', () => {
  withBroker('the rows that retention has deleted from its topic', async (setup) => {
    const built = topology((from) => ({ rows: from.table(texts('rows'), { name: 'rows' }) }));
    await createRows(setup, { ...EAGER, 'cleanup.policy': 'compact,delete' });
    await runToEnd(setup, built);
    await setup.admin.deleteRecords([{ topic: 'rows', partition: 0, beforeOffset: 2 }]);
    for (const key of ['cy', 'dee']) await send(setup, key, 'guest');
    await setup.cluster.sim.advance(2000);
    const [app] = (await new Application(setup, built, { instances: 1 }).settle()).instances;
    assert.deepEqual(
      [...(app?.stores.rows.range() ?? [])].map(({ key }) => key),
      ['ada', 'bob', 'cy', 'dee'],
    );
  });
});
