import type { AllCalls } from '../../../console/api/all-calls.ts';
import type { labCalls } from '../../../console/api/lab.ts';

type Path = `api/${keyof (AllCalls & typeof labCalls) | 'lab.picture' | 'lab.terminal'}`;

export const RESTART_PATHS: ReadonlySet<string> = new Set<Path>(['api/lab.reset', 'api/lab.startLesson']);

/** These calls need no cluster, and are no part of a run. */
export const OUTSIDE_RUN_PATHS: ReadonlySet<string> = new Set(['api/about', ...RESTART_PATHS]);

/** These calls only read memory. Any other may send requests, which change the run, and is therefore recorded. */
export const UNRECORDED_PATHS: ReadonlySet<string> = new Set<Path>([
  'api/lab.state',
  'api/lab.picture',
  'api/lab.terminal',
  'api/timeline',
  'api/timeline.burst',
  'api/timeline.step',
]);

/** The reader waits for these calls, and does not watch them. */
export const FULL_SPEED_PATHS: ReadonlySet<string> = new Set<Path>(['api/lab.skip', 'api/lab.checkLesson']);
