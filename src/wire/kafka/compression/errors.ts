import { MalformedError } from '../../../base/malformed-error.ts';

/** Compressed bytes that do not follow their codec's format. */
export class DecompressionError extends MalformedError {
  override name = 'DecompressionError';
}

/** Compressed bytes that would become larger than the limit: a decompression bomb or a wrong setting. */
export class DecompressionLimitError extends DecompressionError {
  override name = 'DecompressionLimitError';
  readonly limitBytes: number;

  constructor(limitBytes: number) {
    super(`records decompress to more than ${limitBytes} bytes`);
    this.limitBytes = limitBytes;
  }
}
