// Runs test files from source, without a build or a type check.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { setTestEnvironment } from './environment.mjs';

const USAGE = `usage: npm run test:file -- PATH... [--watch] [--inspect-brk] [--test-name-pattern PATTERN]
Other options are passed to Node too. Write their values with "=", as in --inspect-brk=9230.`;

function refuse(reason) {
  console.error(`${reason}\n${USAGE}`);
  process.exit(2);
}

const { values, positionals, tokens } = parseArgs({
  options: { 'test-name-pattern': { type: 'string', multiple: true } },
  strict: false,
  tokens: true,
});
if (values.help || values.h) {
  console.log(USAGE);
  process.exit(0);
}
// npm runs scripts in the package's root, and names the user's directory in INIT_CWD.
const files = positionals.map((path) => resolve(process.env.INIT_CWD ?? '.', path));
if (files.length === 0) refuse('Name a test file, such as test/unit/base/closest-word.test.ts.');
for (const file of files) {
  if (!statSync(file, { throwIfNoEntry: false })?.isFile())
    refuse(`${file} is not a file. To select tests by a part of their path, use: npm test -- WORD`);
}
const options = tokens
  .filter(({ kind }) => kind === 'option')
  .map(({ rawName, value }) => (value === undefined ? rawName : `${rawName}=${value}`));
if (files.length > 1 && options.some((option) => option.startsWith('--inspect')))
  refuse('The debugger takes one file at a time.');
if (values['test-reporter'] === undefined) options.push('--test-reporter=spec');
// A single file runs in the process that the debugger attaches to.
if (files.length > 1) options.push('--test');

setTestEnvironment();
const args = ['--import', import.meta.resolve('../build/from-source.mjs'), ...options, ...files];
const child = spawn(process.execPath, args, { stdio: 'inherit' });
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill(signal));
const [status] = await once(child, 'exit');
process.exitCode = status ?? 1;
