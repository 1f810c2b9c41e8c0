import type { SinkContext } from '../../core/connector.ts';
import { DataError } from '../../core/errors.ts';
import { type Cell, type Change, isEnvelope } from './changes.ts';
import type { Options } from './config.ts';
import { FieldHistory } from './field-history.ts';
import { misfitOf, type SizedType } from './narrow-columns.ts';

export interface SizedColumn extends SizedType {
  readonly name: string;
  /** The type as it is written in SQL. */
  readonly declared: string;
  readonly isDomain: boolean;
}

/** Decides whether a value that does not fit its column widens the column, is a bad record, or is rounded. */
export class ColumnFit {
  readonly history: FieldHistory;
  private readonly options: Options;
  private readonly context: Pick<SinkContext, 'log' | 'progress'>;
  /** The declared types of the columns that the status names. */
  private readonly rounded = new Map<string, string>();

  constructor(options: Options, context: Pick<SinkContext, 'log' | 'progress'>) {
    this.options = options;
    this.context = context;
    this.history = new FieldHistory(context.log);
  }

  /** The type to which the column must be altered before the value is written, if any. */
  widerType(change: Change, cell: Cell, column: SizedColumn): string | undefined {
    if (!this.options.evolves || this.options.roundingMode === 'round' || column.isDomain) return undefined;
    const misfit = misfitOf(cell.value, cell.schema, column);
    if (misfit === undefined) return undefined;
    // The sink creates no column with a precision or scale, so a user has chosen one that rounds.
    const followsSource = isEnvelope(change.record.value) && (column.modifier < 0 || !misfit.isRounded);
    return followsSource || this.isExact(change, cell) ? misfit.wider : undefined;
  }

  /** Throws DataError for a value that must not be rounded, and reports one that is. */
  check(change: Change, cell: Cell, table: string, column: SizedColumn): void {
    if (this.options.roundingMode === 'round') return;
    const misfit = misfitOf(cell.value, cell.schema, column);
    if (!misfit?.isRounded) return;
    const remedy = `change its type${misfit.wider ? ` to ${misfit.wider}` : ''}, or set rounding.mode=round`;
    if (this.isExact(change, cell))
      throw new DataError(`the column's type ${column.declared} would round the value: ${remedy}`);
    const name = `${table}.${column.name}`;
    if (this.rounded.has(name)) return;
    this.rounded.set(name, column.declared);
    const message = `The column ${name} of type ${column.declared} has rounded a value: ${remedy}`;
    this.context.log.warn(message);
    this.context.progress.of(name).failed(new DataError(message));
  }

  /** Removes a column from the status once its type has changed. */
  refresh(table: string, column: SizedColumn): void {
    const name = `${table}.${column.name}`;
    if ((this.rounded.get(name) ?? column.declared) === column.declared) return;
    this.rounded.delete(name);
    this.context.progress.of(name).remove();
  }

  /** ALTER COLUMN turns the real 0.1 into 0.10000000149011612. A record from before the migration must give the same. */
  valueOf(change: Change, { name, schema, value }: Cell, { type }: SizedColumn): unknown {
    if ((schema?.items ?? schema)?.type !== 'float32') return value;
    if (type !== 'float4' && !(type === 'float8' && this.history.isRetyped(change, name))) return value;
    const exact = (item: unknown): unknown => (typeof item === 'number' ? Math.fround(item) : item);
    return Array.isArray(value) ? value.map(exact) : exact(value);
  }

  private isExact(change: Change, { name }: Cell): boolean {
    return this.options.roundingMode === 'exact' || this.history.isRetyped(change, name);
  }
}
