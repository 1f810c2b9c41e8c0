import { resolve } from 'node:path';
import type { Env } from '../env/env.ts';
import { MemoryDisk } from '../env/memory/memory-disk.ts';
import { createNodeEnv } from '../env/node/create-node-env.ts';
import { nodeProcessFacts } from '../env/node/node-process-facts.ts';
import { type Broker, startBroker } from '../kafka/server/broker.ts';
import { loadBrokerConfig } from '../kafka/server/config/broker-config.ts';
import { serverConfigOf } from '../zookeeper/server/config-file.ts';
import { type RunningZooKeeperServer, startZooKeeperServer } from '../zookeeper/server/start.ts';

export interface StartOptions {
  /**
   * Our own server on a port (0: any free one; default 2181) with further keys of zoo.cfg, or the connect string of one that
   * runs elsewhere.
   */
  zookeeper?: { port?: number; config?: Readonly<Record<string, string>> } | { connect: string };
  /** The broker's port (0: any free one; default 9092) and further keys of server.properties. */
  kafka?: { port?: number; config?: Readonly<Record<string, string>> };
  /** `memory` keeps nothing; otherwise the data directory. Default `./data`. */
  storage?: 'memory' | { directory: string };
  /** Interface to bind and to advertise. Default 127.0.0.1. */
  host?: string;
  /** What is logged to standard error. Default `warn`. */
  logLevel?: 'trace' | 'debug' | 'info' | 'warn' | 'error' | 'silent';
  /** Called when a server has failed and cannot go on. */
  onFatal?: (reason: string) => void;
}

/** ZooKeeper and a broker that serve. */
export interface Servers extends AsyncDisposable {
  /** `host:port`, for Kafka clients. */
  readonly bootstrapServers: string;
  /** `host:port[/chroot]`, for ZooKeeper clients. */
  readonly zookeeperConnect: string;
  /** Absent when everything is in memory. */
  readonly directory: string | undefined;
  /** Stops the broker, then ZooKeeper, cleanly. */
  close(): Promise<void>;
}

/** A start that failed for a reason that the user can mend; the message names the remedy. */
export class StartError extends Error {
  override name = 'StartError';
}

/** What one broker for one machine wants, as in Apache's sample server.properties. */
const singleBroker = {
  'broker.id': '0',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.initial.rebalance.delay.ms': '0',
};

/** Members of the new groups learn of each step at their next heartbeat, which Apache has 5 s apart. */
const singleBrokerGroups = {
  'group.consumer.heartbeat.interval.ms': '200',
  'group.consumer.min.heartbeat.interval.ms': '50',
  'group.consumer.min.session.timeout.ms': '1000',
  'group.share.heartbeat.interval.ms': '200',
  'group.share.min.heartbeat.interval.ms': '50',
  'group.share.min.session.timeout.ms': '1000',
  'group.share.min.record.lock.duration.ms': '1000',
};

/** The same for ZooKeeper, whose clients all have one address here. */
const singleKeeper = {
  tickTime: '2000',
  maxClientCnxns: '0',
  '4lw.commands.whitelist': 'ruok,srvr,stat,mntr,conf,isro,envi',
  extendedTypesEnabled: 'true',
  'admin.enableServer': 'false',
};

/** Starts both servers; resolves when clients can use them. Rejects with {@link StartError} or a server's own error. */
export async function start(options: StartOptions = {}): Promise<Servers> {
  const inMemory = options.storage === 'memory';
  const directory =
    options.storage === 'memory' ? '/streamkeeper' : resolve(options.storage?.directory ?? 'data');
  const real = createNodeEnv({ logLevel: options.logLevel ?? 'warn' });
  const env: Env = inMemory ? { ...real, disk: new MemoryDisk(real.clock) } : real;
  const host = options.host ?? '127.0.0.1';
  refuseNameless(host, options.kafka);
  makeDirectory(env, directory);
  const outside = options.zookeeper !== undefined && 'connect' in options.zookeeper;
  const zookeeper = outside ? undefined : await startKeeper(env, options, directory, host);
  const zookeeperConnect =
    options.zookeeper !== undefined && 'connect' in options.zookeeper
      ? options.zookeeper.connect
      : (zookeeper?.address ?? '');
  try {
    const broker = await startKafka(env, options, { directory, host, zookeeperConnect });
    return running(broker, zookeeper, { zookeeperConnect, directory: inMemory ? undefined : directory });
  } catch (error) {
    await zookeeper?.close();
    throw error;
  }
}

function running(
  broker: Broker,
  zookeeper: RunningZooKeeperServer | undefined,
  facts: { zookeeperConnect: string; directory: string | undefined },
): Servers {
  let closing: Promise<void> | undefined;
  const closeBoth = async () => {
    try {
      await broker.close();
    } finally {
      await zookeeper?.close();
    }
  };
  const close = () => {
    closing ??= closeBoth();
    return closing;
  };
  return {
    ...facts,
    bootstrapServers: broker.bootstrapServers,
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** Who listens on every interface has to say which name clients are to dial. */
function refuseNameless(host: string, { port = 9092, config = {} }: NonNullable<StartOptions['kafka']> = {}) {
  if (host !== '0.0.0.0' || 'advertised.listeners' in config || 'listeners' in config) return;
  throw new StartError(
    `clients cannot dial ${host}: name this machine for them with --override ` +
      `advertised.listeners=PLAINTEXT://NAME:${port} (in a program: kafka.config)`,
  );
}

function makeDirectory(env: Env, directory: string): void {
  try {
    env.disk.makeDirectory(directory);
  } catch (error) {
    throw new StartError(
      `${directory} cannot be written (${codeOf(error)}): choose another with --data, or change its rights`,
    );
  }
}

async function startKeeper(
  env: Env,
  options: StartOptions,
  directory: string,
  host: string,
): Promise<RunningZooKeeperServer> {
  const given = options.zookeeper;
  const { port = 2181, config = {} } = given === undefined || 'connect' in given ? {} : given;
  const { options: settings, warnings } = serverConfigOf(env.disk, 'the options of ZooKeeper', {
    ...singleKeeper,
    dataDir: `${directory}/zookeeper`,
    clientPort: String(port),
    clientPortAddress: host,
    ...texts(config),
  });
  for (const warning of warnings) env.log.warn(warning);
  const server = await startZooKeeperServer(env, settings, { process: nodeProcessFacts }).catch(
    (error: unknown) => {
      throw portTaken(error, port, host, '--zookeeper-port');
    },
  );
  void server.failure.then((reason) => options.onFatal?.(`ZooKeeper: ${String(reason)}`));
  return server;
}

/** Values as a file would have them: in JavaScript numbers are given as numbers. */
function texts(config: Readonly<Record<string, unknown>> = {}): Record<string, string> {
  const given = Object.entries(config).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([key, value]) => [key, String(value)]));
}

async function startKafka(
  env: Env,
  options: StartOptions,
  place: { directory: string; host: string; zookeeperConnect: string },
): Promise<Broker> {
  const port = options.kafka?.port ?? 9092;
  const config = texts(options.kafka?.config);
  const properties = {
    ...singleBroker,
    ...quickGroupsBeside(config),
    listeners: `PLAINTEXT://${place.host}:${port}`,
    'log.dirs': `${place.directory}/kafka`,
    'zookeeper.connect': place.zookeeperConnect,
    ...config,
  };
  const given = Object.entries(properties).map(([key, value]) => ({ key, value, where: 'the options' }));
  const loaded = loadBrokerConfig(given);
  for (const warning of loaded.warnings) env.log.warn(warning);
  const fatal = options.onFatal;
  return startBroker(env, loaded.config, fatal === undefined ? {} : { onFatal: fatal }).catch(
    (error: unknown) => {
      throw portTaken(error, port, place.host, '--kafka-port');
    },
  );
}

/** Who sets a minimum has Apache's default for what it bounds, which ours may be below. */
function quickGroupsBeside(config: Readonly<Record<string, string>>): Record<string, string> {
  const minimumOf = (key: string) => key.replace('.heartbeat.', '.min.heartbeat.');
  return Object.fromEntries(
    Object.entries(singleBrokerGroups).filter(([key]) => !(minimumOf(key) in config)),
  );
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : String(error);
}

/** The network's error about a port as one that names the remedy; any other as it is. */
function portTaken(error: unknown, port: number, host: string, option: string): unknown {
  if (codeOf(error) !== 'EADDRINUSE') return error;
  return new StartError(
    `port ${port} on ${host} is taken: stop the program there, or choose another with ${option}`,
  );
}
