import { unlessAborted } from '../../base/abort.ts';
import { groupBy } from '../../base/collections.ts';
import { pause } from '../../base/pause.ts';
import type { Env } from '../../env/env.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../wire/kafka/messages/02-list-offsets.ts';
import {
  type EpochEstimates,
  listReplicaEnds,
  MAX_TIMESTAMP_VERSION,
  type ReplicaEnd,
} from '../../wire/kafka/replica-ends.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import type { BrokerReplicaEnd, ReplicaEndsPort, ReplicaQuery } from '../controller/ports.ts';
import type { BrokerLink } from './broker-link.ts';
import type { BrokerLinks } from './broker-links.ts';

const LIST_OFFSETS = { request: ListOffsetsRequest, response: ListOffsetsResponse };
/** The first version that returns a single offset. */
const OLDEST_VERSION = 1;
/** A broker that has just started does not serve its replicas until it has the controller's commands. */
const RETRY_MS = 100;
/** A request of this size costs a broker a few milliseconds. */
const MAX_PARTITIONS_PER_REQUEST = 500;

/** Asks brokers where the logs of their replicas end. */
export class ReplicaEnds implements ReplicaEndsPort {
  private readonly env: Pick<Env, 'timers' | 'log'>;
  private readonly links: BrokerLinks;
  private readonly running = new Set<AbortController>();
  private isClosed = false;

  constructor(env: Pick<Env, 'timers' | 'log'>, links: BrokerLinks) {
    this.env = env;
    this.links = links;
  }

  async of(
    queries: readonly ReplicaQuery[],
    timeoutMs: number,
    estimates: EpochEstimates,
  ): Promise<BrokerReplicaEnd[][]> {
    const replicas = queries.flatMap(({ topic, partition, brokerIds }) =>
      brokerIds.map((brokerId) => ({ topic, partition, brokerId })),
    );
    const byBroker = new Map(
      await Promise.all(
        Array.from(
          groupBy(replicas, ({ brokerId }) => brokerId),
          async ([id, partitions]) =>
            [id, await this.onBroker(id, partitions, timeoutMs, estimates)] as const,
        ),
      ),
    );
    return queries.map((query) =>
      query.brokerIds.flatMap((brokerId) => {
        const end = byBroker.get(brokerId)?.get(topicPartitionKey(query));
        return end === undefined ? [] : [{ brokerId, ...end }];
      }),
    );
  }

  /** Calls in progress resolve with the results that they have. */
  close(): void {
    this.isClosed = true;
    for (const abort of this.running) abort.abort();
    this.links.close();
  }

  private async onBroker(
    brokerId: number,
    partitions: readonly TopicPartition[],
    timeoutMs: number,
    estimates: EpochEstimates,
  ): Promise<ReadonlyMap<string, ReplicaEnd>> {
    const ends = new Map<string, ReplicaEnd>();
    if (this.isClosed) return ends;
    const { timers, log } = this.env;
    const abort = new AbortController();
    const timer = timers.after(timeoutMs, () => abort.abort());
    this.running.add(abort);
    const missing = () => partitions.filter((each) => !ends.has(topicPartitionKey(each)));
    for (let isFirst = true; !abort.signal.aborted && missing().length > 0; isFirst = false) {
      try {
        if (!isFirst) await pause(timers, RETRY_MS, abort.signal);
        await unlessAborted(addEnds(this.links.to(brokerId), missing(), ends, estimates), abort.signal);
      } catch (error) {
        log.debug('a broker has not reported the ends of its logs', { broker: brokerId, error });
      }
    }
    this.running.delete(abort);
    timer.cancel();
    return ends;
  }
}

async function addEnds(
  link: BrokerLink,
  partitions: readonly TopicPartition[],
  ends: Map<string, ReplicaEnd>,
  estimates: EpochEstimates,
): Promise<void> {
  const findsMaxTimestamp = await link.serves(ListOffsetsRequest, MAX_TIMESTAMP_VERSION);
  const version = findsMaxTimestamp ? MAX_TIMESTAMP_VERSION : OLDEST_VERSION;
  for (let at = 0; at < partitions.length; at += MAX_PARTITIONS_PER_REQUEST) {
    const found = await listReplicaEnds(
      (request) => link.request(LIST_OFFSETS, version, request),
      partitions.slice(at, at + MAX_PARTITIONS_PER_REQUEST),
      findsMaxTimestamp,
      estimates,
    );
    for (const [key, end] of found) ends.set(key, end);
  }
}
