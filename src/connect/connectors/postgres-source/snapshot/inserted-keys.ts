/**
 * The keys of the first rows that the stream inserts during a snapshot, one per line. They are stored with the table's state,
 * because after a migration or an update, a restarted task cannot recognize these rows by their `xmin`.
 */

import type { TableDescription, TextRow } from '../tables/table-events.ts';
import { endsBoundary, type MergedRow, type StreamedChange } from './chunk-merge.ts';

const MAX_LENGTH = 16_384;
/** The last line, once a key has not fitted. */
const FULL = 'full\n';

export const isFull = (keys: string): boolean => keys.endsWith(FULL);

/** It includes the names, because a migration can change the key. */
const lineOf = ({ key }: TableDescription, row: TextRow): string => JSON.stringify(row, [...key]);

export function insertedKeysAfter(keys: string, change: StreamedChange, isEmitted: boolean): string {
  const { operation, table, old, row } = change;
  if (operation === 'truncate' || table.key.length === 0 || table.isKeyDeferrable) return '';
  const [from, to] = [old, row].map((each) => each && `${lineOf(table, each)}\n`);
  if (from && from !== to) return keys.replace(from, '');
  if (!to || endsBoundary(change, isEmitted)) return keys;
  if (keys.length + to.length <= MAX_LENGTH) return to + keys;
  return isFull(keys) ? keys : keys + FULL;
}

/** The values that were sent are not stored, so the rows count as stale. */
export function recognizeInserts(
  keys: string,
  table: TableDescription,
  rows: readonly MergedRow[],
): MergedRow[] {
  const lines = new Set(keys.split('\n'));
  return rows.map((row) =>
    !row.streamed && lines.has(lineOf(table, row.values)) ? { ...row, streamed: 'stale' } : row,
  );
}
