// Builds the parts of dist that are missing or older than their sources.
//
//   node tools/build/main.mjs [PART...] [--verbose]
//
// The parts are in parts.mjs. The default is all code: `modules` and `bundles`.
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { PARTS } from './parts.mjs';
import { forgetBuild, isBuilt, recordBuild, sourceState } from './state.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

function report(part, text) {
  if (process.argv.includes('--verbose')) console.log(`${part.padEnd(12)} ok  ${text}`);
}

const named = process.argv.slice(2).filter((arg) => arg !== '--verbose');
const unknown = named.find((part) => !Object.hasOwn(PARTS, part));
if (unknown !== undefined) {
  console.error(`${unknown} is not a part of the build. The parts are: ${Object.keys(PARTS).join(', ')}`);
  process.exit(2);
}
for (const part of named.length > 0 ? named : ['modules', 'bundles']) {
  const state = sourceState(part);
  if (isBuilt(part, state)) {
    report(part, 'up to date');
    continue;
  }
  if (!existsSync(join(ROOT, 'node_modules/typescript'))) {
    console.error('The development dependencies that build Streamkeeper are missing. Run in its directory:');
    console.error('  npm ci --include=dev');
    process.exit(1);
  }
  forgetBuild(part);
  const startedMs = performance.now();
  const env = { ...PARTS[part].env, ...process.env };
  const { status } = spawnSync(process.execPath, PARTS[part].command, { cwd: ROOT, env, stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
  recordBuild(part, state);
  report(part, `${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
}
