import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import type { Paged } from '../../../api/lists.ts';
import type { Reading } from '../../common/hooks.ts';
import { Field } from '../../ui/forms.tsx';
import { type List, ListPager, SearchBox } from '../../ui/lists.tsx';
import { Loaded } from '../../ui/notices.tsx';
import { type Column, type Sorting, Table } from '../../ui/table.tsx';
import { t } from './texts.ts';

/** Poll, because brokers apply a change shortly after acknowledging it. */
export const REFRESH = { everyMs: 2000, keepsLast: true };

const REASONS = new Map<string | undefined, 'noAuthorizer' | 'notServed' | 'notAllowed'>([
  ['SECURITY_DISABLED', 'noAuthorizer'],
  ['UNSUPPORTED', 'notServed'],
  ['UNSUPPORTED_VERSION', 'notServed'],
  ['CLUSTER_AUTHORIZATION_FAILED', 'notAllowed'],
]);

interface ServedProps<Row> {
  readonly label: string;
  readonly list: List;
  readonly reading: Reading<Paged<Row>>;
  readonly columns: readonly Column<Row>[];
  readonly sorting: Sorting;
  readonly empty: string;
  readonly filter?: ComponentChildren;
  /** The button that adds a row. */
  readonly children: ComponentChildren;
}

/** A searchable list, or the reason why the cluster does not provide it. */
export function Served<Row>({
  label,
  list,
  reading,
  columns,
  sorting,
  empty,
  filter,
  children,
}: ServedProps<Row>) {
  // A row that somebody else changes or deletes would take its open dialog with it.
  const rows = useRef<readonly Row[]>([]);
  if (document.querySelector('td dialog[open]') === null) rows.current = reading.data?.rows ?? [];
  const reason = REASONS.get(reading.failure?.code);
  if (reason !== undefined) return <p class="empty">{t[reason]}</p>;
  return (
    <>
      <div class="row between">
        <div class="row">
          <SearchBox label={t.search} list={list} />
          {filter}
        </div>
        {children}
      </div>
      <Loaded reading={reading}>
        {(page) => (
          <>
            <Table
              label={label}
              rows={rows.current}
              keyOf={(row) => JSON.stringify(row)}
              empty={list.search === '' ? empty : t.noMatch}
              columns={columns}
              sorting={sorting}
            />
            <ListPager page={page} list={list} />
          </>
        )}
      </Loaded>
    </>
  );
}

interface ChoiceProps<Word> {
  readonly label: string;
  readonly name: string;
  readonly words: readonly Word[];
  onChoose?(word: Word): void;
}

/** A select box of protocol constants, which are not translated. */
export function Choice<Word extends string>({ label, name, words, onChoose }: ChoiceProps<Word>) {
  return (
    <Field label={label}>
      <select name={name} onInput={(event) => onChoose?.(event.currentTarget.value as Word)}>
        {words.map((word) => (
          <option key={word}>{word}</option>
        ))}
      </select>
    </Field>
  );
}
