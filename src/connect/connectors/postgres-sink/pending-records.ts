import type { SinkPartitionControl } from '../../core/connector.ts';
import type { SinkRecord } from '../../core/record.ts';

type Place = SinkRecord['original'];

export const partitionOf = ({ topic, partition }: Omit<Place, 'offset'>): string => `${topic}-${partition}`;

/** The records of a `put`, and which of them are to be written. */
export class PendingRecords {
  readonly records: readonly SinkRecord[];
  /** Bad records, with their errors. */
  readonly rejected = new Map<SinkRecord, unknown>();
  /** Records that write no row: snapshot markers, and records that a snapshot replaces. */
  readonly omitted = new Set<SinkRecord>();
  /** Records that are counted as skipped, with the reasons. */
  readonly skipped = new Map<SinkRecord, string>();
  private readonly control: SinkPartitionControl | undefined;
  private readonly starts = new Map<string, number>();
  private readonly ends = new Map<string, number>();

  constructor(records: readonly SinkRecord[], control: SinkPartitionControl | undefined) {
    this.records = records;
    this.control = control;
  }

  has(record: SinkRecord): boolean {
    const { original } = record;
    return !this.isPostponed(record) && original.offset >= (this.starts.get(partitionOf(original)) ?? 0);
  }

  isPostponed({ original }: SinkRecord): boolean {
    return original.offset >= (this.ends.get(partitionOf(original)) ?? Infinity);
  }

  skipBefore(place: Place): void {
    this.starts.set(partitionOf(place), place.offset);
  }

  /** Leaves the partition's records from `place` on to a later `put`. Throws `error` if the caller cannot do that. */
  postpone(place: Place, error: unknown): void {
    if (this.control === undefined) throw error;
    if (place.offset >= (this.ends.get(partitionOf(place)) ?? Infinity)) return;
    this.ends.set(partitionOf(place), place.offset);
    this.control.postpone(place, error);
  }
}
