import { join } from 'node:path';
import { errorMessage } from '../../../../src/base/error-message.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import type { Daemon } from '../../../../tools/peers/process.ts';
import { freePorts, startApacheZooKeeper } from '../../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { type Hosts, IDS, settingsOf } from './hosts.ts';

const HOST = '127.0.0.1';

/** Runs Apache's servers as real processes. */
export async function withApacheHosts<T>(toolbox: Toolbox, use: (hosts: Hosts) => Promise<T>): Promise<T> {
  const env = createNodeEnv({ logLevel: 'silent' });
  const ports = await freePorts(3 * IDS.length);
  const portsOf = (id: number): number[] => ports.slice(3 * (id - 1), 3 * id);
  const workspace = new Workspace('zookeeper-table');
  const daemons = new Map<number, Daemon>();
  const readBytes = new Map<string, number>();
  const newWarningsIn = (name: string): string[] => {
    const bytes = env.disk.readFile(join(workspace.path, name));
    const text = bytes.toString('utf8', readBytes.get(name));
    readBytes.set(name, bytes.length);
    // Cut at the first number, so that retries and addresses do not make distinct warnings.
    return text.match(/(?<= (?:WARN|ERROR) \S+: )[^\d\n]*/g) ?? [];
  };
  const hosts: Hosts = {
    client: env,
    // Apache's server does not check its files.
    noticeMs: 0,
    address: (id) => ({ host: HOST, port: Number(portsOf(id)[0]) }),
    files: (id) => ({ disk: env.disk, dataDir: join(workspace.path, `data-${id}`) }),
    async start(id, isMember) {
      const config = settingsOf(isMember, (peer) => [HOST, ...portsOf(peer).slice(1)].join(':'));
      const { dataDir } = hosts.files(id);
      const { port } = hosts.address(id);
      const flags = ['-Dzookeeper.jmx.log4j.disable=true'];
      try {
        daemons.set(
          id,
          await startApacheZooKeeper(toolbox, { dataDir, port, config, workspace, isMember, flags }),
        );
      } catch (error) {
        if (!errorMessage(error).startsWith('process ended')) throw error;
      }
    },
    stop: async (id) => daemons.get(id)?.stop(),
    isRunning(id) {
      const child = daemons.get(id)?.child;
      return child?.exitCode === null && child.signalCode === null;
    },
    takeWarnings: () =>
      env.disk
        .list(workspace.path)
        .filter((name) => name.endsWith('.log'))
        .flatMap(newWarningsIn),
  };
  try {
    return await use(hosts);
  } finally {
    await Promise.all(IDS.map(hosts.stop));
    workspace.remove();
  }
}
