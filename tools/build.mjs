// Builds the parts of dist that are missing or older than the sources.
//
//   node tools/build.mjs [OPTION...]
//
//   --types      adds the declarations
//   --no-check   compiles without a type check
//   --verbose    names every step
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { isBuilt, recordBuild, sourceState } from './build-state.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const CHECK = process.argv.includes('--no-check') ? ['--noCheck'] : [];
const STEPS = {
  code: {
    compile: ['node_modules/typescript/bin/tsc', '-p', 'tsconfig.json', ...CHECK],
    bundle: ['tools/bundle.mjs'],
  },
  types: { types: ['tools/types.mjs'] },
};

function report(name, text) {
  if (process.argv.includes('--verbose')) console.log(`${name.padEnd(12)} ${text}`);
}

const state = sourceState();
for (const part of process.argv.includes('--types') ? ['code', 'types'] : ['code']) {
  if (isBuilt(part, state)) {
    report(part, 'ok  up to date');
    continue;
  }
  for (const [name, args] of Object.entries(STEPS[part])) {
    const startedMs = performance.now();
    const { status } = spawnSync(process.execPath, args, { cwd: ROOT, stdio: 'inherit' });
    if (status !== 0) process.exit(status ?? 1);
    report(name, `ok  ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
  }
  recordBuild(part, state);
}
