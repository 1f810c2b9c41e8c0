import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { STORE_DEFAULTS, Store } from '../../../../src/zookeeper/persistence/store.ts';
import { completeConfig } from '../../../../src/zookeeper/server/config/config.ts';
import { PeerDatabase } from '../../../../src/zookeeper/server/quorum/peer-database.ts';
import { BreakableDisk } from '../../../support/breakable-disk.ts';
import { memoryEnv } from '../../../support/memory-env.ts';

describe('what a leader reads of its log for a learner', () => {
  it('is nothing when the disk cannot even list the files', async () => {
    const memory = memoryEnv();
    const breakable = new BreakableDisk(memory.disk);
    const env = { ...memory, disk: breakable.disk };
    const store = Store.open(env, { ...STORE_DEFAULTS, dataDir: '/data' });
    const database = await PeerDatabase.load({
      env,
      config: completeConfig({ dataDir: '/data' }),
      store,
      configNode: () => ({ text: '', version: 0 }),
    });
    breakable.break('/data');
    const read: unknown[] = [];
    await database.readLogged(1, (txns) => read.push(txns));
    assert.deepEqual(read, [[]]);
  });
});
