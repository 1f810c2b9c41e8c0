/** Reports what the events of a table lack with the default settings. */
import { type CaptureConfig, capturesColumn, qualified, type TableName } from '../settings/config.ts';
import type { ColumnType } from '../settings/type-mapping.ts';
import type { Column } from '../types/columns.ts';

interface Loss {
  /** Matches the text of a value, or of an array with a value, that loses something. */
  readonly pattern: RegExp;
  readonly key: 'interval.handling.mode' | 'replica.mode';
  readonly text: string;
}

const REPLICA_REMEDY = 'Set replica.mode=true to keep them, or false to accept this.';
const LOSSES = new Map<string, Loss>([
  [
    'interval',
    {
      pattern: /P[^T,]*[YM]/,
      key: 'interval.handling.mode',
      text: 'has months, which become 30.4375 days each. Set interval.handling.mode=string to keep them, or numeric to accept this.',
    },
  ],
  [
    'timetz',
    {
      pattern: /[+-](?!00(?!:))\d/,
      key: 'replica.mode',
      text: `has time zones, which are converted to UTC. ${REPLICA_REMEDY}`,
    },
  ],
  [
    'varbit',
    {
      pattern: /(?:^|[{,])0\d/,
      key: 'replica.mode',
      text: `has leading zeros, which are dropped. ${REPLICA_REMEDY}`,
    },
  ],
]);

export function reportingLoss(
  column: Column,
  type: ColumnType,
  table: TableName,
  config: CaptureConfig,
): Column {
  const loss = LOSSES.get((type.element ?? type).name);
  if (loss === undefined || config.replicaMode) return column;
  const warning = `The column ${qualified(table)}.${column.name} ${loss.text}`;
  const parse = (text: string): unknown => {
    if (loss.pattern.test(text)) config.warn?.(warning, loss.key);
    return column.parse(text);
  };
  return { ...column, parse };
}

export function warnOfGenerated(table: TableName, column: string, config: CaptureConfig): void {
  if (!capturesColumn(config, table, column)) return;
  config.warn?.(
    `The generated column ${qualified(table)}.${column} is omitted from events. Generate it in the copy. To accept this, omit it with column.exclude.list or column.include.list.`,
  );
}

/** A replica keeps the value, or gets it from a snapshot. */
export function warnOfUnchanged(table: TableName, column: string, config: CaptureConfig): void {
  if (config.replicaMode) return;
  config.warn?.(
    `Updates lack the large values of ${qualified(table)}.${column} that they do not change. Set REPLICA IDENTITY FULL on the table and on each of its partitions, or set unavailable.value.placeholder to accept this.`,
    'unavailable.value.placeholder',
  );
}

/** A replica gets a snapshot instead, and an outbox has no copy. */
export function warnOfTruncate(table: TableName, config: CaptureConfig): void {
  if (config.replicaMode || config.isOutbox) return;
  config.warn?.(
    `A TRUNCATE of ${qualified(table)} is skipped, so copies keep its rows. Set skipped.operations=none to send such events, or t to accept this.`,
    'skipped.operations',
  );
}
