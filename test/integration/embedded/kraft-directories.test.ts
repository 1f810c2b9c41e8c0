import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { it } from 'node:test';
import { createAdmin } from '../../../src/clients/kafka/index.ts';
import { startKraftNode } from '../../../src/embedded/kraft/node.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { loadKraftNode } from '../../../src/kafka/config/kraft-config.ts';
import { Workspace } from '../../../tools/workspace.ts';

// Windows does not delete a directory with open files.
const options = { skip: process.platform === 'win32', timeout: 60_000 };

it('a KRaft node stops when the log directory with its metadata fails', options, async (t) => {
  const workspace = new Workspace('kraft-directories');
  const [first, second] = [workspace.dir('first'), workspace.dir('second')];
  const given = Object.entries({
    'process.roles': 'broker,controller',
    'node.id': '1',
    'controller.listener.names': 'CONTROLLER',
    listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
    'log.dirs': `${first},${second}`,
  }).map(([key, value]) => ({ key, value, where: 'the test' }));
  let onFatal: (reason: string) => void = () => {};
  const fatal = new Promise<string>((resolve) => {
    onFatal = resolve;
  });
  const env = createNodeEnv({ logLevel: 'silent' });
  const { broker, close } = await startKraftNode(env, loadKraftNode(given), { onFatal });
  t.after(() => close().finally(() => workspace.remove()));
  const admin = createAdmin({ bootstrapServers: broker.bootstrapServers });
  t.after(() => admin.close());

  rmSync(first, { recursive: true });
  await admin.createTopics([{ name: 'events', partitions: 2 }]);
  assert.equal(
    await fatal,
    `${first}, which holds the metadata, has failed: repair it, then restart the broker`,
  );
});
