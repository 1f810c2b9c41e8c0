import { ErrorCode, errorOf } from '../../../../wire/kafka/errors.ts';
import {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../../../wire/kafka/messages/08-offset-commit.ts';
import { OffsetFetchRequest, OffsetFetchResponse } from '../../../../wire/kafka/messages/09-offset-fetch.ts';
import { byTopic } from '../../../../wire/kafka/topic-partition.ts';
import type { Cluster, RetryOptions } from '../../cluster/cluster.ts';
import type { TopicPartition } from '../../cluster/cluster-metadata.ts';
import { checkTopicIds, type ReadOffset, warnOfRecreated } from '../../cluster/offset-topics.ts';
import {
  BrokerError,
  GroupDeletedError,
  isRetriable,
  KafkaError,
  throwIfError,
} from '../../common/kafka-error.ts';
import type { CommittedPosition, GroupMetadata, OffsetToCommit } from '../state/consumer-offsets.ts';
import { EARLIEST_TIMESTAMP } from '../state/list-offsets.ts';

const COMMIT = { request: OffsetCommitRequest, response: OffsetCommitResponse };
const FETCH = { request: OffsetFetchRequest, response: OffsetFetchResponse };
/**
 * Version 10 uses topic ids. Version 0 uses ZooKeeper, and version 1 of OffsetCommit has no retention time.
 */
const COMMIT_VERSIONS = { min: 2, max: 9 };
const FETCH_VERSIONS = { min: 1, max: 9 };
const FIRST_FETCH_OF_GROUPS = 8;
const FIRST_FETCH_STABLE = 7;
const FIRST_FETCH_OF_MEMBERS = 9;

/** An offset waiting to be committed. Another member may own the partition by the time it is sent. */
export interface Commit extends OffsetToCommit, ReadOffset {
  /** When a fetch of the partition last succeeded, on the monotonic clock. */
  readonly respondedAtMs?: number | undefined;
  /** Whether this consumer may still commit the offset. */
  readonly isValid: () => boolean;
  /** @internal Ends the retries before `apiTimeoutMs`, unless another offset of the request still needs them. */
  readonly isExhausted?: ((failures: number) => boolean) | undefined;
}

/** By `topic-partition`. */
type OffsetsToCommit = ReadonlyMap<string, Commit>;

export interface CommitPorts {
  readonly cluster: Cluster;
  readonly groupId: string;
  /** Whether the group uses member epochs (KIP-848). OffsetFetch then also carries the member's identity. */
  readonly hasEpochs: boolean;
  /** @internal Whether an offset of -2, which kafkajs commits to mean the beginning, is returned instead of ignored. */
  readonly keepsEarliest?: boolean;
  identity(): GroupMetadata;
  /** Resolves to the identity to commit with, once no join is in progress. */
  settled(): Promise<GroupMetadata>;
  refused(errorCode: number, identity: GroupMetadata): void;
}

/** Commits made while another was in flight, merged into one. */
interface Waiting {
  readonly offsets: Map<string, Commit>;
  readonly done: Promise<Outcome>;
}

/** By `topic-partition`. */
type PartitionErrors = ReadonlyMap<string, BrokerError>;

interface Outcome {
  readonly errors: PartitionErrors;
  /** The offsets that were not sent, because their topic was recreated. */
  readonly dropped: readonly Commit[];
}

/** For this long after a successful fetch, the first attempt of a commit does not check the topic id. */
const TOPIC_ID_TRUSTED_MS = 1000;

/** Errors of a commit that concern one topic or partition: the coordinator has stored the other offsets. */
const OF_PARTITION: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.OFFSET_METADATA_TOO_LARGE,
]);

/** A coordinator may not know a new topic yet. Retrying for longer would let a deleted one delay all later commits. */
const UNKNOWN_TOPIC_ATTEMPTS = 3;

/** Errors which mean that the member's identity or generation is not current. */
const REFUSED: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.REBALANCE_IN_PROGRESS,
]);

/** Errors which mean that a KIP-848 member has not yet learned its current epoch. */
const OUTDATED: ReadonlySet<number> = new Set([
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.FENCED_MEMBER_EPOCH,
  ErrorCode.UNKNOWN_MEMBER_ID,
]);

/**
 * Reads and writes a group's offsets at its coordinator. Only one commit is in flight at a time, so that
 * offsets never move backwards. Commits made meanwhile are merged.
 */
export class CommittedOffsets {
  private readonly ports: CommitPorts;
  private waiting: Waiting | undefined;
  /** Settles when the most recently started commit does. Never rejects. */
  private last: Promise<unknown> | undefined;

  constructor(ports: CommitPorts) {
    this.ports = ports;
  }

  /**
   * Resolves to the offsets that have been committed. That of a recreated topic is logged and left out, which has
   * the same effect as a commit just before the deletion. Rejects with a {@link KafkaError}.
   */
  async commit<T extends Commit>(offsets: ReadonlyMap<string, T>): Promise<T[]> {
    const { errors, dropped } = await this.enqueue(offsets);
    for (const [key, error] of errors) if (offsets.has(key)) throw error;
    const droppedKeys = new Set(dropped.map(({ topic, partition }) => `${topic}-${partition}`));
    return [...offsets].flatMap(([key, offset]) => (droppedKeys.has(key) ? [] : [offset]));
  }

  private enqueue(offsets: OffsetsToCommit): Promise<Outcome> {
    if (this.waiting === undefined) {
      const all = new Map(offsets);
      const done = this.runAfter(this.last, all);
      this.waiting = { offsets: all, done };
      const quiet = done.catch(() => undefined);
      this.last = quiet;
      void quiet.then(() => {
        if (this.last === quiet) this.last = undefined;
      });
      return done;
    }
    for (const [key, offset] of offsets) this.waiting.offsets.set(key, offset);
    return this.waiting.done;
  }

  /** Resolves when nothing is being committed. */
  async idle(): Promise<void> {
    await this.last;
  }

  /** Fetches the committed offsets once, by `topic-partition`. Partitions without an offset are omitted. */
  async fetchOnce(
    partitions: readonly TopicPartition[],
  ): Promise<{ offsets: ReadonlyMap<string, CommittedPosition>; errors: PartitionErrors }> {
    const { cluster, groupId } = this.ports;
    // Require stable offsets at any isolation level: starting before the offsets of an open transaction would
    // repeat its work (KIP-447).
    const requireStable = true;
    const topics = [...byTopic(partitions)].map(([name, group]) => ({
      name,
      partitionIndexes: group.map(({ partition }) => partition),
    }));
    const response = await cluster.request(
      { coordinator: 'group', key: groupId },
      FETCH,
      (version) => {
        if (version < FIRST_FETCH_OF_GROUPS) {
          return { groupId, topics, ...(version >= FIRST_FETCH_STABLE ? { requireStable } : {}) };
        }
        return { groups: [{ groupId, topics, ...this.asMember(version) }], requireStable };
      },
      { versions: FETCH_VERSIONS },
    );
    const result = response.groups[0] ?? response;
    cluster.coordinatorMoved('group', groupId, result.errorCode);
    this.throwIfOutdated(result.errorCode, `offsets of group ${groupId}`);
    throwIfError(result.errorCode, `offsets of group ${groupId}`);
    const offsets = new Map<string, CommittedPosition>();
    const errors = new Map<string, BrokerError>();
    for (const { name, partitions: partitionResponses } of result.topics) {
      for (const one of partitionResponses) {
        cluster.coordinatorMoved('group', groupId, one.errorCode);
        const key = `${name}-${one.partitionIndex}`;
        if (one.errorCode !== ErrorCode.NONE)
          errors.set(key, new BrokerError(one.errorCode, `offset of group ${groupId} in ${key}`));
        const isEarliest = this.ports.keepsEarliest === true && one.committedOffset === EARLIEST_TIMESTAMP;
        if (one.errorCode !== ErrorCode.NONE || (one.committedOffset < 0 && !isEarliest)) continue;
        offsets.set(key, {
          offset: Number(one.committedOffset),
          leaderEpoch: one.committedLeaderEpoch,
          metadata: one.metadata,
        });
      }
    }
    return { offsets, errors };
  }

  /** Like {@link fetchOnce}, but retries retriable errors. */
  fetch(
    partitions: readonly TopicPartition[],
    options: RetryOptions = {},
  ): Promise<ReadonlyMap<string, CommittedPosition>> {
    return this.ports.cluster.retry(async () => {
      const { offsets, errors } = await this.fetchOnce(partitions);
      const all = [...errors.values()];
      if (all.length > 0) throw all.find(({ retriable }) => !retriable) ?? all[0];
      return offsets;
    }, options);
  }

  /** Throws if the member epoch is stale. The error is retriable: the next heartbeat updates the epoch. */
  private throwIfOutdated(errorCode: number, what: string): void {
    if (!this.ports.hasEpochs || !OUTDATED.has(errorCode)) return;
    const { name, text } = errorOf(errorCode);
    throw new KafkaError(name, `${what}: ${text} (${name})`, { retriable: true });
  }

  /** The member fields of OffsetFetch, with which the coordinator fences a stale member. */
  private asMember(version: number): { memberId: string; memberEpoch: number } | undefined {
    const { memberId, generationId } = this.ports.identity();
    if (!this.ports.hasEpochs || version < FIRST_FETCH_OF_MEMBERS || memberId === '') return undefined;
    return { memberId, memberEpoch: generationId };
  }

  private async runAfter(before: Promise<unknown> | undefined, offsets: OffsetsToCommit): Promise<Outcome> {
    // Even the first commit yields here, so that commits made in the same turn are merged.
    await before;
    this.waiting = undefined;
    if (offsets.size === 0) return { errors: new Map(), dropped: [] };
    const { cluster, groupId } = this.ports;
    let attempts = 0;
    let sends = 0;
    const attempt = async (): Promise<Outcome> => {
      const outcome = await this.commitOnce([...offsets.values()], sends++ > 0);
      const unknown = [...outcome.errors.values()].find(({ retriable }) => retriable);
      if (unknown !== undefined && ++attempts < UNKNOWN_TOPIC_ATTEMPTS) throw unknown;
      return outcome;
    };
    const isTransient = (error: unknown): boolean =>
      isRetriableCommitError(error) &&
      ![...offsets.values()].every(({ isExhausted }) => isExhausted?.(sends));
    const outcome = await cluster.retry(attempt, { isTransient });
    warnOfRecreated(cluster, groupId, outcome.dropped);
    return outcome;
  }

  private async commitOnce(offsets: readonly Commit[], isRetry: boolean): Promise<Outcome> {
    const { cluster, groupId } = this.ports;
    const isInDoubt = ({ topic, topicId, respondedAtMs = Number.NEGATIVE_INFINITY }: Commit): boolean =>
      isRetry ||
      cluster.metadata.topics.get(topic)?.topicId !== topicId ||
      cluster.env.clock.monotonicMs() - respondedAtMs > TOPIC_ID_TRUSTED_MS;
    const identity = await this.ports.settled();
    const { current, missing, recreated } = await checkTopicIds(cluster, groupId, offsets, isInDoubt);
    // Start again after a join during the check. An evicted member keeps its identity, so that it is refused.
    const { generationId } = await this.ports.settled();
    if (generationId >= 0 && generationId !== identity.generationId) return this.commitOnce(offsets, isRetry);
    for (const { topic, partition, isValid } of offsets) {
      if (isValid()) continue;
      throw new BrokerError(
        ErrorCode.REBALANCE_IN_PROGRESS,
        `commit of group ${groupId} in ${topic}-${partition}`,
        'the partition was revoked in a rebalance',
      );
    }
    const errors = current.length === 0 ? new Map<string, BrokerError>() : await this.send(current, identity);
    for (const { topic, partition } of missing) {
      const key = `${topic}-${partition}`;
      errors.set(
        key,
        new BrokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `commit of group ${groupId} in ${key}`),
      );
    }
    return { errors, dropped: recreated };
  }

  private async send(offsets: readonly Commit[], identity: GroupMetadata): Promise<Map<string, BrokerError>> {
    const { cluster, groupId } = this.ports;
    const response = await cluster.request(
      { coordinator: 'group', key: groupId },
      COMMIT,
      {
        groupId,
        generationIdOrMemberEpoch: identity.generationId,
        memberId: identity.memberId,
        groupInstanceId: identity.groupInstanceId,
        topics: [...byTopic(offsets)].map(([name, group]) => ({
          name,
          partitions: group.map(({ partition, offset, leaderEpoch = -1, metadata = '' }) => ({
            partitionIndex: partition,
            committedOffset: offset,
            committedLeaderEpoch: leaderEpoch,
            committedMetadata: metadata,
          })),
        })),
      },
      { versions: COMMIT_VERSIONS },
    );
    const errors = new Map<string, BrokerError>();
    for (const { name, partitions } of response.topics) {
      for (const { partitionIndex, errorCode } of partitions) {
        if (errorCode === ErrorCode.NONE) continue;
        cluster.coordinatorMoved('group', groupId, errorCode);
        const what = `commit of group ${groupId} in ${name}-${partitionIndex}`;
        if (errorCode === ErrorCode.STALE_MEMBER_EPOCH) this.throwIfOutdated(errorCode, what);
        if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND && identity.generationId >= 0) {
          this.ports.refused(ErrorCode.ILLEGAL_GENERATION, identity);
          throw new GroupDeletedError(errorCode, what);
        }
        if (REFUSED.has(errorCode)) this.ports.refused(errorCode, identity);
        const error = new BrokerError(errorCode, what);
        if (!OF_PARTITION.has(errorCode)) throw error;
        errors.set(`${name}-${partitionIndex}`, error);
      }
    }
    return errors;
  }
}

/** Rebalance errors are not retried here: they can clear only after the membership has had a turn. */
function isRetriableCommitError(error: unknown): boolean {
  return isRetriable(error) && !(error instanceof BrokerError && REFUSED.has(error.errorCode));
}
