import type { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';
import type { CommandResult } from '../../metadata/controller-commands.ts';

/** Builds a result with the same error for a controller request and each of its partitions. */
export function refusedCommand(
  { partitions }: { readonly partitions: readonly TopicPartition[] },
  errorCode: ErrorCode,
): CommandResult {
  return {
    errorCode,
    partitions: partitions.map(({ topic, partition }) => ({ topic, partition, errorCode })),
  };
}
