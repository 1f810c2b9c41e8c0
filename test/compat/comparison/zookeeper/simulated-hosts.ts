import { errorMessage } from '../../../../src/base/error-message.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import type * as ConfigFile from '../../../../src/zookeeper/server/config/config-file.ts';
import type * as Start from '../../../../src/zookeeper/server/start.ts';
import { ignoreKilledProcesses } from '../../../swarm/run-seed.ts';
import { importFrom, type Side } from '../table.ts';
import { FAILED_SHUTDOWN, type Hosts, settingsOf } from './hosts.ts';

const DATA_DIR = '/data';
const PORT = 2181;

/** Runs a build's servers in the working tree's simulation. */
export async function withSimulatedHosts<T>(
  side: Side,
  seed: number,
  use: (hosts: Hosts) => Promise<T>,
): Promise<T> {
  const { startZooKeeperServer } = await importFrom<typeof Start>(side, 'src/zookeeper/server/start.js');
  const { serverConfigOf } = await importFrom<typeof ConfigFile>(
    side,
    'src/zookeeper/server/config/config-file.js',
  );
  const sim = new Simulation({ seed });
  const servers = new Map<number, Start.RunningZooKeeperServer>();
  const hostOf = (id: number) => sim.host(`zk${id}`);
  const exit = (id: number): void => {
    servers.delete(id);
    hostOf(id).kill();
    hostOf(id).restart();
  };
  const hosts: Hosts = {
    client: sim.host('client').env,
    noticeMs: 15_000,
    address: (id) => ({ host: hostOf(id).name, port: PORT }),
    files: (id) => ({ disk: hostOf(id).env.disk, dataDir: DATA_DIR }),
    async start(id, isMember) {
      const { env } = hostOf(id);
      const { options } = serverConfigOf(env.disk, 'zoo.cfg', {
        ...settingsOf(isMember, (peer) => `${hostOf(peer).name}:2888:3888`),
        dataDir: DATA_DIR,
        clientPort: String(PORT),
      });
      const fail = (error: unknown): void => {
        env.log.error(errorMessage(error));
        exit(id);
      };
      await startZooKeeperServer(env, options).then((server) => {
        servers.set(id, server);
        void server.failure.then((error) =>
          sim.schedule(100, 'a server exits', () => {
            if (servers.get(id) === server) fail(error);
          }),
        );
      }, fail);
    },
    async stop(id) {
      const server = servers.get(id);
      servers.delete(id);
      const { log } = hostOf(id).env;
      const report = (error: unknown): void => log.error(FAILED_SHUTDOWN, { error });
      void server?.failure.then(report);
      await server?.close().catch(report);
      exit(id);
    },
    isRunning: (id) => servers.has(id),
    takeWarnings: () =>
      sim.logLines
        .splice(0)
        .flatMap(({ level, text }) => (level === 'warn' || level === 'error' ? text : [])),
  };
  const restore = ignoreKilledProcesses();
  return sim.run(() => use(hosts)).finally(restore);
}
