import { useState } from 'preact/hooks';
import { holds } from '../../../api/lists.ts';
import { LOG_LEVELS, type LogDirectory, type Logger } from '../../../api/overview.ts';
import { versionOf } from '../../../api/seen.ts';
import { type Address, href } from '../../common/address.ts';
import { call } from '../../common/calls.ts';
import { useAbout, useRead } from '../../common/hooks.ts';
import { Configs } from '../../ui/configs.tsx';
import { bytes, count, NONE } from '../../ui/format.ts';
import { ChangeButton, Field } from '../../ui/forms.tsx';
import { Facts, Heading, Tabs } from '../../ui/layout.tsx';
import { Loaded, Trouble } from '../../ui/notices.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { t } from './texts.ts';
import { ZnodeLink } from './znode-link.tsx';

const TABS = ['config', 'directories', 'levels'] as const;

export function BrokerPage({ query }: Pick<Address, 'query'>) {
  const id = Number(query['id'] ?? 0);
  const tab = TABS.find((each) => each === query['tab']) ?? 'config';
  const { data } = useRead('overview', {});
  const broker = data?.brokers.find((each) => each.id === id);
  const hasZnodes = useAbout().zookeeperConnect !== null && data?.raft === null;
  const text = (value: string | null | undefined) => <Text>{value ?? NONE}</Text>;
  return (
    <>
      <Heading title={`${t.broker} ${id}`}>
        {data?.controllerId === id && <span class="badge good">{t.controller}</span>}
        {hasZnodes && <ZnodeLink path={`/brokers/ids/${id}`} />}
      </Heading>
      <Facts
        facts={[
          [t.address, text(broker?.address)],
          [t.rack, text(broker?.rack)],
          [t.leaders, count(broker?.leaders)],
          [t.replicas, count(broker?.replicas)],
        ]}
      />
      <Tabs
        tabs={TABS.map((each) => ({
          title: t[each],
          href: href('broker', { id, tab: each }),
          isCurrent: each === tab,
        }))}
      />
      {tab === 'config' && <Configs type="BROKER" name={`${id}`} />}
      {tab === 'directories' && <Directories id={id} />}
      {tab === 'levels' && <Loggers id={id} />}
    </>
  );
}

function Directories({ id }: { id: number }) {
  const reading = useRead('brokerLogDirectories', { id }, { everyMs: 10_000 });
  const columns: Column<LogDirectory>[] = [
    {
      title: t.path,
      sort: (row) => row.path,
      cell: ({ path, failure }) => (
        <>
          <Text>{path}</Text>
          <Trouble failure={failure ?? undefined} />
        </>
      ),
    },
    { title: t.replicas, sort: (row) => row.replicas, isNumber: true, cell: (row) => count(row.replicas) },
    { title: t.size, sort: (row) => row.bytes, isNumber: true, cell: (row) => bytes(row.bytes) },
    { title: t.free, sort: (row) => row.usableBytes, isNumber: true, cell: (row) => bytes(row.usableBytes) },
    { title: t.volume, sort: (row) => row.totalBytes, isNumber: true, cell: (row) => bytes(row.totalBytes) },
  ];
  return (
    <Loaded reading={reading}>
      {(rows) => (
        <Table
          label={t.directories}
          columns={columns}
          rows={rows}
          keyOf={({ path }) => path}
          empty={t.noDirectories}
        />
      )}
    </Loaded>
  );
}

function Loggers({ id }: { id: number }) {
  const reading = useRead('brokerLoggers', { id });
  const [search, setSearch] = useState('');
  const set = (name: string, chosen: string | undefined, seen: string | undefined) => {
    const level = LOG_LEVELS.find((each) => each === chosen) ?? 'INFO';
    return call('setLogLevel', { id, name, seen, level }).then(reading.reload);
  };
  const columns: Column<Logger>[] = [
    {
      title: t.logger,
      sort: (row) => row.name,
      cell: ({ name }) => (
        <code>
          <Text>{name}</Text>
        </code>
      ),
    },
    {
      title: t.level,
      sort: (row) => (LOG_LEVELS as readonly string[]).indexOf(row.level),
      cell: ({ level }) => <Text>{level}</Text>,
    },
    {
      title: '',
      cell: ({ name, level }) => (
        <div class="row end actions">
          <ChangeButton
            label={t.edit}
            verb={t.save}
            title={<Text>{name}</Text>}
            seen={versionOf(level)}
            onSubmit={(values, seen) => set(name, values['level'], seen)}
          >
            <Field label={t.level} hint={t.untilRestart}>
              <select name="level">
                {LOG_LEVELS.map((each) => (
                  <option key={each} {...(each === level && { defaultSelected: true })}>
                    {each}
                  </option>
                ))}
              </select>
            </Field>
          </ChangeButton>
        </div>
      ),
    },
  ];
  return (
    <>
      <div class="row">
        <input
          type="search"
          aria-label={t.search}
          placeholder={t.search}
          value={search}
          onInput={(event) => setSearch(event.currentTarget.value)}
        />
      </div>
      <Loaded reading={reading}>
        {(loggers) => (
          <Table
            label={t.levels}
            columns={columns}
            rows={loggers.filter(({ name }) => holds(search, name))}
            keyOf={({ name }) => name}
            empty={t.noLoggers}
          />
        )}
      </Loaded>
    </>
  );
}
