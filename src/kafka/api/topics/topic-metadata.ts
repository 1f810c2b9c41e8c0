import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
import type { Draft } from '../../../wire/kafka/schema/index.ts';
import { reuseEncoding } from '../../../wire/kafka/schema/reused-encoding.ts';
import { isInternalTopic, topicNameError } from '../../../wire/kafka/topic-name.ts';
import type { ClusterImage, PartitionImage, TopicImage } from '../../metadata/cluster-image.ts';
import type { Broker, BrokerEndpoint } from '../../metadata/model.ts';

type TopicDraft = Draft<typeof MetadataResponse>['topics'][number];
type PartitionDraft = TopicDraft['partitions'][number];

/** Controls how unreachable brokers are reported, which depends on the request version. */
interface ViewOptions {
  /** The client's listener: addresses are those of this listener. */
  listenerName: string;
  /** Version 0: omit unreachable replicas and set an error. */
  errorUnavailableEndpoints: boolean;
  /** Version 6 and later: distinguish a leader that lacks this listener from one that is down. */
  errorUnavailableListeners: boolean;
}

/** The brokers that can be reached over a listener, with their addresses there. */
export function reachableBrokers(
  image: ClusterImage,
  listenerName: string,
): { broker: Broker; endpoint: BrokerEndpoint }[] {
  return [...image.brokers.values()].flatMap((broker) => {
    const endpoint = endpointOf(broker, listenerName);
    return endpoint === undefined ? [] : [{ broker, endpoint }];
  });
}

/** A topic as Metadata shows it (`ZkMetadataCache.getTopicMetadata`, 3.9). It shares arrays with the image. */
function topicMetadata(image: ClusterImage, topic: TopicImage, options: ViewOptions): TopicDraft {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: [...topic.partitions.values()].map((partition) =>
      partitionMetadata(image, partition, options),
    ),
  };
}

/**
 * Keeps the results of {@link topicMetadata} and their encodings. One depends only on its immutable topic, on the
 * options, and on which brokers are alive and have the listener.
 */
export class TopicMetadataCache {
  private readonly views = new Map<string, { brokers: string; topics: WeakMap<TopicImage, TopicDraft> }>();

  /** Returns a function that describes the topics of this image. Its results must not be changed. */
  describerOf(image: ClusterImage, options: ViewOptions): (topic: TopicImage) => TopicDraft {
    const key = Object.values(options).join();
    let brokers = '';
    for (const broker of image.brokers.values())
      brokers += `${broker.id}:${endpointOf(broker, options.listenerName) !== undefined},`;
    const known = this.views.get(key);
    const topics = known?.brokers === brokers ? known.topics : new WeakMap<TopicImage, TopicDraft>();
    this.views.set(key, { brokers, topics });
    return (topic) => {
      let draft = topics.get(topic);
      if (draft === undefined) {
        draft = reuseEncoding(topicMetadata(image, topic, options));
        topics.set(topic, draft);
      }
      return draft;
    };
  }
}

/** A deep copy, which may be changed. */
export function copyTopicMetadata(topic: TopicDraft): TopicDraft {
  const partitions = topic.partitions.map((partition) => ({
    ...partition,
    replicaNodes: [...partition.replicaNodes],
    isrNodes: [...partition.isrNodes],
    offlineReplicas: [...(partition.offlineReplicas ?? [])],
  }));
  return { ...topic, partitions };
}

/** The error for a topic that does not exist. */
export function missingTopicError(name: string): ErrorCode {
  return topicNameError(name) === null
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : ErrorCode.INVALID_TOPIC_EXCEPTION;
}

/** The partition's leader, or -1 if it cannot be reached over the listener. */
export function reachableLeader(
  image: ClusterImage,
  { leader }: PartitionImage,
  listenerName: string,
): number {
  return endpointOf(image.broker(leader), listenerName) === undefined ? -1 : leader;
}

function partitionMetadata(
  image: ClusterImage,
  partition: PartitionImage,
  options: ViewOptions,
): PartitionDraft {
  const reachable = (id: number) => endpointOf(image.broker(id), options.listenerName) !== undefined;
  const shown = (ids: readonly number[]) => (options.errorUnavailableEndpoints ? ids.filter(reachable) : ids);
  const replicaNodes = shown(partition.replicas);
  const isrNodes = shown(partition.isr);
  const leaderId = reachableLeader(image, partition, options.listenerName);
  const allShown =
    replicaNodes.length === partition.replicas.length && isrNodes.length === partition.isr.length;
  let errorCode: ErrorCode = allShown ? ErrorCode.NONE : ErrorCode.REPLICA_NOT_AVAILABLE;
  if (leaderId < 0) {
    const unreachable = options.errorUnavailableListeners && image.broker(partition.leader) !== undefined;
    errorCode = unreachable ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE;
  }
  return {
    errorCode,
    partitionIndex: partition.partition,
    leaderId,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes,
    isrNodes,
    offlineReplicas: partition.offlineReplicas,
  };
}

function endpointOf(broker: Broker | undefined, listenerName: string): BrokerEndpoint | undefined {
  return broker?.endpoints.find((endpoint) => endpoint.listenerName === listenerName);
}
