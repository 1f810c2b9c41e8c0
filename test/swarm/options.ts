import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import type { SeedTask } from './seed-pool.ts';
import type { SimulatedSystem } from './system.ts';
import { guardNames, makeSystems } from './systems.ts';

export const DEFAULT_SEEDS = 20;
const DEFAULT_SEEDS_OF_GUARDS = 2000;
const DEFAULT_STEPS = 10_000;

const names = makeSystems().map(({ name }) => name);
export const usage = `usage: npm run sim -- [--system ${[...new Set(names.map((name) => name.split('-')[0]))].join('|')}|servers|all] [--seed N] [--seeds K] [--steps M]
                      [--without GUARD]... [--guards] [--calls N,...] [--bail] [--jobs J] [--verbose]
  --system   whose servers are simulated (${names.join(', ')}; a first word takes all that begin with it);
             servers leaves out the systems that check a client library; default all
  --seed     the first seed; alone, the only one
  --seeds    how many seeds, from --seed (or 1) on; default ${DEFAULT_SEEDS}, with --guards ${DEFAULT_SEEDS_OF_GUARDS}
  --steps    events for which load and faults go on, before the faults stop and all has to settle; default ${DEFAULT_STEPS}
             (${makeSystems()
               .flatMap(({ name, steps }) => (steps === undefined ? [] : `${name}: ${steps}`))
               .join(', ')})
  --without  runs servers that lack a rule which keeps data (a name, or several with commas): what is it for?
             ${guardNames.join(', ')}
  --guards   takes out each of these rules in turn, and says which seed finds out
  --calls    runs only these steps of the script of one seed of a clients system
  --bail     stops after the first seed that fails
  --jobs     threads; default one per processor
  --verbose  prints every event of one seed of one system

The same seed and steps give the same run, event by event; the trace's hash says so. A failure prints the broken
rule, the last events and the command that repeats it; the exit code is then 1. The script of the first failed seed
of a clients system is shrunk to the steps that the failure needs.`;

export interface Options {
  readonly chosen: readonly SimulatedSystem[];
  readonly firstSeed: number;
  readonly seeds: number;
  readonly stepsOf: (system: SimulatedSystem) => number;
  readonly without: readonly string[];
  /** The guards that are to be tried one by one. */
  readonly guards: readonly string[] | undefined;
  readonly calls: readonly number[] | undefined;
  readonly bail: boolean;
  readonly verbose: boolean;
  readonly jobs: number;
}

export class UsageError extends Error {}

function integer(name: string, text: string | undefined, fallback: number, least: number): number {
  if (text === undefined) return fallback;
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < least) {
    throw new UsageError(`--${name} ${text}: give an integer from ${least} on`);
  }
  return value;
}

/** Systems that check a client library. `--system servers` selects all others. */
const CLIENT_SYSTEM = /^(?:clients|recipes|kafka-handlers|kafka-transforms)/;

/** The systems that `--system` selects. */
export function choose(system: string, without: readonly string[]): readonly SimulatedSystem[] {
  const all = makeSystems(without);
  if (system === 'servers') return all.filter(({ name }) => !CLIENT_SYSTEM.test(name));
  return all.filter(({ name }) => system === 'all' || name === system || name.startsWith(`${system}-`));
}

function readGuards(given: readonly string[]): string[] {
  const without = given.flatMap((text) => text.split(',')).filter((name) => name !== '');
  for (const name of without) {
    if (!guardNames.includes(name)) {
      throw new UsageError(`--without ${name}: there is no such rule, but ${guardNames.join(', ')}`);
    }
  }
  return without;
}

/** What the command line asks for; undefined for `--help`. */
export function readOptions(args: readonly string[]): Options | undefined {
  const { values } = parseArgs({
    args: [...args],
    options: {
      system: { type: 'string', default: 'all' },
      seed: { type: 'string' },
      seeds: { type: 'string' },
      steps: { type: 'string' },
      without: { type: 'string', multiple: true, default: [] },
      guards: { type: 'boolean', default: false },
      calls: { type: 'string' },
      bail: { type: 'boolean', default: false },
      jobs: { type: 'string' },
      verbose: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return undefined;
  const { system, verbose, guards } = values;
  const without = readGuards(values.without);
  if (choose(system, []).length === 0) {
    throw new UsageError(`--system ${system}: there are ${names.join(', ')}, servers and all`);
  }
  const chosen = choose(system, without);
  if (chosen.length === 0) {
    throw new UsageError(`--system ${system} knows nothing of ${without.join(', ')}: leave --system out`);
  }
  if (guards && (verbose || without.length > 0)) {
    throw new UsageError(
      '--guards takes out one rule after the other: neither --without nor --verbose go with it',
    );
  }
  const many = guards ? DEFAULT_SEEDS_OF_GUARDS : DEFAULT_SEEDS;
  const seeds = integer('seeds', values.seeds, values.seed === undefined ? many : 1, 1);
  if (verbose && (seeds > 1 || chosen.length > 1)) {
    throw new UsageError('--verbose is for one seed of one system: add --seed N and --system NAME');
  }
  if (values.calls !== undefined && (seeds > 1 || chosen.length > 1)) {
    throw new UsageError('--calls is for one seed of one system: add --seed N and --system NAME');
  }
  const calls = values.calls?.split(',').flatMap((text) => (text === '' ? [] : integer('calls', text, 0, 0)));
  const steps = values.steps === undefined ? undefined : integer('steps', values.steps, DEFAULT_STEPS, 1);
  return {
    chosen,
    firstSeed: integer('seed', values.seed, 1, 0),
    seeds,
    stepsOf: (each) => steps ?? each.steps ?? DEFAULT_STEPS,
    without,
    guards: guards ? guardNames.filter((name) => choose(system, [name]).length > 0) : undefined,
    jobs: integer('jobs', values.jobs, availableParallelism(), 1),
    calls,
    bail: values.bail,
    verbose,
  };
}

/** The command that repeats a run. */
export function commandFor({ system, seed, steps, without, calls }: SeedTask): string {
  const guards = without.length === 0 ? '' : ` --without ${without.join(',')}`;
  const kept = calls === undefined ? '' : ` --calls=${calls.join(',')}`;
  return `npm run sim -- --system ${system} --seed ${seed} --steps ${steps}${guards}${kept}`;
}
