import { pause } from '../../base/pause.ts';
import type { Env } from '../../env/env.ts';
import { INITIAL_CALLS, INITIAL_RESULTS_ID } from '../api/initial-results.ts';

/** About as long as a browser takes to load the script. An unreachable broker delays the page no further. */
const TIMEOUT_MS = 200;

/**
 * Yields the HTML with the results of the initial calls at the end of its body. The rest is sent first, so the
 * browser loads the script while the calls run. A call that fails or is late is omitted: the page then makes it,
 * and shows any error.
 */
export async function* withInitialResults(
  { timers }: Pick<Env, 'timers'>,
  html: Buffer,
  call: (name: string) => Promise<unknown>,
): AsyncIterable<Buffer> {
  const end = html.lastIndexOf('</body>');
  yield html.subarray(0, end);
  const results: Record<string, unknown> = {};
  const calls = INITIAL_CALLS.map(async (name) => {
    results[name] = await call(name);
  });
  const done = new AbortController();
  await Promise.race([Promise.allSettled(calls), pause(timers, TIMEOUT_MS, done.signal)]);
  done.abort();
  // Without `<`, no text from the cluster can end the element.
  const json = JSON.stringify(results).replaceAll('<', '\\u003c');
  yield Buffer.from(
    `<script type="application/json" id="${INITIAL_RESULTS_ID}">${json}</script>${html.subarray(end)}`,
  );
}
