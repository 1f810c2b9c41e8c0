import { ErrorCode } from '../../../wire/kafka/errors.ts';
import {
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse,
} from '../../../wire/kafka/messages/75-describe-topic-partitions.ts';
import type { Infer } from '../../../wire/kafka/schema/index.ts';
import type { CallOptions } from '../common/call-options.ts';
import { BrokerError, isKafkaError, type KafkaError } from '../common/kafka-error.ts';
import { type AdminCall, type Outcomes, selfKeyed } from './admin-call.ts';
import type { ItemResults } from './item-results.ts';
import { authorizedOperations } from './operations.ts';
import type { PartitionDescription, TopicDescription } from './topic-description.ts';
import { isUnknownTopic, type TopicSelection, topicsOfMetadata } from './topics.ts';

export interface DescribeTopicsOptions extends CallOptions {
  readonly includeAuthorizedOperations?: boolean;
  /** Maximum partitions per page, for brokers that paginate the response. Default 2000. */
  readonly partitionsPerPage?: number;
}

type TopicResponse = Infer<typeof DescribeTopicPartitionsResponse>['topics'][number];
type Cursor = Infer<typeof DescribeTopicPartitionsResponse>['nextCursor'];

/**
 * @internal Uses DescribeTopicPartitions (KIP-966) if supported. Uses Metadata otherwise, and for topic ids.
 */
export function describeTopics(
  call: AdminCall,
  selection: TopicSelection,
  options: DescribeTopicsOptions,
): ItemResults<string, TopicDescription> {
  const { includeAuthorizedOperations = false, partitionsPerPage = 2000 } = options;
  if ('topicIds' in selection) {
    return call.toAny(selfKeyed(selection.topicIds), (_, open) => {
      const requested = [...open.keys()].map((topicId) => ({ name: null, topicId }));
      return topicsOfMetadata(call, requested, includeAuthorizedOperations);
    });
  }
  return call.toAny(selfKeyed(selection), async (_, open) => {
    const names = [...open.keys()].sort();
    try {
      const described = await describePaged(call, names, partitionsPerPage);
      if (!mayLackMetadata([...described.values()])) return described;
    } catch (error) {
      if (!isKafkaError(error, 'UNSUPPORTED')) throw error;
    }
    const requested = names.map((name) => ({ name }));
    return topicsOfMetadata(call, requested, includeAuthorizedOperations);
  });
}

/** Only a Metadata response shows whether the topics are missing, or the broker has just started. */
function mayLackMetadata(outcomes: readonly (TopicDescription | KafkaError)[]): boolean {
  const errors = outcomes.filter((outcome) => outcome instanceof BrokerError);
  return errors.length === outcomes.length && errors.some(({ errorCode }) => isUnknownTopic(errorCode));
}

async function describePaged(
  call: AdminCall,
  names: readonly string[],
  responsePartitionLimit: number,
): Promise<Outcomes<string, TopicDescription>> {
  const described = new Map<string, TopicDescription | KafkaError>();
  let cursor: Cursor = null;
  do {
    const page: Infer<typeof DescribeTopicPartitionsResponse> = await call.request(
      'any',
      { request: DescribeTopicPartitionsRequest, response: DescribeTopicPartitionsResponse },
      { topics: names.map((name) => ({ name })), responsePartitionLimit, cursor },
    );
    for (const topic of page.topics) addTo(described, topic);
    cursor = isAhead(page.nextCursor, cursor) ? page.nextCursor : null;
  } while (cursor !== null);
  return described;
}

/** Whether the cursor has advanced. A repeated cursor would cause an endless loop. */
function isAhead(next: Cursor, before: Cursor): boolean {
  if (next === null || before === null) return next !== null;
  if (next.topicName !== before.topicName) return next.topicName > before.topicName;
  return next.partitionIndex > before.partitionIndex;
}

function addTo(described: Map<string, TopicDescription | KafkaError>, topic: TopicResponse): void {
  const name = topic.name ?? '';
  if (topic.errorCode !== ErrorCode.NONE) {
    described.set(name, new BrokerError(topic.errorCode, `topic ${name}`));
    return;
  }
  const before = described.get(name);
  const known = before === undefined || !('partitions' in before) ? [] : before.partitions;
  described.set(name, {
    name,
    topicId: topic.topicId,
    isInternal: topic.isInternal,
    partitions: [...known, ...topic.partitions.map(partitionOf)].sort((a, b) => a.partition - b.partition),
    authorizedOperations: authorizedOperations(topic.topicAuthorizedOperations),
  });
}

function partitionOf(partition: TopicResponse['partitions'][number]): PartitionDescription {
  return {
    partition: partition.partitionIndex,
    leader: partition.leaderId,
    leaderEpoch: partition.leaderEpoch,
    replicas: partition.replicaNodes,
    isr: partition.isrNodes,
    offlineReplicas: partition.offlineReplicas,
    eligibleLeaderReplicas: partition.eligibleLeaderReplicas ?? undefined,
    lastKnownEligibleLeaderReplicas: partition.lastKnownElr ?? undefined,
  };
}
