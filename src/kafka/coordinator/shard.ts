import type { ByteWriter } from '../../base/byte-writer.ts';
import type { TimeSlicer } from '../../base/time-slicer.ts';
import type { RecordHeader } from '../../wire/kafka/records/record.ts';
import type { TimerTable } from './timer-table.ts';

/** The origin of a record that is being replayed. */
export interface RecordPosition {
  /** Offset of the batch's first record. */
  readonly baseOffset: number;
  /** Producer of a transactional batch; undefined for all others. */
  readonly producerId: bigint | undefined;
}

/** Identifies the transaction that a write belongs to. */
export interface InTransaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  /**
   * The token showing that the transaction coordinator has verified this partition. See
   * {@link CoordinatorLog.append}.
   */
  readonly verification: symbol | undefined;
}

/** The outcome of a transaction, as decided by its coordinator. */
export interface TransactionEnd {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly committed: boolean;
  readonly coordinatorEpoch: number;
}

/**
 * A handler's result: the records to append, and callbacks for when they are committed or rejected. The
 * handler may change in-memory state, but not state that replay maintains.
 */
export interface CoordinatorResult<R> {
  readonly records: readonly R[];
  /**
   * Called once: with 0 after the records are replayed, or with the append's error. After REQUEST_TIMED_OUT
   * the records may still be committed later. May return another write.
   */
  readonly committed?: (error: number) => CoordinatorResult<R> | undefined;
  /**
   * Called once, when the records are replayed, rejected or abandoned with the leadership. Coincides with
   * `committed` except after a timeout.
   */
  readonly settled?: () => void;
  /** The records may be split into several batches. Otherwise they are appended atomically in one. */
  readonly splittable?: boolean;
  /** The records take effect with the commit of this transaction. */
  readonly transaction?: InTransaction;
  /** A transaction marker to write instead of records. */
  readonly end?: TransactionEnd;
}

/** Converts a coordinator's records to and from the keys and values of its topic. */
export interface CoordinatorCodec<R> {
  /** Writes nothing to `valueWriter` for a tombstone. */
  write(record: R, keyWriter: ByteWriter, valueWriter: ByteWriter): void;
  /** For data that Apache's value has no field for. Other readers of the topic ignore headers. */
  headerOf?(record: R): { readonly key: string; readonly value: Buffer } | undefined;
  /** Returns undefined for an unknown record type. Throws MalformedError for a corrupt record. */
  decode(key: Buffer, value: Buffer | null, headers?: readonly RecordHeader[]): R | undefined;
}

/**
 * The state machine for one partition of a coordinator's topic. Its durable state changes only on replay.
 * Other state, such as pending requests, is in memory and is lost with the leadership.
 *
 * @template R records, @template T timer events
 */
export interface CoordinatorShard<R, T> {
  replay(record: R, position: RecordPosition): void;
  /** A transaction that wrote to this partition has ended. */
  replayEndTransaction(producerId: bigint, committed: boolean): void;
  /**
   * Called when the log is fully replayed, to set timers and prepare to serve. Runs in steps for
   * {@link TimeSlicer.run}.
   */
  loaded(): Generator<number, void>;
  /**
   * Called when leadership is lost. Must respond to all pending requests. No further appends are possible.
   */
  unloaded(): void;
  /** A timer of this shard is due. */
  timer(event: T): CoordinatorResult<R> | undefined;
}

/** What the runtime gives to a shard. */
export interface ShardContext<T> {
  readonly partition: number;
  readonly timers: TimerTable<T>;
  /** Lets a timer report unusually long work, which defers the remaining timers to another turn. */
  readonly pace: TimeSlicer;
}
