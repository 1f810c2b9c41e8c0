import { loadReplication, MissingDriverError } from '../../../env/node/postgres-driver.ts';
import type { ConfigProblem } from '../../core/config.ts';
import { sourceConnector } from '../../core/connector.ts';
import type { PluginContext } from '../../core/plugin.ts';
import { warningOnce, warnOfDefault } from '../../core/warnings.ts';
import { causeOf, sqlState } from '../postgres/connection.ts';
import { transformsOf } from '../postgres/replica-protocol.ts';
import { readState } from './publication/publication-state.ts';
import { triggerWarnings } from './publication/publication-trigger.ts';
import { readProblems } from './publication/table-status.ts';
import { Database } from './server/database.ts';
import { positionOf } from './server/position.ts';
import { serverOf, serverProblems } from './server/server.ts';
import { SlotMonitor } from './server/slot-monitor.ts';
import { ColumnRules } from './settings/column-rules.ts';
import {
  CAPTURE_KEYS,
  type CaptureConfig,
  settingProblems,
  settingWarnings,
  TRANSACTION_TIMEOUT,
} from './settings/config.ts';
import { checkTableOffset, isTablePartition } from './snapshot/table-states.ts';
import { CaptureTask } from './task.ts';

const KEYS_BY_STATE = new Map([
  ['28P01', 'database.password'],
  ['28000', 'database.user'],
  ['42501', 'database.user'],
  ['3D000', 'database.dbname'],
]);

async function databaseProblems(config: CaptureConfig, context: PluginContext): Promise<ConfigProblem[]> {
  const database = new Database(config, context);
  try {
    await loadReplication();
    const sql = await database.connect('sql');
    const problems = await serverProblems(sql, config);
    // The catalog queries need a supported version.
    if (problems.some(({ key }) => key === 'database.hostname')) return problems;
    const state = await readState(sql, config);
    const { isSuperuser } = await serverOf(sql, config);
    for (const message of isSuperuser ? [] : triggerWarnings(state, config, { withSql: true }))
      problems.push({
        key: 'publication.event.trigger',
        message,
        isWarning: true,
        quotesOnly: 'publication.name',
      });
    return [...problems, ...readProblems(state, config)];
  } catch (error) {
    if (error instanceof MissingDriverError) return [{ key: 'connector.class', message: error.message }];
    const key = KEYS_BY_STATE.get(sqlState(error) ?? '') ?? 'database.hostname';
    const address = `${config.databaseHostname}:${config.databasePort}`;
    return [
      {
        key,
        message: `Cannot use PostgreSQL at ${address}: ${causeOf(error)}. Check the server and the database.* settings.`,
      },
    ];
  } finally {
    database.close();
  }
}

/** Captures the rows and changes of a PostgreSQL database as Debezium's events. */
export const postgresSource = sourceConnector({
  name: 'PostgresSource',
  aliases: ['io.debezium.connector.postgresql.PostgresConnector'],
  config: CAPTURE_KEYS,
  defaults: {
    [TRANSACTION_TIMEOUT.key]: `${TRANSACTION_TIMEOUT.defaultMs}`,
    'value.converter.replace.null.with.default': 'false',
  },
  validate(config, context) {
    const problems = settingProblems(config, context.settings);
    return problems.length > 0 ? problems : databaseProblems(config, context);
  },
  warnings: (config, { settings }) => settingWarnings(config, settings),
  open(config, context) {
    // Names from the configuration become part of replication commands, which have no parameters.
    const [problem] = settingProblems(config, context.settings);
    if (problem !== undefined) throw new Error(`${problem.key}: ${problem.message}`);
    const columnRules = new ColumnRules(context.settings, context.log);
    const isOutbox = transformsOf(context.settings).some(({ type }) => type === 'EventRouter');
    const warn = (text: string, key?: string): void =>
      key === undefined ? warningOnce(context)(text) : warnOfDefault(context, key, text);
    return new CaptureTask({ ...config, columnRules, isOutbox, warn }, context).open();
  },
  monitor: (config, context) =>
    config.snapshotMode === 'initial_only' ? undefined : new SlotMonitor(config, context),
  alterOffsets(config, offsets) {
    for (const { partition, offset } of offsets) {
      if (offset !== null && partition['server'] !== config.topicPrefix) {
        throw new Error(`The partition must be {"server":"${config.topicPrefix}"}.`);
      }
      if (offset !== null && isTablePartition(partition)) checkTableOffset(partition, offset);
      else positionOf(offset);
    }
  },
});
