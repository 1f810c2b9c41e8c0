import { join } from 'node:path';
import { Daemon, run } from '../../tools/peers/process.ts';
import type { Bed } from './figures.ts';

/** Runs a Node program that prints its brokers as `streamkeeper start` does, for the time of an action. */
export async function withProgram(
  args: readonly string[],
  directory: string,
  action: (target: Bed['target']) => Promise<void>,
): Promise<void> {
  const daemon = new Daemon(process.execPath, args, { logFile: join(directory, 'output.log') });
  try {
    const [, bootstrap = ''] = await daemon.shows(/^Kafka\s+(\S+)\n/m, 60_000);
    const { stdout } = await run('pgrep', ['-P', `${daemon.pid}`], { mayFail: true });
    const children = stdout.match(/\d+/g)?.map(Number) ?? [];
    await action({ bootstrap, zookeeper: '', pids: [daemon.pid, ...children] });
  } finally {
    await daemon.stop();
  }
}
