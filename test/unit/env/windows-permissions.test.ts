import assert from 'node:assert/strict';
import type { spawnSync } from 'node:child_process';
import { it } from 'node:test';
import { NodeDisk } from '../../../src/env/node/node-disk.ts';
import { restrictToOwner } from '../../../src/env/node/windows-permissions.ts';
import { recordingEnv } from '../../support/kafka/log-bed.ts';
import { withPlatform } from '../../support/with-platform.ts';

it('replaces the inherited permissions of a Windows directory, whose path stays one argument', () => {
  const calls: string[][] = [];
  const run = (program: string, args: string[]) => ({ status: calls.push([program, ...args]) - 1 });
  assert.equal(restrictToOwner('D:/my data & more/security', run as unknown as typeof spawnSync), undefined);
  const [[program = '', directory, ...options] = []] = calls;
  assert.match(program, /^[A-Z]:\\.*\\icacls\.exe$/i);
  assert.equal(directory, 'D:\\my data & more\\security');
  assert.match(options.join(' '), /^\/inheritance:r \/grant:r \*S-1-3-4:\(OI\)\(CI\)F /);
});

it('reports why a Windows directory cannot be restricted', () => {
  const reasonOf = (result: object) =>
    restrictToOwner('D:/data', (() => result) as unknown as typeof spawnSync);
  assert.equal(
    reasonOf({ status: 5, stderr: 'Access is denied.\r\n' }),
    'icacls exited with 5: Access is denied.',
  );
  assert.equal(reasonOf({ status: null, error: new Error('ENOENT') }), 'ENOENT');
});

it('warns once of a Windows directory that cannot be restricted, and not of the directories in it', {
  skip: process.platform === 'win32' && 'needs a system without icacls',
}, async () => {
  const { log, logged } = recordingEnv();
  const disk = new NodeDisk(log);
  await withPlatform('win32', () => {
    for (const path of ['/security', '/security/users', '/security-2']) disk.setPermissions(path, 0o700);
  });
  assert.deepEqual(
    logged.warn.map((line) => line.match(/able to read (.*): use/)?.[1]),
    ['/security', '/security-2'],
  );
});
