import * as zlib from 'node:zlib';
import { OptionalModule } from '../../../base/optional-module.ts';
import { NOT_DECODED } from './decode-buffer.ts';
import { checkedDecompressor, ReusedZlib } from './reused-zlib.ts';
import { MAX_REUSED_OUTPUT_BYTES, type ZstdContexts } from './zstd-contexts.ts';

interface Options {
  readonly params: Record<number, number>;
}

interface ZlibZstd {
  createZstdCompress(options: Options): object;
  createZstdDecompress(options: Options): object;
  zstdCompressSync(bytes: Buffer, options?: Options): Buffer;
  zstdDecompressSync(bytes: Buffer, options: { maxOutputLength: number }): Buffer;
}

/** The zstd API of `node:zlib` since Node 22.15 and 23.8. */
export const zlibZstd: ZlibZstd | undefined =
  (zlib as Partial<ZlibZstd>).zstdCompressSync === undefined ? undefined : (zlib as unknown as ZlibZstd);

/** `ZSTD_c_compressionLevel` */
const LEVEL_PARAMETER = 100;
/** `ZSTD_d_windowLogMax` */
const MAX_WINDOW_PARAMETER = 100;
/** A reused context keeps its window, so it refuses frames with one above 8 MiB, which is that of level 19. */
const MAX_REUSED_WINDOW_LOG = 23;
/** `ZSTD_e_end` */
const END_OF_INPUT = 2;

export function levelOptions(level: number): Options {
  return { params: { [LEVEL_PARAMETER]: level } };
}

class ZlibContexts implements ZstdContexts {
  private readonly output = Buffer.allocUnsafeSlow(MAX_REUSED_OUTPUT_BYTES + 1);
  private readonly compressor: ReusedZlib;
  private readonly decompressor: ReusedZlib;
  private level = 1;

  /** Throws if the runtime's streams cannot be reused. */
  constructor(api: ZlibZstd) {
    const reuse = (createStream: () => object): ReusedZlib =>
      new ReusedZlib({ createStream, finish: END_OF_INPUT, needsReset: false });
    this.compressor = reuse(() => api.createZstdCompress(levelOptions(this.level)));
    this.decompressor = checkedDecompressor(
      reuse(() => api.createZstdDecompress({ params: { [MAX_WINDOW_PARAMETER]: MAX_REUSED_WINDOW_LOG } })),
      api.zstdCompressSync,
    );
    for (const sample of [Buffer.alloc(100, 'first'), Buffer.alloc(200, 'second'), Buffer.alloc(0)]) {
      if (!this.compress(sample, 1)?.equals(api.zstdCompressSync(sample, levelOptions(1))))
        throw new Error('a reused stream gave a wrong result');
    }
  }

  compress(bytes: Buffer, level: number): Buffer | undefined {
    if (level !== this.level) this.compressor.close();
    this.level = level;
    return this.outputOf(this.compressor.process(bytes, this.output, MAX_REUSED_OUTPUT_BYTES));
  }

  decompress(frame: Buffer, capacityBytes: number): Buffer | undefined {
    return this.outputOf(this.decompressor.process(frame, this.output, capacityBytes));
  }

  private outputOf(length: number): Buffer | undefined {
    return length === NOT_DECODED ? undefined : this.output.subarray(0, length);
  }
}

/** Undefined if `node:zlib` has no zstd. */
export const reusedZstd: OptionalModule<ZstdContexts> | undefined =
  zlibZstd && new OptionalModule('node:zlib', () => new ZlibContexts(zlibZstd));
