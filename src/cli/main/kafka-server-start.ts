import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { CliError, runCommand } from '../common/failure.ts';
import { KAFKA_VERSION } from '../common/kafka-version.ts';
import { collectOverride } from '../common/overrides.ts';
import { explainSkippedFormat } from '../image/skipped-format.ts';
import { startDaemon } from '../process/daemon.ts';

const usage = [
  'USAGE: kafka-server-start.sh [-daemon] server.properties [--override property=value]*',
  '',
  'Starts a broker. With -daemon, it runs in the background.',
  '',
  'Example: kafka-server-start.sh config/server.properties --override num.partitions=3',
].join('\n');

function parse(args: readonly string[]): {
  daemon: boolean;
  path: string;
  overrides: Record<string, string>;
} {
  const rest = [...args];
  const daemon = rest[0] === '-daemon';
  if (daemon) rest.shift();
  const path = rest.shift();
  if (path === undefined || path.startsWith('-')) throw new CliError(usage);
  let overrides: Record<string, string> = {};
  for (let option = rest.shift(); option !== undefined; option = rest.shift()) {
    const inline = option.match(/^--override=(.*)$/)?.[1];
    const value = inline ?? (option === '--override' ? rest.shift() : undefined);
    if (value === undefined) throw new CliError(usage);
    overrides = collectOverride(value, overrides);
  }
  return { daemon, path, overrides };
}

/** `kafka-server-start.sh`: starts a broker from a server.properties, with the flags of Apache's script. */
export const finished = runCommand(async () => {
  const args = process.argv.slice(2);
  if (args.includes('--version')) {
    console.log(`Streamkeeper, compatible with Apache Kafka, version ${KAFKA_VERSION}`);
    return 0;
  }
  const { daemon, path, overrides } = parse(args);
  const env = createNodeEnv({ logLevel: 'info' });
  // The path may be a pipe, as from the shell's `<(...)`.
  const kind = env.disk.stat(path)?.kind;
  if (kind === undefined || kind === 'directory')
    throw new CliError(`${path}: no such file: specify a server.properties`);
  if (daemon) return startDaemon(args.slice(1), 'kafkaServer.out', 'server.log');
  // Imported late, so that usage errors are reported without loading the broker.
  const { serveBroker } = await import('../process/broker-foreground.ts');
  await serveBroker(env, path, overrides).catch((error: unknown) => {
    throw explainSkippedFormat(env.disk, path, error);
  });
  return 0;
});
