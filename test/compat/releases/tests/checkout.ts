/** A checkout of a release in which today's package has replaced the product. Only its tests and their data remain. */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { transformSync } from 'rolldown/utils';
import { run } from '../../../../tools/peers/process.ts';
import { repositoryPath } from '../../../support/paths.ts';
import { REMOVED, type Redirected } from './imports.ts';
import type { Result } from './reporter.ts';

const COMPILER = repositoryPath('node_modules/typescript/bin/tsc');
const LINKED = ['node_modules', 'dist/src'];
/** Tests copy and pack these, which fails for a link. */
const COPIED = ['package.json', 'bin', 'dist/bundle', 'dist/page', 'dist/alias'];
const TIMEOUT_MS = 600_000;

/**
 * Emits today's declarations, with the internal modules and members that fixtures use. The surface test checks
 * that the package omits no public one.
 */
export async function emitDeclarations(directory: string): Promise<void> {
  const config = {
    extends: repositoryPath('tsconfig.types.json'),
    compilerOptions: { outDir: '.', noCheck: true, stripInternal: false },
    include: [repositoryPath('src')],
  };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config));
  for (const name of ['node_modules', 'package.json'])
    symlinkSync(repositoryPath(name), join(directory, name));
  await run(process.execPath, [COMPILER, '-p', directory], { timeoutMs: TIMEOUT_MS });
}

/** Deletes the release's own sources, so that no test can pass by running them. */
export function replaceProduct(root: string, files: readonly Redirected[], declarations: string): void {
  for (const { path, text } of files) {
    writeFileSync(join(root, path), text);
    const { code, errors } = transformSync(path, text, {
      target: 'node20',
      sourceType: 'module',
      typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' },
      tsconfig: false,
    });
    if (errors.length > 0) throw new SyntaxError(errors.map(({ message }) => message).join('\n'));
    const output = join(root, 'dist', path.replace(/\.ts$/, '.js'));
    mkdirSync(dirname(output), { recursive: true });
    writeFileSync(output, code);
  }
  for (const name of ['src', ...LINKED]) {
    rmSync(join(root, name), { recursive: true, force: true });
    symlinkSync(name === 'src' ? declarations : repositoryPath(name), join(root, name));
  }
  for (const name of COPIED) {
    rmSync(join(root, name), { recursive: true, force: true });
    cpSync(repositoryPath(name), join(root, name), { recursive: true });
  }
}

/** Checks the types of test files and their helpers. Returns the errors, each named by its source line. */
export async function compile(root: string, files: readonly string[]): Promise<Result[]> {
  const compilerOptions = { noEmit: true };
  const config = { extends: './tsconfig.json', compilerOptions, include: [], files };
  writeFileSync(join(root, 'selected.json'), JSON.stringify(config));
  const args = [COMPILER, '-p', 'selected.json', '--pretty', 'false'];
  const { code, stdout, stderr } = await run(process.execPath, args, {
    cwd: root,
    mayFail: true,
    timeoutMs: TIMEOUT_MS,
  });
  const errors = [...stdout.matchAll(/^(\S+)\((\d+),\d+\): error (.*(?:\n .*)*)/gm)];
  if (code !== 0 && errors.length === 0) throw new Error(`the compiler failed:\n${stdout}${stderr}`);
  return errors
    .map(([, path = '', line, failure = '']) => ({ path, name: `compiling line ${line}`, failure }))
    .filter(({ failure }) => !failure.includes(`'${REMOVED}'`));
}

/** Runs a test file in its own process, with the first seeds of each sweep. */
export async function runFile(root: string, path: string): Promise<Result[]> {
  const program = join(root, 'dist', path.replace(/\.ts$/, '.js'));
  const report = `${program}.ndjson`;
  writeFileSync(report, '');
  const args = [
    `--test-reporter=${import.meta.resolve('./reporter.js')}`,
    `--test-reporter-destination=${report}`,
    program,
  ];
  const env = {
    STREAMKEEPER_SEEDS: 'first',
    XDG_CACHE_HOME: repositoryPath('.cache/test'),
    // Otherwise each process first parses all root certificates.
    NODE_EXTRA_CA_CERTS: '',
  };
  const options = { cwd: root, env, mayFail: true, timeoutMs: TIMEOUT_MS };
  const { code, stderr } = await run(process.execPath, args, options).catch((error: unknown) => ({
    code: null,
    stderr: String(error),
  }));
  const lines = readFileSync(report, 'utf8').split('\n').slice(0, -1);
  const results = lines.map((line): Result => ({ path, ...JSON.parse(line) }));
  const isExplained = code === 0 || (code === 1 && results.some(({ failure }) => failure !== undefined));
  return isExplained
    ? results
    : [...results, { path, name: 'the process', failure: `exit code ${code}\n${stderr}` }];
}
