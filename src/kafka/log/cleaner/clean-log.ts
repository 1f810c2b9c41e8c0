import { errorMessage } from '../../../base/error-message.ts';
import { MUCH_MEMORY, type Steps } from '../../../base/steps.ts';
import { BatchField, batchesIn, LOG_OVERHEAD, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { CorruptBatchError } from '../../../wire/kafka/records/errors.ts';
import { readInSteps } from '../../../wire/kafka/records/read-in-steps.ts';
import { SegmentOverflowError } from '../common/segment-errors.ts';
import { wholeBatches } from '../segment/batch-scan.ts';
import type { OffsetPosition } from '../segment/offset-index.ts';
import type { LogSegment } from '../segment/segment.ts';
import { incompleteBatch } from '../segment/segment-damage.ts';
import { BatchFilter } from './batch-filter.ts';
import { bodyOf, everyRecord } from './batch-reading.ts';
import { type CleanableLog, CleaningAbortedError } from './cleanable-log.ts';
import { CleanedTransactions } from './cleaned-transactions.ts';
import type { CleaningStats } from './cleaning.ts';
import { type Cleaning, RECORDS_PER_TURN } from './cleaning.ts';
import type { LogToClean } from './log-to-clean.ts';
import { OffsetMap, type OffsetMapLimits } from './offset-map.ts';
import { groupSegments } from './segment-groups.ts';
import { SupersededOffsets } from './superseded-offsets.ts';

export interface CleanLogOptions {
  readonly target: LogToClean;
  readonly mapLimits: OffsetMapLimits;
  readonly mapSeed: number;
  /** Bytes read at a time, unless a batch is larger. */
  readonly chunkBytes: number;
  /** When the cleaning starts. */
  readonly nowMs: number;
  readonly stats: CleaningStats;
}

/**
 * Cleans one log, like Apache's Cleaner. First maps each key in the dirty section to its last offset, until
 * the map is full. Then rewrites all segments up to that point without the superseded records. Returns the
 * offset at which the next cleaning starts.
 */
export class LogCleaning {
  private readonly log: CleanableLog;
  private readonly options: CleanLogOptions;
  private readonly map: OffsetMap;
  private recordsThisTurn = 0;

  constructor(options: CleanLogOptions) {
    const { firstDirtyOffset, firstUncleanableOffset, log } = options.target;
    this.log = log;
    this.options = options;
    this.map = new OffsetMap(
      options.mapLimits,
      firstUncleanableOffset - firstDirtyOffset,
      options.mapSeed,
      new SupersededOffsets(firstDirtyOffset, firstUncleanableOffset),
    );
  }

  *run(): Cleaning<number> {
    const { target, stats } = this.options;
    const { log } = this;
    const { deleteRetentionMs } = log.config;
    const lastClean = log.segmentsIn(0, target.firstDirtyOffset).at(-1);
    const legacyHorizonMs = lastClean === undefined ? 0 : lastClean.modifiedMs - deleteRetentionMs;
    // Flush first, or a power failure could lose a record after the one that it superseded was removed.
    yield {
      kind: 'wait',
      what: 'flush',
      work: (isWanted) => log.flush(target.firstUncleanableOffset, isWanted),
    };
    yield* this.buildMap();
    stats.bufferUtilization = this.map.utilization;
    const endOffset = this.map.latestOffset + 1;
    const transactions = new CleanedTransactions();
    const segments = log.segmentsIn(0, endOffset);
    for (const group of groupSegments(segments, log.config, target.firstUncleanableOffset)) {
      yield* this.cleanGroup(group, transactions, legacyHorizonMs, deleteRetentionMs);
    }
    return endOffset;
  }

  private *buildMap(): Cleaning<void> {
    const { firstDirtyOffset: start, firstUncleanableOffset: end } = this.options.target;
    const transactions = new CleanedTransactions();
    transactions.expect(yield* this.log.abortedTransactions(start, end));
    const dirty = this.log.segmentsIn(start, end);
    for (const [index, segment] of dirty.entries()) {
      const isFull = yield* this.mapSegment(segment, start, transactions);
      if (isFull) return;
      // Skip any offset gap at the end of the segment: no record comes before the next base offset.
      this.map.latestOffset = (dirty[index + 1]?.baseOffset ?? end) - 1;
    }
  }

  /** Returns true if the map filled up before the end of the segment. */
  private *mapSegment(
    segment: LogSegment,
    start: number,
    transactions: CleanedTransactions,
  ): Cleaning<boolean> {
    const { map } = this;
    let isFull = false;
    const from = yield* segment.entryBefore(start);
    const self = this;
    yield* this.eachChunk(segment, from, function* (chunk): Cleaning<boolean> {
      for (const batch of batchesIn(chunk)) {
        // A corrupt key could equal another key and cause that key's record to be removed.
        batch.ensureValid();
        const isSkipped = batch.isControl ? transactions.passControl(batch) : transactions.passData(batch);
        if (!batch.isControl && !isSkipped) isFull = !(yield* self.inTurns(self.mapRecords(batch, start)));
        if (isFull) return false;
        const { lastOffset } = batch;
        if (lastOffset >= start) map.latestOffset = lastOffset;
        map.superseded?.endBatch(lastOffset);
        if (self.endsTurn(batch.count ?? 1)) yield { kind: 'turn' };
      }
      return true;
    });
    return isFull;
  }

  /** Returns false if the map is full. */
  private *mapRecords(batch: RecordBatch, start: number): Steps<boolean> {
    const { map } = this;
    const { count, baseOffset } = batch;
    if (count === undefined) {
      for (const read of readInSteps(batch)) {
        if (typeof read === 'number') {
          yield read;
          continue;
        }
        const { key, offset } = read;
        if (key === null || offset < start) continue;
        if (!map.put(key, { start: 0, end: key.length }, offset)) return false;
      }
      return true;
    }
    if (count === 0) return true;
    const body = yield* bodyOf(batch);
    return yield* everyRecord(body, count, (scanner) => {
      const offset = baseOffset + scanner.offsetDelta;
      return !scanner.hasKey || offset < start || map.put(body, scanner.key, offset);
    });
  }

  private *cleanGroup(
    group: readonly LogSegment[],
    transactions: CleanedTransactions,
    legacyHorizonMs: number,
    deleteRetentionMs: number,
  ): Cleaning<void> {
    const { log } = this;
    const [first] = group;
    const last = group.at(-1);
    if (first === undefined || last === undefined) return;
    const cleaned = log.createCleaned(first.baseOffset);
    transactions.index = cleaned.transactionIndex;
    let isComplete = false;
    try {
      const lastRecords = log.lastRecordsOfProducers();
      for (const [index, segment] of group.entries()) {
        const next = group[index + 1]?.baseOffset ?? (yield* segment.readNextOffset());
        // Load every aborted transaction that overlaps the segment, because its transaction index is rebuilt.
        transactions.expect(yield* log.abortedTransactions(segment.baseOffset, next));
        const filter = new BatchFilter({
          map: this.map,
          transactions,
          lastRecords,
          nowMs: this.options.nowMs,
          deleteRetentionMs,
          isFullyReplicated: log.isFullyReplicated(),
          keepLegacyTombstones: segment.modifiedMs > legacyHorizonMs,
          endOffset: this.options.target.firstUncleanableOffset,
          stats: this.options.stats,
        });
        try {
          yield* this.cleanInto(cleaned, segment, filter);
        } catch (error) {
          if (!(error instanceof SegmentOverflowError)) throw error;
          yield* log.split(segment);
          throw new CleaningAbortedError(`${error.message}: it was split, and the next cleaning starts over`);
        }
      }
      cleaned.seal('soon');
      yield { kind: 'wait', what: 'sync a cleaned segment', work: () => log.syncCleaned(cleaned) };
      cleaned.setModified(last.modifiedMs);
      isComplete = true;
    } finally {
      if (!isComplete) log.discardCleaned(cleaned);
    }
    yield* log.replace([cleaned], group);
  }

  private *cleanInto(cleaned: LogSegment, segment: LogSegment, filter: BatchFilter): Cleaning<void> {
    const self = this;
    yield* this.eachChunk(
      segment,
      { offset: segment.baseOffset, position: 0 },
      function* (chunk): Cleaning<boolean> {
        const kept: Buffer[] = [];
        for (const batch of batchesIn(chunk)) {
          const bytes = yield* self.inTurns(filter.filter(batch));
          if (bytes !== undefined) kept.push(bytes);
          if (self.endsTurn(batch.count ?? 1)) yield { kind: 'turn' };
        }
        if (kept.length > 0) {
          const bytes = Buffer.concat(kept);
          append(cleaned, bytes);
          yield { kind: 'wait', what: 'write a cleaned segment', work: () => cleaned.settled() };
          yield { kind: 'written', bytes: bytes.length };
        }
        return true;
      },
    );
  }

  /** Visits a segment in chunks of whole batches, until the visitor returns false. The next read overwrites a chunk. */
  private *eachChunk(
    segment: LogSegment,
    from: OffsetPosition,
    visit: (chunk: Buffer) => Cleaning<boolean>,
  ): Cleaning<void> {
    const { chunkBytes } = this.options;
    const { sizeBytes } = segment;
    let { offset, position } = from;
    if (position < 0 || position > sizeBytes)
      throw segment.noteDamage(offset, `its offset index points to byte ${position}`);
    for (let wanted = chunkBytes; position < sizeBytes; ) {
      const length = Math.min(wanted, sizeBytes - position);
      const buffer = yield { file: segment.records, position, length, isGlance: true };
      const { end, lastOffset } = wholeBatches(buffer, Number.POSITIVE_INFINITY);
      if (lastOffset === undefined) {
        if (buffer.length < length) throw segment.noteDamage(offset, incompleteBatch(position));
        wanted = sizeOfFirst(buffer);
        if (wanted <= buffer.length || wanted > sizeBytes - position)
          throw segment.noteDamage(offset, `invalid batch size ${wanted} at byte ${position}`);
        continue;
      }
      const chunk = buffer.subarray(0, end);
      try {
        if (!(yield* visit(chunk))) return;
      } catch (error) {
        const damagedAt = error instanceof CorruptBatchError ? firstDamagedOffset(chunk, offset) : undefined;
        if (damagedAt !== undefined) segment.noteDamage(damagedAt, errorMessage(error));
        throw error;
      }
      offset = lastOffset + 1;
      position += end;
      wanted = chunkBytes;
    }
  }

  /**
   * Runs steps across turns, counting a microsecond as one record. Does not wait for memory, because at most
   * `log.cleaner.threads` cleanings run at once.
   */
  private *inTurns<T>(steps: Steps<T>): Cleaning<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      if (step.value !== MUCH_MEMORY && this.endsTurn(step.value)) yield { kind: 'turn' };
    }
  }

  /** Counts records, and returns true if the cleaning must yield to the event loop. */
  private endsTurn(records: number): boolean {
    this.recordsThisTurn += records;
    if (this.recordsThisTurn < RECORDS_PER_TURN) return false;
    this.recordsThisTurn = 0;
    return true;
  }
}

function append(segment: LogSegment, bytes: Buffer): void {
  const appended = [];
  for (const { lastOffset, maxTimestamp, sizeInBytes } of batchesIn(bytes)) {
    if (!segment.offsetIndex.fits(lastOffset)) throw new SegmentOverflowError(segment.baseOffset, lastOffset);
    appended.push({ lastOffset, maxTimestamp, sizeInBytes });
  }
  segment.append(bytes, appended);
}

/** Where the intact batches of a chunk that starts at `offset` end. Undefined if all are intact. */
function firstDamagedOffset(chunk: Buffer, offset: number): number | undefined {
  let next = offset;
  try {
    for (const batch of batchesIn(chunk)) {
      batch.ensureValid();
      next = batch.nextOffset;
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof CorruptBatchError)) throw error;
    return next;
  }
}

function sizeOfFirst(buffer: Buffer): number {
  return buffer.length < LOG_OVERHEAD ? LOG_OVERHEAD : LOG_OVERHEAD + buffer.readInt32BE(BatchField.length);
}
