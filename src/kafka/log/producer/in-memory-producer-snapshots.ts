import { encodeProducerSnapshot } from './producer-snapshot.ts';
import type { ProducerStateEntry } from './producer-state-entry.ts';

/** How much of a log is replayed at most before it is cut. */
const EVERY_BYTES = 32 * 1024 * 1024;
/** Where so many producers write, a longer replay costs less than the memory. */
const MAX_PRODUCERS = 2000;

interface InMemorySnapshot {
  readonly offset: number;
  /** As in a snapshot file. */
  readonly state: Buffer;
}

/**
 * What a log's producers were like at some offsets of its last segment, in memory: a log that is cut there need not be
 * read from where the segment begins, which may be a gigabyte away.
 */
export class InMemoryProducerSnapshots {
  private list: InMemorySnapshot[] = [];
  private bytesSince = 0;

  appended(bytes: number, offset: number, producers: ReadonlyMap<bigint, ProducerStateEntry>): void {
    this.bytesSince += bytes;
    if (this.bytesSince < EVERY_BYTES) return;
    this.bytesSince = 0;
    if (producers.size === 0 || producers.size > MAX_PRODUCERS) return;
    this.list.push({ offset, state: encodeProducerSnapshot(producers.values()) });
  }

  /** The last one at or before an offset. */
  floor(offset: number): InMemorySnapshot | undefined {
    return this.list.findLast((each) => each.offset <= offset);
  }

  clear(): void {
    this.list = [];
    this.bytesSince = 0;
  }
}
