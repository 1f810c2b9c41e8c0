import { mapConcurrently } from '../../../../src/base/concurrency-limiter.ts';
import { extractRelease, RELEASES, type Release } from '../../../../tools/peers/earlier-release.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import type { Context } from '../../scenario.ts';
import { compile, emitDeclarations, replaceProduct, runFile } from './checkout.ts';
import { EXCEPTIONS } from './exceptions.ts';
import { ImportRedirector } from './imports.ts';
import type { Result } from './reporter.ts';
import { classify, type TestFile, wordsFor } from './selection.ts';
import { SourceTree } from './source-tree.ts';
import { covers, unexpectedFailures, unusedExceptions } from './verdict.ts';

const FILES_AT_A_TIME = 3;

interface Run {
  readonly context: Context;
  readonly workspace: Workspace;
  readonly today: SourceTree;
  readonly declarations: string;
  /** A file that is the same in several releases runs once. */
  readonly resultsByDigest: Map<string, Result[]>;
  readonly problems: string[];
}

function countEach(texts: readonly string[]): [text: string, count: number][] {
  return [...new Set(texts)].map((text) => [text, texts.filter((each) => each === text).length]);
}

function passedOf(results: readonly Result[]): string {
  return `${results.filter(({ failure }) => failure === undefined).length} of ${results.length} tests passed`;
}

async function prepare(
  { context, today, declarations }: Run,
  release: Release,
  root: string,
): Promise<TestFile[]> {
  await extractRelease(context.toolbox, release, root);
  const tree = new SourceTree(root);
  const redirector = new ImportRedirector(tree, today);
  const paths = ['test', 'tools', 'bench'].flatMap((folder) => tree.list(folder, '.ts'));
  const files = paths.map((path) => redirector.redirect(path));
  replaceProduct(root, files, declarations);
  return classify(files);
}

/** Compiles and runs the files whose path contains one of `words`. Returns the counts, if there is such a file. */
async function testRelease(
  run: Run,
  release: Release,
  words: readonly string[],
): Promise<string | undefined> {
  const say = (text: string): void => run.context.say(`release ${release}: ${text}`);
  const report = (problems: readonly string[]): void => {
    for (const problem of problems) say(problem);
    run.problems.push(...problems.map((problem) => `release ${release}: ${problem.split('\n')[0]}`));
  };
  const root = run.workspace.dir(`release-${release}`);
  const all = await prepare(run, release, root);
  const requested = all.filter(({ path }) => words.some((word) => path.includes(word)));
  for (const [reason, count] of countEach(requested.flatMap(({ whyLeftOut }) => whyLeftOut ?? [])))
    say(`${count} files are left out because they ${reason}`);
  const selected = requested.filter(({ whyLeftOut }) => whyLeftOut === undefined);
  if (selected.length === 0) return undefined;

  const exceptions = EXCEPTIONS.filter(({ releases }) => releases.includes(release));
  const paths = selected.map(({ path }) => path);
  say(`compiling ${paths.length} files`);
  const compileErrors = await compile(root, paths);
  report(unexpectedFailures(compileErrors, exceptions));

  let finished = 0;
  const resultsByFile = await mapConcurrently(selected, FILES_AT_A_TIME, async ({ path, digest }) => {
    const known = run.resultsByDigest.get(digest);
    const results = known ?? (await runFile(root, path));
    run.resultsByDigest.set(digest, results);
    say(
      `[${++finished}/${paths.length}] ${path}: ${passedOf(results)}${known ? ' (as in a later release)' : ''}`,
    );
    report(unexpectedFailures(results, exceptions));
    return results;
  });

  const results = [...compileErrors, ...resultsByFile.flat()];
  const isWhole = requested.length === all.length;
  const due = exceptions.filter(({ file }) => isWhole || paths.some((path) => path.endsWith(file)));
  report(unusedExceptions(results, due));
  const excepted = results.flatMap((result) => exceptions.find((each) => covers(each, result)) ?? []);
  const reasons = excepted.map(({ kind, reason }) => `${kind}: ${reason}`).sort();
  const breaks = excepted.filter(({ kind }) => kind === 'break').length;
  for (const [reason, count] of countEach(reasons)) say(`${count} excepted as a ${reason}`);
  const counts = `${passedOf(resultsByFile.flat())} in ${paths.length} of ${requested.length} files, ${compileErrors.length} compile errors, ${excepted.length} excepted, ${breaks} of them for breaks`;
  say(counts);
  return `release ${release}: ${counts}`;
}

/** Runs the tests that `selection` names (see {@link wordsFor}), latest release first. Returns the counts. */
export async function runReleaseTests(context: Context, selection: string): Promise<string> {
  const workspace = new Workspace('release-tests');
  try {
    const today = new SourceTree(context.toolbox.root);
    const declarations = workspace.dir('declarations');
    await emitDeclarations(declarations);
    const run: Run = { context, workspace, today, declarations, resultsByDigest: new Map(), problems: [] };
    const counts: string[] = [];
    for (const release of RELEASES.toReversed()) {
      const words = wordsFor(release, selection);
      const line = words.length > 0 ? await testRelease(run, release, words) : undefined;
      if (line !== undefined) counts.push(line);
    }
    if (counts.length === 0)
      throw new Error(`RELEASE_TESTS=${selection} selects no test. Use a list such as 4,streams,3/clients`);
    if (run.problems.length > 0) throw new Error([...counts, ...run.problems].join('\n'));
    return counts.join('; ');
  } finally {
    workspace.remove();
  }
}
