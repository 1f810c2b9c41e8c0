import { Argument, type Command, InvalidArgumentError, Option } from 'commander';
import { errorMessage } from '../../base/error-message.ts';
import { collectOverride, parsePort } from '../common/overrides.ts';
import { completionScript, SHELLS, type Shell } from './completion.ts';
import { action, collected, keyValue, streamingAction, wholeNumber } from './verb.ts';

/** Adds the options common to all Kafka subcommands. */
function kafka(command: Command): Command {
  return command
    .option('-b, --bootstrap-server <host:port,...>', 'brokers to begin with (else KAFKA_BOOTSTRAP_SERVERS)')
    .option('--command-config <file>', 'a properties file with settings of the client')
    .option('-X, --set <key=value>', "a setting of the client under Apache's name", keyValue)
    .option('--timeout <ms>', 'how long a call is tried', wholeNumber(1))
    .option('--json', 'print JSON');
}

const ZOOKEEPER_CONFIG = [
  '--zookeeper-config <file>',
  "properties of ZooKeeper's client: TLS, the JAAS file",
] as const;

const REGISTRY = [
  '--schema-registry <url>',
  'for the console to read and write Avro, Protobuf and JSON Schema',
] as const;

const TOKEN_FILE = "the console's token (else STREAMKEEPER_CONSOLE_TOKEN, or made where one is needed)";

function zookeeper(command: Command): Command {
  return command
    .option('-z, --zookeeper <host:port,...>', 'servers of ZooKeeper, with a chroot if there is one')
    .option(...ZOOKEEPER_CONFIG)
    .option('--timeout <ms>', 'session timeout, and how long to wait for a connection', wholeNumber(1))
    .option('--json', 'print JSON');
}

function orUsage<T>(parse: (text: string, before?: T) => T) {
  return (text: string, before?: T): T => {
    try {
      return parse(text, before);
    } catch (error) {
      throw new InvalidArgumentError(errorMessage(error));
    }
  };
}

/** Also accepts `fatal`, which is a level above `error` in Apache's brokers. */
function logLevel(text: string): string {
  if (/^(?:trace|debug|info|warn|error|fatal|silent)$/i.test(text)) return text.toLowerCase();
  throw new InvalidArgumentError('Give trace, debug, info, warn, error or silent.');
}

export function declareStart(program: Command): void {
  program
    .command('start')
    .description('run ZooKeeper and a broker in one process (the default)')
    .option('--zookeeper-port <port>', 'port of ZooKeeper; 0 takes a free one', orUsage(parsePort), 2181)
    .option('--kafka-port <port>', 'port of the broker; 0 takes a free one', orUsage(parsePort), 9092)
    .option('--brokers <n>', 'brokers, each further one in a process of its own', wholeNumber(1), 1)
    .option('--host <address>', 'interface to bind and advertise', '127.0.0.1')
    .option('--data <directory>', 'data directory', './data')
    .option('--memory', 'keep everything in memory')
    .option('--zookeeper-connect <host:port>', 'use a ZooKeeper that runs elsewhere')
    .addOption(
      new Option('--secure [protocol]', 'TLS, logins and ACLs, with files for clients (SASL_SSL)').choices([
        'SASL_SSL',
        'SASL_PLAINTEXT',
        'SSL',
      ]),
    )
    .option('--user <name>', 'with --secure: a user besides admin (default: app)', collected)
    .option(
      '--certificate-host <name>',
      "with --secure: a further name for the servers' certificate",
      collected,
    )
    .option('--secure-from <directory>', 'with --zookeeper-connect: join secured servers by their files')
    .option('--no-console', 'serve no console for browsers')
    .option('--console-port <port>', 'port of the console (default: 9480, or a free one)', orUsage(parsePort))
    .option('--console-host <address>', 'interface of the console (default: 127.0.0.1)')
    .option('--console-read-only', 'the console refuses every change')
    .option('--console-token-file <file>', TOKEN_FILE)
    .option(...REGISTRY)
    .option('--override <key=value>', 'a key of server.properties', orUsage(collectOverride))
    .option('--zookeeper-override <key=value>', 'a key of zoo.cfg', orUsage(collectOverride))
    .option(
      '--metrics-port <port>',
      'port of /metrics, /health and /ready on 127.0.0.1 (default: 9404, or a free one)',
      orUsage(parsePort),
    )
    .option('--metrics-host <address>', 'another interface for them')
    .option('--no-metrics', 'open no port for them')
    .option('--log-level <level>', 'trace, debug, info, warn, error or silent', logLevel, 'warn')
    .option('--json', 'print JSON')
    .action(action(async () => (await import('./start.ts')).startServers));
}

/** Declares the topic, group, config and cluster subcommands. */
export function declareAdminVerbs(program: Command): void {
  declareTopic(program.command('topic').description('list, create, describe, change and delete topics'));
  declareGroup(
    program.command('group').description('list, describe, reset and delete consumer groups and share groups'),
  );
  declareConfig(program.command('config').description('show and change configurations'));
  kafka(program.command('cluster').description('brokers, controller and topics of the cluster')).action(
    action(async () => (await import('./cluster.ts')).describeCluster),
  );
}

function declareTopic(topic: Command): void {
  kafka(topic.command('list').alias('ls').description('names and sizes of all topics'))
    .option('--internal', "also the brokers' own topics")
    .action(action(async () => (await import('./topic.ts')).listTopics));
  kafka(topic.command('create').argument('<name...>').description('create topics'))
    .option('-p, --partitions <n>', "number of partitions (default: the brokers')", wholeNumber(1))
    .option(
      '-r, --replication-factor <n>',
      "copies of each partition (default: the brokers')",
      wholeNumber(1),
    )
    .option('-c, --config <key=value>', 'a configuration of the topic', keyValue)
    .option('--if-not-exists', 'leave topics that are there alone')
    .option('--dry-run', 'check only')
    .action(action(async () => (await import('./topic.ts')).createTopics));
  kafka(topic.command('describe').argument('[name...]').description('partitions, leaders and replicas'))
    .addOption(
      new Option('--only <which>', 'only partitions that are so').choices([
        'under-replicated',
        'under-min-isr',
        'offline',
      ]),
    )
    .option('--internal', "also the brokers' own topics, when none is named")
    .action(action(async () => (await import('./topic.ts')).describeTopics));
  kafka(topic.command('alter').argument('<name...>').description('add partitions, change configurations'))
    .option('-p, --partitions <n>', 'how many there shall be', wholeNumber(1))
    .option('-c, --config <key=value>', 'set a configuration', keyValue)
    .option('-d, --delete-config <key>', 'set a configuration back to its default', collected)
    .option('--dry-run', 'check only')
    .action(action(async () => (await import('./topic.ts')).alterTopics));
  kafka(topic.command('delete').alias('rm').argument('<name...>').description('delete topics'))
    .option('--if-exists', 'do not mind topics that are not there')
    .action(action(async () => (await import('./topic.ts')).deleteTopics));
  kafka(topic.command('trim').argument('<name>').description('delete the records before an offset'))
    .option('-p, --partition <n>', 'one partition (default: all)', wholeNumber(0))
    .requiredOption('--before <offset>', 'the first offset that stays; -1 for the end', wholeNumber(-1))
    .action(action(async () => (await import('./topic.ts')).trimTopic));
}

function declareGroup(group: Command): void {
  kafka(group.command('list').alias('ls').description('all groups'))
    .option('--state <state>', 'only groups in this state, such as Stable or Empty', collected)
    .option('--type <type>', 'only groups of this kind: classic, consumer or share', collected)
    .action(action(async () => (await import('./group.ts')).listGroups));
  kafka(group.command('describe').argument('<group...>').description('members, offsets and lag')).action(
    action(async () => (await import('./describe-group.ts')).describeGroups),
  );
  kafka(group.command('reset').argument('<group>').description('set where a group without members goes on'))
    .requiredOption('--to <where>', 'earliest, latest, an offset, or @ and a time')
    .option('-t, --topic <topic[:partitions]>', 'one topic (default: all that it has offsets of)', collected)
    .option('--share', 'a group that does not exist yet becomes a share group')
    .option('--dry-run', 'show the offsets only')
    .action(action(async () => (await import('./group.ts')).resetGroup));
  kafka(group.command('delete').alias('rm').argument('<group...>').description('delete groups')).action(
    action(async () => (await import('./group.ts')).deleteGroups),
  );
}

/** Declares `produce` and `consume`, with kcat's short flags. */
export function declareRecordVerbs(program: Command): void {
  kafka(program.command('produce').argument('<topic>').argument('[value...]'))
    .description('send values, or each line of standard input')
    .option('-k, --key <key>', 'key of all records')
    .option('-H, --header <name=value>', 'a header of all records', collected)
    .option('-p, --partition <n>', 'to this partition (default: by key)', wholeNumber(0))
    .option('-K, --key-delimiter <text>', 'what stands between key and value of a line')
    .option('-z, --compression <codec>', 'none, gzip, snappy, lz4 or zstd')
    .option('-a, --acks <n>', 'all, 1 or 0')
    .option('--tombstone', 'send the key without a value')
    .action(streamingAction(async () => (await import('./produce.ts')).produce));
  kafka(program.command('consume').argument('<topic...>').description('print records'))
    .option('-p, --partition <n>', 'only this partition', numbers)
    .option('-o, --offset <where>', 'beginning, end, stored, N, -N (the last N), or s@ and a time')
    .option('-n, --count <n>', 'end after so many records', wholeNumber(0))
    .option('-e, --exit', 'end when the last record has been read')
    .option('-g, --group <id>', 'read as a member of this group')
    .option('-f, --format <format>', 'such as "%t-%p@%o %k: %s %T %h\\n"')
    .option('-K, --key-delimiter <text>', 'print keys, with this behind them')
    .option('-D, --delimiter <text>', 'what stands behind each record (default: a line feed)')
    .option('--isolation <level>', 'read_uncommitted or read_committed')
    .action(streamingAction(async () => (await import('./consume.ts')).consume));
}

const number = wholeNumber(0);
const numbers = (text: string, before: readonly number[] = []) => [...before, number(text)];

const RESOURCES = 'topic, broker, broker-logger, group or client-metrics';

function declareConfig(config: Command): void {
  const resource = (command: Command) =>
    kafka(command.argument('<type>', RESOURCES).argument('<name>', 'its name or id; "" for all brokers'));
  resource(config.command('describe').alias('get'))
    .description('configurations and where they come from')
    .option('--all', 'also what was not set')
    .action(action(async () => (await import('./config.ts')).describeConfig));
  resource(config.command('set'))
    .argument('<key=value...>')
    .description('set configurations')
    .option('--dry-run', 'check only')
    .action(action(async () => (await import('./config.ts')).setConfig));
  resource(config.command('unset'))
    .argument('<key...>')
    .description('set configurations back to their defaults')
    .option('--dry-run', 'check only')
    .action(action(async () => (await import('./config.ts')).unsetConfig));
}

/** Declares the `zk` subcommands. */
export function declareZooKeeperVerbs(program: Command): void {
  const zk = program.command('zk').description('look at and change the nodes of ZooKeeper');
  const path = (command: Command) => zookeeper(command.argument('[path]', 'default /'));
  path(zk.command('ls').description('children of a node'))
    .option('-R, --recursive', 'all nodes below')
    .option('-l, --long', 'with their sizes and versions')
    .action(action(async () => (await import('./zk.ts')).list));
  path(zk.command('get').description('data of a node'))
    .option('--base64', 'print the data in base64')
    .action(action(async () => (await import('./zk.ts')).get));
  path(zk.command('stat').description('what ZooKeeper knows of a node')).action(
    action(async () => (await import('./zk.ts')).stat),
  );
  zookeeper(zk.command('set').argument('<path>').argument('<data>').description('change the data of a node'))
    .option('-v, --version <n>', 'only if it has this version', wholeNumber(0))
    .action(action(async () => (await import('./zk.ts')).set));
  zookeeper(zk.command('create').argument('<path>').argument('[data]').description('create a node'))
    .option('-e, --ephemeral', 'gone with this session, at once')
    .option('-s, --sequential', 'with a number behind the name')
    .option('--parents', 'its parents too')
    .action(action(async () => (await import('./zk.ts')).create));
  zookeeper(zk.command('delete').alias('rm').argument('<path>').description('delete a node'))
    .option('-v, --version <n>', 'only if it has this version', wholeNumber(0))
    .option('-R, --recursive', 'with all below it')
    .action(action(async () => (await import('./zk.ts')).remove));
  zookeeper(zk.command('status').description('role and state of each server')).action(
    action(async () => (await import('./zk.ts')).status),
  );
}

export function declareConsole(program: Command): void {
  kafka(
    program.command('console').description('look at topics, groups and znodes of any cluster in a browser'),
  )
    .option('-z, --zookeeper <host:port,...>', 'servers of ZooKeeper, with a chroot if there is one')
    .option(...ZOOKEEPER_CONFIG)
    .option('--port <port>', 'port of the console; 0 takes a free one', orUsage(parsePort), 9480)
    .option('--host <address>', 'interface to bind; any but loopback needs a token', '127.0.0.1')
    .option('--token-file <file>', TOKEN_FILE)
    .option('--read-only', 'refuse every change')
    .option(...REGISTRY)
    .action(action(async () => (await import('./console.ts')).serveConsole));
}

export function declareDoctor(program: Command): void {
  kafka(program.command('doctor').description('look for what is wrong with the cluster, and say what to do'))
    .option('-z, --zookeeper <host:port,...>', 'servers of ZooKeeper, for quorum and clocks')
    .option(...ZOOKEEPER_CONFIG)
    .option('--probe-clock', "compare clocks by an ephemeral node, where ZooKeeper's words do not tell")
    .action(action(async () => (await import('./doctor.ts')).examine));
}

/** Declares `completion`. Call it last, because it describes the other subcommands. */
export function declareCompletion(program: Command): void {
  program
    .command('completion')
    .description('print what makes a shell complete verbs and options')
    .addArgument(new Argument('<shell>').choices(SHELLS))
    .action((shell: Shell) => {
      process.stdout.write(completionScript(program, shell));
    });
}
