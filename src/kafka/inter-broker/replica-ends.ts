import { unlessAborted } from '../../base/abort.ts';
import { groupBy } from '../../base/collections.ts';
import { pause } from '../../base/pause.ts';
import type { Volume } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import { ListOffsetsRequest, ListOffsetsResponse } from '../../wire/kafka/messages/02-list-offsets.ts';
import {
  type EpochEstimates,
  listReplicaEnds,
  listReplicaStarts,
  MAX_TIMESTAMP_VERSION,
  type SendListOffsets,
} from '../../wire/kafka/replica-ends.ts';
import { type TopicPartition, topicPartitionKey } from '../../wire/kafka/topic-partition.ts';
import type { BrokerReplicaEnd, ReplicaEndsPort, ReplicaQuery } from '../controller/ports.ts';
import type { BrokerLink } from './broker-link.ts';
import type { BrokerLinks } from './broker-links.ts';
import { listReplicaVolumes } from './replica-volumes.ts';

const LIST_OFFSETS = { request: ListOffsetsRequest, response: ListOffsetsResponse };
/** The first version that returns a single offset. */
const OLDEST_VERSION = 1;
/** A broker that has just started does not serve its replicas until it has the controller's commands. */
const RETRY_MS = 100;
/** A request of this size costs a broker a few milliseconds. */
const MAX_PARTITIONS_PER_REQUEST = 500;

/** Asks one broker. */
type List<T> = (link: BrokerLink, partitions: readonly TopicPartition[]) => Promise<ReadonlyMap<string, T>>;

/** `isRecent` is whether `send` uses {@link MAX_TIMESTAMP_VERSION}. */
type ListOffsets<T> = (
  send: SendListOffsets,
  partitions: readonly TopicPartition[],
  isRecent: boolean,
) => Promise<ReadonlyMap<string, T>>;

/** Asks brokers where the logs of their replicas start and end, and how much room they have. */
export class ReplicaEnds implements ReplicaEndsPort {
  private readonly env: Pick<Env, 'timers' | 'log'>;
  private readonly links: BrokerLinks;
  private readonly running = new Set<AbortController>();
  private isClosed = false;

  constructor(env: Pick<Env, 'timers' | 'log'>, links: BrokerLinks) {
    this.env = env;
    this.links = links;
  }

  of(
    queries: readonly ReplicaQuery[],
    timeoutMs: number,
    estimates: EpochEstimates,
  ): Promise<BrokerReplicaEnd[][]> {
    return this.ask(
      queries,
      timeoutMs,
      withListOffsets((...request) => listReplicaEnds(...request, estimates)),
    );
  }

  /** The log start offsets of the replicas that respond, and are not known to be damaged or to lack segments. */
  async startsOf(queries: readonly ReplicaQuery[], timeoutMs: number): Promise<number[][]> {
    const results = await this.ask(queries, timeoutMs, withListOffsets(listReplicaStarts));
    return results.map((starts) => starts.map(({ offset }) => offset).filter((offset) => offset >= 0));
  }

  /** The volumes of the replicas that respond. */
  volumesOf(queries: readonly ReplicaQuery[], timeoutMs: number): Promise<Volume[][]> {
    return this.ask(queries, timeoutMs, listReplicaVolumes);
  }

  private async ask<T>(
    queries: readonly ReplicaQuery[],
    timeoutMs: number,
    list: List<T>,
  ): Promise<(T & { brokerId: number })[][]> {
    const replicas = queries.flatMap(({ topic, partition, brokerIds }) =>
      brokerIds.map((brokerId) => ({ topic, partition, brokerId })),
    );
    const byBroker = new Map(
      await Promise.all(
        Array.from(
          groupBy(replicas, ({ brokerId }) => brokerId),
          async ([id, partitions]) => [id, await this.onBroker(id, partitions, timeoutMs, list)] as const,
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

  private async onBroker<T>(
    brokerId: number,
    partitions: readonly TopicPartition[],
    timeoutMs: number,
    list: List<T>,
  ): Promise<ReadonlyMap<string, T>> {
    const ends = new Map<string, T>();
    if (this.isClosed) return ends;
    const { timers, log } = this.env;
    const abort = new AbortController();
    const timer = timers.after(timeoutMs, () => abort.abort());
    this.running.add(abort);
    const missing = () => partitions.filter((each) => !ends.has(topicPartitionKey(each)));
    for (let isFirst = true; !abort.signal.aborted && missing().length > 0; isFirst = false) {
      try {
        if (!isFirst) await pause(timers, RETRY_MS, abort.signal);
        await unlessAborted(addEnds(this.links.to(brokerId), missing(), ends, list), abort.signal);
      } catch (error) {
        log.debug('a broker has not reported the ends of its logs', { broker: brokerId, error });
      }
    }
    this.running.delete(abort);
    timer.cancel();
    return ends;
  }
}

function withListOffsets<T>(list: ListOffsets<T>): List<T> {
  return async (link, partitions) => {
    const isRecent = await link.serves(ListOffsetsRequest, MAX_TIMESTAMP_VERSION);
    const version = isRecent ? MAX_TIMESTAMP_VERSION : OLDEST_VERSION;
    return list((request) => link.request(LIST_OFFSETS, version, request), partitions, isRecent);
  };
}

async function addEnds<T>(
  link: BrokerLink,
  partitions: readonly TopicPartition[],
  ends: Map<string, T>,
  list: List<T>,
): Promise<void> {
  for (let at = 0; at < partitions.length; at += MAX_PARTITIONS_PER_REQUEST) {
    const found = await list(link, partitions.slice(at, at + MAX_PARTITIONS_PER_REQUEST));
    for (const [key, end] of found) ends.set(key, end);
  }
}
