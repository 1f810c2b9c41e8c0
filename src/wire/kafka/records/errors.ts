import { MalformedError } from '../../../base/malformed-error.ts';

/** A batch whose frame, size or checksum is wrong; CORRUPT_MESSAGE on the wire. */
export class CorruptBatchError extends MalformedError {
  override name = 'CorruptBatchError';
}

/** A batch with a good frame but records that do not follow the format; INVALID_RECORD on the wire. */
export class InvalidRecordError extends MalformedError {
  override name = 'InvalidRecordError';
}

/** A codec that the batch may not use; UNSUPPORTED_COMPRESSION_TYPE on the wire. */
export class UnsupportedCompressionError extends MalformedError {
  override name = 'UnsupportedCompressionError';
}
