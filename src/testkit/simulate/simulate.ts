import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { boundConsoleError, nodeConsole } from '../../env/node/node-console.ts';
import { ProgressLine } from '../../env/node/progress-line.ts';
import { Audit } from './audit.ts';
import type { FaultKind } from './faults.ts';
import { planOf, type SimulateOptions } from './options.ts';
import type { Breakage } from './rule-checker.ts';
import { type Outcome, Run, type RunOptions, STAYS_INSIDE } from './run.ts';
import { createTemplate } from './servers.ts';
import { SimulationFailure } from './simulation-failure.ts';

/** Totals over all seeds. */
export interface SimulationReport {
  readonly seeds: number;
  /** Number of injected faults by kind. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  readonly events: number;
  readonly simulatedMs: number;
  /** Hash of the event sequence. Identical runs have the same digest. */
  readonly digest: string;
  /** The built-in rules that passed only because their list was empty for every seed. */
  readonly idleRules: readonly string[];
}

type RunOf = (options: Omit<RunOptions, 'audit'>) => Promise<Outcome>;

const NOT_REPEATED: Breakage = {
  rule: 'the same seed gives the same run',
  detail:
    'two runs of this seed differed. Create all state inside program, because outside state carries over between runs, and use nothing from the real machine',
};

/**
 * Runs a program against a cluster in simulated time, once per seed, with random faults derived from the
 * seed. Rejects with a {@link SimulationFailure} for the first seed that violates a rule.
 */
export async function simulate<S>(options: SimulateOptions<S>): Promise<SimulationReport> {
  const plan = planOf(options);
  const template = await createTemplate(plan.layout, createNodeEnv({ logLevel: 'warn' }).log);
  const { firstSeed, seeds, isQuiet, isVerbose } = plan;
  const progress = new ProgressLine();
  const audit = new Audit();
  const runOf: RunOf = (options) => new Run(plan, template, { audit, ...options }).outcome();
  const echo = isVerbose ? boundConsoleError() : undefined;
  const faults: Partial<Record<FaultKind, number>> = {};
  let [events, simulatedMs, digest] = [0, 0, 0];
  for (let done = 0; done < seeds; done++) {
    const seed = firstSeed + done;
    if (!isQuiet && !isVerbose) progress.show(`simulate: seed ${seed}, ${done} of ${seeds} have passed`);
    echo?.(`seed ${seed}`);
    const outcome = await runOf({ seed, scrutiny: 'plain', echo });
    const failure =
      done === 0 || outcome.breakage !== undefined ? await verify(runOf, seed, outcome) : undefined;
    if (failure !== undefined) {
      progress.erase();
      if (!isQuiet) nodeConsole.error(failure.message);
      throw failure;
    }
    for (const kind of outcome.faults) faults[kind] = (faults[kind] ?? 0) + 1;
    events += outcome.events;
    simulatedMs += outcome.simulatedMs;
    digest = Math.imul(digest ^ outcome.digest, 0x0100_0193) >>> 0;
  }
  progress.erase();
  const { idleRules } = audit;
  for (const rule of isQuiet ? [] : idleRules)
    nodeConsole.error(
      `simulate: '${rule}' had nothing to check in any seed. Does the program add to the list that this rule was given?`,
    );
  return {
    seeds,
    faults,
    events,
    simulatedMs: Math.round(simulatedMs),
    digest: digest.toString(16),
    idleRules,
  };
}

/** Reruns a seed with stricter checks and stack traces, because a reported seed must be reproducible. */
async function verify(runOf: RunOf, seed: number, first: Outcome): Promise<SimulationFailure | undefined> {
  const scrutiny = first.breakage?.rule === STAYS_INSIDE ? 'origins' : 'imports';
  const again = await runOf({ seed, scrutiny });
  for (const { breakage, story } of [again, first]) {
    if (breakage?.rule === STAYS_INSIDE) return new SimulationFailure(seed, breakage, story);
  }
  const isSame = ({ digest, breakage }: Outcome): boolean =>
    digest === first.digest && breakage?.rule === first.breakage?.rule;
  // A stack trace in a dead letter changes the size of a request, and so the run.
  const same = isSame(again) ? again : await runOf({ seed, scrutiny: 'plain' });
  if (isSame(same))
    return same.breakage && new SimulationFailure(seed, same.breakage, same.story, same.recentEvents);
  const { breakage, story } = first.breakage === undefined ? again : first;
  const besides = breakage === undefined ? '' : `. One of them broke '${breakage.rule}': ${breakage.detail}`;
  return new SimulationFailure(seed, { ...NOT_REPEATED, detail: NOT_REPEATED.detail + besides }, story);
}
