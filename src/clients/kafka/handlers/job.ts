import type { Timer } from '../../../env/timers.ts';
import type { ReceivedRecord } from '../consumer/state/consumer-record.ts';
import type { Unfinished } from './feed.ts';

/**
 * What one call of a handler is given: a record, or a batch.
 *
 *     gathering --full, or its time is up--> queued --its lane is free--> ready --> running --> done
 *     running --failed--> resting --> ready;  running --aborted--> ready
 */
export class Job<K, V> implements Unfinished {
  readonly records: [ReceivedRecord<K, V>, ...ReceivedRecord<K, V>[]];
  readonly offset: number;
  /** Jobs of one lane run one after the other. */
  readonly lane: string | undefined;
  /** The partition's `handedBytes` when it came. */
  readonly bytesBefore: number;
  /** The next of its partition, and the next of its lane. */
  next: Job<K, V> | undefined;
  nextInLane: Job<K, V> | undefined;
  /** Runs while it gathers or rests. */
  timer: Timer | undefined;
  sinceMs: number | undefined;
  failures = 0;
  lastError: unknown;
  /** Finished, or not wanted any more. */
  isDone = false;

  constructor(record: ReceivedRecord<K, V>, lane: string | undefined, bytesBefore: number) {
    this.records = [record];
    this.offset = record.offset;
    this.lane = lane;
    this.bytesBefore = bytesBefore;
  }
}
