import type {
  BrokerSummary,
  Overview,
  Reachability,
  Throughput,
  TroubledPartition,
} from '../../../api/overview.ts';
import { href } from '../../common/address.ts';
import { useAbout, useRead } from '../../common/hooks.ts';
import { Chart } from '../../ui/chart.tsx';
import { bytes, count, NONE } from '../../ui/format.ts';
import { Facts, Heading } from '../../ui/layout.tsx';
import { Loaded, Trouble } from '../../ui/notices.tsx';
import { type Column, Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { LowDisks } from './low-disks.tsx';
import { Keepers, Raft } from './quorums.tsx';
import { Suggestions } from './suggestions.tsx';
import { t } from './texts.ts';
import { ZnodeLink } from './znode-link.tsx';

export function OverviewPage() {
  const { bootstrapServers, zookeeperConnect } = useAbout();
  return (
    <>
      <Heading title={t.overview} />
      {bootstrapServers !== null && <Kafka />}
      {zookeeperConnect !== null && <Keepers />}
    </>
  );
}

function Kafka() {
  const reading = useRead('overview', {}, { everyMs: 5000 });
  return (
    <Loaded reading={reading}>
      {(overview) => <Cluster overview={overview} isStale={reading.failure !== undefined} />}
    </Loaded>
  );
}

/** Requests offsets and sizes after the overview has loaded, because they are slow in a large cluster. */
function Cluster({ overview, isStale }: { overview: Overview; isStale: boolean }) {
  const { data, failure } = useRead('throughput', {}, { everyMs: 2000 });
  const { data: reachability } = useRead('reachability', {}, { everyMs: 2000 });
  const unreachable = reachability?.brokers ?? [];
  const isConfirmed = reachability?.brokers.length === 0;
  const { clusterId, controllerId, missingBrokers, raft } = overview;
  const hasZnodes = useAbout().zookeeperConnect !== null && raft === null;
  const alarming = (value: number, tone: string) => (
    <span class={value > 0 ? tone : isConfirmed ? 'good' : undefined}>{count(value)}</span>
  );
  const points = (of: 'recordsPerSecond' | 'bytesPerSecond') =>
    (data?.rates ?? []).map((rates) => ({ atMs: rates.atMs, value: rates[of] }));
  const controller = (
    <>
      {controllerId ?? (raft === null ? <span class="bad">{t.none}</span> : NONE)}{' '}
      {hasZnodes && <ZnodeLink path="/controller" />}
    </>
  );
  const { internalTopics, internalPartitions } = overview;
  const topics = (
    <>
      <a href={href('topics')}>{count(overview.topics - internalTopics)}</a>{' '}
      {internalTopics > 0 && (
        <a class="faint aside" href={href('topics', { internal: 'yes' })}>
          {t.internal(count(internalTopics))}
        </a>
      )}
    </>
  );
  const partitions = (
    <>
      {count(overview.partitions - internalPartitions)}{' '}
      {internalPartitions > 0 && <span class="faint aside">{t.internal(count(internalPartitions))}</span>}
    </>
  );
  const id = <Text>{clusterId ?? NONE}</Text>;
  return (
    <>
      <div class="card">
        <Facts
          facts={[
            [t.brokers, count(overview.brokers.length)],
            [t.topics, topics],
            [t.partitions, partitions],
            [t.offline, alarming(overview.offline, 'bad')],
            ...(reachability?.partitions
              ? [[t.leaderUnreachable, alarming(reachability.partitions, 'bad')] as const]
              : []),
            [t.underReplicated, alarming(overview.underReplicated, 'warn')],
            [t.controller, controller],
            [t.cluster, id],
          ]}
        />
      </div>
      {missingBrokers.length > 0 && (
        <p class="notice bad">
          {t.missing(missingBrokers.map((missing) => `${t.broker} ${missing}`).join(', '))}
        </p>
      )}
      {unreachable.length > 0 && (
        <p class="notice bad">
          {t.notResponding(unreachable.map((each) => `${t.broker} ${each}`).join(', '))}
        </p>
      )}
      <LowDisks />
      {overview.topics === internalTopics && <Suggestions />}
      <div class="cards">
        <Chart title={t.recordsIn} points={points('recordsPerSecond')} format={count} />
        <Chart title={t.bytesIn} points={points('bytesPerSecond')} format={bytes} isBytes />
      </div>
      {isStale || <Trouble failure={failure ?? data?.failure ?? undefined} />}
      <Brokers
        overview={overview}
        unreachable={unreachable}
        sizes={data?.sizes ?? []}
        hasZnodes={hasZnodes}
      />
      <Troubled overview={overview} reachability={reachability} />
      {raft !== null && <Raft members={raft} />}
    </>
  );
}

function Brokers({
  overview,
  unreachable,
  sizes,
  hasZnodes,
}: {
  overview: Overview;
  unreachable: readonly number[];
  sizes: Throughput['sizes'];
  hasZnodes: boolean;
}) {
  const sizeOf = ({ id }: BrokerSummary) => sizes.find((size) => size.id === id)?.bytes;
  const columns: Column<BrokerSummary>[] = [
    {
      title: t.broker,
      sort: (row) => row.id,
      cell: ({ id }) => (
        <>
          <a href={href('broker', { id })}>{`${t.broker}\u00a0${id}`}</a>{' '}
          {id === overview.controllerId && (
            <span class={unreachable.includes(id) ? 'badge faint' : 'badge good'}>{t.controller}</span>
          )}{' '}
          {unreachable.includes(id) && <span class="badge bad">{t.unreachable}</span>}
        </>
      ),
    },
    { title: t.address, sort: (row) => row.address, cell: ({ address }) => <Text>{address}</Text> },
    { title: t.rack, sort: (row) => row.rack, cell: ({ rack }) => <Text>{rack ?? NONE}</Text> },
    { title: t.leaders, sort: (row) => row.leaders, isNumber: true, cell: ({ leaders }) => count(leaders) },
    {
      title: t.replicas,
      sort: (row) => row.replicas,
      isNumber: true,
      cell: ({ replicas }) => count(replicas),
    },
    { title: t.size, sort: sizeOf, isNumber: true, cell: (row) => bytes(sizeOf(row)) },
  ];
  if (hasZnodes)
    columns.push({ title: t.znode, cell: ({ id }) => <ZnodeLink path={`/brokers/ids/${id}`} /> });
  return (
    <section class="stack">
      <h2>{t.brokers}</h2>
      <Table
        label={t.brokers}
        columns={columns}
        rows={overview.brokers}
        keyOf={({ id }) => id}
        empty={t.noBrokers}
      />
    </section>
  );
}

function Troubled({
  overview,
  reachability,
}: {
  overview: Overview;
  reachability: Reachability | undefined;
}) {
  const { brokers = [], partitions = 0, troubled: withoutResponse = [] } = reachability ?? {};
  const keyOf = (row: TroubledPartition) => `${row.topic}-${row.partition}`;
  const troubled = [
    ...new Map([...withoutResponse, ...overview.troubled].map((row) => [keyOf(row), row])).values(),
  ];
  if (troubled.length === 0) return null;
  const isPartial =
    overview.offline + overview.underReplicated > overview.troubled.length ||
    partitions > withoutResponse.length;
  const columns: Column<TroubledPartition>[] = [
    {
      title: t.topic,
      sort: (row) => row.topic,
      cell: ({ topic }) => (
        <a href={href('topic', { name: topic, tab: 'partitions' })}>
          <Text>{topic}</Text>
        </a>
      ),
    },
    {
      title: t.partition,
      sort: (row) => row.partition,
      startsDescending: false,
      isNumber: true,
      cell: ({ partition }) => partition,
    },
    {
      title: t.state,
      sort: (row) => Number(row.leader >= 0),
      cell: ({ leader }) => (
        <span class={leader < 0 || brokers.includes(leader) ? 'badge bad' : 'badge warn'}>
          {leader < 0 ? t.offline : brokers.includes(leader) ? t.leaderUnreachable : t.underReplicated}
        </span>
      ),
    },
    { title: t.replicas, isOneLine: true, cell: ({ replicas }) => replicas.join(', ') },
    { title: t.inSync, isOneLine: true, cell: ({ isr }) => isr.join(', ') || NONE },
  ];
  return (
    <section class="stack">
      <h2>{t.troubled}</h2>
      <Table label={t.troubled} columns={columns} rows={troubled} keyOf={keyOf} empty="" />
      {isPartial && <p class="faint">{t.firstOnly(troubled.length)}</p>}
    </section>
  );
}
