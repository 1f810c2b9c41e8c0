/** `npm run mutate`: makes one mistake at a time in the cores or in changed lines, and reports those that no test notices. */
import { readFileSync } from 'node:fs';
import { availableParallelism, constants } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { errorMessage } from '../../src/base/error-message.ts';
import { shortened } from '../../src/base/text.ts';
import { ROOT, repositoryPath } from '../support/paths.ts';
import { AREAS, sourceFiles } from './areas.ts';
import { BuildCopy } from './build-copy.ts';
import { KINDS } from './change.ts';
import { changedLines } from './changed-lines.ts';
import { type Coverage, measureCoverage, rankTests, type Source } from './coverage.ts';
import { applyMutation, digest, findMutations, type Mutation } from './mutations.ts';
import { firstFailure, listTestFiles } from './run-tests.ts';

interface Options {
  readonly area?: string[];
  readonly since?: string;
  readonly jobs: number;
  readonly kind?: string[];
  readonly only?: string[];
  readonly tests?: string[];
  readonly seed: number;
  readonly count?: number;
  readonly budget?: number;
  readonly list?: true;
  readonly fresh?: true;
}

const DEFAULT_COUNT = 30;
/** A survivor in code that most tests reach would otherwise take as long as `npm test`. */
const SINCE_BUDGET_S = 30;
/** Each job needs a copy of the build, and up to 2 GiB. */
const DEFAULT_JOBS = Math.min(availableParallelism(), 4);

function positive(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('Give a whole number above 0.');
  return Number(text);
}

const command = new Command('npm run mutate --')
  .description(
    'Makes one mistake at a time in the cores or in changed lines. Exits with 1 if one passes the tests.',
  )
  .addOption(
    new Option('--area <names...>', 'the areas to draw from (default: all)').choices(Object.keys(AREAS)),
  )
  .addOption(
    new Option('--since <commit>', 'draws from the lines of src that differ from this commit').conflicts(
      'area',
    ),
  )
  .addOption(new Option('--kind <names...>', 'the kinds of mistakes (default: all)').choices(KINDS))
  .option('--seed <number>', 'selects the mutations', positive, 1)
  .option('--count <number>', `mutations per area (default: ${DEFAULT_COUNT}, or all with --only)`, positive)
  .option('--only <words...>', 'the mutations with one of these ids, or with a word in their FILE:LINE')
  .option('--tests <words...>', 'runs only the test files with one of these words in their path')
  .option(
    '--budget <seconds>',
    `runs only the most promising test files that fit this CPU time (default: ${SINCE_BUDGET_S} with --since)`,
    positive,
  )
  .option('--jobs <number>', 'mutations that are tried at a time', positive, DEFAULT_JOBS)
  .option('--list', 'prints how many test files reach each mutation, and runs none of the mutations')
  .option(
    '--fresh',
    'measures the coverage again, as needed if a test reaches other code although its file is unchanged',
  );
const options = command.parse().opts<Options>();

function readSource(file: string): Source {
  const text = readFileSync(repositoryPath(file), 'utf8');
  return { file, text, mutations: findMutations(file, text) };
}

function changedSources(commit: string): Source[] {
  try {
    return [...changedLines(ROOT, commit)]
      .map(([file, ranges]) => {
        const { text, mutations } = readSource(file);
        const isChanged = ({ line }: Mutation): boolean =>
          ranges.some(([first, last]) => first <= line && line <= last);
        return { file, text, mutations: mutations.filter(isChanged) };
      })
      .filter(({ mutations }) => mutations.length > 0);
  } catch (error) {
    const reason = (error as { stderr?: string }).stderr?.split('\n')[0] ?? errorMessage(error);
    return command.error(`--since needs a commit of this clone, such as main: ${reason}`, { exitCode: 2 });
  }
}

function draw(sources: readonly Source[]): { source: Source; mutation: Mutation }[] {
  const { only, seed, count = only === undefined ? DEFAULT_COUNT : Infinity } = options;
  const isWanted = ({ id, kind, file, line }: Mutation): boolean =>
    options.kind?.includes(kind) !== false &&
    only?.some((word) => word === id || `${file}:${line}`.includes(word)) !== false;
  const all = sources.flatMap((source) =>
    source.mutations
      .filter(isWanted)
      .map((mutation) => ({ source, mutation, rank: digest(`${seed} ${mutation.id}`) })),
  );
  const drawn = new Set(all.toSorted((a, b) => (a.rank < b.rank ? -1 : 1)).slice(0, count));
  return all.filter((each) => drawn.has(each));
}

/** The first file is taken even if it exceeds the budget. */
function withinBudget(tests: readonly Coverage[]): Coverage[] {
  let leftMs = (options.budget ?? (options.since === undefined ? Infinity : SINCE_BUDGET_S)) * 1000;
  return tests.filter(({ cpuMs }, index) => {
    if (index > 0 && cpuMs > leftMs) return false;
    leftMs -= cpuMs;
    return true;
  });
}

const passingFiles = new Set<string>();

/** Prints the result, and resolves to whether a test has failed. */
async function isCaught(
  copy: BuildCopy,
  coverage: readonly Coverage[],
  source: Source,
  mutation: Mutation,
): Promise<boolean> {
  const reaching = rankTests(coverage, source, mutation);
  const tests = withinBudget(reaching);
  const expectedS = tests.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / 1000;
  const cpuLimitS = 15 + 3 * expectedS;
  copy.replace(source.file, applyMutation(source.text, mutation));
  const failure = await firstFailure(copy, tests, cpuLimitS);
  copy.restore();
  // The coverage may be cached, so the test may have been broken since.
  const unconfirmed = tests.filter(({ file }) => failure?.startsWith(`${file}:`) && !passingFiles.has(file));
  const broken = await firstFailure(copy, unconfirmed, cpuLimitS);
  if (broken !== undefined) throw new Error(`a test fails without a mutation: ${broken}`);
  for (const { file } of unconfirmed) passingFiles.add(file);
  if (failure !== undefined) console.log(`caught    ${nameOf(mutation)}  (${failure})`);
  else
    console.log(
      `SURVIVED  ${nameOf(mutation)}  (ran ${tests.length} of the ${reaching.length} selected test files that reach it)`,
    );
  return failure !== undefined;
}

function nameOf({ id, file, line, description }: Mutation): string {
  return `${id} ${file}:${line} ${shortened(description, 200)}`;
}

const { since, jobs } = options;
const sourcesByArea: [string, Source[]][] =
  since === undefined
    ? Object.entries(AREAS).map(([name, paths]) => [
        name,
        paths.flatMap((path) => sourceFiles(`src/${path}`)).map(readSource),
      ])
    : [[`since ${since}`, changedSources(since)]];
const areas = sourcesByArea.map(([name, sources]) => ({
  name,
  drawn: options.area?.includes(name) === false ? [] : draw(sources),
}));
const sources = sourcesByArea.flatMap(([, own]) => own);
const allDrawn = areas.flatMap(({ drawn }) => drawn.map(({ mutation }) => mutation));
const tests = listTestFiles().filter(
  ({ file }) => options.tests?.some((word) => file.includes(word)) ?? true,
);
if (sources.length === 0) {
  console.log(`No line of src that can be mutated differs from ${since}.`);
  process.exit(0);
}
if (allDrawn.length === 0) command.error('No mutation matches --only and --kind.', { exitCode: 2 });
if (tests.length === 0) command.error('No file of npm test matches --tests.', { exitCode: 2 });

function createCopy(): BuildCopy {
  const copy = new BuildCopy();
  process.on('exit', () => copy.remove());
  return copy;
}

process.setMaxListeners(0);
for (const signal of ['SIGHUP', 'SIGINT', 'SIGTERM'] as const)
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
const firstCopy = createCopy();
const measuresAll = options.fresh === true;
const coverage = await measureCoverage(firstCopy, { sources, drawn: allDrawn, tests, jobs, measuresAll });
if (options.list) {
  for (const mutation of allDrawn) {
    const count = coverage.filter(({ reached }) => reached.has(mutation.id)).length;
    console.log(`${String(count).padStart(3)}  ${nameOf(mutation)}`);
  }
} else {
  const copies = [firstCopy, ...Array.from({ length: Math.min(jobs, allDrawn.length) - 1 }, createCopy)];
  for (const { name, drawn } of areas) {
    const queue = drawn.values();
    let caught = 0;
    const work = async (copy: BuildCopy): Promise<void> => {
      for (const { source, mutation } of queue) {
        if (await isCaught(copy, coverage, source, mutation)) caught++;
        else process.exitCode = 1;
      }
    };
    await Promise.all(copies.map(work));
    if (drawn.length > 0) console.log(`${name}: ${caught} of ${drawn.length} caught\n`);
  }
}
