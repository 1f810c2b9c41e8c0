import { addInt64, type Int64, subtractInt64 } from '../../base/int64.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { isOutOfDescriptors } from '../../base/out-of-descriptors.ts';
import type { Steps } from '../../base/steps.ts';
import { DecompressionError, DecompressionLimitError } from '../../wire/kafka/compression/errors.ts';
import type { ErrorName } from '../../wire/kafka/errors.ts';
import {
  batchesIn,
  batchesOf,
  type CompressionName,
  type Magic,
  NO_TIMESTAMP,
  type RecordBatch,
} from '../../wire/kafka/records/batch.ts';
import { RecordBatchBuilder } from '../../wire/kafka/records/builder.ts';
import { AT_ONCE_BYTES, RECOMPRESSED_BYTES_PER_US } from '../../wire/kafka/records/compression-steps.ts';
import { CorruptBatchError, UnsupportedCompressionError } from '../../wire/kafka/records/errors.ts';
import { LegacySetBuilder } from '../../wire/kafka/records/legacy.ts';
import { readInSteps } from '../../wire/kafka/records/read-in-steps.ts';
import { recompress } from '../../wire/kafka/records/recompress.ts';
import type { LogRecord } from '../../wire/kafka/records/record.ts';
import { scanRecords } from '../../wire/kafka/records/scan-records.ts';
import { describeDiskError, storageError } from '../log/common/log-error.ts';
import type { TopicSettings } from './topic-settings.ts';

/** One record of a batch that may not be appended. */
export interface RecordErrorDetail {
  batchIndex: number;
  message: string;
}

/** Records that may not be appended: the error of their partition, and which records are to blame (KIP-467). */
export class RecordsRejectedError extends Error {
  override name = 'RecordsRejectedError';
  readonly error: ErrorName;
  readonly recordErrors: readonly RecordErrorDetail[];

  constructor(error: ErrorName, message: string, recordErrors: readonly RecordErrorDetail[] = []) {
    super(message);
    this.error = error;
    this.recordErrors = recordErrors;
  }
}

export interface ValidationOptions {
  readonly settings: TopicSettings;
  /** The topic's `max.message.bytes`. */
  readonly maxMessageBytes: number;
  /** The topic is compacted: every record needs a key. */
  readonly compact: boolean;
  /** The format to append: 2, or older with `log.message.format.version` and a protocol before 3.0. */
  readonly magic: Magic;
  /** Where the records will begin: old formats say so inside. */
  readonly nextOffset: number;
  /** Wall clock. */
  readonly nowMs: number;
  /** Most bytes that a compressed batch may unpack to where it has to be in memory as a whole. */
  readonly uncompressedLimitBytes: number;
}

export interface ValidatedRecords {
  /** What to append: the bytes that came in, changed in place, or new ones after a conversion. */
  readonly records: Buffer;
  /** The append time that the records got, -1 when they keep their own. */
  readonly logAppendTimeMs: number;
  /** How many microseconds the last step took, about. */
  readonly tookUs: number;
}

const MAX_SHOWN_ERRORS = 3;
/** A packed batch may have many millions of records, all of them wrong: the rest is not looked at. */
const MAX_RECORD_ERRORS = 10_000;

/** What gzip makes of a byte at most: a batch of zstd that makes more is taken for a bomb. */
const MAX_COMPRESSION_RATIO = 1032;
/** How much longer records may be in an old format than in today's. */
const OLD_FORMAT_FACTOR = 5;

/**
 * Checks and completes what a producer sent, as Apache's `UnifiedLog.analyzeAndValidateRecords` and `LogValidator`
 * do: size, checksum, count against offsets, every record's structure, keys on compacted topics, timestamps; sets
 * append time; converts another format or codec and broken inner offsets to new batches. Throws
 * {@link RecordsRejectedError}. Small batches take one step, others several, each of which yields how many microseconds
 * it took, about.
 */
export function* validateRecords(records: Buffer, options: ValidationOptions): Steps<ValidatedRecords> {
  try {
    return yield* validate(records, options);
  } catch (error) {
    if (error instanceof Error && isOutOfDescriptors(error))
      throw storageError(`cannot load a compression codec: ${describeDiskError(error)}`, error);
    throw error instanceof MalformedError ? rejected(error) : error;
  }
}

/** The protocol's error for records that cannot even be read. */
export function rejected(error: MalformedError): RecordsRejectedError {
  return new RecordsRejectedError(errorNameOf(error), error.message);
}

function errorNameOf(error: MalformedError): ErrorName {
  if (error instanceof DecompressionLimitError) return 'MESSAGE_TOO_LARGE';
  if (error instanceof CorruptBatchError || error instanceof DecompressionError) return 'CORRUPT_MESSAGE';
  if (error instanceof UnsupportedCompressionError) return 'UNSUPPORTED_COMPRESSION_TYPE';
  return 'INVALID_RECORD';
}

function* validate(records: Buffer, options: ValidationOptions): Steps<ValidatedRecords> {
  const batches = batchesOf(records);
  const [first] = batches;
  if (first === undefined) throw invalid('there is no batch');
  let source: CompressionName = 'none';
  for (const batch of batches) {
    checkBatch(batch, first, options);
    if (batch.isCompressed) source = batch.compression;
  }
  if (batches.length > 1 && (first.magic === 2 || source !== 'none'))
    throw invalid('there is more than one batch');
  const wanted = options.settings.compressionType;
  const target = wanted === 'producer' ? source : wanted;
  if (options.magic < 2) return yield* rebuildLegacy(batches, target, options);
  if (first.magic < 2) return yield* rebuild(batches, target, options);
  if (target !== source) {
    if (target === 'none') return yield* rebuild(batches, target, options);
    return (yield* rebuildSmall(first, target, options)) ?? (yield* recompressLarge(first, target, options));
  }
  const { maxTimestamp, sequential, tookUs } = yield* scan(first, options);
  // Some old clients number the records of a compressed batch wrongly; they are numbered anew, not refused.
  if (source !== 'none' && !sequential) return yield* rebuild(batches, target, options);
  const logAppendTimeMs = stamp(first, maxTimestamp, options);
  // Bytes after the last whole batch are dropped, as Apache's `trimInvalidBytes` does.
  return { records: first.end === records.length ? records : first.bytes(), logAppendTimeMs, tookUs };
}

/** Gives a batch its time; returns the append time, -1 when the records keep their own. */
function stamp(batch: RecordBatch, maxTimestamp: Int64, options: ValidationOptions): number {
  const { timestampType } = options.settings;
  const logAppendTimeMs = timestampType === 'LogAppendTime' ? options.nowMs : -1;
  batch.setMaxTimestamp(timestampType, logAppendTimeMs >= 0 ? logAppendTimeMs : maxTimestamp);
  return logAppendTimeMs;
}

function invalid(message: string): RecordsRejectedError {
  return new RecordsRejectedError('INVALID_RECORD', message);
}

/** Checks of the header alone. */
function checkBatch(batch: RecordBatch, first: RecordBatch, options: ValidationOptions): void {
  if (batch.magic === 2 && batch.baseOffset !== 0) {
    throw invalid(`a produced batch has base offset ${batch.baseOffset}, not 0`);
  }
  if (batch.sizeInBytes > options.maxMessageBytes) {
    throw new RecordsRejectedError(
      'MESSAGE_TOO_LARGE',
      `a batch of ${batch.sizeInBytes} bytes, max.message.bytes is ${options.maxMessageBytes}`,
    );
  }
  batch.ensureValid();
  if (batch.magic !== first.magic) throw invalid(`magic ${batch.magic} after magic ${first.magic}`);
  if (batch.magic < 2) return;
  if (options.magic < 2 && (batch.hasProducerId || batch.isTransactional)) {
    throw new RecordsRejectedError(
      'UNSUPPORTED_FOR_MESSAGE_FORMAT',
      `magic ${options.magic} knows no idempotent or transactional producers`,
    );
  }
  const { count = 0, lastOffsetDelta } = batch;
  if (lastOffsetDelta < 0 || count <= 0 || lastOffsetDelta + 1 !== count) {
    throw invalid(`a batch of offsets 0 to ${lastOffsetDelta} announces ${count} records`);
  }
  if (batch.isControl) throw invalid('clients may not write control batches');
  if (batch.hasProducerId && batch.baseSequence < 0) {
    throw invalid(`a batch of producer ${batch.producerId} has sequence ${batch.baseSequence}`);
  }
}

/** Collects what is wrong with records, and throws it together at the end of their batch. */
class RecordErrors {
  private readonly options: ValidationOptions;
  private readonly batch: RecordBatch;
  private readonly details: RecordErrorDetail[] = [];
  private timestampError = false;

  constructor(batch: RecordBatch, options: ValidationOptions) {
    this.batch = batch;
    this.options = options;
  }

  check(batchIndex: number, hasKey: boolean, timestamp: Int64): void {
    if (this.options.compact && !hasKey) {
      this.add({ batchIndex, message: 'Compacted topic cannot accept message without key' });
      return;
    }
    const problem = this.timestampProblem(timestamp);
    if (problem === undefined) return;
    this.timestampError = true;
    this.add({ batchIndex, message: problem });
  }

  private add(detail: RecordErrorDetail): void {
    this.details.push(detail);
    if (this.details.length === MAX_RECORD_ERRORS) this.throwAny();
  }

  private timestampProblem(timestamp: Int64): string | undefined {
    const { settings, nowMs } = this.options;
    if (settings.timestampType === 'CreateTime' && timestamp !== NO_TIMESTAMP) {
      const ageMs =
        typeof timestamp === 'number' ? nowMs - timestamp : Number(subtractInt64(nowMs, timestamp));
      if (ageMs <= settings.timestampBeforeMaxMs && -ageMs <= settings.timestampAfterMaxMs) return undefined;
      return `Timestamp ${timestamp} is out of range; the clock of the broker says ${nowMs}`;
    }
    if (this.batch.timestampType !== 'LogAppendTime') return undefined;
    return 'Invalid timestamp type: a producer may not set LogAppendTime';
  }

  throwAny(): void {
    if (this.details.length === 0) return;
    if (this.timestampError) {
      const message = 'One or more records have been rejected due to invalid timestamp';
      throw new RecordsRejectedError('INVALID_TIMESTAMP', message, this.details);
    }
    const shown = this.details.slice(0, MAX_SHOWN_ERRORS).map(({ message }) => message);
    const message = `One or more records have been rejected, ${this.details.length} in all: ${shown.join('; ')}`;
    throw new RecordsRejectedError('INVALID_RECORD', message, this.details);
  }
}

/** Checks every record of a magic 2 batch. */
function* scan(
  batch: RecordBatch,
  options: ValidationOptions,
): Steps<{ maxTimestamp: Int64; sequential: boolean; tookUs: number }> {
  const { baseTimestamp } = batch;
  const errors = new RecordErrors(batch, options);
  const appendTime = batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : undefined;
  let maxTimestamp: Int64 = NO_TIMESTAMP;
  let sequential = true;
  let index = 0;
  const tookUs = yield* scanRecords(batch, scanLimit(options), ({ hasKey, offsetDelta, timestampDelta }) => {
    const timestamp = appendTime ?? addInt64(baseTimestamp, timestampDelta);
    errors.check(index, hasKey, timestamp);
    if (timestamp > maxTimestamp) maxTimestamp = timestamp;
    if (offsetDelta !== index) sequential = false;
    index++;
  });
  errors.throwAny();
  return { maxTimestamp, sequential, tookUs };
}

/** Walking over a batch takes time alone, which what the topic takes bounds. A cleaner has to have it in memory, though. */
function scanLimit({ compact, maxMessageBytes, uncompressedLimitBytes }: ValidationOptions): number {
  if (compact) return uncompressedLimitBytes;
  return Math.max(uncompressedLimitBytes, maxMessageBytes * MAX_COMPRESSION_RATIO);
}

/** What will not be packed again need not be unpacked when it cannot fit. */
function conversionLimit(target: CompressionName, options: ValidationOptions): number {
  const { maxMessageBytes, uncompressedLimitBytes } = options;
  return target === 'none'
    ? Math.min(uncompressedLimitBytes, maxMessageBytes * OLD_FORMAT_FACTOR)
    : uncompressedLimitBytes;
}

/** Undefined for a batch that is too large to be unpacked at once. */
function* rebuildSmall(
  batch: RecordBatch,
  target: CompressionName,
  options: ValidationOptions,
): Steps<ValidatedRecords | undefined> {
  if (batch.sizeInBytes > AT_ONCE_BYTES) return undefined;
  const uncompressedLimitBytes = Math.min(options.uncompressedLimitBytes, AT_ONCE_BYTES);
  try {
    return yield* rebuild([batch], target, { ...options, uncompressedLimitBytes });
  } catch (error) {
    if (error instanceof DecompressionLimitError) return undefined;
    throw error;
  }
}

/** Walks over the records twice: to check them, and to pack their bytes as they are. */
function* recompressLarge(
  batch: RecordBatch,
  codec: CompressionName,
  options: ValidationOptions,
): Steps<ValidatedRecords> {
  const { maxTimestamp, sequential, tookUs } = yield* scan(batch, options);
  if (!sequential) return yield* rebuild([batch], codec, options);
  const repacked = yield* recompress(batch, {
    codec,
    level: options.settings.compressionLevel,
    unpackedLimitBytes: options.uncompressedLimitBytes,
    packedLimitBytes: options.maxMessageBytes,
  });
  if (repacked === undefined) {
    const message = `a batch is too large after conversion, max.message.bytes is ${options.maxMessageBytes}`;
    throw new RecordsRejectedError('MESSAGE_TOO_LARGE', message);
  }
  return { records: repacked.buffer, logAppendTimeMs: stamp(repacked, maxTimestamp, options), tookUs };
}

/** Writes all records into one new batch of the target codec. */
function* rebuild(
  batches: readonly RecordBatch[],
  target: CompressionName,
  options: ValidationOptions,
): Steps<ValidatedRecords> {
  const [first] = batches;
  if (first === undefined) throw invalid('there is no batch');
  const appendTime = options.settings.timestampType === 'LogAppendTime';
  const builder = new RecordBatchBuilder({
    compression: target,
    compressionLevel: options.settings.compressionLevel,
    producerId: first.producerId,
    producerEpoch: first.producerEpoch,
    baseSequence: first.baseSequence,
    transactional: first.isTransactional,
    ...(appendTime ? { logAppendTimeMs: options.nowMs } : {}),
  });
  const readBytes = yield* checkRecords(batches, target, options, (record) => void builder.append(record));
  const records = yield* builder.buildInSteps();
  checkConverted(records, options);
  return rebuilt(readBytes, records, appendTime ? options.nowMs : -1);
}

function rebuilt(readBytes: number, records: Buffer, logAppendTimeMs: number): ValidatedRecords {
  return { records, logAppendTimeMs, tookUs: (readBytes + records.length) / RECOMPRESSED_BYTES_PER_US };
}

/** Writes all records as messages of an old format, under the offsets that they will have. */
function* rebuildLegacy(
  batches: readonly RecordBatch[],
  target: CompressionName,
  options: ValidationOptions,
): Steps<ValidatedRecords> {
  const magic = options.magic === 0 ? 0 : 1;
  if (target === 'zstd') {
    throw new UnsupportedCompressionError(`zstd does not exist in magic ${magic}`);
  }
  const { timestampType } = options.settings;
  const appendTime = timestampType === 'LogAppendTime' && magic > 0;
  const builder = new LegacySetBuilder({
    magic,
    compression: target,
    ...(appendTime ? { timestampType, logAppendTimeMs: options.nowMs } : {}),
  });
  let offset = options.nextOffset;
  const readBytes = yield* checkRecords(batches, target, options, ({ headers, timestamp, key, value }) => {
    if (headers.length > 0) {
      throw new RecordsRejectedError(
        'UNKNOWN_SERVER_ERROR',
        `magic ${magic} does not support record headers`,
      );
    }
    return builder.append({ offset: offset++, timestamp, key, value });
  });
  const records = yield* builder.build();
  checkConverted(records, options);
  return rebuilt(readBytes, records, appendTime ? options.nowMs : -1);
}

/**
 * Visits all records, each checked by the rules of the topic; those of one batch are judged together at its end. Gives how many
 * bytes it has read, packed and unpacked.
 */
function* checkRecords(
  batches: readonly RecordBatch[],
  target: CompressionName,
  options: ValidationOptions,
  visit: (record: LogRecord) => Steps<void> | undefined,
): Steps<number> {
  let readBytes = 0;
  const onUnpacked = (bytes: number): void => {
    readBytes += bytes;
  };
  const limitBytes = conversionLimit(target, options);
  for (const batch of batches) {
    const errors = new RecordErrors(batch, options);
    let index = 0;
    for (const read of readInSteps(batch, { limitBytes, checksInner: true, onUnpacked })) {
      if (typeof read === 'number') yield read;
      else {
        errors.check(index++, read.key !== null, read.timestamp);
        const steps = visit(read);
        if (steps !== undefined) yield* steps;
      }
    }
    errors.throwAny();
    readBytes += batch.sizeInBytes;
  }
  return readBytes;
}

function checkConverted(records: Buffer, options: ValidationOptions): void {
  for (const { sizeInBytes } of batchesIn(records)) {
    if (sizeInBytes <= options.maxMessageBytes) continue;
    throw new RecordsRejectedError(
      'MESSAGE_TOO_LARGE',
      `a batch of ${sizeInBytes} bytes after conversion, max.message.bytes is ${options.maxMessageBytes}`,
    );
  }
}
