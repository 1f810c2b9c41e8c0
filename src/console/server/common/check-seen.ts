import { STALE } from '../../api/seen.ts';
import { ConsoleError } from './console-error.ts';

/**
 * Rejects a change if the user saw another version than the current one. `read` resolves to that version, and to the
 * difference in words. Kafka, registries and Connect have no conditional writes, so a change just after the read is missed.
 */
export async function checkSeen(
  seen: string | undefined,
  read: () => Promise<readonly [version: string, difference: string]>,
): Promise<void> {
  if (seen === undefined) return;
  const [version, difference] = await read();
  if (version !== seen) throw new ConsoleError(STALE, `nothing was changed, because ${difference}`, 409);
}
