import type { Steps } from '../../../base/steps.ts';
import { LegacyField, type RecordBatch } from './batch.ts';
import { DEFAULT_UNCOMPRESSED_LIMIT_BYTES } from './compression.ts';
import { AT_ONCE_BYTES, decompressInSteps } from './compression-steps.ts';
import { CorruptBatchError } from './errors.ts';
import { checksumOf, compressedMessages, messagesIn, readInner } from './legacy.ts';
import type { LogRecord } from './record.ts';
import { rawBody, readBatch, readBody } from './records.ts';

/** Approximate cost of reading and rewriting a record: a fixed part, and bytes per additional microsecond. */
const RECORD_US = 1;
const BYTES_PER_US = 500;
const STEP_US = 3000;

/** Accumulates the estimated cost of records, so that a loop knows when to yield. */
export class RecordTally {
  private us = 0;

  /** Counts a record; true when {@link take} is due. */
  add(bytes: number): boolean {
    this.us += RECORD_US + bytes / BYTES_PER_US;
    return this.us >= STEP_US;
  }

  /** Returns the cost to yield, and resets it. */
  take(): number {
    const { us } = this;
    this.us = 0;
    return us;
  }
}

/** Decompresses the records section of a magic 2 batch, or the inner messages of a wrapper. */
export function bodyInSteps(
  batch: RecordBatch,
  limitBytes = DEFAULT_UNCOMPRESSED_LIMIT_BYTES,
): Steps<Buffer> {
  const compressed = batch.magic === 2 ? rawBody(batch) : compressedMessages(batch);
  return decompressInSteps(batch.compression, compressed, batch.magic, limitBytes);
}

interface ReadOptions {
  readonly limitBytes?: number;
  /** Verifies the checksums of a wrapper's inner messages. */
  readonly checksInner?: boolean;
  /** Receives the decompressed size of a compressed batch. */
  readonly onUnpacked?: (bytes: number) => void;
}

/**
 * Like {@link readBatch}, but a large batch also produces numbers between its records: {@link Steps} for the
 * caller to yield.
 */
export function* readInSteps(
  batch: RecordBatch,
  options: ReadOptions = {},
): Generator<LogRecord | number, void> {
  const tally = new RecordTally();
  for (const record of yield* decompressed(batch, options)) {
    yield record;
    const { key, value, headers } = record;
    const headerBytes = headers.reduce((sum, header) => sum + BYTES_PER_US + header.key.length, 0);
    if (tally.add((key?.length ?? 0) + (value?.length ?? 0) + headerBytes)) yield tally.take();
  }
}

function* decompressed(
  batch: RecordBatch,
  { limitBytes, checksInner, onUnpacked }: ReadOptions,
): Steps<Iterable<LogRecord>> {
  if (!batch.isCompressed || (batch.count ?? 1) <= 0) return readBatch(batch);
  const body = yield* bodyInSteps(batch, limitBytes);
  onUnpacked?.(body.length);
  if (batch.magic === 2) return readBody(batch, body);
  const tally = new RecordTally();
  let last = batch;
  for (const message of messagesIn(batch, body)) {
    if (checksInner === true) yield* ensureValid(message);
    if (tally.add(message.sizeInBytes)) yield tally.take();
    last = message;
  }
  return readInner(batch, messagesIn(batch, body), last);
}

function* ensureValid(message: RecordBatch): Steps<void> {
  if (message.sizeInBytes <= AT_ONCE_BYTES) message.ensureValid();
  else if ((yield* checksumOf([message.bytes().subarray(LegacyField.magic)])) !== message.crc) {
    throw new CorruptBatchError('a message inside a wrapper has a wrong checksum');
  }
}
