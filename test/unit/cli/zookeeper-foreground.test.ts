import assert from 'node:assert/strict';
import { it } from 'node:test';
import { serveZooKeeper } from '../../../src/cli/process/zookeeper-foreground.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { loadServerConfig } from '../../../src/zookeeper/server/config/config-file.ts';

it('a server opens no port that its configuration does not name', async () => {
  const { env } = new Simulation({ seed: 1 }).host('zk');
  const config = loadServerConfig({ readFile: () => Buffer.from('dataDir=/data\n') }, 'zoo.cfg');
  await assert.rejects(serveZooKeeper(env, config), {
    name: 'ZooKeeperConfigError',
    message: 'zoo.cfg: clientPort is missing: add a line such as clientPort=2181',
  });
});
