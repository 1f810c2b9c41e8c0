import { isCheckedBy } from '../mutation/named/index.ts';
import { type Build, withBuild } from './build.ts';
import { commandFor, type Options } from './options.ts';
import type { SeedTask } from './run-task.ts';
import { LostError, runSeeds } from './seed-pool.ts';

/** Applies each mutation in turn and prints the first seed that detects it. Returns how many went undetected. */
export async function searchMutations(options: Options, rules: readonly string[]): Promise<number> {
  let unfound = 0;
  for (const rule of rules) {
    const startedMs = performance.now();
    const found = await withBuild([rule], (build) => firstDetection(build, options, rule));
    const seconds = `${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
    if (found === undefined) unfound++;
    console.log(
      found === undefined
        ? `${rule}: not found by ${options.seeds} seeds in ${seconds}`
        : `${rule}: found in ${seconds}, ${found.broken}\n    ${commandFor(found.task, [rule])}`,
    );
  }
  return unfound;
}

async function firstDetection(
  build: Build,
  { chosen, firstSeed, seeds, stepsOf, jobs }: Options,
  rule: string,
): Promise<{ task: SeedTask; broken: string } | undefined> {
  const systems = chosen.filter(({ name }) => isCheckedBy(name, rule));
  // Each seed runs on all systems before the next, because any system may hit the case first.
  const tasks = Array.from({ length: seeds }, (_, index) =>
    systems.map((each) => ({
      system: each.name,
      seed: firstSeed + index,
      steps: stepsOf(each),
    })),
  ).flat();
  let found: { task: SeedTask; broken: string } | undefined;
  await runSeeds(build, tasks, jobs, async (task, outcome) => {
    if (outcome instanceof LostError) found ??= { task, broken: outcome.message };
    else if (outcome.failure !== undefined) found ??= { task, broken: outcome.failure.invariant };
    return found === undefined;
  });
  return found;
}
