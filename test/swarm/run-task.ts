import { runSeed, type SeedReport } from './run-seed.ts';
import { systems } from './systems.ts';

export interface SeedTask {
  readonly system: string;
  readonly seed: number;
  readonly steps: number;
  /** The steps of the script that are kept; default: all. */
  readonly calls?: readonly number[] | undefined;
  readonly keepTrace?: boolean;
}

export function runTask(task: SeedTask): Promise<SeedReport> {
  const system = systems.find(({ name }) => name === task.system);
  if (system === undefined) throw new Error(`no system is named ${task.system}`);
  return runSeed(system, task);
}
