import { commandFor, type Options } from './options.ts';
import { LostError, runSeeds, type SeedTask } from './seed-pool.ts';
import { makeSystems } from './systems.ts';

/** Takes out the rules one by one, and tells of each which seed finds out. Gives the number of those that none found. */
export async function searchGuards(options: Options, guards: readonly string[]): Promise<number> {
  let unfound = 0;
  for (const guard of guards) {
    const startedMs = performance.now();
    const found = await firstToTell(options, guard);
    const seconds = `${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
    if (found === undefined) unfound++;
    console.log(
      found === undefined
        ? `${guard}: not found by ${options.seeds} seeds in ${seconds}`
        : `${guard}: found in ${seconds}, ${found.broken}\n    ${commandFor(found.task)}`,
    );
  }
  return unfound;
}

async function firstToTell(
  { chosen, firstSeed, seeds, stepsOf, jobs }: Options,
  guard: string,
): Promise<{ task: SeedTask; broken: string } | undefined> {
  const systems = makeSystems([guard]).filter(({ name }) => chosen.some((each) => each.name === name));
  // Seed by seed through all systems: nobody knows which one meets the case first.
  const tasks = Array.from({ length: seeds }, (_, index) =>
    systems.map((each) => ({
      system: each.name,
      seed: firstSeed + index,
      steps: stepsOf(each),
      without: [guard],
    })),
  ).flat();
  let found: { task: SeedTask; broken: string } | undefined;
  await runSeeds(tasks, jobs, async (task, outcome) => {
    if (outcome instanceof LostError) found ??= { task, broken: outcome.message };
    else if (outcome.failure !== undefined) found ??= { task, broken: outcome.failure.invariant };
    return found === undefined;
  });
  return found;
}
