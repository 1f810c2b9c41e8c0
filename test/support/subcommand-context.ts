import { Output } from '../../src/cli/subcommands/output.ts';
import type { Env } from '../../src/env/env.ts';

/** The context of a subcommand that runs in the test's process. `stderr` has the text of each write. */
export function subcommandContext<Flags>(
  env: Env,
  flags: Flags,
  args: readonly string[] = [],
  { json = false, isTerminal = false } = {},
) {
  const stdout: string[] = [];
  const stderr: string[] = [];
  const streamTo = (lines: string[]) => ({
    isTerminal,
    write: (text: unknown) => void lines.push(String(text).trimEnd()),
  });
  const output = new Output({ json, out: streamTo(stdout), err: streamTo(stderr), environment: {} });
  const interrupted = new AbortController();
  const interrupt = () => interrupted.abort();
  return { env, output, flags, args, signal: interrupted.signal, interrupt, stdout, stderr };
}
