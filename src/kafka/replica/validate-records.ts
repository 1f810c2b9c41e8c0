import { addInt64, type Int64, subtractInt64 } from '../../base/int64.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { inSteps, isSteps, type Steps } from '../../base/steps.ts';
import { DecompressionError, DecompressionLimitError } from '../../wire/kafka/compression/errors.ts';
import type { ErrorName } from '../../wire/kafka/errors.ts';
import {
  batchAt,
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
import { recompress, uncompressedIfSmall } from '../../wire/kafka/records/recompress.ts';
import type { LogRecord } from '../../wire/kafka/records/record.ts';
import type { ScannedRecord } from '../../wire/kafka/records/record-scanner.ts';
import {
  ONE_STEP_LIMIT_BYTES,
  type RecordVisitor,
  scanRecords,
} from '../../wire/kafka/records/scan-records.ts';
import type { BatchSummary } from './batch-summaries.ts';
import type { TopicSettings } from './topic-settings.ts';

/** A rejected record in a batch. */
export interface RecordErrorDetail {
  batchIndex: number;
  message: string;
}

/** Rejects a partition's records, with the error code and the offending records (KIP-467). */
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
  /** The offset of the first record. Old formats store offsets inside the messages. */
  readonly nextOffset: number;
  /** Wall clock. */
  readonly nowMs: number;
  /** Maximum decompressed size of a batch that must be held in memory as a whole. */
  readonly uncompressedLimitBytes: number;
  /** From another thread. If it shows that all records are valid, they are not scanned again. */
  readonly summary?: BatchSummary | undefined;
}

export interface ValidatedRecords {
  /** The bytes to append: the received buffer, modified in place, or a new one after conversion. */
  readonly records: Buffer;
  /** The LogAppendTime given to the records, or -1 if they keep their own timestamps. */
  readonly logAppendTimeMs: number;
  /** Estimated microseconds that the last step took. */
  readonly tookUs: number;
}

type Validation = ValidatedRecords | Steps<ValidatedRecords>;

const MAX_SHOWN_ERRORS = 3;
/**
 * Validation stops after this many errors, because a compressed batch can hold millions of invalid records.
 */
const MAX_RECORD_ERRORS = 10_000;

/** gzip's maximum compression ratio. A zstd batch that exceeds it is treated as a decompression bomb. */
const MAX_COMPRESSION_RATIO = 1032;
/** How many times larger records can be in an old format than in the current one. */
const OLD_FORMAT_FACTOR = 5;
/**
 * How far a batch that is rebuilt for Java's consumer may exceed `max.message.bytes`. Its producer kept to the limit,
 * but may have compressed better.
 */
const REBUILT_SIZE_FACTOR = 2;

/**
 * Validates a producer's records like Apache's `UnifiedLog.analyzeAndValidateRecords` and `LogValidator`:
 * size, checksum, record count against offsets, record structure, keys on compacted topics, and timestamps.
 * Sets the append time, and rebuilds batches that need another format or codec or have wrong inner offsets,
 * and those that Java's consumer may be unable to decompress.
 * Throws {@link RecordsRejectedError}. Small batches that are stored as sent need no steps. For others, each
 * step yields its estimated microseconds.
 */
export function validateRecords(records: Buffer, options: ValidationOptions): Validation {
  try {
    const validation = validate(records, options);
    return isSteps(validation) ? rejectingMalformed(validation) : validation;
  } catch (error) {
    throw error instanceof MalformedError ? rejected(error) : error;
  }
}

function* rejectingMalformed(steps: Steps<ValidatedRecords>): Steps<ValidatedRecords> {
  try {
    return yield* steps;
  } catch (error) {
    throw error instanceof MalformedError ? rejected(error) : error;
  }
}

/** The protocol error for records that cannot be parsed. */
export function rejected(error: MalformedError): RecordsRejectedError {
  return new RecordsRejectedError(errorNameOf(error), error.message);
}

function errorNameOf(error: MalformedError): ErrorName {
  if (error instanceof DecompressionLimitError) return 'MESSAGE_TOO_LARGE';
  if (error instanceof CorruptBatchError || error instanceof DecompressionError) return 'CORRUPT_MESSAGE';
  if (error instanceof UnsupportedCompressionError) return 'UNSUPPORTED_COMPRESSION_TYPE';
  return 'INVALID_RECORD';
}

function validate(records: Buffer, options: ValidationOptions): Validation {
  const first = batchAt(records, 0);
  if (first === undefined) throw invalid('there is no batch');
  const batches = first.end === records.length ? undefined : batchesOf(records);
  if (batches === undefined) checkBatch(first, first, options);
  else checkBatches(batches, first, options);
  const source = first.compression;
  const wanted = options.settings.compressionType;
  const target = wanted === 'producer' ? source : wanted;
  if (options.magic < 2) return rebuildLegacy(batches ?? [first], target, options);
  if (first.magic < 2) return rebuild(batches ?? [first], target, options);
  if (target !== source) {
    if (target === 'none') return rebuild([first], target, options);
    return changeCodec(uncompressedIfSmall(first, options.uncompressedLimitBytes), target, options);
  }
  const check = new RecordCheck(first, options);
  const scanned = check.scan();
  return isSteps(scanned) ? acceptAfter(scanned, check) : accept(scanned, check);
}

/** Completes the validation of a scanned batch that keeps its codec. */
function accept(tookUs: number, check: RecordCheck): Validation {
  check.throwAny();
  const { batch, options } = check;
  // Some old clients write wrong inner offsets in compressed batches. Renumber them instead of rejecting.
  if (!check.sequential && batch.isCompressed) return rebuild([batch], batch.compression, options);
  if (!check.isJavaReadable) {
    const maxMessageBytes = options.maxMessageBytes * REBUILT_SIZE_FACTOR;
    return rebuild([batch], batch.compression, options, maxMessageBytes);
  }
  const logAppendTimeMs = stamp(batch, check.maxTimestamp, options);
  // Bytes after the last whole batch are dropped, as Apache's `trimInvalidBytes` does.
  return {
    records: batch.end === batch.buffer.length ? batch.buffer : batch.bytes(),
    logAppendTimeMs,
    tookUs,
  };
}

function* acceptAfter(scanning: Steps<number>, check: RecordCheck): Steps<ValidatedRecords> {
  const validation = accept(yield* scanning, check);
  return isSteps(validation) ? yield* validation : validation;
}

/** Sets a batch's timestamp. Returns the append time, or -1 if the records keep their own timestamps. */
function stamp(batch: RecordBatch, maxTimestamp: Int64, options: ValidationOptions): number {
  const { timestampType } = options.settings;
  const logAppendTimeMs = timestampType === 'LogAppendTime' ? options.nowMs : -1;
  batch.setMaxTimestamp(timestampType, logAppendTimeMs >= 0 ? logAppendTimeMs : maxTimestamp);
  return logAppendTimeMs;
}

function invalid(message: string): RecordsRejectedError {
  return new RecordsRejectedError('INVALID_RECORD', message);
}

/** Only uncompressed messages of the old formats may follow each other. */
function checkBatches(batches: readonly RecordBatch[], first: RecordBatch, options: ValidationOptions): void {
  let mustBeAlone = first.magic === 2;
  for (const batch of batches) {
    checkBatch(batch, first, options);
    if (batch.compression !== 'none') mustBeAlone = true;
  }
  if (mustBeAlone && batches.length > 1) throw invalid('there is more than one batch');
}

/** Validates the batch header and checksum. */
function checkBatch(batch: RecordBatch, first: RecordBatch, options: ValidationOptions): void {
  if (batch.magic === 2 && batch.baseOffset !== 0) {
    throw invalid(`a produced batch has base offset ${batch.baseOffset}, not 0`);
  }
  if (batch.sizeInBytes > options.maxMessageBytes) {
    throw new RecordsRejectedError(
      'MESSAGE_TOO_LARGE',
      `a batch of ${batch.sizeInBytes} bytes is larger than max.message.bytes (${options.maxMessageBytes})`,
    );
  }
  batch.ensureValid();
  if (batch.magic !== first.magic)
    throw invalid(`a batch has magic ${batch.magic}, but the first batch has magic ${first.magic}`);
  if (batch.magic < 2) return;
  if (options.magic < 2 && (batch.hasProducerId || batch.isTransactional)) {
    throw new RecordsRejectedError(
      'UNSUPPORTED_FOR_MESSAGE_FORMAT',
      `magic ${options.magic} does not support idempotent or transactional producers`,
    );
  }
  const { count = 0, lastOffsetDelta } = batch;
  if (lastOffsetDelta < 0 || count <= 0 || lastOffsetDelta + 1 !== count) {
    throw invalid(`a batch has offset deltas 0 to ${lastOffsetDelta}, but declares ${count} records`);
  }
  if (batch.isControl) throw invalid('clients may not write control batches');
  if (batch.hasProducerId && batch.baseSequence < 0) {
    throw invalid(`a batch of producer ${batch.producerId} has the invalid sequence ${batch.baseSequence}`);
  }
}

/** Checks the records of a batch, and collects their errors for {@link RecordCheck.throwAny}. */
class RecordCheck implements RecordVisitor {
  readonly options: ValidationOptions;
  readonly batch: RecordBatch;
  /** The results of {@link scan}. */
  maxTimestamp: Int64 = NO_TIMESTAMP;
  sequential = true;
  isJavaReadable = true;
  readonly isStrict = true;
  private readonly isAppendTime: boolean;
  private readonly baseTimestamp: Int64;
  private index = 0;
  private details: RecordErrorDetail[] | undefined;
  private timestampError = false;

  constructor(batch: RecordBatch, options: ValidationOptions) {
    this.batch = batch;
    this.options = options;
    this.isAppendTime = batch.timestampType === 'LogAppendTime';
    this.baseTimestamp = this.isAppendTime ? batch.maxTimestamp : batch.baseTimestamp;
  }

  /** Checks every record of a magic 2 batch. The result is that of {@link scanRecords}. */
  scan(): number | Steps<number> {
    const { summary } = this.options;
    const limitBytes = scanLimit(this.options);
    if (summary === undefined || limitBytes < ONE_STEP_LIMIT_BYTES || !this.acceptsAll(summary))
      return scanRecords(this.batch, limitBytes, this);
    this.maxTimestamp = summary.maxTimestamp;
    return 0;
  }

  visit({ hasKey, offsetDelta, timestampDelta }: ScannedRecord): void {
    const timestamp = this.isAppendTime ? this.baseTimestamp : addInt64(this.baseTimestamp, timestampDelta);
    if (timestamp > this.maxTimestamp) this.maxTimestamp = timestamp;
    if (offsetDelta !== this.index) this.sequential = false;
    this.check(hasKey, timestamp);
  }

  onUnreadableByJava(): void {
    this.isJavaReadable = false;
  }

  /** Checks the next record. */
  check(hasKey: boolean, timestamp: Int64): void {
    const batchIndex = this.index++;
    if (this.options.compact && !hasKey) {
      this.add({ batchIndex, message: 'Compacted topic cannot accept message without key' });
      return;
    }
    const problem = this.timestampProblem(timestamp);
    if (problem === undefined) return;
    this.timestampError = true;
    this.add({ batchIndex, message: problem });
  }

  /** Whether {@link check} would accept every record. The valid timestamps are one range. */
  private acceptsAll({ hasAllKeys, minTimestamp, maxTimestamp }: BatchSummary): boolean {
    if (this.options.compact && !hasAllKeys) return false;
    return (this.timestampProblem(minTimestamp) ?? this.timestampProblem(maxTimestamp)) === undefined;
  }

  private add(detail: RecordErrorDetail): void {
    this.details ??= [];
    this.details.push(detail);
    if (this.details.length === MAX_RECORD_ERRORS) this.throwAny();
  }

  private timestampProblem(timestamp: Int64): string | undefined {
    const { settings, nowMs } = this.options;
    if (settings.timestampType === 'CreateTime' && timestamp !== NO_TIMESTAMP) {
      const ageMs =
        typeof timestamp === 'number' ? nowMs - timestamp : Number(subtractInt64(nowMs, timestamp));
      if (ageMs <= settings.timestampBeforeMaxMs && -ageMs <= settings.timestampAfterMaxMs) return undefined;
      return `Timestamp ${timestamp} is out of range; the broker time is ${nowMs}`;
    }
    if (!this.isAppendTime) return undefined;
    return 'Invalid timestamp type: a producer may not set LogAppendTime';
  }

  throwAny(): void {
    if (this.details === undefined) return;
    if (this.timestampError) {
      const message = 'One or more records have been rejected due to invalid timestamp';
      throw new RecordsRejectedError('INVALID_TIMESTAMP', message, this.details);
    }
    const shown = this.details.slice(0, MAX_SHOWN_ERRORS).map(({ message }) => message);
    const message = `One or more records have been rejected, ${this.details.length} in all: ${shown.join('; ')}`;
    throw new RecordsRejectedError('INVALID_RECORD', message, this.details);
  }
}

/**
 * Scanning a batch costs only time, which `max.message.bytes` bounds. But the log cleaner must hold a whole
 * batch in memory.
 */
function scanLimit({ compact, maxMessageBytes, uncompressedLimitBytes }: ValidationOptions): number {
  if (compact) return uncompressedLimitBytes;
  return Math.max(uncompressedLimitBytes, maxMessageBytes * MAX_COMPRESSION_RATIO);
}

/** If the target is uncompressed, decompression can stop once the result cannot fit. */
function conversionLimit(target: CompressionName, options: ValidationOptions): number {
  const { maxMessageBytes, uncompressedLimitBytes } = options;
  return target === 'none'
    ? Math.min(uncompressedLimitBytes, maxMessageBytes * OLD_FORMAT_FACTOR)
    : uncompressedLimitBytes;
}

/** Makes two passes over the records: one to validate them, and one to recompress their bytes unchanged. */
function* changeCodec(
  batch: RecordBatch,
  codec: CompressionName,
  options: ValidationOptions,
): Steps<ValidatedRecords> {
  const check = new RecordCheck(batch, options);
  yield* inSteps(() => check.scan());
  check.throwAny();
  const { maxTimestamp, sequential } = check;
  if (!sequential || batch.timestampType === 'LogAppendTime') return yield* rebuild([batch], codec, options);
  const repacked = yield* recompress(batch, {
    codec,
    level: options.settings.compressionLevel,
    unpackedLimitBytes: options.uncompressedLimitBytes,
    maxCompressedBytes: options.maxMessageBytes,
  });
  if (repacked === undefined) {
    const message = `a batch is too large after conversion, max.message.bytes is ${options.maxMessageBytes}`;
    throw new RecordsRejectedError('MESSAGE_TOO_LARGE', message);
  }
  return rebuilt(
    Math.min(batch.sizeInBytes, AT_ONCE_BYTES),
    repacked.buffer,
    stamp(repacked, maxTimestamp, options),
  );
}

/** Writes all records into one new batch of the target codec. */
function* rebuild(
  batches: readonly RecordBatch[],
  target: CompressionName,
  options: ValidationOptions,
  maxBytes: number = options.maxMessageBytes,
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
  checkConverted(records, options, maxBytes);
  return rebuilt(readBytes, records, appendTime ? options.nowMs : -1);
}

function rebuilt(readBytes: number, records: Buffer, logAppendTimeMs: number): ValidatedRecords {
  return { records, logAppendTimeMs, tookUs: (readBytes + records.length) / RECOMPRESSED_BYTES_PER_US };
}

/** Writes all records as old-format messages with their final offsets. */
function* rebuildLegacy(
  batches: readonly RecordBatch[],
  target: CompressionName,
  options: ValidationOptions,
): Steps<ValidatedRecords> {
  const magic = options.magic === 0 ? 0 : 1;
  if (target === 'zstd') {
    throw new UnsupportedCompressionError(`magic ${magic} does not support zstd`);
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
  checkConverted(records, options, options.maxMessageBytes);
  return rebuilt(readBytes, records, appendTime ? options.nowMs : -1);
}

/**
 * Validates and visits all records, throwing each batch's errors together at its end. Returns the compressed
 * plus decompressed bytes read.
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
    const errors = new RecordCheck(batch, options);
    for (const read of readInSteps(batch, { limitBytes, checksInner: true, onUnpacked })) {
      if (typeof read === 'number') yield read;
      else {
        errors.check(read.key !== null, read.timestamp);
        const steps = visit(read);
        if (steps !== undefined) yield* steps;
      }
    }
    errors.throwAny();
    readBytes += batch.sizeInBytes;
  }
  return readBytes;
}

function checkConverted(records: Buffer, options: ValidationOptions, maxBytes: number): void {
  for (const { sizeInBytes } of batchesIn(records)) {
    if (sizeInBytes <= maxBytes) continue;
    throw new RecordsRejectedError(
      'MESSAGE_TOO_LARGE',
      `a batch of ${sizeInBytes} bytes after conversion is larger than max.message.bytes (${options.maxMessageBytes})`,
    );
  }
}
