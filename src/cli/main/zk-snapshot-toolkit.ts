import { resolve } from 'node:path';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import {
  loadSnapshot,
  snapshotJson,
  snapshotLines,
} from '../../zookeeper/server/toolkit/snapshot-toolkit.ts';
import { runCommand } from '../common/failure.ts';

const USAGE = [
  'USAGE: SnapshotFormatter [-d|-json] snapshot_file',
  '',
  'Prints the znodes and sessions in a snapshot.',
  '  -d     Include znode data, as base64.',
  '  -json  Print the tree with its sizes, for the disk usage viewer ncdu.',
  '',
  'Example: zkSnapShotToolkit.sh -d /var/lib/zookeeper/version-2/snapshot.1a',
].join('\n');
/** ExitCode.INVALID_INVOCATION */
const INVALID_INVOCATION = 2;

function refuse(text: string): number {
  console.error(text);
  return INVALID_INVOCATION;
}

/** `zkSnapShotToolkit.sh`: prints the contents of a snapshot. */
export const finished = runCommand(async () => {
  const args = process.argv.slice(2);
  const { disk, clock } = createNodeEnv({ logLevel: 'error' });
  const flags = args.filter((arg) => ['-d', '-json', '--json'].includes(arg));
  const [path, ...more] = args.slice(flags.length);
  if (path === undefined || more.length > 0 || path.startsWith('-')) return refuse(USAGE);
  const kind = disk.stat(path)?.kind;
  if (kind === undefined) return refuse(`File '${resolve(path)}' does not exist.`);
  if (kind !== 'file') return refuse(`'${resolve(path)}' is a directory. Specify a snapshot file.`);
  const withData = flags.includes('-d');
  const asJson = flags.some((flag) => flag.endsWith('json'));
  if (withData && asJson) {
    return refuse('The JSON output has no znode data. Use either -d or -json.');
  }
  const snapshot = await loadSnapshot(disk, path);
  if (asJson) process.stdout.write(snapshotJson(snapshot, clock.nowMs()));
  else for (const line of snapshotLines(snapshot, withData)) console.log(line);
  return 0;
});
