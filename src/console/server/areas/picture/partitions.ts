import type { Admin } from '../../../../clients/kafka/admin/admin.ts';
import { partitionKey } from '../../../../clients/kafka/admin/item-results.ts';
import { replicaKey } from '../../../../clients/kafka/admin/log-dirs.ts';
import type {
  PartitionDescription,
  TopicDescription,
} from '../../../../clients/kafka/admin/topic-description.ts';
import { holds, pageOf, sorted } from '../../../api/lists.ts';
import { countTroubles, TROUBLES, troublesOf, worstOf } from '../../../api/partition-health.ts';
import type { Picture, PictureOffset, PicturePartition, PictureReplica } from '../../../api/picture.ts';
import { REACHABLE_WITHIN_MS } from '../../common/broker-monitor.ts';
import type { AreaDependencies } from '../../common/handlers.ts';
import { unlessFailed } from '../topics-facts.ts';
import type { BrokersState } from './brokers.ts';
import { LastValues } from './last-values.ts';
import { MinIsrs } from './min-isrs.ts';

const REMEMBERED_OFFSETS = 20_000;

interface Selection {
  readonly search: string;
  readonly from: number;
  readonly withInternal: boolean;
}

interface Listed {
  readonly topic: TopicDescription;
  readonly state: PartitionDescription;
  readonly minIsr: number | null;
}

/** Ranks all partitions by their metadata and `min.insync.replicas`, and reads the offsets of one page. */
export class Partitions {
  private readonly offsets: LastValues<PictureOffset>;
  private readonly minIsrs: MinIsrs;

  constructor(deps: AreaDependencies) {
    this.offsets = new LastValues(deps.env.clock, REMEMBERED_OFFSETS);
    this.minIsrs = new MinIsrs(deps);
  }

  async read(
    admin: Admin,
    { topics, brokers, ageMs }: BrokersState,
    { search, from, withInternal }: Selection,
    signal: AbortSignal,
  ): Promise<Pick<Picture, 'partitions' | 'troubles' | 'unlistedTroubles'>> {
    const up = new Set(brokers.flatMap(({ id, state }) => (state === 'up' ? [id] : [])));
    await this.minIsrs.read(topics);
    const all = topics.flatMap((topic) => {
      const isListed = (withInternal || !topic.isInternal) && holds(search, topic.name);
      return topic.partitions.map((state) => {
        const minIsr = this.minIsrs.of(topic.name, state);
        const trouble = worstOf(troublesOf(state, minIsr, (id) => !up.has(id)));
        return { topic, state, minIsr, isListed, trouble };
      });
    });
    const listed = all.filter(({ isListed }) => isListed);
    const page = pageOf(
      sorted(listed, ({ trouble }) => trouble && TROUBLES.indexOf(trouble), false),
      from,
    );
    // Without metadata, the requests below cannot be routed.
    const rows = await this.withOffsets(admin, page.rows, ageMs === undefined ? up : new Set(), signal);
    return {
      partitions: { ...page, rows },
      troubles: countTroubles(listed.map(({ trouble }) => trouble)),
      unlistedTroubles: all.filter(({ isListed, trouble }) => !isListed && trouble !== undefined).length,
    };
  }

  private async withOffsets(
    admin: Admin,
    rows: readonly Listed[],
    up: ReadonlySet<number>,
    signal: AbortSignal,
  ): Promise<PicturePartition[]> {
    const options = { signal, timeoutMs: REACHABLE_WITHIN_MS };
    const named = rows.map(({ topic, state, minIsr }) => ({
      topic: topic.name,
      topicId: topic.topicId,
      minIsr,
      ...state,
    }));
    const led = named.filter(({ leader }) => up.has(leader));
    const watermarks = await admin
      .listOffsets(
        led.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
        options,
      )
      .settled();
    // Read after the high watermarks. Otherwise an in-sync replica could appear to be behind.
    const readable = named.flatMap(({ topic, partition, replicas }) =>
      replicas.filter((id) => up.has(id)).map((brokerId) => ({ topic, partition, brokerId })),
    );
    const ends = await admin.describeReplicaEnds(readable, options).settled();
    return named.map(({ topic, topicId, partition, leader, isr, replicas, offlineReplicas, minIsr }) => {
      const remembered = (key: string, offset: number | undefined) =>
        this.offsets.update(`${topicId} ${key}`, offset === undefined ? undefined : { offset });
      const replicaOn = (broker: number): PictureReplica => {
        const key = replicaKey({ topic, partition, brokerId: broker });
        const offset = unlessFailed(ends.get(key))?.endOffset;
        const fault = offlineReplicas.includes(broker)
          ? 'offline'
          : offset === undefined
            ? 'unreachable'
            : undefined;
        return { broker, end: remembered(`end ${key}`, offset), fault };
      };
      const key = partitionKey({ topic, partition });
      return {
        topic,
        partition,
        leader: leader < 0 ? null : leader,
        isr,
        replicas: replicas.map(replicaOn),
        highWatermark: remembered(`watermark ${key}`, unlessFailed(watermarks.get(key))?.offset),
        minIsr,
      };
    });
  }
}
