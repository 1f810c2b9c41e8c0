import { shownArgument } from '../../security/secret-settings.ts';
import type { ToolEnv } from '../common/tool-env.ts';
import { illegalArgument, type JavaError } from '../java/java-error.ts';
import { OptionError } from '../jopt/option-error.ts';
import type { ConfigEntities } from '../kafka/config-resources.ts';
import { type ConfigsOptions, kafkaConfigsOptions as specs } from '../options/kafka-configs.ts';
import { introduction } from '../tool/introductions.ts';
import { forbidBeside, messageOnly, parseToolArgs, type Tool, usageExit } from '../tool/tool.ts';

const PURPOSE = introduction('kafka-configs');

const FLAGS = [
  ['topic', 'topics'],
  ['client', 'clients'],
  ['user', 'users'],
  ['broker', 'brokers'],
  ['broker-logger', 'broker-loggers'],
  ['ip', 'ips'],
  ['group', 'groups'],
] as const;
const DEFAULT_FLAGS = [
  ['client-defaults', 'clients'],
  ['user-defaults', 'users'],
  ['broker-defaults', 'brokers'],
  ['ip-defaults', 'ips'],
] as const;

const BROKER_TYPES = ['topics', 'clients', 'users', 'brokers', 'ips', 'broker-loggers', 'client-metrics'];
const ZOOKEEPER_TYPES = ['users', 'brokers'];

function entitiesOf(options: ConfigsOptions): ConfigEntities {
  const given = [...options.all('entity-name')];
  const ordered = options.order
    .filter((name) => name === 'entity-name' || name === 'entity-default')
    .map((name) => (name === 'entity-name' ? (given.shift() ?? '') : ''));
  const named = FLAGS.filter(([flag]) => options.has(flag));
  const defaults = DEFAULT_FLAGS.filter(([flag]) => options.has(flag));
  return {
    types: [...options.all('entity-type'), ...[...named, ...defaults].map(([, type]) => type)],
    names: [...ordered, ...named.map(([flag]) => options.required(flag)), ...defaults.map(() => '')],
  };
}

function checkTypes(options: ConfigsOptions, { types }: ConfigEntities): void {
  const duplicates = types.filter((type, index) => types.indexOf(type) !== index);
  if (duplicates.length > 0) {
    throw illegalArgument(`Duplicate entity type(s) specified: ${duplicates.join(',')}`);
  }
  const byBroker = options.has('bootstrap-server') || options.has('bootstrap-controller');
  const [allowed, how] = byBroker
    ? [BROKER_TYPES, '--bootstrap-server or --bootstrap-controller']
    : [ZOOKEEPER_TYPES, '--zookeeper'];
  // The message is that of 3.9, although `groups` from 4.x and the other types of 2.x are accepted.
  const accepted = [...allowed];
  if (byBroker) accepted.push('groups');
  if (options.has('zookeeper')) accepted.push('topics', 'clients', 'ips');
  const unknown = types.find((type) => !accepted.includes(type));
  if (unknown !== undefined) {
    throw illegalArgument(`Invalid entity type ${unknown}: with ${how}, choose from ${allowed.join(', ')}`);
  }
  if (types.length === 0) throw illegalArgument('The entity type is missing: add --entity-type');
  const isPair = types.length === 2 && types.includes('users') && types.includes('clients');
  if (types.length > 1 && !isPair) {
    throw illegalArgument('Too many entity types: give one, or the pair users and clients');
  }
  const plain = ['entity-name', 'entity-type', 'entity-default'] as const;
  const special = [...FLAGS, ...DEFAULT_FLAGS].some(([flag]) => options.has(flag));
  if (special && plain.some((flag) => options.has(flag))) {
    throw illegalArgument('Options such as --topic and --user replace the --entity options: use one form');
  }
}

function checkConnection(options: ConfigsOptions): void {
  const ways = ['bootstrap-server', 'bootstrap-controller', 'zookeeper'] as const;
  const count = ways.filter((way) => options.has(way)).length;
  if (count === 0) {
    throw illegalArgument('The cluster address is missing: add --bootstrap-server');
  }
  if (count > 1) {
    throw illegalArgument('--bootstrap-server, --bootstrap-controller and --zookeeper conflict: keep one');
  }
  if (options.has('all') && options.has('zookeeper')) {
    throw illegalArgument('--all asks a broker: replace --zookeeper with --bootstrap-server');
  }
  if (options.has('zk-tls-config-file') && !options.has('zookeeper')) {
    throw illegalArgument(
      '--zk-tls-config-file needs --zookeeper. For TLS to a broker, use --command-config.',
    );
  }
}

async function resolves(host: string, env: ToolEnv | undefined): Promise<boolean> {
  const { net } =
    env ?? (await import('../../env/node/create-node-env.ts')).createNodeEnv({ logLevel: 'silent' });
  return net.resolve(host).then(
    () => true,
    () => false,
  );
}

async function checkNames(
  options: ConfigsOptions,
  { types, names }: ConfigEntities,
  env: ToolEnv | undefined,
): Promise<void> {
  const [type = ''] = types;
  const given = names.filter((name) => name !== '');
  if (types.includes('brokers') || types.includes('broker-loggers')) {
    const bad = given.find((id) => !/^[+-]?\d+$/.test(id));
    if (bad !== undefined) {
      throw illegalArgument(`Name ${type} by numeric broker id. Not a number: ${bad}`);
    }
  }
  if (types.includes('ips')) {
    for (const ip of given) {
      if (await resolves(ip, env)) continue;
      throw illegalArgument(`Name ${type} by IP address or host name. Unknown host: ${ip}`);
    }
  }
  if (options.has('describe') && types.includes('broker-loggers') && given.length === 0) {
    throw illegalArgument(`Add --entity-name to describe ${types.join(',')}`);
  }
}

function checkAlter(options: ConfigsOptions, { types, names }: ConfigEntities): void {
  if (!options.has('alter')) return;
  const hasName = names.some((name) => name !== '');
  if (types.some((type) => ['users', 'clients', 'brokers', 'ips'].includes(type))) {
    if (names.length === 0) {
      throw illegalArgument('--alter needs --entity-name or --entity-default');
    }
  } else if (!hasName) {
    throw illegalArgument(`Add --entity-name to alter ${types.join(',')}`);
  }
  if (options.has('add-config') && options.has('add-config-file')) {
    throw illegalArgument('--add-config conflicts with --add-config-file: remove one of them');
  }
  if (!(['add-config', 'add-config-file', 'delete-config'] as const).some((flag) => options.has(flag))) {
    throw illegalArgument('Nothing to alter: use --add-config, --add-config-file or --delete-config');
  }
}

const MISTAKES = [
  'java.lang.IllegalArgumentException',
  'org.apache.kafka.common.errors.InvalidConfigurationException',
];

function failure(error: JavaError, args: readonly string[]): string {
  if (error instanceof OptionError || MISTAKES.includes(error.javaClass)) return messageOnly(error);
  // Hide passwords. Apache's tool echoes them with the rest of the command line.
  const shown = args.map(shownArgument).join(' ');
  return `Error while executing config command with args '${shown}'\n${error.toTrace()}`;
}

async function main(args: readonly string[], env?: ToolEnv): Promise<number> {
  const options: ConfigsOptions = parseToolArgs(specs, PURPOSE, args, env);
  if ((['alter', 'describe'] as const).filter((action) => options.has(action)).length !== 1) {
    throw usageExit(specs, 'Choose one action: --describe, --alter');
  }
  forbidBeside(specs, options, 'describe', ['alter', 'add-config', 'delete-config']);
  const entities = entitiesOf(options);
  checkTypes(options, entities);
  checkConnection(options);
  await checkNames(options, entities, env);
  checkAlter(options, entities);
  const { runConfigs } = await import('../kafka/configs.ts');
  await runConfigs(options, entities, env);
  return 0;
}

/** `kafka-configs.sh`: shows and changes configurations, quotas and SCRAM credentials. */
export const kafkaConfigs: Tool = { main, failure };
