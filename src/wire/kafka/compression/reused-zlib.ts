import { NOT_DECODED } from './decode-buffer.ts';
import { DecompressionError, DecompressionLimitError } from './errors.ts';

/** The input of one step. It bounds the step's time even if the blocks are tiny and have no output. */
const STEP_INPUT_BYTES = 16 * 1024;
const STEP_OUTPUT_BYTES = 128 * 1024;
/** About the size of a block that has code tables but no output. */
const EMPTY_BLOCK_BYTES = 16;
const NO_FLUSH = 0;

/** The undocumented parts of a `node:zlib` stream that its synchronous functions use. */
interface StreamInternals {
  readonly _handle: {
    onerror: () => void;
    reset(): void;
    writeSync(
      flush: number,
      input: Buffer,
      inputAt: number,
      inputBytes: number,
      output: Buffer,
      outputAt: number,
      outputBytes: number,
    ): void;
  };
  /** The unused bytes of the output and of the input after a write. */
  readonly _writeState: Uint32Array;
  close(): void;
}

interface ZlibCodec {
  createStream(): object;
  /** The flush mode for the end of the input. */
  readonly finish: number;
  /** Whether the stream must be reset before it reads another input. */
  readonly needsReset: boolean;
}

/**
 * Processes many inputs with one native context, into the caller's memory. `gunzipSync` and its relatives
 * create a stream, a context and output buffers for each call, which costs more than decompressing a small batch.
 */
export class ReusedZlib {
  private readonly codec: ZlibCodec;
  private stream: StreamInternals | undefined;
  private hasFailed = false;

  constructor(codec: ZlibCodec) {
    this.codec = codec;
  }

  /**
   * Returns the output's length, or {@link NOT_DECODED}. `output` must be longer than `limitBytes`, because one
   * more byte shows that the limit is exceeded, which throws {@link DecompressionLimitError}.
   */
  process(input: Buffer, output: Buffer, limitBytes: number): number {
    // To a used stream, an empty write can be the end of the previous input: Node 26 writes no zstd frame for it.
    if (input.length === 0) this.close();
    const capacityBytes = limitBytes + 1;
    this.stream ??= this.open();
    const { _handle: handle, _writeState: unused } = this.stream;
    handle.writeSync(this.codec.finish, input, 0, input.length, output, 0, capacityBytes);
    // A failed write leaves the counts of the write before it.
    const length = this.hasFailed ? NOT_DECODED : capacityBytes - (unused[0] ?? 0);
    if (length === NOT_DECODED || length > limitBytes || unused[1] !== 0) {
      this.close();
      if (length > limitBytes) throw new DecompressionLimitError(limitBytes);
      return NOT_DECODED;
    }
    if (this.codec.needsReset) handle.reset();
    return length;
  }

  /**
   * Decompresses one input in chunks, each valid until the next, and closes the stream. The instance must not be
   * used for anything else meanwhile.
   */
  *chunks(input: Buffer): Generator<Buffer, void> {
    const output = Buffer.allocUnsafeSlow(STEP_OUTPUT_BYTES);
    this.stream ??= this.open();
    const { _handle: handle, _writeState: unused } = this.stream;
    try {
      for (let at = 0, hasEnded = false; !hasEnded; ) {
        const inputBytes = Math.min(STEP_INPUT_BYTES, input.length - at);
        const isLast = at + inputBytes === input.length;
        handle.writeSync(
          isLast ? this.codec.finish : NO_FLUSH,
          input,
          at,
          inputBytes,
          output,
          0,
          output.length,
        );
        if (this.hasFailed) throw new DecompressionError('compressed records are damaged or truncated');
        const [freeBytes = 0, unreadBytes = 0] = unused;
        const readBytes = inputBytes - unreadBytes;
        at += readBytes;
        // With room for output, zlib leaves only the input that follows the end of the stream.
        hasEnded = freeBytes > 0 && (isLast || unreadBytes > 0);
        const chunk = output.subarray(0, output.length - freeBytes);
        yield chunk;
        // Callers estimate their time from the chunks, and zlib does not report the empty blocks that it has read.
        for (let excess = readBytes - chunk.length; excess >= EMPTY_BLOCK_BYTES; excess -= EMPTY_BLOCK_BYTES)
          yield output.subarray(0, 0);
      }
    } finally {
      this.close();
    }
  }

  /** The next input gets a new stream. */
  close(): void {
    this.stream?.close();
    this.stream = undefined;
  }

  private open(): StreamInternals {
    const stream = this.codec.createStream() as StreamInternals;
    this.hasFailed = false;
    stream._handle.onerror = () => {
      this.hasFailed = true;
    };
    return stream;
  }
}

/** Throws unless the runtime's streams decompress and report errors as {@link ReusedZlib} expects. */
export function checkedDecompressor(reused: ReusedZlib, compress: (bytes: Buffer) => Buffer): ReusedZlib {
  const sample = Buffer.alloc(100, 'sample');
  const valid = compress(sample);
  const damaged = Buffer.from(valid).fill(0xff, valid.length - 8);
  for (const input of [valid, valid, damaged, valid]) {
    const output = Buffer.alloc(2 * sample.length);
    const length = reused.process(input, output, sample.length);
    const isRight = input === valid ? sample.equals(output.subarray(0, length)) : length === NOT_DECODED;
    if (!isRight) throw new Error('a reused stream gave a wrong result');
  }
  return reused;
}
