import { allSuites } from '../apache-suites/all-suites.ts';
import { runSuite } from '../apache-suites/run-suite.ts';
import type { Suite } from '../apache-suites/suite.ts';
import type { Context, Scenario } from '../scenario.ts';

async function run(suite: Suite, context: Context): Promise<string> {
  if (context.quick && suite.quick.length === 0) return 'none of its tests is in --quick';
  const { summary, problems, resultsDir } = await runSuite(suite, context);
  if (problems.length > 0) throw new Error([summary, ...problems, `Logs are in ${resultsDir}`].join('\n'));
  return summary;
}

export const apacheSuitesScenarios: readonly Scenario[] = allSuites.map((suite) => ({
  name: `apache-suites, ${suite.title}`,
  shows: `the integration tests of Apache ${suite.title} pass, except for the listed failures`,
  fullOnly: suite.quick.length === 0,
  plan: { minutes: suite.minutes, isHeavy: true },
  run: (context) => run(suite, context),
}));
