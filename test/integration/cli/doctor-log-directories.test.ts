import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { checkLogDirectories } from '../../../src/cli/doctor/log-directories.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { start } from '../../../src/embedded/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { Workspace } from '../../../tools/workspace.ts';

test('the doctor reports an offline log directory that has no replicas', async (t) => {
  const workspace = new Workspace('doctor');
  t.after(() => workspace.remove());
  const directory = workspace.dir('data');
  writeFileSync(`${directory}/file`, '');
  await using servers = await start({
    zookeeper: { port: 0 },
    kafka: { port: 0, config: { 'log.dirs': `${directory}/good,${directory}/file/bad` } },
    storage: { directory },
    logLevel: 'silent',
  });
  const { bootstrapServers } = servers;
  await using admin = new Admin(createNodeEnv({ logLevel: 'silent' }), { bootstrapServers });
  assert.deepEqual(
    (await checkLogDirectories(admin, [0])).map(({ message }) => message),
    [`broker 0: log directory ${directory}/file/bad is offline`],
  );
});
