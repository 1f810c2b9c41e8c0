import { groupBy } from '../../base/collections.ts';
import { ErrorCode } from '../../wire/kafka/errors.ts';
import {
  WriteTxnMarkersRequest,
  WriteTxnMarkersResponse,
} from '../../wire/kafka/messages/27-write-txn-markers.ts';
import type { Infer } from '../../wire/kafka/schema/index.ts';
import { byTopic, type TopicPartition } from '../../wire/kafka/topic-partition.ts';
import { mayOnCluster } from '../authorizer/access.ts';
import type { TransactionEnd } from '../coordinator/shard.ts';
import type { TransactionProtocol } from '../coordinator/transaction/transaction.ts';
import { type Handler, handler } from './common/handler.ts';

export interface MarkedEnd extends TransactionEnd {
  readonly protocol: TransactionProtocol;
}

/** Writes transaction markers to partitions that this broker leads. Returns errors by the given objects. */
export interface EndWriter {
  write(
    end: MarkedEnd,
    partitions: readonly TopicPartition[],
  ): Promise<ReadonlyMap<TopicPartition, ErrorCode>>;
}

/** WriteTxnMarkers: writes commit or abort markers for a transaction coordinator. */
export function writeTxnMarkersHandler({
  ends,
  servesProtocol2,
}: {
  ends: EndWriter;
  servesProtocol2: boolean;
}): Handler {
  return handler({
    request: WriteTxnMarkersRequest,
    response: WriteTxnMarkersResponse,
    versions: [0, servesProtocol2 ? 2 : 1],
    async handle(request, context) {
      // ALTER is enough, because operators use this request to abort hanging transactions.
      const isAllowed = mayOnCluster(context, 'ALTER', 'allowed') || mayOnCluster(context, 'CLUSTER_ACTION');
      const markers = request.markers.map(
        async ({ transactionResult: committed, transactionVersion, topics, ...end }) => {
          const partitions = topics.flatMap(({ name: topic, partitionIndexes }) =>
            partitionIndexes.map((partition) => ({ topic, partition })),
          );
          const errors = isAllowed
            ? await ends.write({ committed, protocol: transactionVersion >= 2 ? 2 : 1, ...end }, partitions)
            : new Map(partitions.map((each) => [each, ErrorCode.CLUSTER_AUTHORIZATION_FAILED]));
          const results = partitions.map((each) => ({
            errorCode: errors.get(each) ?? ErrorCode.UNKNOWN_SERVER_ERROR,
            topic: each.topic,
            partition: each.partition,
          }));
          return { producerId: end.producerId, results };
        },
      );
      return { markers: mergeByProducer(await Promise.all(markers)) };
    },
  });
}

interface MarkerResults {
  readonly producerId: bigint;
  readonly results: readonly (TopicPartition & { readonly errorCode: ErrorCode })[];
}

/**
 * After a leader change, Apache's coordinator can send several markers of one producer in a request. It reads
 * only one response entry per producer, and never completes a transaction whose partitions are in another.
 */
function mergeByProducer(
  markers: readonly MarkerResults[],
): Infer<typeof WriteTxnMarkersResponse>['markers'] {
  const byProducer = groupBy(markers, ({ producerId }) => producerId);
  return Array.from(byProducer, ([producerId, ofProducer]) => ({
    producerId,
    topics: Array.from(byTopic(ofProducer.flatMap(({ results }) => results)), ([name, results]) => {
      const errors = new Map(results.map(({ partition, errorCode }) => [partition, errorCode]));
      return {
        name,
        partitions: Array.from(errors, ([partitionIndex, errorCode]) => ({ partitionIndex, errorCode })),
      };
    }),
  }));
}
