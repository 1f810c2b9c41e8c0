import { gunzipSync, gzipSync } from 'node:zlib';
import * as v from 'valibot';
import { RUN_LIMITS, type RunLink, type RunRefusal } from '../../../console/api/lab-replay.ts';
import { topicCalls } from '../../../console/api/topics.ts';
import { OUTSIDE_RUN_PATHS } from './call-paths.ts';
import { bodyOf, exceededLimit, type Recording, recordingSchema } from './recording.ts';

/** `run` is the build, a dot, and the recording as JSON, in gzip and Base64. */
export function encodeLink(recording: Recording, build: string): RunLink | RunRefusal {
  const run = `${build}.${gzipSync(Buffer.from(JSON.stringify(recording))).toString('base64url')}`;
  // The sender, rather than the recipient, should learn that a link is refused.
  const decoded = decodeRun(run, build);
  return typeof decoded === 'string' ? decoded : { lesson: recording.start.lesson ?? undefined, run };
}

/** `run` is untrusted. The console validates the body of each call when it is replayed. */
export function decodeRun(run: string, build: string): Recording | RunRefusal {
  if (run.length > RUN_LIMITS.linkCharacters) return 'tooLarge';
  const [, linkBuild, data] = /^(\w+)\.(.+)$/.exec(run) ?? [];
  if (data === undefined) return 'damaged';
  if (linkBuild !== build) return 'otherBuild';
  let recording: Recording;
  try {
    const json = gunzipSync(Buffer.from(data, 'base64url'), { maxOutputLength: RUN_LIMITS.inputBytes });
    recording = v.parse(recordingSchema, JSON.parse(json.toString()), { abortEarly: true });
  } catch (error) {
    return (error as { code?: unknown }).code === 'ERR_BUFFER_TOO_LARGE' ? 'tooLarge' : 'damaged';
  }
  if (!isWellFormed(recording)) return 'damaged';
  if (requestedPartitions(recording) > RUN_LIMITS.partitions) return 'tooManyPartitions';
  return exceededLimit(recording) ?? recording;
}

function isWellFormed({ actions, end }: Recording): boolean {
  return (
    end.checksum !== null &&
    actions.every(({ atMs }, index) => atMs <= (actions[index + 1] ?? end).atMs) &&
    !actions.some(({ input }) => input.kind === 'call' && OUTSIDE_RUN_PATHS.has(input.path))
  );
}

/** What the console's forms ask for. A broker would assign a whole request before `PartitionBudget` can count it. */
function requestedPartitions({ actions }: Recording): number {
  const byTopic = new Map<string, number>();
  for (const { input } of actions) {
    const created = bodyOf(input, 'api/createTopic', topicCalls.createTopic.takes);
    const grown = bodyOf(input, 'api/addPartitions', topicCalls.addPartitions.takes);
    const name = created?.name ?? grown?.name;
    const count = created?.partitions ?? grown?.total ?? 1;
    if (name !== undefined) byTopic.set(name, Math.max(count, byTopic.get(name) ?? 0));
  }
  return [...byTopic.values()].reduce((sum, count) => sum + count, 0);
}
