import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { completeConfig } from '../../../../src/zookeeper/server/config/config.ts';
import { StoreStorage } from '../../../../src/zookeeper/server/core/store-storage.ts';
import { serverWith } from '../../../support/zookeeper/stored-server.ts';

describe('a snapshot that an operator asks for', () => {
  it('is waited for, though it had to wait itself, before the tree is replaced', async () => {
    const { env, store, tree } = await serverWith(3);
    const config = completeConfig({ dataDir: '/data' });
    const storage = new StoreStorage({ env, config, store, tree, sessionTimeouts: new Map() });
    const written: number[] = [];
    for (const number of [1, 2, 3]) void storage.snapshotNow().then(() => written.push(number));
    await storage.quiesce();
    assert.equal(store.isSnapshotting, false);
    assert.deepEqual(written, [1, 2, 3]);
    await storage.close();
  });
});
