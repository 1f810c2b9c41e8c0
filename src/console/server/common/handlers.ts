import type { Env } from '../../../env/env.ts';
import type { Call, Calls, Given, Taken } from '../../api/call.ts';
import type { Clusters } from './clusters.ts';
import type { ConsoleOptions } from './console-options.ts';

/** What an area of the console is made with. */
export interface AreaDependencies {
  readonly env: Env;
  readonly options: ConsoleOptions;
  readonly clusters: Clusters;
  /** Aborted when the console closes: for what an area keeps between calls. */
  readonly closing: AbortSignal;
}

/** A file for the browser to save. Its chunks are asked for when it is fetched, no faster than it is written. */
export interface Download {
  readonly fileName: string;
  readonly contentType: string;
  chunks(signal: AbortSignal): AsyncIterable<Buffer>;
}

/** `signal` is aborted when the page has gone. */
export type Handler<C extends Call> = (
  input: Taken<C>,
  signal: AbortSignal,
) => C['kind'] extends 'stream'
  ? AsyncIterable<Given<C>>
  : Promise<C['kind'] extends 'download' ? Download : Given<C>>;

export type Handlers<Of extends Calls> = { readonly [Name in keyof Of]: Handler<Of[Name]> };
