import type { ConfigSources } from '../../env/config-sources.ts';
import { onStopSignal } from '../../env/node/hangup.ts';
import { outputClosed } from '../../env/node/standard-output.ts';
import type { PatternEnv } from '../../env/patterns.ts';

const EXIT_CODES = { SIGINT: 130, SIGTERM: 143 } as const;

/** The standard streams and the stop signals of a command. */
export interface Streams {
  /** Prints a line on standard output. */
  out(line: string): void;
  /** Prints a line, or an unexpected error, on standard error. */
  err(line: unknown): void;
  /** Writes to standard output without adding a line break. */
  write(data: string | Buffer): void;
  /** Yields chunks of standard input until it ends or the signal is aborted. */
  input(signal: AbortSignal): AsyncIterable<Buffer>;
  /** Whether input and output are a terminal. */
  isInteractive(): boolean;
  /** Aborted when the reader closes standard output. */
  outputClosed(): AbortSignal;
  /** A stop signal calls `stop` with the JVM's exit code for it. While `isStopping`, it ends the command at once. */
  onStop(isStopping: () => boolean, stop: (exitCode: number) => void): void;
}

/** The environment of a command. The lab's terminal sets every field. An absent one is that of this process. */
export interface ToolEnv extends PatternEnv {
  readonly streams?: Streams;
  /** The terminal shows its own translated hints, so the command prints none. */
  readonly showsOwnHints?: boolean;
  readonly variables?: Readonly<Record<string, string>>;
  readonly configSources?: ConfigSources;
}

/** Yields chunks of this process's standard input until it ends or the signal is aborted. */
export async function* inputUntil(signal: AbortSignal): AsyncGenerator<Buffer> {
  const end = () => process.stdin.destroy();
  signal.addEventListener('abort', end, { once: true });
  try {
    if (!signal.aborted) for await (const chunk of process.stdin) yield chunk as Buffer;
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    signal.removeEventListener('abort', end);
  }
}

const processStreams: Streams = {
  out: (line) => console.log(line),
  err: (line) => console.error(line),
  write: (data) => void process.stdout.write(data),
  input: inputUntil,
  isInteractive: () => process.stdin.isTTY === true && process.stdout.isTTY === true,
  outputClosed,
  onStop: (isStopping, stop) =>
    onStopSignal(
      isStopping,
      (signal) => stop(EXIT_CODES[signal]),
      (signal) => process.exit(EXIT_CODES[signal]),
    ),
};

export function streamsOf(env: ToolEnv | undefined): Streams {
  return env?.streams ?? processStreams;
}
