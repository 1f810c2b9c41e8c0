import { partitionRetryAtMs, repeatBackoffMs } from '../../cluster/backoff.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { AssignedPartition } from './assigned-partition.ts';

/** Counts a failure and delays the partition's next request. The first `immediate` failures in a row cause no delay. */
export function backOff({ env, settings }: Cluster, partition: AssignedPartition, immediate = 0): void {
  const delayMs = repeatBackoffMs(env.random, settings, ++partition.failures, immediate);
  partition.notBeforeMs = partitionRetryAtMs(env.clock.monotonicMs(), delayMs, settings);
}
