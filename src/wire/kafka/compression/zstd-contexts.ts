/** Limits of the data that reused contexts take. They bound the memory that the contexts keep. */
export const MAX_REUSED_INPUT_BYTES: number = 512 * 1024;
export const MAX_REUSED_OUTPUT_BYTES: number = 2 * 1024 * 1024;

/**
 * A zstd library whose contexts and output memory serve many calls, because creating them costs as much as the
 * work on a small batch. A result is valid until zstd is used again, so it cannot be the next input. Undefined
 * means that the caller must use a new context, which also reports damaged input.
 */
export interface ZstdContexts {
  /** The frame declares its content size. */
  compress(bytes: Buffer, level: number): Buffer | undefined;
  /** Takes exactly one whole frame. Throws `DecompressionLimitError` if the output does not fit. */
  decompress(frame: Buffer, capacityBytes: number): Buffer | undefined;
}
