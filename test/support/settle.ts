/** Resolves when the promises and callbacks of this turn have run. */
export function settle(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const MAX_TURNS = 100_000;

/** Repeats `turn` until `isDone`. Fails instead of hanging the test. To wait for real I/O, each turn must take real time. */
export async function turnsUntil(
  what: string,
  isDone: () => boolean,
  turn: () => Promise<void>,
  maxTurns = MAX_TURNS,
): Promise<void> {
  for (let turns = 0; !isDone(); turns++) {
    if (turns === maxTurns) throw new Error(`not within ${maxTurns} turns: ${what}`);
    await turn();
  }
}
