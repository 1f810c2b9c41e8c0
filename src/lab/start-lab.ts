import { type RunningConsole, startConsole } from '../console/server/console-server.ts';
import type { Env } from '../env/env.ts';
import { Lab } from './cluster/lab.ts';
import { withOwnPortsOnly } from './cluster/own-ports.ts';
import { labConsoleOptions, labHandlers } from './lab-console.ts';

/** 0 picks free ports. */
export interface LabOptions {
  readonly port: number;
  readonly kafkaPort: number;
  readonly zookeeperPort: number;
}

export interface RunningLab {
  readonly url: string;
  readonly bootstrapServers: string;
  readonly zookeeperConnect: string;
  close(): Promise<void>;
}

/** Starts a disposable cluster, and a console with the calls that control it. Both listen only on loopback. */
export async function startLab(real: Env, options: LabOptions): Promise<RunningLab> {
  const env = { ...real, net: withOwnPortsOnly(real.net) };
  const lab = await Lab.open(env, { broker: options.kafkaPort, zookeeper: options.zookeeperPort });
  const { bootstrapServers, zookeeperConnect } = lab.blueprint;
  let served: RunningConsole | undefined;
  const close = async (): Promise<void> => {
    await Promise.all([served?.close(), lab.close()]);
  };
  try {
    await lab.reset();
    served = await startConsole(lab.attachConsole(env), {
      ...labConsoleOptions(
        lab,
        labHandlers(lab, () => served?.forgetClusters()),
      ),
      port: options.port,
    });
  } catch (error) {
    await close();
    throw error;
  }
  return { url: served.url, bootstrapServers, zookeeperConnect, close };
}
