import type { PostgresClient } from '../../../../env/node/postgres-driver.ts';
import type { SourceContext } from '../../../core/connector.ts';
import { select } from '../server/database.ts';
import {
  type CaptureConfig,
  capturesTable,
  qualified,
  type TableName,
  wholeName,
} from '../settings/config.ts';

const COLUMNS = `
  SELECT nspname AS schema, relname AS name, array_agg(attname::text) AS columns
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
  WHERE relkind IN ('r', 'p') AND c.oid >= 16384 AND attnum > 0 AND NOT attisdropped GROUP BY nspname, relname`;

/** Reports the patterns that match no column of a selected table. A misspelled exclusion or mask publishes its column. */
export async function reportUnusedColumnFilters(
  client: PostgresClient,
  config: CaptureConfig,
  { log, progress }: Pick<SourceContext, 'log' | 'progress'>,
): Promise<void> {
  const isInclude = config.columnIncludeList.length > 0;
  const filters = (isInclude ? config.columnIncludeList : config.columnExcludeList).map((text) => ({
    text,
    filter: wholeName(text),
  }));
  const masks = (config.columnRules?.maskPatterns ?? []).map((filter) => ({ text: `${filter}`, filter }));
  if (filters.length + masks.length === 0) return;
  const names = (await select<TableName & { columns: string[] }>(client, COLUMNS))
    .filter((table) => capturesTable(config, table))
    .flatMap((table) => table.columns.map((column) => `${qualified(table)}.${column}`));
  const report = (key: string, patterns: typeof filters): void => {
    const unused = patterns
      .filter(({ filter }) => !names.some((name) => filter.test(name)))
      .map(({ text }) => text);
    if (unused.length === 0) {
      if (patterns.length > 0) progress.of(key).remove();
      return;
    }
    log.warn('a column filter matches no column', { key, patterns: unused.join(',') });
    progress
      .of(key)
      .failed(
        `No column matched ${unused.join(', ')} when the task started. Write SCHEMA.TABLE.COLUMN, or restart the task if the column exists now.`,
      );
  };
  report(isInclude ? 'column.include.list' : 'column.exclude.list', filters);
  report('column masks', masks);
}
