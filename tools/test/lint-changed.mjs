// Runs `biome check` on the changed files, with this script's arguments. With STREAMKEEPER_FULL_RUN=1, on all files.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const IS_FULL_RUN = process.env.STREAMKEEPER_FULL_RUN === '1';
const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const BIOME = 'node_modules/@biomejs/biome/bin/biome';

/** The files that differ from the branch `main`, or everything if git cannot tell or the rules have changed. */
function pathsToLint() {
  const lists = [
    ['diff', '-z', '--name-only', '--diff-filter=d', '--merge-base', 'main'],
    ['ls-files', '-z', '--others', '--exclude-standard'],
  ].map((args) => spawnSync('git', args, { cwd: ROOT, encoding: 'utf8' }));
  if (IS_FULL_RUN || lists.some(({ status }) => status !== 0)) return ['.'];
  const changed = lists.flatMap(({ stdout }) => stdout.split('\0').slice(0, -1));
  return changed.includes('biome.json') ? ['.'] : changed;
}

const paths = pathsToLint();
if (paths.length === 0) console.log('No file differs from main.');
else {
  const args = [BIOME, 'check', '--no-errors-on-unmatched', ...process.argv.slice(2), ...paths];
  process.exitCode = spawnSync(process.execPath, args, { cwd: ROOT, stdio: 'inherit' }).status ?? 1;
}
