import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { test } from 'node:test';
import { Workspace } from '../../tools/workspace.ts';
import { changedLines } from '../mutation/changed-lines.ts';
import { unlessInstalled } from '../support/system-features.ts';

const skip = unlessInstalled('git');

test('mutate --since draws from edited lines and new files of src, not from renamed or deleted ones', {
  skip,
}, (t) => {
  const workspace = new Workspace('changed-lines');
  t.after(() => workspace.remove());
  // In a git hook, these would select the contributor's repository.
  const inherited = Object.entries(process.env).filter(([name]) => name.startsWith('GIT_'));
  for (const [name] of inherited) delete process.env[name];
  t.after(() => Object.assign(process.env, Object.fromEntries(inherited)));
  const git = (...args: string[]) =>
    execFileSync('git', args, { cwd: workspace.path, encoding: 'utf8', stdio: 'pipe' });
  for (const folder of ['src/a', 'test']) mkdirSync(`${workspace.path}/${folder}`, { recursive: true });
  workspace.file('src/a/edited.ts', 'a\nb\nc\nd\ne\n');
  workspace.file('src/deleted.ts', 'deleted\n');
  workspace.file('src/moved.ts', 'moved\n');
  git('init');
  git('add', '.');
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.org'];
  git('update-ref', 'HEAD', git(...author, 'commit-tree', '-m', 'first', git('write-tree').trim()).trim());
  workspace.file('src/a/edited.ts', 'A\nb\nd\nx\ny\ne\n');
  workspace.file('src/new.tsx', 'new\n');
  workspace.file('test/other.ts', 'other\n');
  git('rm', '--force', 'src/deleted.ts');
  git('mv', 'src/moved.ts', 'src/renamed.ts');
  assert.deepEqual(Object.fromEntries(changedLines(workspace.path, 'HEAD')), {
    'src/a/edited.ts': [
      [1, 1],
      [4, 5],
    ],
    'src/new.tsx': [[1, Infinity]],
  });
  assert.throws(() => changedLines(workspace.path, 'unknown'), /unknown/);
});
