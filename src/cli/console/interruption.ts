import { streamsOf, type ToolEnv } from '../common/tool-env.ts';

/** The first SIGINT or SIGTERM stops the tool gracefully. For further signals, see `onStopSignal`. */
export interface Interruption {
  readonly signal: AbortSignal;
  /**
   * The JVM's exit code for the received signal, 0 if standard output was closed, or undefined if neither
   * happened.
   */
  readonly exitCode: number | undefined;
}

/** With `needsReader`, the tool also stops when standard output is closed. */
export function interruption({ needsReader = true } = {}, env?: ToolEnv): Interruption {
  const controller = new AbortController();
  const state: { signal: AbortSignal; exitCode: number | undefined } = {
    signal: controller.signal,
    exitCode: undefined,
  };
  const interrupt = (exitCode: number) => {
    state.exitCode ??= exitCode;
    controller.abort();
  };
  const streams = streamsOf(env);
  streams.onStop(() => controller.signal.aborted, interrupt);
  if (needsReader) streams.outputClosed().addEventListener('abort', () => interrupt(0), { once: true });
  return state;
}
