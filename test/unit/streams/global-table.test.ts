import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { topic } from '../../../src/streams/core/topic.ts';
import { topology } from '../../../src/streams/dsl/topology.ts';
import { GlobalTable } from '../../../src/streams/restore/global-table.ts';
import { openDiskStorage } from '../../../src/streams/state/disk-storage.ts';
import { MemoryBudget } from '../../../src/streams/state/memory-budget.ts';
import { fakeChangelogs } from '../../support/streams/fake-changelogs.ts';
import { MemoryDirectory } from '../../support/streams/memory-directory.ts';
import { records } from '../../support/streams/task.ts';

const { model } = topology(
  (from) => void from.globalTable(topic('g', { key: stringSerde, value: stringSerde })),
);

/** Tables that are opened one after the other on one state directory. */
function instance(limitBytes = 1_000_000) {
  const directory = new MemoryDirectory();
  const storage = openDiskStorage(directory, { nowMs: () => 0 });
  const changelogs = fakeChangelogs();
  const memory = new MemoryBudget(limitBytes);
  const source = { id: 'id', partitions: 1 };
  const [subtopology = assert.fail()] = model.globals;
  const name = subtopology.stores[0]?.name ?? '';
  const { env } = new Simulation({ seed: 1 }).host('app');
  function create() {
    const table = new GlobalTable(env, subtopology, {
      topics: { topicIds: new Map([['g', source.id]]) } as never,
      storage,
      memory,
      changelogs: changelogs.reader,
      task: { applicationId: 'app', processing: {} },
      partitionCount: async () => source.partitions,
    });
    const get = () => (table.store(name) as unknown as { get(key: string): unknown }).get('k');
    async function close() {
      await table.close();
      assert.deepEqual([directory.pending, directory.opened.size, changelogs.targets.size], [0, 0, 0]);
      assert.equal(table.store(name), undefined);
    }
    return { table, get, close };
  }
  async function load() {
    const created = create();
    await created.table.load();
    assert.deepEqual([directory.pending, created.table.pendingBytes], [0, 0]);
    return created;
  }
  const send = () =>
    changelogs.first.restore(records('g', ['k', 'v', 1]).map((one) => ({ ...one, partition: 0 })) as never);
  return { directory, changelogs, memory, source, create, load, send };
}

describe('a global table', () => {
  it('continues from the state that it stored when it closed', async () => {
    const one = instance();
    const first = await one.load();
    await one.send();
    await first.close();
    const second = await one.load();
    assert.deepEqual([second.get(), one.changelogs.first.checkpoint], ['v', 1]);
  });

  it('stores its records when it has caught up, and follows each new partition once', async () => {
    const one = instance();
    const { table, close } = await one.load();
    await one.send();
    assert.ok(table.pendingBytes > 0);
    one.source.partitions = 3;
    await table.catchUp();
    assert.deepEqual([table.pendingBytes, one.changelogs.targets.size], [0, 3]);
    await close();
    await table.catchUp();
    await table.load();
    assert.equal(one.directory.opened.size, 0);
  });

  it('stores its records when the memory is full', async () => {
    const one = instance(1);
    const { table } = await one.load();
    await one.send();
    assert.equal(table.pendingBytes, 0);
  });

  for (const cause of ['recreated', 'truncated'])
    it(`loads from the beginning if its topic was ${cause} while it was closed`, async () => {
      const one = instance();
      const first = await one.load();
      await one.send();
      await first.close();
      if (cause === 'recreated') one.source.id = 'other';
      else
        one.changelogs.control.catchUp = async () => {
          await nextTurn();
          if (one.changelogs.first.checkpoint !== undefined) one.changelogs.first.clear();
        };
      const second = await one.load();
      assert.deepEqual([second.get(), one.changelogs.first.checkpoint], [undefined, undefined]);
    });

  it('fails and deletes its state if its topic is truncated after the load', async () => {
    const one = instance();
    const { close } = await one.load();
    assert.throws(() => one.changelogs.first.clear(), /restart the instance/);
    assert.equal(one.changelogs.targets.size, 0);
    await close();
    assert.deepEqual(one.directory.names(), []);
  });
});
