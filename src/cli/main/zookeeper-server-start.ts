import { resolve } from 'node:path';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { CliError, runCommand } from '../common/failure.ts';
import { isOptionalFlag, javaProperties } from '../common/java-flags.ts';
import { loadZooCfg } from '../common/load-zoo-cfg.ts';
import { startDaemon } from '../process/daemon.ts';
import { serveZooKeeper, ZOOKEEPER_EXIT_CODES } from '../process/zookeeper-foreground.ts';

const usage = [
  'USAGE: zookeeper-server-start.sh [-daemon] zookeeper.properties',
  '',
  'Starts a ZooKeeper server. With -daemon, it runs in the background.',
  '',
  'Example: zookeeper-server-start.sh config/zookeeper.properties',
].join('\n');

/**
 * `zookeeper-server-start.sh`: starts a ZooKeeper server from a zookeeper.properties, like Kafka's script.
 */
export const finished = runCommand(async () => {
  const args = process.argv.slice(2);
  const isDaemon = args[0] === '-daemon';
  const [path, ...rest] = isDaemon ? args.slice(1) : args;
  if (path === undefined || path.startsWith('-') || rest.length > 0) throw new CliError(usage);
  const env = createNodeEnv({ logLevel: 'info' });
  // The path may be a pipe, as from the shell's `<(...)`.
  const kind = env.disk.stat(path)?.kind;
  if (kind === undefined || kind === 'directory') {
    throw new CliError(`${path}: no such file: specify a zookeeper.properties`);
  }
  if (isDaemon) return startDaemon(args.slice(1), 'zookeeper.out');
  const flags = javaProperties(env.disk, 'zookeeper-server-start');
  const isOptional = isOptionalFlag(process.env['KAFKA_OPTS'] ?? '');
  return serveZooKeeper(env, loadZooCfg(env.disk, resolve(path), flags, isOptional));
}, ZOOKEEPER_EXIT_CODES);
