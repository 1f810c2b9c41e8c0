import { hex } from '../../../base/hex.ts';
import type { EventBody } from '../../../events/event.ts';

const MAX_PATHS = 10;
const MAX_PATH_LENGTH = 500;

/** Counts all ephemeral nodes, and lists those of the first ten whose paths are not too long. */
export function expiryEvent(
  sessionId: bigint,
  timeoutMs: number,
  paths: ReadonlySet<string>,
  cause: 'timeout' | 'forced' = 'timeout',
): EventBody {
  const first: string[] = [];
  for (const path of paths) if (first.push(path) === MAX_PATHS) break;
  return {
    type: 'session-expired',
    cause,
    sessionId: hex(sessionId),
    timeoutMs,
    ephemeralCount: paths.size,
    ephemerals: first.filter(({ length }) => length <= MAX_PATH_LENGTH),
  };
}
