import { addressOf } from '../../base/address.ts';
import { getOrPut } from '../../base/get-or-put.ts';
import { localBroker, localKeeper, quickGroupsBeside } from '../../embedded/settings.ts';
import type { Env } from '../../env/env.ts';
import { nodeConfigSources } from '../../env/node/node-config-sources.ts';
import { syncDirectoryAsync } from '../../env/off-thread.ts';
import { type BrokerConfig, loadBrokerConfig } from '../../kafka/config/broker-config.ts';
import { type Broker, type BrokerOptions, startBroker } from '../../kafka/server/broker.ts';
import type { ZooKeeperServerOptions } from '../../zookeeper/server/config/config.ts';
import { serverConfigOf } from '../../zookeeper/server/config/config-file.ts';
import {
  compactZooKeeperData,
  type RunningZooKeeperServer,
  startZooKeeperServer,
} from '../../zookeeper/server/start.ts';
import type { Layout } from './layout.ts';
import type { MachineName, Machines } from './machines.ts';

export const LOG_DIRECTORY = '/kafka';
const DATA_DIRECTORY = '/zookeeper';
const MAX_REPLICAS = 3;

/** Tests log nothing but errors, and one whose setting has no effect would pass for the wrong reason. */
function logWarnings(log: Env['log'], warnings: readonly string[], given: Layout['config']): void {
  for (const warning of warnings)
    log[Object.keys(given).some((key) => warning.includes(key)) ? 'error' : 'warn'](warning);
}

/** How each server of a cluster is set up, and its start on a machine. */
export class Blueprint {
  readonly layout: Layout;
  readonly bootstrapServers: string;
  readonly zookeeperConnect: string;
  private readonly places: Pick<Machines, 'addressOf'>;
  /** Read once, so that a warning is given once and a restart is quick. */
  private readonly brokerConfigs = new Map<number, BrokerConfig>();
  private readonly keeperOptions = new Map<number, ZooKeeperServerOptions>();

  constructor(layout: Layout, places: Pick<Machines, 'addressOf'>) {
    this.layout = layout;
    this.places = places;
    this.bootstrapServers = layout.brokerIds.map((id) => this.addressOf({ role: 'broker', id })).join();
    this.zookeeperConnect = layout.zookeeperIds.map((id) => this.addressOf({ role: 'zookeeper', id })).join();
  }

  addressOf(machine: MachineName): string {
    return addressOf(this.places.addressOf(machine, 'client'));
  }

  /** Resolves when it listens; a member of an ensemble serves later, when there is a leader. */
  async runZooKeeper(id: number, env: Env): Promise<RunningZooKeeperServer> {
    if (env.disk.stat(`${DATA_DIRECTORY}/myid`) === undefined) {
      env.disk.makeDirectory(DATA_DIRECTORY);
      const file = env.disk.open(`${DATA_DIRECTORY}/myid`, 'create');
      file.write([Buffer.from(`${id}\n`)], 0);
      await file.sync();
      file.close();
      for (const directory of [DATA_DIRECTORY, '/']) await syncDirectoryAsync(env.disk, directory);
    }
    return startZooKeeperServer(env, this.keeperOptionsOf(id, env));
  }

  /** Of a lone server, on a disk on which none runs. */
  compactZooKeeper(id: number, env: Env): Promise<void> {
    return compactZooKeeperData(env, this.keeperOptionsOf(id, env));
  }

  /** Resolves when it serves. */
  async runBroker(id: number, env: Env, options: BrokerOptions = {}): Promise<Broker> {
    return startBroker(env, this.brokerConfig(id, env), options);
  }

  brokerConfig(id: number, { log }: Pick<Env, 'log'>): BrokerConfig {
    return getOrPut(this.brokerConfigs, id, () => {
      const given = Object.entries(this.brokerSettings(id));
      const { config, warnings } = loadBrokerConfig(
        given.map(([key, value]) => ({ key, value, where: 'config' })),
        nodeConfigSources,
      );
      logWarnings(log, warnings, this.layout.config);
      return config;
    });
  }

  private keeperOptionsOf(id: number, env: Env): ZooKeeperServerOptions {
    return getOrPut(this.keeperOptions, id, () => {
      const { options, warnings } = serverConfigOf(env.disk, 'zookeeperConfig', this.keeperSettings(id));
      logWarnings(env.log, warnings, this.layout.zookeeperConfig);
      return options;
    });
  }

  private brokerSettings(id: number): Record<string, string> {
    const { brokerIds, config } = this.layout;
    const replicas = Math.min(brokerIds.length, MAX_REPLICAS);
    return {
      ...localBroker(replicas),
      ...quickGroupsBeside(config),
      'default.replication.factor': String(replicas),
      // A follower that hears of a new partition before its leader does would hold the first record up for a second.
      'replica.fetch.backoff.ms': '20',
      // After a leap of the clock, connections of clients in real time would look idle, and every fetch slow.
      'connections.max.idle.ms': '-1',
      'streamkeeper.slow.request.ms': '-1',
      'offsets.topic.num.partitions': '1',
      'transaction.state.log.num.partitions': '1',
      ...config,
      'broker.id': String(id),
      listeners: `PLAINTEXT://${this.addressOf({ role: 'broker', id })}`,
      'log.dirs': LOG_DIRECTORY,
      'zookeeper.connect': this.zookeeperConnect,
    };
  }

  private keeperSettings(id: number): Record<string, string> {
    const { layout, places } = this;
    const members = layout.zookeeperIds.map((each) => {
      const machine = { role: 'zookeeper', id: each } as const;
      const { port } = places.addressOf(machine, 'election');
      return [`server.${each}`, `${addressOf(places.addressOf(machine, 'quorum'))}:${port}`];
    });
    const { host, port } = places.addressOf({ role: 'zookeeper', id }, 'client');
    return {
      ...localKeeper,
      // Each start begins a log, and fills up to a megabyte of this with zeros.
      preAllocSize: '16',
      ...(members.length > 1 && { initLimit: '10', syncLimit: '5', ...Object.fromEntries(members) }),
      ...layout.zookeeperConfig,
      dataDir: DATA_DIRECTORY,
      clientPort: String(port),
      clientPortAddress: host,
    };
  }
}
