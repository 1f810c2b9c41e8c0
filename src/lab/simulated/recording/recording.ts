import * as v from 'valibot';
import { labCalls } from '../../../console/api/lab.ts';
import { RUN_LIMITS, type RunRefusal } from '../../../console/api/lab-replay.ts';
import { MAX_TABS } from '../../../console/api/lab-terminal.ts';
import { LESSON_IDS } from '../../../console/api/lessons.ts';
import { whole } from '../../../console/api/lists.ts';

const MAX_EPOCH_MS = Date.UTC(2200, 0);

/** On the run's monotonic clock, which a skip does not advance. */
const time = v.pipe(v.number(), v.finite(), v.minValue(0));
const uint32 = whole(0, 2 ** 32 - 1);

const input = v.variant('kind', [
  v.strictObject({
    kind: v.literal('call'),
    path: v.pipe(v.string(), v.regex(/^(?:api|download)\/[\w.-]{1,64}$/)),
    body: v.string(),
  }),
  // The page reads the next chunk of a response, or gives it up. Calls are numbered from 0.
  v.strictObject({ kind: v.picklist(['read', 'abort']), call: uint32 }),
]);

/** Each `checksum` is that of the network's traffic until then. */
export const recordingSchema = v.strictObject({
  start: v.strictObject({
    lesson: v.nullable(v.picklist(LESSON_IDS)),
    seed: uint32,
    epochMs: whole(0, MAX_EPOCH_MS),
  }),
  /** The terminal's tabs at the start, which outlast a reset. */
  tabs: v.pipe(v.array(whole(1, 2 ** 31)), v.minLength(1), v.maxLength(MAX_TABS)),
  actions: v.array(v.strictObject({ atMs: time, checksum: uint32, input })),
  end: v.strictObject({ atMs: time, checksum: v.nullable(uint32) }),
  /** From then on, a replay stores pictures for stepping back. */
  historyFromMs: time,
  showsHeartbeats: v.boolean(),
});

/** Everything that determines a run. */
export type Recording = v.InferOutput<typeof recordingSchema>;
export type Action = Recording['actions'][number];
export type Input = Action['input'];

/** The body of a call to `path`. Undefined for any other input, and for a body that the call refuses. */
export function bodyOf<T>(input: Input, path: string, schema: v.GenericSchema<unknown, T>): T | undefined {
  if (input.kind !== 'call' || input.path !== path) return undefined;
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), schema), input.body);
  return parsed.success ? parsed.output : undefined;
}

export function skippedMsOf(input: Input): number {
  return bodyOf(input, 'api/lab.skip', labCalls['lab.skip'].takes)?.ms ?? 0;
}

export function durationMsOf({ actions, end }: Recording): number {
  return actions.reduce((sum, action) => sum + skippedMsOf(action.input), end.atMs);
}

export function exceededLimit(recording: Recording): RunRefusal | undefined {
  if (recording.actions.length > RUN_LIMITS.actions) return 'tooLarge';
  return durationMsOf(recording) > RUN_LIMITS.minutes * 60_000 ? 'tooLong' : undefined;
}
