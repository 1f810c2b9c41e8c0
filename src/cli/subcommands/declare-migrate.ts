import { type Command, Option } from 'commander';
import { collectOverride, parsePort } from '../common/overrides.ts';
import { kafka, orUsage } from './common-options.ts';
import { action, collected } from './subcommand.ts';

/** Adds the options that both directions have. */
function conversion(command: Command): Command {
  return command
    .addOption(
      new Option('--data <directory>', 'data directory of streamkeeper start').conflicts(['config', 'plan']),
    )
    .option('--config <file>', 'server.properties of a node on this host; repeat for each node', collected)
    .option('--plan <file>', 'on the other hosts: the plan.json that the first host wrote')
    .option('--override <key=value>', 'set a server.properties key, as for start', orUsage(collectOverride))
    .option('--apply', 'convert the cluster; without it, only report what would happen')
    .addOption(new Option('--undo', 'revert --apply, until the new servers have written').conflicts('apply'))
    .option('--other-hosts-undone', 'with --undo on the first host: confirm that it succeeded on the others')
    .option('--json', 'print JSON');
}

/** Declares the `migrate` subcommands. */
export function declareMigrate(program: Command): void {
  const migrate = program
    .command('migrate')
    .description('move a cluster to Apache Kafka 4 (KRaft), and back');
  conversion(migrate.command('to-kraft').description('convert a stopped ZooKeeper-mode cluster to KRaft'))
    .option('-z, --zookeeper <host:port,...>', 'running ZooKeeper servers (default: zookeeper.connect)')
    .addOption(
      new Option('--zookeeper-data <directory>', 'dataDir of a stopped ZooKeeper').conflicts('zookeeper'),
    )
    .option('--zookeeper-config <file>', 'ZooKeeper client properties file (TLS, JAAS)')
    .option('--zookeeper-log-data <directory>', 'dataLogDir of the stopped ZooKeeper, if it has one')
    .option(
      '--out <directory>',
      'directory for the new files and the backup (default: DATA/kraft or ./kraft)',
    )
    .option(
      '--controllers <id@host:port,...>',
      'controllers: brokers, or new ids for dedicated ones (default: up to three brokers, on ports from 19093)',
    )
    .option('--kafka-port <port>', 'with --data: port of the first broker', orUsage(parsePort), 9092)
    .option('--host <address>', 'with --data: interface to bind and advertise', '127.0.0.1')
    .option(
      '--certificate-host <name>',
      'with a secured --data: an additional host name for the certificate',
      collected,
    )
    .action(action(async () => (await import('./migrate.ts')).toKraft));
  conversion(migrate.command('from-kraft').description('convert a stopped KRaft cluster to ZooKeeper mode'))
    .option(
      '--out <directory>',
      'directory for the new files and the backup (default: DATA/from-kraft or ./from-kraft)',
    )
    .option(
      '--metadata-copy <directory>',
      "a copy of the metadata directory of another host's controller",
      collected,
    )
    .option('-z, --zookeeper <host:port>', 'address of the new ZooKeeper', '127.0.0.1:2181')
    .addOption(
      new Option(
        '--ensemble <host:port,...>',
        'write into these running ZooKeeper servers instead; may end with a chroot',
      ).conflicts(['zookeeper', 'data', 'plan']),
    )
    .addOption(
      new Option(
        '--inner-zookeeper',
        'for one node: keep its KRaft configuration, and store the metadata in log.dirs',
      ).conflicts(['zookeeper', 'ensemble', 'data', 'plan']),
    )
    .action(action(async () => (await import('./migrate.ts')).fromKraft));
  kafka(migrate.command('verify').description('record a fingerprint of a cluster, or compare it with one'))
    .addOption(new Option('--record <file>', 'write the fingerprint to this file').conflicts('against'))
    .option('--against <file>', 'compare with this fingerprint; a difference gives exit code 1')
    .action(action(async () => (await import('./migrate-verify.ts')).verifyMigration));
}
