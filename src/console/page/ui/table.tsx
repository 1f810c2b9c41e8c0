import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { PAGE_ROWS, type SortKey, sorted } from '../../api/lists.ts';
import { texts } from '../common/language.ts';
import { count } from './format.ts';
import { Scrollable } from './layout.tsx';

const t = texts({
  actions: ['Actions', '操作'],
  previous: ['Previous', '上一页'],
  next: ['Next', '下一页'],
  range: [
    (from: string, to: string, all: string) => `${from}–${to} of ${all}`,
    (from: string, to: string, all: string) => `第 ${from}–${to} 项，共 ${all} 项`,
  ],
});

export interface Column<Row> {
  /** Empty for a column of buttons. */
  readonly title: string;
  cell(row: Row): ComponentChildren;
  readonly isNumber?: boolean;
  readonly isOneLine?: boolean;
  /** Makes the column sortable: the name of the server's order, or the sort key if the table has all rows. */
  readonly sort?: string | ((row: Row) => SortKey);
  /** Whether the first click sorts in descending order. Default: `isNumber`. */
  readonly startsDescending?: boolean;
}

export interface Sorting {
  readonly by: string;
  readonly isDescending: boolean;
  onSort(by: string, isDescending: boolean): void;
}

interface TableProps<Row> {
  /** The label for screen readers. */
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  keyOf(row: Row): string | number;
  /** The text shown when there are no rows. */
  readonly empty: string;
  /** The order of rows that the server has sorted. */
  readonly sorting?: Sorting;
  /** Splits the rows into pages. */
  readonly isPaged?: boolean;
}

const orderOf = <Row,>({ title, sort }: Column<Row>): string | undefined =>
  typeof sort === 'function' ? title : sort;

function Head<Row>({ column, sorting }: { column: Column<Row>; sorting: Sorting }) {
  const { title, isNumber = false, startsDescending = isNumber } = column;
  const by = orderOf(column);
  const order = sorting.by !== by ? undefined : sorting.isDescending ? 'descending' : 'ascending';
  return (
    <th scope="col" class={isNumber ? 'number' : undefined} aria-sort={order}>
      {by === undefined ? (
        title || t.actions
      ) : (
        <button
          type="button"
          onClick={() => sorting.onSort(by, order ? !sorting.isDescending : startsDescending)}
        >
          {title}
        </button>
      )}
    </th>
  );
}

export function Table<Row>({
  label,
  columns,
  rows: given,
  keyOf,
  empty,
  sorting: ofServer,
  isPaged,
}: TableProps<Row>) {
  const [own, setOwn] = useState({ by: '', isDescending: false, from: 0 });
  if (given.length === 0) return <p class="empty">{empty}</p>;
  const sorting: Sorting = ofServer ?? {
    ...own,
    onSort: (by, isDescending) => setOwn({ by, isDescending, from: 0 }),
  };
  const sort = columns.find((column) => orderOf(column) === sorting.by)?.sort;
  const all = typeof sort === 'function' ? sorted(given, sort, sorting.isDescending) : given;
  const rows = isPaged ? all.slice(own.from, own.from + PAGE_ROWS) : all;
  return (
    <>
      <Scrollable class="scrolls">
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
      </Scrollable>
      {isPaged && (
        <Pager
          from={own.from}
          size={PAGE_ROWS}
          total={all.length}
          onMove={(from) => setOwn({ ...own, from })}
        />
      )}
    </>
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
