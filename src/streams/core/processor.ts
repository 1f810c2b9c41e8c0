import type { SourcePosition, StreamRecord } from './record.ts';
import type { StoreSpec } from './store.ts';
import type { UndoLog } from './undo-log.ts';

/** The instance of a node in one task. Processing is synchronous and depth first. */
export interface Processor<K = unknown, V = unknown> {
  process(record: StreamRecord<K, V>): void;
  close?(): void;
}

export type DropReason = 'late' | 'nullKey' | 'nullValue' | 'outOfOrder' | 'staleResponse';

export type PunctuationType = 'streamTime' | 'wallClock';

/** One call of an asynchronous operator. */
export interface Call {
  /** Aborted after `callTimeoutMs`, and when the result is no longer needed. */
  readonly signal: AbortSignal;
}

export interface Cancellable {
  cancel(): void;
}

/** Limits an operator's stream time to the watermark, while upstream tasks can still send earlier records. */
export interface EventClock {
  /** Infinity if the task has none. */
  readonly watermark: number;
  /** The time that decides what is late. It is below the watermark while that assumes ordered input. */
  readonly confirmed: number;
  /** The highest observed timestamp that the watermark has not reached yet, or -1. */
  readonly pendingTime: number;
  /** Returns the time to which a record with this timestamp advances the operator now. */
  observe(timestamp: number): number;
}

/** The link between one node and its task. It may also be used in punctuators and while a store flushes. */
export interface ProcessorContext<K = unknown, V = unknown> {
  /** Set if records may be skipped. An operator adds what it changes in memory. */
  readonly undo: UndoLog | undefined;
  /**
   * Emits a record that was stored earlier. If that fails, this record is skipped, and not the current one:
   * it would otherwise stay in the store and fail again with every later record.
   */
  release(record: StreamRecord, emit?: (record: StreamRecord) => void): void;
  readonly applicationId: string;
  /** The task's partition. */
  readonly partition: number;
  /** The highest timestamp that the task has seen, including the current record's, or -1. */
  readonly streamTime: number;
  /** The input record that is being processed. Undefined in a punctuator and in the flush before a commit. */
  readonly position: SourcePosition | undefined;
  wallClock(): number;
  /** Passes a record to all children in order, or to the one with this node name. */
  forward(record: StreamRecord<K, V>, child?: string): void;
  /** The task's instance of a store, or a global store. It is found by its name. */
  store<S>(spec: StoreSpec<S>): S;
  schedule(everyMs: number, type: PunctuationType, punctuator: (timestamp: number) => void): Cancellable;
  /** Counts and logs a dropped record, and reports a late one to the application's callback. */
  drop(record: StreamRecord, reason: DropReason): void;
  /**
   * Runs asynchronous work. Work with an equal `orderKey` (compared as in a Map) runs one at a time; null
   * imposes no order. `then` is called in the order of this node's `defer` calls. A commit waits for both.
   */
  defer<T>(orderKey: unknown, work: (call: Call) => T | PromiseLike<T>, then: (result: T) => void): void;
  /** Reads a time that is committed in the metadata of the task's offsets. */
  getMetadata(name: string): number | undefined;
  setMetadata(name: string, time: number): void;
  /**
   * Registers a callback for the idle timeout. It receives the time to which the node should advance its
   * stream time, closing windows as a record with that timestamp would. Parents are called before children.
   */
  onIdle(advance: (streamTime: number) => void): void;
  /**
   * When the watermark rises, `advance` receives the time that the observed records then reach. `delayMs` is how far
   * the timestamp of a result can be behind the stream time at which it is due.
   */
  eventClock(advance: (streamTime: number) => void, delayMs?: number, onConfirmed?: () => void): EventClock;
}
