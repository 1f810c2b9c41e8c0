import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { TREE_PACE } from '../../../src/zookeeper/persistence/snapshot-writer.ts';
import { Store } from '../../../src/zookeeper/persistence/store.ts';
import { completeConfig } from '../../../src/zookeeper/server/config/config.ts';
import { DataTree } from '../../../src/zookeeper/tree/data-tree.ts';

it('a relative dataDir does not count as deleted after the working directory changes', async (t) => {
  const original = process.cwd();
  const directory = mkdtempSync(join(tmpdir(), 'relative-data-dir-'));
  const env = createNodeEnv({ logLevel: 'error' });
  process.chdir(directory);
  const store = Store.open(env, {
    ...completeConfig({ dataDir: 'data' }),
    maxStoredBytes: 1_000_000,
    pace: TREE_PACE,
  });
  t.after(async () => {
    process.chdir(directory);
    await store.close();
    process.chdir(original);
    rmSync(directory, { recursive: true });
  });
  await store.recover(new DataTree({ random: env.random }));
  process.chdir('data');
  assert.equal(await store.findLostFile(), undefined);
  assert.doesNotThrow(() => store.checkHeld());
  rmSync('version-2/snapshot.0');
  assert.equal((await store.findLostFile())?.path, 'data/version-2/snapshot.0');
});
