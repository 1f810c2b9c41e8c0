import type { GenericSchema, InferInput, InferOutput } from 'valibot';

/**
 * - `read`: a single response
 * - `change`: a single response; rejected by a read-only console
 * - `stream`: a series of responses, one JSON line each
 * - `download`: a single-use URL of a file
 */
export type CallKind = 'read' | 'change' | 'stream' | 'download';

/** An API call, sent as `POST api/NAME` with a JSON body. */
export interface Call<
  Kind extends CallKind = CallKind,
  Takes extends GenericSchema = GenericSchema,
  Gives = unknown,
> {
  readonly kind: Kind;
  readonly takes: Takes;
  /** Only carries the result type. */
  readonly gives?: Gives;
}

export type Calls = Readonly<Record<string, Call>>;

/** The input as the page sends it. */
export type Sent<C extends Call> = InferInput<C['takes']>;
/** The input after validation, with defaults applied. */
export type Taken<C extends Call> = InferOutput<C['takes']>;
export type Given<C extends Call> = Exclude<C['gives'], undefined>;

/** The body of an error response. A failed stream ends with it as `{ error }`. */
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
