import { constants, createGzip, gzipSync } from 'node:zlib';
import { OptionalModule } from '../../../base/optional-module.ts';
import { NOT_DECODED } from './decode-buffer.ts';
import { ReusedZlib } from './reused-zlib.ts';

/** Above this size, creating a context is a small part of the work. */
const MAX_REUSED_BYTES = 8 * 1024;

const reusedCompressor = new OptionalModule('node:zlib', () => {
  const stream = new ReusedZlib({ createStream: createGzip, finish: constants.Z_FINISH, needsReset: true });
  const output = Buffer.allocUnsafeSlow(2 * MAX_REUSED_BYTES);
  const compress = (bytes: Buffer): Buffer | undefined => {
    const length = stream.process(bytes, output, output.length - 1);
    return length === NOT_DECODED ? undefined : Buffer.from(output.subarray(0, length));
  };
  for (const sample of [Buffer.alloc(100, 'first'), Buffer.alloc(200, 'second')])
    if (!compress(sample)?.equals(gzipSync(sample))) throw new Error('a reused stream gave a wrong result');
  return compress;
});

export function compressGzip(bytes: Buffer, level: number = constants.Z_DEFAULT_COMPRESSION): Buffer {
  const mayReuse = level === constants.Z_DEFAULT_COMPRESSION && bytes.length <= MAX_REUSED_BYTES;
  return (mayReuse ? reusedCompressor.get()?.(bytes) : undefined) ?? gzipSync(bytes, { level });
}
