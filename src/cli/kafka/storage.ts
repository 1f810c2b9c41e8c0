import { join, resolve } from 'node:path';
import { inspectDirectories } from '../../embedded/kraft/directories.ts';
import { formatNode } from '../../embedded/kraft/node.ts';
import type { Env } from '../../env/env.ts';
import { nodeConfigSources } from '../../env/node/node-config-sources.ts';
import {
  type GivenProperty,
  loadBrokerConfig,
  readServerProperties,
} from '../../kafka/config/broker-config.ts';
import {
  isKraftConfig,
  type KraftNode,
  loadKraftNode,
  SEVERAL_NODES_REMEDY,
} from '../../kafka/config/kraft-config.ts';
import { checkMetaProperties, MetaPropertiesError } from '../../kafka/log/meta-properties.ts';
import { parsePropertiesFile } from '../../storage/properties.ts';
import type { ArgValues } from '../argparse/parse-args.ts';
import { CliError } from '../common/failure.ts';
import { expandLogDirs } from '../common/home-paths.ts';
import { parseScramArgument } from './scram-argument.ts';

/** The features of Kafka 4.3: their highest level, and what decides them here. */
const FEATURES: ReadonlyMap<string, { readonly maxLevel: number; readonly instead: string }> = new Map([
  ['eligible.leader.replicas.version', { maxLevel: 1, instead: 'one node has no other replicas' }],
  ['group.version', { maxLevel: 1, instead: 'set group.coordinator.rebalance.protocols' }],
  ['kraft.version', { maxLevel: 1, instead: 'this node has no quorum' }],
  ['metadata.version', { maxLevel: 30, instead: 'this node has no metadata log' }],
  ['share.version', { maxLevel: 1, instead: 'share groups are always enabled' }],
  ['streams.version', { maxLevel: 1, instead: 'the streams protocol is not supported' }],
  ['transaction.version', { maxLevel: 2, instead: 'set streamkeeper.transactions.v2' }],
]);

function readSettings({ disk }: Env, values: ArgValues): GivenProperty[] {
  const path = values.required('config');
  if (disk.stat(path)?.kind !== 'file')
    throw new CliError(`${path}: no such file: specify a server.properties`);
  return readServerProperties(disk.readFile(path), resolve(path)).map((setting) => ({
    ...setting,
    value: expandLogDirs(disk, setting.key, setting.value),
  }));
}

/** `kafka-storage.sh format`. */
export async function formatStorage(env: Env, values: ArgValues): Promise<number> {
  const given = readSettings(env, values);
  if (!isKraftConfig(given)) {
    throw new CliError(
      'kafka-storage format is for a file with process.roles (KRaft): with zookeeper.connect, a broker creates its log directories when it starts',
    );
  }
  const node = loadKraftNode(given, nodeConfigSources);
  const clusterId = values.required('cluster-id');
  if (!/^[!-~]+$/.test(clusterId) || clusterId.includes('\\'))
    throw new CliError(
      '--cluster-id must be printable ASCII without spaces or backslashes: use kafka-storage.sh random-uuid',
    );
  checkQuorum(node, values);
  const warnings = featureWarnings(values);
  const credentials = values.all('add-scram').map((text) => parseScramArgument(env.random, text));
  const found = inspectDirectories(env, node);
  const [formatted] = found.formatted;
  if (formatted !== undefined && !values.has('ignore-formatted')) {
    throw new CliError(`Log directory ${formatted} is already formatted. Add --ignore-formatted to skip it.`);
  }
  if (formatted !== undefined && credentials.length > 0)
    warnings.push('--add-scram has no effect on a formatted node: change credentials with kafka-configs.sh');
  await formatNode(env, node, found, { clusterId, credentials });
  for (const warning of warnings) console.error(`warning: ${warning}`);
  if (found.unformatted.length === 0) console.log('All of the log directories are already formatted.');
  for (const directory of found.unformatted) {
    const kind = directory === node.metadataDir ? 'metadata' : 'data';
    console.log(`Formatting ${kind} directory ${directory} for cluster ${clusterId}.`);
  }
  return 0;
}

function checkQuorum({ config, hasStaticVoters, otherController }: KraftNode, values: ArgValues): void {
  const controllers = values.text('initial-controllers');
  if (controllers?.includes(','))
    throw new CliError(
      `--initial-controllers names several controllers: use --standalone. ${SEVERAL_NODES_REMEDY}`,
    );
  if (
    controllers !== undefined &&
    Number(/^\s*(\d+)@.+:\d+:\S+\s*$/.exec(controllers)?.[1]) !== config.brokerId
  )
    throw new CliError(
      `--initial-controllers must name this node: write ${config.brokerId}@HOST:PORT:DIRECTORY`,
    );
  if (hasStaticVoters || controllers !== undefined || values.has('standalone')) return;
  if (!values.has('no-initial-controllers')) {
    throw new CliError(
      'controller.quorum.voters is not set: specify --standalone, --initial-controllers or --no-initial-controllers',
    );
  }
  if (otherController !== undefined)
    throw new CliError(
      `this node cannot join the controller at ${otherController}: use --standalone. ${SEVERAL_NODES_REMEDY}`,
    );
}

function featureWarnings(values: ArgValues): string[] {
  const warnings = values.all('feature').map((text) => {
    const [, name = '', level] = /^\s*([^=\s]+)\s*=\s*(\d+)\s*$/.exec(text) ?? [];
    const feature = FEATURES.get(name);
    if (feature === undefined)
      throw new CliError(
        `--feature ${text}: write NAME=LEVEL with one of ${[...FEATURES.keys()].join(', ')}`,
      );
    if (Number(level) > feature.maxLevel)
      throw new CliError(`--feature ${text}: the highest level is ${feature.maxLevel}`);
    return `--feature ${text} has no effect: ${feature.instead}`;
  });
  const release = values.text('release-version');
  if (release === undefined) return warnings;
  const [, version] = /^(3\.[3-9]|4\.[0-3])(?:\.\d+|-IV\d)?$/.exec(release) ?? [];
  if (version === undefined)
    throw new CliError(`--release-version ${release}: specify a version from 3.3 to 4.3`);
  if (version !== '4.3')
    warnings.push(`--release-version ${release} has no effect: the features are those of 4.3`);
  return warnings;
}

/** `kafka-storage.sh info`, in Apache's format. Changes nothing. */
export function describeStorage(env: Env, values: ArgValues): number {
  const { disk } = env;
  const given = readSettings(env, values);
  const node = isKraftConfig(given) ? loadKraftNode(given, nodeConfigSources) : undefined;
  const { config } = node ?? loadBrokerConfig(given, nodeConfigSources);
  const directories = (node?.directories ?? config.logDirectories).toSorted();
  const existing = directories.filter((directory) => disk.stat(directory)?.kind === 'directory');
  const metaPath = (directory: string): string => join(directory, 'meta.properties');
  const formatted = existing.filter((directory) => disk.stat(metaPath(directory)) !== undefined);
  const problems = directories.flatMap((directory) => {
    if (existing.includes(directory))
      return formatted.includes(directory) ? [] : `${directory} is not formatted.`;
    return `${directory} ${disk.stat(directory) === undefined ? 'does not exist' : 'is not a directory'}`;
  });
  const section = (one: string, several: string, lines: readonly string[]): void => {
    if (lines.length > 0)
      console.log(`Found ${lines.length === 1 ? one : several}:\n  ${lines.join('\n  ')}\n`);
  };
  section('log directory', 'log directories', existing);
  const [path] = formatted.map(metaPath);
  const meta = path === undefined ? [] : parsePropertiesFile(disk.readFile(path), path);
  const pairs = meta.map(({ key, value }) => `${key}=${value}`).sort();
  if (path !== undefined) console.log(`Found metadata: {${pairs.join(', ')}}\n`);
  try {
    const clusterId = meta.find(({ key }) => key === 'cluster.id')?.value ?? '';
    if (node !== undefined) inspectDirectories(env, node);
    else checkMetaProperties(disk, formatted, { clusterId, brokerId: undefined });
  } catch (error) {
    if (!(error instanceof MetaPropertiesError)) throw error;
    problems.push(error.message);
  }
  section('problem', 'problems', problems);
  return problems.length === 0 ? 0 : 1;
}
