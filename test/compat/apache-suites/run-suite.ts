import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PortBlock } from '../../../tools/peers/claims.ts';
import { Missing } from '../../../tools/peers/toolbox.ts';
import { builtPath } from '../../support/built.ts';
import { repositoryPath } from '../../support/paths.ts';
import type { Context } from '../scenario.ts';
import { buildSuite } from './build.ts';
import { type ClassResult, problemsOf, summaryOf, unknownTests } from './results.ts';
import { type Selection, type Suite, selectionsOf, simpleName } from './suite.ts';
import { TestJvm } from './test-jvm.ts';

/** The tests mostly wait, so this can exceed the number of cores. */
export const DEFAULT_JVMS = 4;

interface RunOptions extends Omit<Context, 'shared'> {
  /** Replaces the suite's list. */
  readonly only?: readonly Selection[] | undefined;
  readonly jvms?: number | undefined;
}

/** A class that is listed several times, with different methods, gets a file for each line. */
function fileNameOf(selection: Selection, all: readonly Selection[]): string {
  const index = all.filter(({ className }) => className === selection.className).indexOf(selection);
  return index === 0 ? selection.className : `${selection.className}-${index + 1}`;
}

/** Runs a suite, and keeps each class's results and log. The run has failed if there are problems. */
export async function runSuite(
  suite: Suite,
  options: RunOptions,
): Promise<{ summary: string; problems: string[]; resultsDir: string }> {
  const { toolbox, quick, which, say, only, jvms = quick ? 1 : DEFAULT_JVMS } = options;
  // OwnPortsOnly.java reads /proc, and is a SecurityManager.
  if (process.platform !== 'linux') throw new Missing('Linux');
  const classPath = (await buildSuite(toolbox, suite))[which];
  if (Number.parseInt(await toolbox.javaVersion(), 10) > 23) throw new Missing('Java 17 to 23');
  const flags = ['-cp', classPath, ...(suite.javaFlags ?? [])];
  if (which === 'ours')
    flags.push(
      `-Dsuites.node=${process.execPath}`,
      `-Dsuites.host=${builtPath('test/compat/apache-suites/host/main.js')}`,
    );
  const expected = which === 'ours' ? suite.expectedFailures : [];
  const resultsDir = repositoryPath('.cache/apache-suites', which, suite.name);
  mkdirSync(resultsDir, { recursive: true });

  const selections = only ?? selectionsOf(suite, quick);
  const waiting = selections.values();
  const results: ClassResult[] = [];
  const work = async (): Promise<void> => {
    let jvm: TestJvm | undefined;
    try {
      for (const selection of waiting) {
        jvm ??= new TestJvm(flags, await PortBlock.claim());
        const file = join(resultsDir, fileNameOf(selection, selections));
        const startedMs = performance.now();
        const result = await jvm.run(selection, `${file}.log`);
        const seconds = Math.round((performance.now() - startedMs) / 1000);
        writeFileSync(`${file}.json`, `${JSON.stringify(result, undefined, 2)}\n`);
        results.push(result);
        say(
          `${results.length}/${selections.length} ${simpleName(result.className)}, ${seconds} s: ${summaryOf([result], expected)}`,
        );
        for (const problem of problemsOf(result, expected)) say(`  ${problem}`);
        // A failed test can leave clients behind, which would connect to the servers of later tests.
        if (result.interruption !== undefined || result.tests.some(({ status }) => status === 'failed')) {
          await jvm.stop();
          jvm = undefined;
        }
      }
    } finally {
      await jvm?.stop();
    }
  };
  await Promise.all(Array.from({ length: Math.min(jvms, selections.length) }, work));

  const problems = results.flatMap((result) => problemsOf(result, expected));
  if (only === undefined && !quick)
    problems.push(
      ...unknownTests(results, expected).map((name) => `${name} is in expected-failures.ts, but did not run`),
    );
  return { summary: summaryOf(results, expected), problems, resultsDir };
}
