import type { ClusterOptions } from '../cluster/cluster-options.ts';
import type { Fetcher } from '../consumer/fetch/fetcher.ts';
import type { ConsumerGroup } from '../consumer/group/consumer-group.ts';
import type { Reader } from '../consumer/polling/reader.ts';
import type { RecordSource } from '../consumer/polling/record-source.ts';
import type { Sleepers } from '../consumer/polling/rhythm.ts';
import type { AssignedPartition } from '../consumer/state/assigned-partition.ts';
import type { ConsumerContext } from '../consumer/state/consumer-ports.ts';
import type { StoppableRun } from './run-slot.ts';

/** The insides of a consumer, for what calls handlers with its records. */
export interface Feed<K, V> {
  readonly context: ConsumerContext;
  readonly options: ClusterOptions;
  readonly source: RecordSource<K, V>;
  readonly fetcher: Fetcher;
  readonly group: ConsumerGroup | undefined;
  readonly sleepers: Sleepers;
  readonly reader: Reader;
}

/** The oldest record of a partition that is not finished. */
export interface Unfinished {
  readonly offset: number;
  /** When it was first given to the handler; undefined while it waits for that. */
  readonly sinceMs: number | undefined;
  readonly failures: number;
  readonly lastError: unknown;
}

/** What calls handlers: a consumer has one at a time. */
export interface Run extends StoppableRun {
  unfinished(partition: AssignedPartition): Unfinished | undefined;
  readonly isStopping: boolean;
  readonly running: number;
}

/** Until when no other member can have been given this consumer's partitions, on the monotonic clock. */
export function ownedUntilMs({ group }: Pick<Feed<unknown, unknown>, 'group'>): number {
  return group?.member?.tenure.untilMs ?? Number.POSITIVE_INFINITY;
}
