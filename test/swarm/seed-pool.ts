import { Worker } from 'node:worker_threads';
import type { Build } from './build.ts';
import type { SeedReport } from './run-seed.ts';
import type { SeedTask } from './run-task.ts';

/** Most objects of a run are short-lived, so a large young generation avoids copying them. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 256 };

/**
 * An unhandled error in a simulated program ended the thread instead of the run, as it would have crashed a
 * server.
 */
export class LostError extends Error {
  override name = 'LostError';

  constructor(cause: Error) {
    super(`unhandled error: ${cause.message}`, { cause });
  }
}

/**
 * Runs seeds on a pool of threads. `take` receives each result in order of completion, and returns whether to
 * continue.
 */
export async function runSeeds(
  build: Build,
  tasks: readonly SeedTask[],
  jobs: number,
  take: (task: SeedTask, outcome: SeedReport | LostError) => Promise<boolean>,
): Promise<void> {
  let next = 0;
  const thread = async (): Promise<void> => {
    let worker: Worker | undefined;
    for (let task = tasks[next++]; task !== undefined; task = tasks[next++]) {
      worker ??= new Worker(build.worker, { resourceLimits: RESOURCE_LIMITS });
      const outcome = await runOn(worker, task);
      if (outcome instanceof LostError) worker = undefined;
      if (!(await take(task, outcome))) next = tasks.length;
    }
    await worker?.terminate();
  };
  await Promise.all(Array.from({ length: Math.min(jobs, tasks.length) }, thread));
}

function runOn(worker: Worker, task: SeedTask): Promise<SeedReport | LostError> {
  return new Promise((resolve) => {
    const fail = (error: Error): void => resolve(new LostError(error));
    worker.once('error', fail);
    worker.once('message', (report: SeedReport) => {
      worker.off('error', fail);
      resolve(report);
    });
    worker.postMessage(task);
  });
}
