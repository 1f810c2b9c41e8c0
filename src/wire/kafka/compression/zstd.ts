import { isError } from '../../../base/realm.ts';
import { DecompressionError, DecompressionLimitError } from './errors.ts';
import { MAX_REUSED_INPUT_BYTES, MAX_REUSED_OUTPUT_BYTES } from './zstd-contexts.ts';
import { measureFrame } from './zstd-frame.ts';
import { plainZstdCompress, plainZstdDecompress } from './zstd-plain.ts';
import { programContexts, useZstd, zstdProgram } from './zstd-program.ts';
import { systemZstd } from './zstd-system.ts';
import { levelOptions, reusedZstd, zlibZstd } from './zstd-zlib.ts';

export const zlibHasZstd = zlibZstd !== undefined;

/** Matches the WebAssembly library's error for an output buffer that is too small. */
const DESTINATION_TOO_SMALL = /code (-70|4294967226)$/;

const DEFAULT_LEVEL = 3;
const DICTIONARY_MAGIC = Buffer.from('37a430ec', 'hex');

function compressBorrowed(bytes: Buffer, level: number): Buffer | undefined {
  if (bytes.length > MAX_REUSED_INPUT_BYTES) return undefined;
  // A runtime with its own zstd must not load the system's, whose symbols could resolve to the other version.
  if (reusedZstd !== undefined) return reusedZstd.get()?.compress(bytes, level);
  return systemZstd.get()?.compress(bytes, level) ?? programContexts.compress(bytes, level);
}

/** False if zstd is compressed in JavaScript, which ignores the level. */
export function hasZstdLevels(): boolean {
  return zlibHasZstd || zstdProgram().get() !== undefined;
}

export function compressZstd(bytes: Buffer, level: number = DEFAULT_LEVEL): Buffer {
  const borrowed = compressBorrowed(bytes, level);
  if (borrowed !== undefined) return Buffer.from(borrowed);
  if (zlibZstd !== undefined) return zlibZstd.zstdCompressSync(bytes, levelOptions(level));
  return useZstd((library) => library.compress(bytes, level)) ?? plainZstdCompress(bytes);
}

/**
 * Compresses a frame that may refer back to `history`. Uses WebAssembly, because not every `node:zlib`
 * accepts a dictionary. Without WebAssembly, the history is not used.
 */
export function compressZstdBehind(history: Buffer, bytes: Buffer, level: number): Buffer {
  // Data that starts with the dictionary magic would be parsed as a trained dictionary.
  const content = history.subarray(0, 4).equals(DICTIONARY_MAGIC) ? history.subarray(1) : history;
  const result = useZstd((library) => {
    const context = library.createCCtx();
    try {
      return library.compressUsingDict(context, bytes, content, level);
    } finally {
      library.freeCCtx(context);
    }
  });
  return result ?? compressZstd(bytes, level);
}

/** Decompresses a single small frame, with the results and errors of `ZstdContexts`. */
export function decompressZstdBorrowed(bytes: Buffer, capacityBytes: number): Buffer | undefined {
  if (bytes.length > MAX_REUSED_INPUT_BYTES || capacityBytes > MAX_REUSED_OUTPUT_BYTES) return undefined;
  // A reused stream must get exactly one whole frame, or it would continue that frame with the next batch.
  const { end, skippable, contentBytes } = measureFrame(bytes, 0);
  if (end !== bytes.length || skippable) return undefined;
  const body = (reusedZstd?.get() ?? programContexts).decompress(bytes, capacityBytes);
  return contentBytes === undefined || contentBytes === body?.length ? body : undefined;
}

export function decompressZstd(bytes: Buffer, limitBytes: number): Buffer {
  const parts: Buffer[] = [];
  let total = 0;
  for (let at = 0; at < bytes.length; ) {
    const frame = measureFrame(bytes, at);
    if (!frame.skippable) {
      const left = limitBytes - total;
      // A declared size must be exact, so a size above the blocks' bound means corruption.
      if (frame.contentBytes !== undefined && frame.contentBytes > Math.min(left, frame.boundBytes)) {
        if (frame.contentBytes > left) throw new DecompressionLimitError(limitBytes);
        throw new DecompressionError(
          `zstd frame declares an impossible content size of ${frame.contentBytes} bytes`,
        );
      }
      const part = decompressFrame(
        bytes.subarray(at, frame.end),
        Math.min(left, frame.boundBytes),
        limitBytes,
      );
      total += part.length;
      parts.push(part);
    }
    at = frame.end;
  }
  const only = parts[0];
  return parts.length === 1 && only !== undefined ? only : Buffer.concat(parts, total);
}

function decompressFrame(frame: Buffer, capacityBytes: number, limitBytes: number): Buffer {
  try {
    // A new native context is faster than WebAssembly for all but small frames.
    const prefersNew = reusedZstd !== undefined && reusedZstd.get() === undefined;
    const borrowed = prefersNew ? undefined : decompressZstdBorrowed(frame, capacityBytes);
    if (borrowed !== undefined) return Buffer.from(borrowed);
    if (zlibZstd !== undefined) {
      return zlibZstd.zstdDecompressSync(frame, { maxOutputLength: Math.max(capacityBytes, 1) });
    }
    return (
      useZstd((library) => library.decompress(frame, { defaultHeapSize: capacityBytes })) ??
      plainZstdDecompress(frame, capacityBytes)
    );
  } catch (error) {
    const tooLarge =
      isError(error) &&
      (error instanceof DecompressionLimitError ||
        (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE' ||
        DESTINATION_TOO_SMALL.test(error.message));
    if (tooLarge) throw new DecompressionLimitError(limitBytes);
    throw new DecompressionError('zstd frame is damaged', { cause: error });
  }
}
