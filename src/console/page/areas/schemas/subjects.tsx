import { SUBJECT_ORDERS, type SubjectRow } from '../../../api/schemas.ts';
import { type Address, go, href } from '../../common/address.ts';
import { useAbout, useRead } from '../../common/hooks.ts';
import { count, NONE } from '../../ui/format.ts';
import { Facts, Heading } from '../../ui/layout.tsx';
import { ListPager, listAt, SearchBox } from '../../ui/lists.tsx';
import { Loaded } from '../../ui/notices.tsx';
import { Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { Level, SetLevel } from './changes.tsx';
import { TopicLink } from './links.tsx';
import { t } from './texts.ts';

export function SubjectsPage({ query }: Pick<Address, 'query'>) {
  const list = listAt('schemas', query);
  const { search, from } = list;
  const [order, sorting] = list.order(SUBJECT_ORDERS);
  const withDeleted = query.deleted === 'yes';
  const reading = useRead(
    'subjects',
    { search, from, withDeleted, ...order },
    { everyMs: 30_000, keepsLast: true },
  );
  const global = reading.data?.globalCompatibility;
  const { isReadOnly } = useAbout();
  return (
    <>
      <Heading title={t.schemas}>
        {global && <SetLevel own={global} global={global} onChange={reading.reload} />}
        <button type="button" class="primary" onClick={() => go(href('register'))}>
          {isReadOnly ? t.checkSchema : t.registerSchema}
        </button>
      </Heading>
      <Facts
        facts={[
          [t.subjects, count(reading.data?.total)],
          [t.globalLevel, global ?? NONE],
          [t.registry, reading.data?.url ?? NONE],
        ]}
      />
      <div class="row">
        <span class="subject-search">
          <SearchBox label={t.search} list={list} />
        </span>
        <label class="row">
          <input
            type="checkbox"
            checked={withDeleted}
            onChange={() => list.set({ deleted: withDeleted ? undefined : 'yes' })}
          />
          {t.withDeleted}
        </label>
      </div>
      <Loaded reading={reading}>
        {(page) => (
          <>
            <Table
              label={t.subjects}
              rows={page.rows}
              keyOf={(row) => row.name}
              empty={search === '' ? t.noSubjects : t.noMatch}
              sorting={sorting}
              columns={[
                { title: t.subject, sort: 'name', cell: (row) => <Name row={row} /> },
                { title: t.type, sort: 'type', isOneLine: true, cell: ({ type }) => (type ? t[type] : NONE) },
                {
                  title: t.latestVersion,
                  sort: 'version',
                  isNumber: true,
                  cell: (row) => row.version ?? NONE,
                },
                { title: t.id, sort: 'id', isNumber: true, cell: (row) => row.id ?? NONE },
                {
                  title: t.compatibility,
                  sort: 'compatibility',
                  isOneLine: true,
                  cell: (row) =>
                    row.id === null ? (
                      NONE
                    ) : (
                      <Level own={row.compatibility} global={page.globalCompatibility} />
                    ),
                },
                { title: t.topic, sort: 'topic', cell: (row) => <TopicLink name={row.topic} /> },
              ]}
            />
            <ListPager page={page} list={list} />
          </>
        )}
      </Loaded>
    </>
  );
}

function Name({ row: { name, isDeleted, failure } }: { row: SubjectRow }) {
  return (
    <span class="long">
      <a href={href('subject', { name })}>
        <Text>{name}</Text>
      </a>{' '}
      {isDeleted && <span class="badge warn">{t.deleted}</span>}
      {failure && (
        <small class="bad">
          <Text>{failure.message}</Text>
        </small>
      )}
    </span>
  );
}
