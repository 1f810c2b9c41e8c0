import { type Command, Option } from 'commander';
import { timeoutMs } from './common-options.ts';
import type { ConnectorSubcommand } from './connector.ts';
import { action, collected, wholeNumber } from './subcommand.ts';

/** Declares the `connector` subcommands. */
export function declareConnectorCommands(program: Command): void {
  const connector = program.command('connector').description("manage a Kafka Connect worker's connectors");
  const command = (name: ConnectorSubcommand, argument: string, description: string): Command =>
    connector
      .command(`${name} ${argument}`.trim())
      .description(description)
      .option('--connect-url <url>', "the worker's REST API (default: CONNECT_URL, or http://127.0.0.1:8083)")
      .option('--tls-ca <file>', 'the CA to trust for an https URL, as PEM')
      .option('--json', 'print JSON')
      .action(action(async () => (await import('./connector.ts')).connectorSubcommand(name)));
  const DRY_RUN = ['--dry-run', 'only validate the configuration'] as const;
  command('list', '', 'list connectors with their states').alias('ls');
  command('status', '<name>', 'show the state and errors of a connector and its tasks').alias('describe');
  command('create', '<file>', 'create a connector from a properties or JSON file')
    .option('--or-update', 'update the connector if it exists')
    .option(...DRY_RUN);
  command('update', '<file>', "replace a connector's configuration with that in a file").option(...DRY_RUN);
  command('pause', '<name>', 'pause a connector');
  command('resume', '<name>', 'resume a paused or stopped connector');
  command('stop', '<name>', 'stop a connector and remove its tasks');
  command('restart', '<name>', 'restart a connector and its tasks')
    .addOption(new Option('--only-failed', 'restart only what has failed').conflicts('task'))
    .option('--task <id>', 'restart only this task', wholeNumber(0));
  command('delete', '<name>', 'delete a connector, and keep its offsets').alias('rm');
  command('offsets', '<name>', "show or reset a connector's offsets").option(
    '--reset',
    'print the offsets of a stopped connector, and delete them',
  );
  connector
    .command('compare')
    .description('compare the tables of a PostgreSQL database with their copies')
    .argument('<source>', 'postgresql://USER@HOST:PORT/DATABASE, with the password in SOURCE_PGPASSWORD')
    .argument('<copy>', "the copy's URL, with the password in COPY_PGPASSWORD")
    .option('--table <regex>', 'tables to compare, as SCHEMA.TABLE (default: all)', collected)
    .option('--exclude-table <regex>', 'tables to omit, as SCHEMA.TABLE', collected)
    .option('--exclude-column <regex>', 'columns to omit, as SCHEMA.TABLE.COLUMN', collected)
    .option('--copy-name <format>', "the name of each table's copy", '{schema}.{table}')
    .option('--max-keys <count>', 'how many differing keys to list per table', wholeNumber(0), 20)
    .option(
      '--max-wait <duration>',
      'how long to wait for differing rows to become equal, such as 30s',
      timeoutMs,
    )
    .option('--json', 'print JSON')
    .action(action(async () => (await import('./connector-compare.ts')).compareCopy));
}
