import { NOT_DECODED } from './decode-buffer.ts';
import { DecompressionLimitError } from './errors.ts';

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
