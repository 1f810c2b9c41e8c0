import type { RunningConsole } from '../../console/server/console-server.ts';
import type { UserAccess } from '../../embedded/security/security-types.ts';
import type { Env } from '../../env/env.ts';
import { refuseUnknown, wholeNumber } from '../common/checks.ts';
import { KIT_CLIENT_ID } from '../common/inspector.ts';
import { LOOPBACK } from '../loopback/held-ports.ts';

interface Addresses {
  readonly bootstrapServers: string;
  readonly zookeeperConnect: string;
  readonly schemaRegistryUrl: string;
}

/** The web console of a test cluster. A reset restarts it at the same URL, because it caches schemas by id. */
export class ClusterConsole {
  url: string | undefined;
  private readonly env: Env;
  private readonly hasBrokers: boolean;
  private port: number;
  private running: RunningConsole | undefined;

  constructor(env: Env, options: true | { readonly port?: number }, hasBrokers: boolean) {
    const given = options === true ? {} : options;
    refuseUnknown('console', given, ['port']);
    this.env = env;
    this.hasBrokers = hasBrokers;
    this.port = wholeNumber('console.port', given.port ?? 0, 0, 65_535);
  }

  async start(cluster: Addresses, login?: UserAccess['options']): Promise<void> {
    const { startConsole } = await import('../../console/server/console-server.ts');
    this.running = await startConsole(this.env, {
      host: LOOPBACK,
      port: this.port,
      zookeeper: { connectString: cluster.zookeeperConnect },
      ...(this.hasBrokers && {
        // The kit's client id keeps the console's requests out of faults and recorded traffic.
        kafka: { bootstrapServers: cluster.bootstrapServers, clientId: KIT_CLIENT_ID, ...login },
        schemaRegistry: { url: cluster.schemaRegistryUrl },
      }),
    });
    this.url = this.running.url;
    this.port = Number(new URL(this.url).port);
  }

  async stop(): Promise<void> {
    await this.running?.close();
    this.running = undefined;
  }
}
