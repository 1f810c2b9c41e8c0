import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { test } from 'node:test';
import { connectZooKeeper } from '../../../src/clients/zookeeper/index.ts';
import { start } from '../../../src/embedded/index.ts';
import { Workspace } from '../../../tools/workspace.ts';

// A copy of running servers' data has their sessions, but other locks and ports: as after a reboot.
test('a start closes the old sessions of all its brokers in its own ZooKeeper, also with other security', {
  timeout: 60_000,
}, async (t) => {
  const workspace = new Workspace('restart');
  const [directory, copy, securedCopy] = [
    workspace.dir('data'),
    workspace.dir('copy'),
    workspace.dir('secured'),
  ];
  t.after(() => workspace.remove());
  const common = { zookeeper: { port: 0 }, kafka: { port: 0 }, logLevel: 'silent' } as const;
  await using first = await start({ ...common, storage: { directory } });
  await using _second = await start({
    ...common,
    storage: { directory },
    zookeeper: { connect: first.zookeeperConnect },
    kafka: { port: 0, config: { 'broker.id': '1', 'log.dirs': `${directory}/kafka-1` } },
  });
  for (const target of [copy, securedCopy]) cpSync(directory, target, { recursive: true });

  // With this timeout the broker gives up long before the old sessions expire.
  const kafka = { port: 0, config: { 'zookeeper.session.timeout.ms': '6000' } };
  await using restarted = await start({ ...common, kafka, storage: { directory: copy } });
  // A secured ZooKeeper derives other passwords for the same sessions.
  await using _secured = await start({
    ...common,
    kafka,
    security: true,
    storage: { directory: securedCopy },
  });
  for (const [servers, ids] of [
    [restarted, ['0']],
    [first, ['0', '1']],
  ] as const) {
    await using client = await connectZooKeeper({ connectString: servers.zookeeperConnect });
    assert.deepEqual((await client.getChildren('/brokers/ids')).sort(), ids);
  }
});
