import { ListOffsetsRequest, ListOffsetsResponse } from '../../../wire/kafka/messages/02-list-offsets.ts';
import { listReplicaEnds, MAX_TIMESTAMP_VERSION } from '../../../wire/kafka/replica-ends.ts';
import { isKafkaError, KafkaError } from '../common/kafka-error.ts';
import { type AdminCall, keyed } from './admin-call.ts';
import { type ItemResults, partitionKey } from './item-results.ts';
import { type Replica, replicaKey } from './log-dirs.ts';

export interface ReplicaEndDescription extends Replica {
  /** The log end offset, which can be above the high watermark. */
  readonly endOffset: number;
  /** The leader epoch of the record with the largest timestamp; -1 for an empty log or a broker before 3.0. */
  readonly leaderEpoch: number;
  /** Up to 16 leader epochs of the log, ending with that of its last batch. Apache's brokers do not report them. */
  readonly recentEpochs?: readonly { readonly epoch: number; readonly startOffset: number }[];
}

const LIST_OFFSETS = { request: ListOffsetsRequest, response: ListOffsetsResponse };

/** @internal */
export function describeReplicaEnds(
  call: AdminCall,
  replicas: readonly Replica[],
): ItemResults<string, ReplicaEndDescription> {
  return call.toBrokers(
    keyed(replicas, replicaKey),
    ({ brokerId }) => brokerId,
    async (target, open) => {
      const listFrom = (min: number) =>
        listReplicaEnds(
          (request) => call.request(target, LIST_OFFSETS, request, { min }),
          [...open.values()],
          min >= MAX_TIMESTAMP_VERSION,
        );
      const ends = await listFrom(MAX_TIMESTAMP_VERSION).catch((error: unknown) => {
        if (!isKafkaError(error, 'UNSUPPORTED_VERSION')) throw error;
        return listFrom(1);
      });
      return new Map(
        Array.from(open, ([key, { topic, partition, brokerId }]) => {
          const end = ends.get(partitionKey({ topic, partition }));
          return [key, end === undefined ? notReported(key) : { topic, partition, brokerId, ...end }];
        }),
      );
    },
  );
}

function notReported(key: string): KafkaError {
  return new KafkaError(
    'REPLICA_NOT_AVAILABLE',
    `replica ${key} is offline, is not on that broker, or may not be described by this user`,
  );
}
