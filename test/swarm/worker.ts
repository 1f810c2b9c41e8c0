/** Runs the seeds that it is sent, one after the other, for `seed-pool.ts`. */
import { parentPort } from 'node:worker_threads';
import { runTask, type SeedTask } from './run-task.ts';

// Servers create many errors in normal operation. To get a stack trace, repeat the run.
Error.stackTraceLimit = 0;

parentPort?.on('message', (task: SeedTask) => {
  runTask(task).then(
    (report) => parentPort?.postMessage(report),
    (error: unknown) => {
      throw error;
    },
  );
});
