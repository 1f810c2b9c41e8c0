import { type ClientProcess, isClientError } from '../../client-process.ts';
import type { World } from '../../world.ts';

/** Repeats `attempt` until it succeeds, which it has to once the faults have stopped. */
export async function untilSuccess(
  world: World,
  process: ClientProcess,
  what: string,
  attempt: () => Promise<unknown>,
  isExpected = isClientError,
): Promise<void> {
  let problem: string | undefined = 'the first attempt is pending';
  const repeat = async (): Promise<void> => {
    for (let failures = 1; problem !== undefined; failures++) {
      try {
        await attempt();
        problem = undefined;
      } catch (error) {
        if (!isExpected(error)) throw error;
        problem = String(error);
        await process.sleep(Math.min(5000, 100 * failures));
      }
    }
  };
  repeat().catch((error: unknown) => world.fail(error));
  await world.eventually(what, () => problem);
}
