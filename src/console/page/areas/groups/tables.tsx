import type { MemberRow, PositionRow } from '../../../api/groups.ts';
import { href } from '../../common/address.ts';
import { count, NONE } from '../../ui/format.ts';
import { Table } from '../../ui/table.tsx';
import { Text } from '../../ui/text.tsx';
import { t } from './texts.ts';

export function Positions({ rows, empty }: { rows: readonly PositionRow[]; empty: string }) {
  return (
    <Table
      label={t.offsets}
      rows={rows}
      keyOf={({ topic, partition }) => `${topic}-${partition}`}
      empty={empty}
      columns={[
        {
          title: t.topic,
          cell: ({ topic }) => (
            <a href={href('topic', { name: topic })}>
              <Text>{topic}</Text>
            </a>
          ),
        },
        { title: t.partition, isNumber: true, cell: (row) => row.partition },
        { title: t.offset, isNumber: true, cell: (row) => count(row.offset) },
        { title: t.end, isNumber: true, cell: (row) => count(row.end) },
        { title: t.lag, isNumber: true, cell: (row) => count(row.lag) },
        { title: t.readers, cell: (row) => <Text>{row.readers.join(', ') || NONE}</Text> },
      ]}
    />
  );
}

export function Members({ rows, empty }: { rows: readonly MemberRow[]; empty: string }) {
  return (
    <Table
      label={t.members}
      rows={rows}
      keyOf={(row) => row.memberId}
      empty={empty}
      columns={[
        { title: t.client, cell: (row) => <Text>{row.clientId}</Text> },
        {
          title: t.member,
          cell: ({ memberId, instanceId }) => (
            <code class="long">
              <Text>{instanceId === null ? memberId : `${memberId} (${instanceId})`}</Text>
            </code>
          ),
        },
        { title: t.host, cell: (row) => <Text>{row.host}</Text> },
        { title: t.partitions, cell: (row) => <Text lines>{assignmentOf(row)}</Text> },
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
