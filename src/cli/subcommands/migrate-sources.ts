/** Turns the flags of `migrate to-kraft` and `from-kraft` into the nodes and the ZooKeeper to convert. */

import { join, resolve } from 'node:path';
import { addressOf } from '../../base/address.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { ConnectStringError, parseConnectString } from '../../clients/zookeeper/core/connect-string.ts';
import { KAFKA_TLS_KEYS, loadZooKeeperSecurity } from '../../clients/zookeeper/security-properties.ts';
import { markPath } from '../../embedded/common/secured-mark.ts';
import { findInnerZooKeeper } from '../../embedded/kraft/directories.ts';
import { additionalLogDirs, logDirsInData } from '../../embedded/log-directories.ts';
import { serverIdentity } from '../../embedded/security/secrets.ts';
import { readSecrets } from '../../embedded/security/security-files.ts';
import { brokerSettings, hostsIn } from '../../embedded/security/server-settings.ts';
import { localBroker, quickGroupsBeside } from '../../embedded/settings.ts';
import type { Env } from '../../env/env.ts';
import { nodeConfigSources } from '../../env/node/node-config-sources.ts';
import { isKraftConfig, KRAFT_DEFAULTS, loadKraftNode } from '../../kafka/config/kraft-config.ts';
import { isLoopbackByDefault, LOOPBACK_LISTENERS } from '../../kafka/config/loopback-default.ts';
import { INNER_ZOOKEEPER } from '../../kafka/log/common/directory-names.ts';
import type { Config } from '../../migration/model/cluster-state.ts';
import type { Direction } from '../../migration/plan/journal.ts';
import { readOwner, readProperties } from '../../migration/plan/node-files.ts';
import type { LocalNode } from '../../migration/plan/request.ts';
import type { EnsembleSource, ZooKeeperSource } from '../../migration/zookeeper/source.ts';
import { expandLogDirs } from '../common/home-paths.ts';
import { providedSettings } from '../common/provided-settings.ts';
import { zooKeeperProperties } from '../common/zookeeper-access.ts';
import { additionalBrokerSettings, multiBrokerSettings } from './broker-settings.ts';
import { UsageError } from './subcommand.ts';

export interface SourceFlags {
  readonly data?: string;
  readonly config?: readonly string[];
  readonly override?: Readonly<Record<string, string>>;
  readonly zookeeper?: string;
  readonly zookeeperConfig?: string;
  readonly zookeeperData?: string;
  readonly zookeeperLogData?: string;
  readonly plan?: string;
  readonly innerZookeeper?: boolean;
  readonly kafkaPort?: number;
  readonly host?: string;
  readonly certificateHost?: readonly string[];
}

/** The settings that the conversion reads itself, and that may refer to config providers. */
const READ_KEYS =
  /^(?:log\.dirs?|metadata\.log\.dir|(?:broker|node)\.id|zookeeper\.connect|password\.encoder\..*)$/;

export function isSecured({ disk }: Env, data: string): boolean {
  return disk.stat(markPath(data)) !== undefined;
}

export function nodesOf(env: Env, direction: Direction, flags: SourceFlags): LocalNode[] {
  const { data, override = {} } = flags;
  const configs =
    data !== undefined && direction === 'to-kraft'
      ? settingsOfStart(env, resolve(data), flags)
      : (data === undefined ? (flags.config ?? []) : filesOfToKraft(env, data)).map((path) => {
          if (env.disk.stat(path)?.kind !== 'file')
            throw new UsageError(`${path}: no such file: check --config`);
          const given = [...readProperties(env.disk, path), ...Object.entries(override)];
          return new Map(given.map(([key, value]) => [key, expandLogDirs(env.disk, key, value)]));
        });
  const inner = innerNodeOf(env, direction, flags, configs);
  if (inner !== undefined) return [inner];
  const nodes = configs.map((config) => nodeOf(env, direction, config)).sort((a, b) => a.id - b.id);
  const twice = nodes.find((node, index) => node.id === nodes[index + 1]?.id);
  if (twice !== undefined)
    throw new UsageError(`two configurations have the id ${twice.id}: specify each node once`);
  return nodes;
}

/** The node, if it runs from a one-node KRaft configuration on Streamkeeper's side of the conversion. */
function innerNodeOf(
  env: Env,
  direction: Direction,
  flags: SourceFlags,
  configs: readonly Config[],
): LocalNode | undefined {
  const [file] = flags.config ?? [];
  const all = configs.map((config) =>
    Array.from(config, ([key, value]) => ({ key, value, where: file ?? '' })),
  );
  const isTo = direction === 'to-kraft';
  // A file of both modes describes a broker with a ZooKeeper server, if the user names one.
  const hasSource =
    flags.zookeeper !== undefined || flags.zookeeperData !== undefined || flags.plan !== undefined;
  if (isTo ? hasSource || !all.some(isKraftConfig) : flags.innerZookeeper !== true) return undefined;
  const [given = [], ...others] = all;
  if (file === undefined || others.length > 0 || !isKraftConfig(given))
    throw new UsageError(
      'a node with an inner ZooKeeper is a cluster of its own: specify one --config, with process.roles',
    );
  const { config, settings, metadataDir, controllerListeners } = loadKraftNode(given, nodeConfigSources);
  const logDirs = config.logDirectories;
  const own = (isTo ? settings : given).map(({ key, value }) => [key, value] as const);
  const properties = new Map([...KRAFT_DEFAULTS, ...own]).set('log.dirs', joinLogDirs(logDirs));
  for (const key of ['log.dir', 'zookeeper.connect']) properties.delete(key);
  const inner = {
    file: resolve(file),
    zookeeperDir: findInnerZooKeeper(env.disk, logDirs) ?? join(logDirs[0] ?? '', INNER_ZOOKEEPER),
    controllerPort: Number(/\d+$/.exec(controllerListeners[0] ?? '')?.[0]) || 9093,
  };
  return { id: config.brokerId, properties, logDirs, metadataDir, inner };
}

function nodeOf({ disk }: Env, direction: Direction, given: Config): LocalNode {
  const properties = new Map([...given, ...providedSettings(given, (key) => READ_KEYS.test(key))]);
  const listed = properties.get('log.dirs') ?? properties.get('log.dir') ?? '/tmp/kafka-logs';
  const logDirs = listed.split(',').flatMap((path) => (path.trim() === '' ? [] : resolve(path.trim())));
  const [first] = logDirs;
  if (first === undefined) throw new UsageError('log.dirs is empty: correct the configuration');
  // An empty setting states no id, although `Number('')` is 0.
  const stated = Number(properties.get('node.id')?.trim() || properties.get('broker.id')?.trim() || -1);
  const id = stated >= 0 ? stated : readOwner(disk, first)?.nodeId;
  if (id === undefined || !Number.isInteger(id))
    throw new UsageError(
      `neither the configuration nor ${first} has a node id: check log.dirs, or set broker.id`,
    );
  properties.set('log.dirs', joinLogDirs(logDirs)).delete('log.dir');
  // Apache Kafka would listen on every interface.
  if (isLoopbackByDefault(properties)) properties.set('listeners', LOOPBACK_LISTENERS);
  // The first log directory is Apache's default, so even a hand-written configuration finds the metadata.
  if (direction === 'to-kraft') return { id, properties, logDirs, metadataDir: first };
  const isBroker = properties.get('process.roles')?.includes('broker') !== false;
  return {
    id,
    properties,
    logDirs: isBroker ? logDirs : [],
    metadataDir: resolve(properties.get('metadata.log.dir') ?? first),
  };
}

function joinLogDirs(logDirs: readonly string[]): string {
  const unusable = logDirs.find((path) => path.includes(','));
  if (unusable === undefined) return logDirs.join(',');
  throw new UsageError(
    `${unusable} has a comma in its path, which log.dirs cannot express: move the data to a path without commas`,
  );
}

/** The settings with which `streamkeeper start` runs each broker of a data directory. */
function settingsOfStart(env: Env, data: string, flags: SourceFlags): Config[] {
  const { disk } = env;
  if (disk.stat(data)?.kind !== 'directory') throw new UsageError(`${data}: no such directory: check --data`);
  const { host = '127.0.0.1', kafkaPort: port = 9092, override = {}, certificateHost = [] } = flags;
  const setting = override['log.dirs'] ?? `${data}/kafka`;
  const listed = disk.list(data).flatMap((name) => /^kafka-([1-9]\d*)$/.exec(name)?.[1] ?? []);
  const found = additionalLogDirs(disk, setting).flatMap((paths, at) => (paths.length > 0 ? at + 1 : []));
  const indexes = [...new Set([0, ...listed.map(Number), ...found])];
  const logDirsOf = (given = setting): string => {
    const logDirs = logDirsInData(disk, data, given);
    return logDirs === undefined ? given : joinLogDirs(logDirs);
  };
  const [firstLogDir = ''] = logDirsOf().split(',');
  const secrets = secretsOf(env, data);
  const first = {
    'broker.id': String(readOwner(disk, firstLogDir)?.nodeId ?? 0),
    ...localBroker(1),
    ...quickGroupsBeside(override),
    ...multiBrokerSettings(indexes.length),
    listeners: `${secrets?.protocol ?? 'PLAINTEXT'}://${addressOf({ host, port })}`,
    'log.dirs': setting,
    ...override,
  };
  return indexes.map((index) => {
    const own = index === 0 ? first : additionalBrokerSettings(index, first, data);
    const plain = { ...own, 'log.dirs': logDirsOf(own['log.dirs']) };
    const hosts = [...hostsIn(plain), ...certificateHost];
    return new Map(
      Object.entries(secrets ? brokerSettings(secrets, serverIdentity(env, secrets, hosts), plain) : plain),
    );
  });
}

function secretsOf(env: Env, data: string): ReturnType<typeof readSecrets> {
  if (!isSecured(env, data)) return undefined;
  const secrets = readSecrets(env.disk, join(data, 'security'));
  if (secrets !== undefined) return secrets;
  throw new UsageError(
    `${data} is secured, but ${join(data, 'security')} has no secrets: copy the security directory there`,
  );
}

/** The files that `to-kraft --data` wrote. */
function filesOfToKraft({ disk }: Env, data: string): string[] {
  const directory = resolve(data, 'kraft');
  const names = disk.stat(directory)?.kind === 'directory' ? disk.list(directory) : [];
  const files = names
    .filter((name) => /^server-\d+\.properties$/.test(name))
    .map((name) => join(directory, name));
  if (files.length > 0) return files;
  throw new UsageError(
    `${directory} has no files from migrate to-kraft: specify each node's file with --config`,
  );
}

/** The ZooKeeper that holds the metadata for `to-kraft`. */
export async function sourceOf(
  env: Env,
  flags: SourceFlags,
  nodes: readonly LocalNode[],
): Promise<ZooKeeperSource | undefined> {
  const { data, zookeeper, zookeeperLogData } = flags;
  const configured = nodes[0]?.properties.get('zookeeper.connect');
  const dataDir =
    flags.zookeeperData ??
    nodes[0]?.inner?.zookeeperDir ??
    (data !== undefined && zookeeper === undefined ? join(data, 'zookeeper') : undefined);
  if (dataDir !== undefined) {
    const chroot = /\/.+$/.exec(configured ?? '')?.[0];
    return {
      kind: 'directory',
      dataDir: resolve(dataDir),
      ...(zookeeperLogData !== undefined && { dataLogDir: resolve(zookeeperLogData) }),
      ...(chroot !== undefined && { chroot }),
    };
  }
  const connectString = zookeeper ?? configured;
  return connectString === undefined ? undefined : serverOf(env, flags, connectString);
}

/** The server that must not be running on `--zookeeper-data`. */
export async function configuredServerOf(
  env: Env,
  flags: SourceFlags,
  nodes: readonly LocalNode[],
): Promise<EnsembleSource | undefined> {
  const configured = nodes[0]?.properties.get('zookeeper.connect');
  if (flags.zookeeperData === undefined || !configured) return undefined;
  try {
    parseConnectString(configured);
    return await serverOf(env, flags, configured);
  } catch (error) {
    if (!(error instanceof ConnectStringError || error instanceof ConfigError)) throw error;
    // Reading a directory needs no credentials. A server that requires them is then reported as not checked.
    return error instanceof ConfigError ? { kind: 'ensemble', connectString: configured } : undefined;
  }
}

/** `from-kraft --ensemble` connects with the settings that the brokers will have, which also checks them. */
export async function ensembleOf(
  env: Env,
  connectString: string,
  nodes: readonly LocalNode[],
): Promise<EnsembleSource> {
  try {
    parseConnectString(connectString);
  } catch (error) {
    if (error instanceof ConnectStringError) throw new UsageError(`--ensemble: ${error.message}`);
    throw error;
  }
  const node = nodes.find(({ logDirs }) => logDirs.length > 0) ?? nodes[0];
  const properties = new Map([
    ...zooKeeperProperties(env, { script: 'kafka-run-class' }),
    ...providedSettings(node?.properties ?? [], (key) => Object.hasOwn(KAFKA_TLS_KEYS, key)),
  ]);
  return { kind: 'ensemble', connectString, security: await loadZooKeeperSecurity(env, properties) };
}

async function serverOf(env: Env, flags: SourceFlags, connectString: string): Promise<EnsembleSource> {
  const sources = { script: 'kafka-run-class', tlsFile: flags.config?.[0] } as const;
  const given = zooKeeperProperties(env, { script: 'streamkeeper', file: flags.zookeeperConfig });
  const security = await loadZooKeeperSecurity(
    env,
    new Map([...zooKeeperProperties(env, sources), ...given]),
  );
  return { kind: 'ensemble', connectString, security };
}
