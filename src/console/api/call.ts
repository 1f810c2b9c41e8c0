import type { GenericSchema, InferInput, InferOutput } from 'valibot';

/**
 * - `read`: one answer
 * - `change`: one answer; refused by a console that is read-only
 * - `stream`: answers as they come, one line of JSON each
 * - `download`: the address of a file, good for one request
 */
export type CallKind = 'read' | 'change' | 'stream' | 'download';

/** `POST api/NAME` with JSON. */
export interface Call<
  Kind extends CallKind = CallKind,
  Takes extends GenericSchema = GenericSchema,
  Gives = unknown,
> {
  readonly kind: Kind;
  readonly takes: Takes;
  /** Carries the type alone. */
  readonly gives?: Gives;
}

export type Calls = Readonly<Record<string, Call>>;

/** As the page sends it. */
export type Sent<C extends Call> = InferInput<C['takes']>;
/** As it is once checked, with defaults. */
export type Taken<C extends Call> = InferOutput<C['takes']>;
export type Given<C extends Call> = Exclude<C['gives'], undefined>;

/** The body of an answer that is no success, and as `{ error }` the last line of a stream that has failed. */
export interface Failure {
  readonly code: string;
  readonly message: string;
}

function ofKind<Kind extends CallKind>(kind: Kind) {
  return <Takes extends GenericSchema>(takes: Takes) => ({
    gives: <Gives = null>(): Call<Kind, Takes, Gives> => ({ kind, takes }),
  });
}

export const read = ofKind('read');
export const change = ofKind('change');
export const stream = ofKind('stream');

export function download<Takes extends GenericSchema>(takes: Takes) {
  return ofKind('download')(takes).gives<{ readonly url: string }>();
}
