import assert from 'node:assert/strict';
import { it } from 'node:test';
import { startZooKeeperServer } from '../../../../src/zookeeper/server/start.ts';
import { memoryEnv } from '../../../support/memory-env.ts';

it('a ZooKeeper server starts with the deprecated option guards, and logs that it has no effect', async (t) => {
  const env = memoryEnv();
  const warn = t.mock.method(env.log, 'warn');
  for (const hooks of [{}, { guards: { noHoles: false } }]) {
    const server = await startZooKeeperServer(env, { dataDir: '/data', clientPort: 0 }, hooks);
    await server.close();
  }
  assert.deepEqual(
    warn.mock.calls.map((call) => call.arguments).filter(([text]) => text.includes('deprecated')),
    [['this deprecated option has no effect; remove it', { option: 'guards' }]],
  );
});
