import type { ComponentChildren } from 'preact';
import { texts } from '../common/language.ts';
import { count } from './format.ts';

const t = texts({
  previous: ['Previous', '上一页'],
  next: ['Next', '下一页'],
  range: [
    (from: string, to: string, all: string) => `${from}–${to} of ${all}`,
    (from: string, to: string, all: string) => `第 ${from}–${to} 项，共 ${all} 项`,
  ],
});

export interface Column<Row> {
  readonly title: string;
  cell(row: Row): ComponentChildren;
  readonly isNumber?: boolean;
  readonly isOneLine?: boolean;
  /** The column's name in {@link Sorting}, if it is sortable. */
  readonly sort?: string;
}

interface Sorting {
  readonly by: string;
  readonly isDescending: boolean;
  onSort(by: string): void;
}

interface TableProps<Row> {
  /** The label for screen readers. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  /** One page of rows. See {@link Pager}. */
  readonly rows: readonly Row[];
  keyOf(row: Row): string | number;
  /** The text shown when there are no rows. */
  readonly empty: string;
  readonly sorting?: Sorting;
}

function Head<Row>({ column, sorting }: { column: Column<Row>; sorting: Sorting | undefined }) {
  const { title, isNumber, sort } = column;
  const order =
    sorting && sorting.by === sort ? (sorting.isDescending ? 'descending' : 'ascending') : undefined;
  return (
    <th scope="col" class={isNumber ? 'number' : undefined} aria-sort={order}>
      {sorting && sort ? (
        <button type="button" onClick={() => sorting.onSort(sort)}>
          {title}
          <span aria-hidden="true">{order && (sorting.isDescending ? ' ↓' : ' ↑')}</span>
        </button>
      ) : (
        title
      )}
    </th>
  );
}

export function Table<Row>({ label, columns, rows, keyOf, empty, sorting }: TableProps<Row>) {
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  return (
    <div class="scrolls">
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map((column) => (
              <Head key={column.title} column={column} sorting={sorting} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={keyOf(row)}>
              {columns.map(({ title, cell, isNumber, isOneLine }) => (
                <td key={title} class={isNumber ? 'number' : isOneLine ? 'one-line' : undefined}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

interface PagerProps {
  readonly from: number;
  readonly size: number;
  readonly total: number;
  onMove(from: number): void;
}

export function Pager({ from, size, total, onMove }: PagerProps) {
  if (from === 0 && total <= size) return null;
  return (
    <div class="row pager">
      <span class="faint">
        {t.range(count(Math.min(from + 1, total)), count(Math.min(from + size, total)), count(total))}
      </span>
      <button type="button" disabled={from === 0} onClick={() => onMove(Math.max(0, from - size))}>
        {t.previous}
      </button>
      <button type="button" disabled={from + size >= total} onClick={() => onMove(from + size)}>
        {t.next}
      </button>
    </div>
  );
}
