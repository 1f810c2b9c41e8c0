import type { Timer } from '../../../env/timers.ts';
import type { ReceivedRecord } from '../consumer/state/consumer-record.ts';
import type { Unfinished } from './consumer-internals.ts';

/**
 * The input of one handler call: a record or a batch.
 *
 *   gathering --full or timed out--> queued --its lane is free--> ready --> running --> done
 *   running --failed--> backing off --> ready;  running --aborted--> ready
 */
export class Job<K, V> implements Unfinished {
  readonly records: [ReceivedRecord<K, V>, ...ReceivedRecord<K, V>[]];
  readonly offset: number;
  /** Jobs in the same lane run in order. */
  readonly lane: string | undefined;
  /** The partition's `handedBytes` when the job was created. */
  readonly bytesBefore: number;
  /** The next job of the same partition, of the same lane, and in the list of `ReadyJobs`. */
  next: Job<K, V> | undefined;
  nextInLane: Job<K, V> | undefined;
  nextReady: Job<K, V> | undefined;
  /** Runs while the job gathers records or backs off. */
  timer: Timer | undefined;
  sinceMs: number | undefined;
  failures = 0;
  lastError: unknown;
  /** Finished or discarded. */
  isDone = false;

  constructor(record: ReceivedRecord<K, V>, lane: string | undefined, bytesBefore: number) {
    this.records = [record];
    this.offset = record.offset;
    this.lane = lane;
    this.bytesBefore = bytesBefore;
  }
}
