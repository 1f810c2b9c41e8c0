import { CliError, runCommand } from '../common/failure.ts';

const usage = [
  'USAGE: zookeeper-shell.sh zookeeper_host:port[/path] [-zk-tls-config-file file] [args...]',
  '',
  'Runs one ZooKeeper shell command, or opens the shell. Its help command lists the others.',
  '',
  'Example: zookeeper-shell.sh localhost:2181 ls /brokers/ids',
].join('\n');

/** Kafka's `zookeeper-shell.sh`: the ZooKeeper shell, with the address as the first argument. */
export const finished = runCommand(async () => {
  const [server, ...rest] = process.argv.slice(2);
  if (server === undefined) {
    console.log(usage);
    return 1;
  }
  // This option may also follow the command.
  const at = rest.indexOf('-zk-tls-config-file');
  const tls = at < 0 ? [] : rest.splice(at, 2);
  if (tls.length === 1) throw new CliError('Error: no filename provided with option -zk-tls-config-file');
  process.argv.splice(2, Infinity, '-zookeeper-shell', '-server', server, ...tls, ...rest);
  await (await import('./zk-cli.ts')).finished;
  return Number(process.exitCode ?? 0);
});
