import type { Clock } from '../../../../env/clock.ts';
import { ErrorCode } from '../../../../wire/kafka/errors.ts';
import { groupMetadataTopic } from '../../../../wire/kafka/topic-name.ts';
import type { TopicPartition } from '../../../../wire/kafka/topic-partition.ts';
import type { MarkedEnd } from '../../../api/27-write-txn-markers.ts';
import type { GroupCoordinator } from '../../../coordinator/group/group-coordinator.ts';
import { encodeMarker } from '../../../coordinator/record-batches.ts';
import type { TransactionEnd } from '../../../coordinator/shard.ts';
import { isRefused } from '../../../replica/partition/partition.ts';
import type { ReplicaManager } from '../../../replica/replica-manager.ts';

export interface TransactionEndsOptions {
  readonly clock: Clock;
  readonly replicas: Pick<ReplicaManager, 'lookup' | 'appendMarkers'>;
  readonly groups: Pick<GroupCoordinator, 'endTransaction'>;
  /** `request.timeout.ms` */
  readonly timeoutMs: () => number;
}

/** An error for each partition. The keys are the caller's objects. */
export type EndErrors = ReadonlyMap<TopicPartition, ErrorCode>;

/** Writes commit and abort markers to partitions that this broker leads. */
export class TransactionEnds {
  private readonly options: TransactionEndsOptions;

  constructor(options: TransactionEndsOptions) {
    this.options = options;
  }

  /** Resolves when all in-sync replicas have the markers. */
  async write({ protocol, ...end }: MarkedEnd, partitions: readonly TopicPartition[]): Promise<EndErrors> {
    const errors = new Map<TopicPartition, ErrorCode>();
    const plain: TopicPartition[] = [];
    const ofGroups: TopicPartition[] = [];
    for (const topicPartition of partitions) {
      const error = this.refusal(topicPartition, protocol === 2 ? end : undefined);
      if (error !== undefined) errors.set(topicPartition, error);
      else (topicPartition.topic === groupMetadataTopic ? ofGroups : plain).push(topicPartition);
    }
    await Promise.all([
      this.append(end, plain, errors),
      ...ofGroups.map(async (topicPartition) => {
        const error = await this.options.groups.endTransaction(topicPartition.partition, end);
        // No coordinator has the partition, for example after a failed load. Append directly; the next load
        // finds the marker in the log.
        if (error === ErrorCode.NOT_COORDINATOR) await this.append(end, [topicPartition], errors);
        else errors.set(topicPartition, asLeaderError(error));
      }),
    ]);
    return errors;
  }

  /** `bumping` is set for a marker that bumps the producer epoch. */
  private refusal(
    topicPartition: TopicPartition,
    bumping: TransactionEnd | undefined,
  ): ErrorCode | undefined {
    const partition = this.options.replicas.lookup(topicPartition);
    const log = isRefused(partition) ? undefined : partition.localLog;
    if (log === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    if (log.config.messageFormatMagic < 2) return ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT;
    const isLate =
      bumping !== undefined && log.verifications.isLateEnd(bumping.producerId, bumping.producerEpoch);
    return isLate ? ErrorCode.INVALID_PRODUCER_EPOCH : undefined;
  }

  private async append(
    end: TransactionEnd,
    partitions: readonly TopicPartition[],
    errors: Map<TopicPartition, ErrorCode>,
  ): Promise<void> {
    const { clock, replicas, timeoutMs } = this.options;
    const marker = encodeMarker(end, clock.nowMs());
    const requests = partitions.map((topicPartition) => ({
      topicPartition,
      // Each log needs its own copy, because it writes its offset into the batch.
      records: Buffer.from(marker),
    }));
    const results = await replicas.appendMarkers(timeoutMs(), requests);
    partitions.forEach((each, at) => {
      errors.set(each, results[at]?.error ?? ErrorCode.UNKNOWN_SERVER_ERROR);
    });
  }
}

/** Maps group coordinator errors to the leader errors that transaction coordinators understand. */
function asLeaderError(error: number): ErrorCode {
  const isUnavailable =
    error === ErrorCode.COORDINATOR_NOT_AVAILABLE || error === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  return isUnavailable ? ErrorCode.NOT_LEADER_OR_FOLLOWER : (error as ErrorCode);
}
