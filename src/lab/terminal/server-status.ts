/** `zkServer.sh status` and `jps`. The lab's servers have no config files or processes, so both list all servers. */
import { CliError } from '../../cli/common/failure.ts';
import { streamsOf, type ToolEnv } from '../../cli/common/tool-env.ts';
import { localStatus } from '../../cli/common/zookeeper-status.ts';
import { type Addresses, usualPortOf } from './addresses.ts';

const MAIN_CLASSES = {
  zookeeper: ['org.apache.zookeeper.server.quorum.', 'QuorumPeerMain'],
  broker: ['kafka.', 'Kafka'],
} as const;

export async function printZooKeeperStatus(env: ToolEnv, { servers }: Addresses): Promise<void> {
  const { out } = streamsOf(env);
  const ports = servers.filter(({ role }) => role === 'zookeeper').map(usualPortOf);
  for (const status of ports.map((port) => localStatus(env, port))) out(await status);
}

export function printProcesses(args: readonly string[], env: ToolEnv, { servers }: Addresses): void {
  const unknown = args.find((arg) => !/^-[lmq]+$/.test(arg));
  if (unknown !== undefined) throw new CliError(`jps has no ${unknown} in the lab: use -l, -m or -q`);
  const flags = args.join('');
  for (const server of servers.filter(({ state }) => state !== 'down')) {
    const [javaPackage, name] = MAIN_CLASSES[server.role];
    const words = [flags.includes('l') ? javaPackage + name : name];
    if (flags.includes('m')) words.push(`${server.role}-${server.id}`);
    streamsOf(env).out([usualPortOf(server), ...(flags.includes('q') ? [] : words)].join(' '));
  }
}
