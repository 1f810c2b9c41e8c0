import { type ReplicaState, replicaStateOf, troublesOf, worstOf } from '../../../api/partition-health.ts';
import type { PictureBroker, PicturePartition, PictureReplica } from '../../../api/picture.ts';
import { href } from '../../common/address.ts';
import { count } from '../../ui/format.ts';
import { Text } from '../../ui/text.tsx';
import { Troubles } from '../topics/troubles.tsx';
import { Age, StateMark } from './marks.tsx';
import { t } from './texts.ts';

/** The blocks of a bar, as in picture.css. A block is one record, unless the replicas are further apart. */
const BLOCKS = 20;

/** Maps an offset to a position from 0 to 100. Only the end of the logs is drawn, where they differ. */
function scaleOf({ replicas, highWatermark }: PicturePartition): (offset: number) => number {
  const offsets = [highWatermark, ...replicas.map(({ end }) => end)].flatMap((each) => each?.offset ?? []);
  const [min, max] = [Math.min(...offsets), Math.max(...offsets)];
  const perBlock = Math.max(1, Math.ceil((max - min) / (BLOCKS - 5)));
  const first = Math.max(0, max - perBlock * (BLOCKS - 2));
  return (offset) => (100 * Math.ceil((offset - first) / perBlock)) / BLOCKS;
}

/** The arguments are positions from 0 to 100. */
function Log({ end, highWatermark }: { end: number; highWatermark: number | undefined }) {
  const committed = Math.min(end, highWatermark ?? end);
  return (
    <span class="log" aria-hidden="true">
      <span class="log-blocks">
        <span class="log-committed" style={{ width: `${committed}%` }} />
        <span class="log-uncommitted" style={{ width: `${end - committed}%` }} />
      </span>
      {highWatermark !== undefined && <span class="log-watermark" style={{ left: `${highWatermark}%` }} />}
    </span>
  );
}

interface ReplicaProps {
  readonly partition: PicturePartition;
  readonly replica: PictureReplica;
  readonly state: ReplicaState;
  readonly column: number;
}

function Replica({ partition, replica: { broker, end }, state, column }: ReplicaProps) {
  const { highWatermark } = partition;
  const scale = scaleOf(partition);
  // An old offset says nothing about the distance now.
  const ahead =
    end === null || highWatermark === null || (end.ageMs ?? highWatermark.ageMs) !== undefined
      ? 0
      : end.offset - highWatermark.offset;
  return (
    <li class="replica" data-state={state} data-broker={broker} style={{ '--column': column }}>
      <small class="replica-broker">{t.broker(broker)}</small>
      <div class="row between">
        <span>
          <StateMark state={state} />{' '}
          {state !== 'leader' && broker === partition.leader && <small>{t.was(t.leader)}</small>}
        </span>
        {end !== null && (
          <span class="replica-end" title={t.endOffset}>
            <small>
              {ahead !== 0 && (ahead < 0 ? t.behind : t.ahead)(count(Math.abs(ahead)))}
              <Age ageMs={end.ageMs} />
            </small>{' '}
            {count(end.offset)}
          </span>
        )}
      </div>
      {end !== null && (
        <Log
          end={scale(end.offset)}
          highWatermark={highWatermark === null ? undefined : scale(highWatermark.offset)}
        />
      )}
    </li>
  );
}

export function PartitionLane({
  partition,
  brokers,
}: {
  partition: PicturePartition;
  brokers: readonly PictureBroker[];
}) {
  const { topic, leader, isr, highWatermark, minIsr } = partition;
  const replicas = partition.replicas
    .map((replica) => {
      const at = brokers.findIndex(({ id }) => id === replica.broker);
      return { replica, column: at + 1, state: replicaStateOf(partition, replica, brokers[at]?.state) };
    })
    .sort((a, b) => a.column - b.column);
  const trouble = worstOf(
    troublesOf(
      { leader: leader ?? -1, isr, replicas: replicas.map(({ replica }) => replica.broker) },
      minIsr,
      (id) =>
        replicas.some(
          ({ replica, state }) => replica.broker === id && (state === 'unreachable' || state === 'offline'),
        ),
    ),
  );
  const name = `${topic}-${partition.partition}`;
  return (
    <li class="lane" data-partition={name}>
      <div class="lane-name">
        <a href={href('topic', { name: topic, tab: 'partitions' })}>
          <Text>{name}</Text>
        </a>
        {highWatermark !== null && (
          <small>
            {t.highWatermark} {count(highWatermark.offset)} <Age ageMs={highWatermark.ageMs} />
          </small>
        )}
        {trouble !== undefined && <Troubles troubles={[[trouble]]} />}
      </div>
      <ul class="lane-cells">
        {replicas.map((each) => (
          <Replica key={each.replica.broker} partition={partition} {...each} />
        ))}
      </ul>
    </li>
  );
}

export function Legend() {
  return (
    <p class="row legend">
      <span>{t.legendOffset}</span>
      <span>
        <i class="log-committed" /> {t.committed}
      </span>
      <span>
        <i class="log-watermark" /> {t.highWatermark}
      </span>
      <span>
        <i class="log-uncommitted" /> {t.uncommitted}
      </span>
    </p>
  );
}
