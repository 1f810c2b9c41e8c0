/** The result of an append: the batch's offsets, or a protocol error. */
export type AppendResult =
  | { readonly baseOffset: number; readonly nextOffset: number }
  | { readonly error: number };

/** A chunk of a coordinator partition's log, read during loading. */
export interface LoadedChunk {
  /** Whole batches from the requested offset on. Empty if there are none. */
  readonly records: Buffer;
  /** The first offset in the log, where loading starts. */
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
}

/**
 * A coordinator's interface to the log of its internal topic. The implementation must also call
 * {@link CoordinatorRuntime.highWatermarkAdvanced} when a high watermark moves, and may do so inside
 * `append`.
 */
export interface CoordinatorLog {
  /**
   * Appends one batch as the leader with acks=all, and fails if too few replicas are in sync. The log sets
   * the batch's base offset (0 on input) and leader epoch. The batch is committed once the high watermark
   * reaches `nextOffset`. With `transaction.partition.verification.enable`, a transaction's first batch in a
   * partition needs its verification token.
   */
  append(partition: number, batch: Buffer, verification?: symbol): AppendResult;
  /**
   * Reads batches up to the log end, even beyond the high watermark. An undefined `fromOffset` means the log
   * start. The first batch is returned whole even if it exceeds `maxBytes`.
   */
  read(
    partition: number,
    fromOffset: number | undefined,
    maxBytes: number,
  ): Promise<LoadedChunk | { readonly error: number }>;
  /** The largest batch that `append` currently accepts (the topic's `max.message.bytes`). */
  maxBatchBytes(partition: number): number;
}
