import type { Address } from '../../common/address.ts';
import { bytes, count, time } from '../../ui/format.ts';
import { listAt, SearchBox } from '../../ui/lists.tsx';
import { Loaded } from '../../ui/notices.tsx';
import { Pager, Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { useLive } from './live.tsx';
import { childPath, nodeHref } from './paths.ts';
import { t } from './texts.ts';

const ROWS = 50;

export function Children({ path, query }: Pick<Address, 'query'> & { path: string }) {
  const list = listAt('znodes', query);
  const reading = useLive('znodeChildren', { path, filter: list.search, from: list.from, size: ROWS });
  return (
    <>
      <SearchBox label={t.filter} list={list} />
      <Loaded reading={reading}>
        {({ children, total }) => (
          <>
            <Pager from={list.from} size={ROWS} total={total} onMove={(from) => list.set({ from })} />
            <Table
              label={t.children}
              rows={children}
              keyOf={({ name }) => name}
              empty={list.search === '' ? t.noChildren : t.noMatch}
              columns={[
                {
                  title: t.name,
                  cell: ({ name, stat }) => (
                    <>
                      <a href={nodeHref(childPath(path, name))}>
                        <Text>{name}</Text>
                      </a>{' '}
                      {stat === null && <span class="badge warn">{t.noAccess}</span>}
                      {stat?.ephemeralOwner && <span class="badge faint">{t.ephemeral}</span>}
                    </>
                  ),
                },
                { title: t.children, isNumber: true, cell: ({ stat }) => count(stat?.numChildren) },
                { title: t.data, isNumber: true, cell: ({ stat }) => bytes(stat?.dataLength) },
                { title: t.modified, isNumber: true, cell: ({ stat }) => time(stat?.mtime) },
              ]}
            />
          </>
        )}
      </Loaded>
    </>
  );
}
