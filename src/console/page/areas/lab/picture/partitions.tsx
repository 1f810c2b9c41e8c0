import { withoutOldLeaders } from '../../../../api/lab-display.ts';
import type { LabLog, LabPartition, LabPicture } from '../../../../api/lab-picture.ts';
import { href } from '../../../common/address.ts';
import { count } from '../../../ui/format.ts';
import { Text } from '../../../ui/text.tsx';
import { StateMark } from '../../picture/marks.tsx';
import { t as common } from '../../picture/texts.ts';
import { replicaAnchor } from '../common/anchors.ts';
import { faultOf } from '../common/servers.tsx';
import { t } from '../common/texts.ts';
import { Waits } from '../common/waits.tsx';
import { RecordBox } from './records.tsx';

interface PartitionProps {
  readonly partition: LabPartition;
  readonly picture: LabPicture;
}

export function Partition({ partition, picture }: PartitionProps) {
  const { topic, leader, isr, highWatermark, replicas } = partition;
  // A lone partition has room for a row for each replica, in which equal offsets line up.
  const isLarge = picture.partitions.length === 1 && replicas.length > 1 && picture.znodes.length === 0;
  const name = `${topic}-${partition.partition}`;
  return (
    <div class="lab-partition" data-partition={name} data-large={isLarge}>
      <div class="row">
        <a href={href('topic', { name: topic })}>
          <Text>{name}</Text>
        </a>
        <small>
          ISR [{isr.join(', ')}] · {common.highWatermark} {count(highWatermark)}
        </small>
        {leader === null && <span class="badge bad">{t.noLeader}</span>}
        <Waits waits={withoutOldLeaders(partition.waits)} />
      </div>
      <ul class="lab-cells" data-rows={isLarge || replicas.length === 1}>
        {replicas.map((replica) => (
          <Replica key={replica.broker} partition={partition} picture={picture} {...replica} />
        ))}
      </ul>
    </div>
  );
}

function Replica({ partition, picture, broker, log }: PartitionProps & LabPartition['replicas'][number]) {
  const { leader, isr, slots } = partition;
  const server = picture.brokers.find(({ id }) => id === broker);
  const fault = server && faultOf(server);
  const role = broker === leader ? 'leader' : isr.includes(broker) ? 'in-sync' : 'out-of-sync';
  const isReplaced = role === 'out-of-sync' && log?.isLeader === true;
  const behind = partition.highWatermark - (log?.endOffset ?? 0);
  const style = {
    '--column': partition.replicas.length === 1 ? 1 : broker,
    '--slots': slots,
  };
  return (
    <li
      class="replica"
      data-state={fault === undefined ? role : 'offline'}
      data-broker={broker}
      data-frozen={server?.state === 'down' || server?.isPaused}
      style={style}
    >
      <div class="row between" data-anchor={replicaAnchor(broker, partition)}>
        <StateMark
          state={fault === undefined ? role : 'offline'}
          label={isReplaced ? t.oldLeader : common[role === 'in-sync' ? 'follower' : role]}
        />
        <small class="lab-replica-broker">{common.broker(broker)}</small>
        <small>{fault ?? (picture.subject.hasSegments && log && t.logStart(log.startOffset))}</small>
      </div>
      {log && picture.subject.hasSegments && <Segments log={log} />}
      {log && !picture.subject.hasSegments && (
        <>
          <Tail log={log} />
          {broker === leader && <Readers partition={partition} picture={picture} log={log} />}
        </>
      )}
      {behind > 0 && <span class="warn lab-behind">{common.behind(count(behind))}</span>}
      {log?.truncated[0] && (
        <div class="row lab-truncated">
          {log.truncated.map((record) => (
            <RecordBox key={record.offset} record={record} />
          ))}
          <span class="bad">{t.truncated}</span>
        </div>
      )}
    </li>
  );
}

/** The position of an offset among the drawn records. */
function slotOf({ records, endOffset }: LabLog, offset: number): number {
  return Math.max(0, records.length - Math.max(0, endOffset - offset));
}

function Position({ class: name, log, offset }: { class: string; log: LabLog; offset: number }) {
  return <i class={name} style={{ '--slot': slotOf(log, offset) }} />;
}

function Tail({ log }: { log: LabLog }) {
  const { highWatermark } = log;
  return (
    <div class="lab-tail">
      {log.records.map((record, slot) => (
        <span key={`${record.offset} ${record.leaderEpoch}`} class="lab-slot" style={{ '--slot': slot }}>
          <RecordBox record={record} highWatermark={highWatermark} />
          {/* Long offsets would overlap. */}
          {(log.endOffset <= 1000 || record.offset % 3 === 0) && (
            <small aria-hidden="true">{record.offset}</small>
          )}
        </span>
      ))}
      {log.endOffset === 0 ? (
        <small>{t.empty}</small>
      ) : (
        <Position class="lab-watermark" log={log} offset={highWatermark} />
      )}
    </div>
  );
}

/** Below the leader's records: how far each group has read, and its committed offset. */
function Readers({ partition: { topic, partition, slots }, picture, log }: PartitionProps & { log: LabLog }) {
  return picture.groups.map(({ id, storage, offsets }) => {
    const found = offsets.find((each) => each.topic === topic && each.partition === partition);
    if (found === undefined) return null;
    const committed = found.committed ?? 0;
    const owner = picture.consumers.find(({ name, group }) => name === found.owner && group === id);
    const position = Math.max(committed, owner?.positions[partition] ?? 0);
    const slot = slotOf(log, committed);
    return (
      <div key={`${storage} ${id}`} class="lab-reader">
        <Position class="lab-read" log={log} offset={position} />
        <span class="lab-commit" data-flipped={slot > slots / 2} style={{ '--slot': slot }}>
          {found.committed === null ? '△' : committed < log.endOffset - slots ? '◀' : '▲'}
          <Text>{`${id} ${found.committed ?? ''}`}</Text>
        </span>
      </div>
    );
  });
}

function Segments({ log: { records, segments, highWatermark } }: { log: LabLog }) {
  // -1 stands for the deleted segments.
  return (
    <ul class="lab-segments">
      {[-1, ...segments].map((base, at) => {
        const next = segments[at];
        const own = records.filter(({ offset }) => offset >= base && (next === undefined || offset < next));
        if (base < 0 && own.length === 0) return null;
        return (
          <li key={base} data-segment={base} data-active={next === undefined}>
            <small>{base < 0 ? t.deleted : (next === undefined ? t.activeSegment : t.segment)(base)}</small>
            <div class="row">
              {own.map((record) => (
                <span key={record.offset} class="lab-slot">
                  <RecordBox record={record} highWatermark={highWatermark} isLarge />
                  <small aria-hidden="true">{record.offset}</small>
                </span>
              ))}
            </div>
          </li>
        );
      })}
    </ul>
  );
}
