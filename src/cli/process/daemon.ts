import { join } from 'node:path';
import { startDetached } from '../../env/node/processes.ts';
import { CliError } from '../common/failure.ts';

/**
 * A server that is still running after this time counts as started. It may be waiting for a slow dependency.
 */
const START_LIMIT_MS = 10_000;

/**
 * Reruns this command in the background without `-daemon`, with its output in `LOG_DIR`. Unlike Apache's
 * scripts, it waits for the server and fails if the server cannot start.
 */
export async function startDaemon(args: readonly string[], outputName: string): Promise<number> {
  const output = join(process.env['LOG_DIR'] ?? 'logs', outputName);
  const child = startDetached(process.argv[1] ?? '', args, output);
  if ((await child.settled(START_LIMIT_MS)) !== 'ended') return 0;
  throw new CliError(child.lastLine() ?? `the server exited: see ${output}`);
}
