import { COMPRESSION_NAMES } from '../../wire/kafka/records/batch.ts';
import {
  compress,
  DEFAULT_UNCOMPRESSED_LIMIT_BYTES,
  decompress,
} from '../../wire/kafka/records/compression.ts';
import type { CompressionCodecsTable } from './types/common.ts';
import { CompressionTypes } from './types/constants.ts';

/** Creates a codec with the interface of kafkajs's codecs. */
function codecOf(type: Exclude<CompressionTypes, 0>) {
  const name = COMPRESSION_NAMES[type];
  return () => ({
    /** Accepts a kafkajs encoder, or any object with a `buffer`. */
    compress: async ({ buffer }: { buffer: Buffer }): Promise<Buffer> => compress(name, buffer, 2),
    decompress: async (buffer: Buffer): Promise<Buffer> =>
      decompress(name, buffer, 2, DEFAULT_UNCOMPRESSED_LIMIT_BYTES),
  });
}

/** All codecs are built in. Programs may register their own as with kafkajs, but those are never called. */
export const CompressionCodecs: CompressionCodecsTable = {
  [CompressionTypes.GZIP]: codecOf(CompressionTypes.GZIP),
  [CompressionTypes.Snappy]: codecOf(CompressionTypes.Snappy),
  [CompressionTypes.LZ4]: codecOf(CompressionTypes.LZ4),
  [CompressionTypes.ZSTD]: codecOf(CompressionTypes.ZSTD),
};
