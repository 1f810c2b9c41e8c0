// Builds, lints and runs the tests, with a summary at the end.
//
//   node tools/test.mjs [WORD...]     everything, or the test files whose path has one of the words in it
//   node tools/test.mjs --seeds       the files with seed sweeps (test/support/seeds.ts), with all their seeds
//
// Plain JavaScript: it runs before there is anything compiled.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, relative, sep } from 'node:path';
import { run } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isBuilt, recordBuild, sourceState } from './build-state.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
/**
 * The groups, with the number of processes per core that their files are divided among: loading and optimizing
 * the sources again takes longer than most files do. Long processes start early, so that short ones fill the
 * cores at the end.
 */
const PROCESSES_PER_CORE = { scenario: 1, swarm: 0.5, unit: 0.5, golden: 0.5, fuzz: 0.5, integration: 3 };
const CORES = Math.max(2, availableParallelism());
const COMPILER = 'node_modules/typescript/bin/tsc';
const PROCESS_TIMEOUT_MS = 10 * 60_000;
/** Patterns that show that a test file needs its own process. */
const OWN_PROCESS_SIGNS = [
  // Top-level hooks and servers would affect the other files too.
  /^(?:(?:const .* = )?await |(?:before|after)(?:Each)?\()/m,
  // So would mocks of Node's built-ins.
  /mock\.timers|syncBuiltinESMExports/,
  // Garbage from other files would distort a heap measurement.
  /\/memory-left\.js/,
];
const SWEEP_SIGN = /\/support\/seeds\.js/;
/** Its tests wait for real timers and for other processes half of the time. */
const WAITING_GROUP = 'integration';
/** The slowest files start first, or the run would end up waiting for them. */
const FIRST = /docs.(pages|tutorials)\.test\.js$/;
/** How many of the slowest files are listed at the end, to help keep the suite short. */
const SLOWEST = 8;

/** Resolves to whether the script succeeded. */
async function step(name, script, ...args) {
  const startedMs = performance.now();
  const child = spawn(process.execPath, [join(ROOT, script), ...args], { cwd: ROOT, stdio: 'inherit' });
  const [status] = await once(child, 'exit');
  if (status === 0) console.log(`${name.padEnd(12)} ok  ${seconds(performance.now() - startedMs)}`);
  else console.error(`\n${name} failed`);
  return status === 0;
}

async function build(withDeclarations) {
  const state = sourceState();
  if (isBuilt(state)) {
    console.log(`${'build'.padEnd(12)} ok  up to date`);
  } else {
    if (!(await step('build', COMPILER, '-p', 'tsconfig.json'))) return false;
    if (!(await step('bundle', 'tools/bundle.mjs'))) return false;
    if (!withDeclarations) return true;
    if (!(await step('types', 'tools/types.mjs'))) return false;
    recordBuild(state);
  }
  process.env.STREAMKEEPER_DECLARATIONS_BUILT = 'true';
  return true;
}

async function lint() {
  const results = await Promise.all([
    step('page', COMPILER, '-p', 'src/console/page'),
    step('biome', 'node_modules/@biomejs/biome/bin/biome', 'check', '.'),
  ]);
  return results.every(Boolean);
}

function seconds(ms) {
  return `${(ms / 1000).toFixed(1)} s`;
}

/** Compiled test files of a group, listed by source file so that stale output in dist does not run. */
function testFiles(group) {
  const folder = join(ROOT, 'test', group);
  if (!existsSync(folder)) return [];
  return readdirSync(folder, { recursive: true })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => join(ROOT, 'dist', 'test', group, name.replace(/\.ts$/, '.js')))
    .sort();
}

function shows(file, ...signs) {
  const text = readFileSync(file, 'utf8');
  return signs.some((sign) => sign.test(text));
}

/**
 * The files of each process. Slow files are adjacent in the alphabet, so files are distributed round-robin.
 */
function deal(files, count) {
  const first = files.filter((file) => FIRST.test(file));
  const others = files.filter((file) => !first.includes(file));
  const alone = others.filter((file) => shows(file, ...OWN_PROCESS_SIGNS));
  const sharing = others.filter((file) => !alone.includes(file));
  const batches = Array.from({ length: Math.min(sharing.length, count) }, () => []);
  for (const [index, file] of sharing.entries()) batches[index % batches.length].push(file);
  return [...first.map((file) => [file]), ...batches, ...alone.map((file) => [file])];
}

/** For each batch a file that imports its files. */
function together(group, batches) {
  const folder = join(ROOT, 'dist/test/together');
  mkdirSync(folder, { recursive: true });
  return batches.map((batch, index) => {
    const path = join(folder, `${group}-${index}.js`);
    const lines = [
      `import ${JSON.stringify(import.meta.resolve('./test-engine.mjs'))};`,
      `import { stopTracking } from ${JSON.stringify(import.meta.resolve('./test-tracking.mjs'))};`,
      ...batch.map((file) => `import ${JSON.stringify(pathToFileURL(file))};`),
      'stopTracking();',
    ];
    writeFileSync(path, lines.join('\n'));
    return path;
  });
}

/** Runs a file in its own process, and adds the outcome to `result`. */
async function runFile(path, result) {
  const stream = run({ files: [path], timeout: PROCESS_TIMEOUT_MS });
  const measure = ({ file, nesting, details }) => {
    if (nesting === 0) result.tookMs.set(file, (result.tookMs.get(file) ?? 0) + details.duration_ms);
  };
  stream.on('test:pass', measure);
  stream.on('test:fail', measure);
  stream.on('test:pass', (event) => {
    if (event.details.type === 'suite') return;
    // A file without tests counts as a test of its own name.
    if (event.name === event.file) return;
    if (event.skip !== undefined) result.skipped += 1;
    else result.passed += 1;
  });
  stream.on('test:fail', (event) => {
    // A parent fails with its children, which are reported themselves.
    const { error } = event.details;
    if (error?.failureType === 'subtestsFailed') return;
    if (event.todo !== undefined) return;
    result.failures.push({ file: event.file ?? '', name: event.name, error });
  });
  stream.on('test:diagnostic', (event) => {
    // An unhandled rejection after a test has ended fails no test, but is still a bug.
    if (!event.message.includes('generated asynchronous activity after the test ended')) return;
    result.failures.push({
      file: event.file ?? '',
      name: 'an error that nobody caught',
      error: event.message,
    });
  });
  stream.on('test:stderr', (event) => process.stderr.write(event.message));
  stream.resume();
  await new Promise((resolve) => stream.on('end', resolve));
}

/**
 * Uses one queue for all groups, so that no core idles at the end of a group. Each core has one worker that
 * takes files in order, and one that prefers files that mostly wait, whose idle time the first fills. Reports
 * each group when it is done.
 */
async function runGroups(groups) {
  const queue = groups.flatMap((group) => group.files.map((path) => ({ group, path })));
  const takeNext = () => queue.shift();
  const takeWaiting = () => {
    const index = queue.findIndex(({ group }) => group.name === WAITING_GROUP);
    return index < 0 ? takeNext() : queue.splice(index, 1)[0];
  };
  const startedMs = performance.now();
  const work = async (takeOne) => {
    for (let next = takeOne(); next !== undefined; next = takeOne()) {
      const { group, path } = next;
      await runFile(path, group);
      if (++group.done < group.files.length) continue;
      const { name, passed, failures } = group;
      const verdict = failures.length === 0 ? 'ok ' : 'BAD';
      const after = seconds(performance.now() - startedMs);
      console.log(
        `${name.padEnd(12)} ${verdict} ${passed} passed, ${failures.length} failed  after ${after}`,
      );
    }
  };
  await Promise.all(Array.from({ length: CORES }).flatMap(() => [work(takeWaiting), work(takeNext)]));
}

function describe(failure) {
  const cause = failure.error?.cause ?? failure.error;
  const text = cause instanceof Error ? (cause.stack ?? cause.message) : String(cause);
  return `\n✖ ${failure.name}\n  ${relative(ROOT, failure.file)}\n${text.replace(/^/gm, '    ')}`;
}

async function main(args) {
  const isSweep = args.includes('--seeds');
  const words = args.filter((arg) => arg !== '--seeds');
  const isWhole = args.length === 0;
  process.env.STREAMKEEPER_SEEDS = isSweep ? 'all' : 'first';
  // No test leaves this machine, and with this variable each of a thousand processes would first parse all
  // root certificates.
  delete process.env.NODE_EXTRA_CA_CERTS;
  // The tests would displace the user's own files from the code cache.
  process.env.XDG_CACHE_HOME = join(ROOT, '.cache/test');
  const prepared = await Promise.all([build(isWhole), !isWhole || lint()]);
  if (!prepared.every(Boolean)) process.exit(1);

  const startedMs = performance.now();
  const groups = Object.entries(PROCESSES_PER_CORE).map(([name, perCore]) => {
    const chosen = testFiles(name).filter(
      (file) =>
        words.length === 0 || words.some((word) => relative(ROOT, file).split(sep).join('/').includes(word)),
    );
    const wanted = isSweep ? chosen.filter((file) => shows(file, SWEEP_SIGN)) : chosen;
    const files = together(name, deal(wanted, Math.ceil(perCore * CORES)));
    return { name, files, done: 0, passed: 0, skipped: 0, failures: [], tookMs: new Map() };
  });
  await runGroups(groups);
  const total = {
    passed: groups.reduce((sum, { passed }) => sum + passed, 0),
    skipped: groups.reduce((sum, { skipped }) => sum + skipped, 0),
    failures: groups.flatMap(({ failures }) => failures),
    tookMs: groups.flatMap(({ tookMs }) => [...tookMs]),
  };
  const slowest = total.tookMs.sort(([, a], [, b]) => b - a).slice(0, SLOWEST);
  if (words.length === 0) {
    const named = slowest.map(([file, ms]) => `${relative(join(ROOT, 'dist/test'), file)} ${seconds(ms)}`);
    console.log(`longest: ${named.join(', ')}`);
  }
  for (const failure of total.failures) console.error(describe(failure));
  const { passed, skipped, failures } = total;
  const took = seconds(performance.now() - startedMs);
  console.log(`\n${passed} passed, ${failures.length} failed, ${skipped} skipped in ${took}`);
  if (passed === 0) console.error('no test ran');
  process.exitCode = failures.length === 0 && passed > 0 ? 0 : 1;
}

await main(process.argv.slice(2));
