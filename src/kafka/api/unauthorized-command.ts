import { ErrorCode } from '../../wire/kafka/errors.ts';
import type { TopicPartition } from '../log/topic-partition.ts';
import type { CommandResult } from '../metadata/controller-commands.ts';

/** What comes of a controller's command from somebody who is no broker. */
export function unauthorized({
  partitions,
}: {
  readonly partitions: readonly TopicPartition[];
}): CommandResult {
  const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  return {
    errorCode,
    partitions: partitions.map(({ topic, partition }) => ({ topic, partition, errorCode })),
  };
}
