import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startZooKeeperServer } from '../../../../src/zookeeper/server/start.ts';
import { memoryEnv } from '../../../support/memory-env.ts';

for (const [option, errors] of [
  ['guards', 1],
  ['unsafeDisabledChecks', 0],
] as const) {
  it(`logs ${errors} errors for the option ${option}`, async (t) => {
    const env = memoryEnv();
    const error = t.mock.method(env.log, 'error');
    const hooks = { [option]: { noHoles: false } };
    const server = await startZooKeeperServer(env, { dataDir: '/data', clientPort: 0 }, hooks);
    await server.close();
    assert.equal(error.mock.callCount(), errors);
  });
}
