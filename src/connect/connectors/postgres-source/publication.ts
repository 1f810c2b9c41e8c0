import type { Log } from '../../../env/log.ts';
import type { PostgresClient } from '../../../env/node/postgres-driver.ts';
import { RetriableError } from '../../core/errors.ts';
import { causeOf, quoteIdentifier, sqlState } from '../postgres/connection.ts';
import { type CatalogTable, capturedTables } from './catalog.ts';
import { type CaptureConfig, qualified } from './config.ts';
import { quoteTable } from './database.ts';

import { serverOf } from './server.ts';

/** The tables that the configuration asks for and the publication lacks. A table that was dropped and recreated is one. */
export async function unpublishedTables(
  client: PostgresClient,
  config: CaptureConfig,
): Promise<CatalogTable[]> {
  if (config.publicationAutocreateMode !== 'filtered' && config.tableIncludeList.length === 0) return [];
  if ((await serverOf(client, config)).publication?.puballtables) return [];
  return (await capturedTables(client, config)).filter((table) => !table.isCovered);
}

/** Creates or extends the publication, as far as `publication.autocreate.mode` allows. */
export async function preparePublication(
  client: PostgresClient,
  config: CaptureConfig,
  log: Log,
): Promise<void> {
  const exists = (await serverOf(client, config)).publication !== null;
  const mode = config.publicationAutocreateMode;
  const name = quoteIdentifier(config.publicationName.toLowerCase());
  const run = (sql: string): Promise<unknown> =>
    client.query(sql).catch((cause: unknown) => {
      // Another connector was faster.
      if (sqlState(cause) === '42710' || sqlState(cause) === '23505')
        throw new RetriableError(causeOf(cause));
      if (sqlState(cause) !== '42501') throw cause;
      throw new Error(`${causeOf(cause)}. As a role that has this privilege, run: ${sql}`, { cause });
    });
  const missing = await unpublishedTables(client, config);
  const tables = `TABLE ${missing.map((table) => `ONLY ${quoteTable(table)}`).join(', ')}`;
  if (!exists) {
    if (mode === 'filtered' && missing.length === 0) {
      throw new Error('No table passes the filters. Create the tables, or correct table.include.list.');
    }
    const options = `publish_via_partition_root = ${config.publishViaPartitionRoot}`;
    await run(
      `CREATE PUBLICATION ${name} FOR ${mode === 'filtered' ? tables : 'ALL TABLES'} WITH (${options})`,
    );
  } else if (missing.length > 0) {
    const add = `ALTER PUBLICATION ${name} ADD ${tables}`;
    if (mode !== 'filtered')
      throw new Error(`The publication lacks tables that table.include.list selects. Run: ${add}`);
    await run(add);
    log.warn(
      `Added ${missing.map(qualified).join(', ')} to the publication. Only a snapshot captures earlier rows.`,
    );
  }
  if ((await capturedTables(client, config)).length === 0)
    log.warn('No table passes the filters yet. A pattern in table.include.list must match SCHEMA.TABLE.');
  await checkPartitionNames(client, config);
}

/** Changes carry the name of either the partition or the root, and the filters must pass that name. */
async function checkPartitionNames(client: PostgresClient, config: CaptureConfig): Promise<void> {
  if (config.tableIncludeList.length === 0) return;
  const tables = await capturedTables(client, config);
  const roots = new Set(tables.filter((table) => table.published !== null).map((table) => table.root));
  const hidden = tables.find((table) => table.isTreePublished && !roots.has(table.root));
  if (hidden === undefined) return;
  throw new Error(
    `The changes of ${qualified(hidden)} are published under another table's name. Add that name to table.include.list, ` +
      `or run ALTER PUBLICATION ${config.publicationName} SET (publish_via_partition_root = ${hidden.isPartitioned}).`,
  );
}
