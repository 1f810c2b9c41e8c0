import type { ClientProcess } from './client-process.ts';

/** One API call of a drawn program, or one action of its environment. */
export interface Call {
  /** Each process issues its calls in order, beside the other processes. Undefined for steps of the environment. */
  readonly process: ClientProcess | undefined;
  /** As it would be written in a program: `consumer.pause([alpha-0])`. */
  readonly text: string;
  /** The script decides whether a returned promise is awaited. A string result is shown in the report. */
  run(): unknown;
}
