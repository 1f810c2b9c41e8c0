import { type Address, href } from '../../common/address.ts';
import { Heading, Tabs } from '../../ui/layout.tsx';
import { listAt } from '../../ui/lists.tsx';
import { Acls } from './acls.tsx';
import { Quotas } from './quotas.tsx';
import { t } from './texts.ts';
import { Users } from './users.tsx';

const TABS = ['acls', 'users', 'quotas'] as const;

export function AccessPage({ query }: Pick<Address, 'query'>) {
  const tab = TABS.find((one) => one === query.tab) ?? 'acls';
  const list = listAt('access', query);
  return (
    <>
      <Heading title={t.access} />
      <Tabs
        tabs={TABS.map((one) => ({
          title: t[one],
          href: href('access', { tab: one }),
          isCurrent: one === tab,
        }))}
      />
      {tab === 'acls' && <Acls list={list} resource={query.resource} />}
      {tab === 'users' && <Users list={list} />}
      {tab === 'quotas' && <Quotas list={list} />}
    </>
  );
}
