import type { MemberRow, PositionRow } from '../../../api/groups.ts';
import { href } from '../../common/address.ts';
import { count, NONE } from '../../ui/format.ts';
import { type Sorting, Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { recordHref } from '../records/choice.ts';
import { t } from './texts.ts';

interface Props<Row> {
  readonly rows: readonly Row[];
  readonly empty: string;
  readonly sorting: Sorting;
}

export function Positions(props: Props<PositionRow>) {
  return (
    <Table
      label={t.offsets}
      {...props}
      keyOf={({ topic, partition }) => `${topic}-${partition}`}
      columns={[
        {
          title: t.topic,
          sort: 'topic',
          cell: ({ topic }) => (
            <a href={href('topic', { name: topic })}>
              <Text>{topic}</Text>
            </a>
          ),
        },
        {
          title: t.partition,
          sort: 'partition',
          startsDescending: false,
          isNumber: true,
          cell: (row) => row.partition,
        },
        {
          title: t.offset,
          sort: 'offset',
          isNumber: true,
          cell: ({ topic, partition, offset }) =>
            offset === null ? NONE : <a href={recordHref({ topic, partition, offset })}>{count(offset)}</a>,
        },
        { title: t.end, sort: 'end', isNumber: true, cell: (row) => count(row.end) },
        { title: t.lag, sort: 'lag', isNumber: true, cell: (row) => count(row.lag) },
        { title: t.readers, sort: 'readers', cell: (row) => <Text>{row.readers.join(', ') || NONE}</Text> },
      ]}
    />
  );
}

export function Members(props: Props<MemberRow>) {
  return (
    <Table
      label={t.members}
      {...props}
      keyOf={(row) => row.memberId}
      columns={[
        { title: t.client, sort: 'client', cell: (row) => <Text>{row.clientId}</Text> },
        {
          title: t.member,
          sort: 'member',
          cell: ({ memberId, instanceId }) => (
            <code class="long">
              <Text>{instanceId === null ? memberId : `${memberId} (${instanceId})`}</Text>
            </code>
          ),
        },
        { title: t.host, sort: 'host', cell: (row) => <Text>{row.host}</Text> },
        { title: t.partitions, sort: 'partitions', cell: (row) => <Text lines>{assignmentOf(row)}</Text> },
      ]}
    />
  );
}

/** Formats an assignment with one line per topic. */
function assignmentOf({ assignment, partitions }: MemberRow): string {
  const text = assignment
    .map(({ topic, partition }, at) =>
      topic === assignment[at - 1]?.topic ? `, ${partition}` : `\n${topic}: ${partition}`,
    )
    .join('')
    .slice(1);
  return partitions > assignment.length
    ? `${text} ${t.more(count(partitions - assignment.length))}`
    : text || NONE;
}
