import { MalformedError } from '../../../base/malformed-error.ts';
import type { DiskFile } from '../../../env/disk.ts';
import { BatchField, batchesIn, type RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { type FileComputation, readAt } from '../common/file-io.ts';
import type { JournalEntry } from '../journal/journal-format.ts';
import { scanBatches, scanHeaders } from '../segment/batch-scan.ts';
import { BlockReader } from '../segment/block-reader.ts';

/** Adjacent entries are compared and written together, up to about this size. */
const CHUNK_BYTES = 1024 * 1024;

/** What a replay has found out about a log. */
export interface ReplayedLog {
  /** The log is synced below this offset. */
  syncedOffset: number;
  /** Recovery may start with the segment of this offset. */
  recoveryStart: number;
  hasRestored: boolean;
  hasOtherRecords: boolean;
}

/**
 * Writes journal entries into one segment file. Another program may have truncated the file and written its own records, so
 * a batch is written only where the file has the same batch, or no intact one.
 */
export class SegmentReplay {
  private readonly log: ReplayedLog;
  private readonly file: DiskFile;
  private readonly reader: BlockReader;
  private readonly foundBytes: number;
  /** The end of the last entry that is in the file. */
  private end = 0;

  constructor(file: DiskFile, log: ReplayedLog) {
    this.file = file;
    this.reader = new BlockReader(file);
    this.foundBytes = file.size();
    this.log = log;
  }

  /** Returns false if it had to stop, because the file has other records or lacks those before an entry. */
  *write(entries: readonly JournalEntry[]): FileComputation<boolean> {
    const { log } = this;
    for (const chunk of adjacent(entries)) {
      const position = chunk[0]?.position ?? 0;
      if (position > this.file.size()) return false;
      const records = Buffer.concat(chunk.map((entry) => entry.records));
      const length = yield* this.writableBytes(records, position);
      // Equal bytes too: after a failed sync, Linux keeps their pages in its cache, but never writes them.
      this.file.write([records.subarray(0, length)], position);
      log.hasOtherRecords = length < records.length;
      if (log.hasOtherRecords) return false;
      if (length > 0) this.end = position + length;
      for (const { startOffset, endOffset, durableOffset, recoveryStart } of chunk) {
        log.recoveryStart = Math.max(log.recoveryStart, recoveryStart);
        log.syncedOffset = Math.max(log.syncedOffset, durableOffset);
        if (log.syncedOffset >= startOffset) log.syncedOffset = Math.max(log.syncedOffset, endOffset);
      }
    }
    return true;
  }

  /** The length of the batches before the first one that would replace another program's record. */
  private *writableBytes(records: Buffer, position: number): FileComputation<number> {
    const found = yield* readAt(this.reader, position, records.length);
    for (const batch of found.equals(records) ? [] : batchesIn(records)) {
      const { start, end } = batch;
      // The file may have a damaged base offset, which no checksum covers.
      const from = start + BatchField.length;
      if (found.subarray(from, end).equals(records.subarray(from, end))) continue;
      const followsOwn = position + start === this.end || start > 0;
      if (!followsOwn && !(yield* this.canFollow(batch, position))) return start;
      if (yield* this.hasIntactBatch(position + start)) return start;
      this.log.hasRestored = true;
    }
    return records.length;
  }

  /** Whether the file's batches end at a position, and the last of them is not newer. Also true if damage before it ends the scan. */
  private *canFollow(own: RecordBatch, position: number): FileComputation<boolean> {
    let [end, epoch] = [0, -1];
    const scan = scanHeaders(this.reader, { from: 0, to: this.foundBytes }, (batch, at) => {
      [end, epoch] = [at + batch.sizeInBytes, batch.leaderEpoch];
      return end < position;
    });
    yield* untilMalformed(scan);
    return end < position || (end === position && (own.magic < 2 || epoch <= own.leaderEpoch));
  }

  private *hasIntactBatch(position: number): FileComputation<boolean> {
    let isIntact = false;
    const visit = (batch: RecordBatch): boolean => {
      isIntact = batch.isValid();
      return false;
    };
    yield* untilMalformed(scanBatches(this.reader, { from: position, to: this.foundBytes }, visit, 4096));
    return isIntact;
  }
}

function* untilMalformed(scan: FileComputation<unknown>): FileComputation<void> {
  try {
    yield* scan;
  } catch (error) {
    if (!(error instanceof MalformedError)) throw error;
  }
}

/** Groups the entries that have no gap between them. */
function* adjacent(entries: readonly JournalEntry[]): Generator<JournalEntry[], void> {
  let chunk: JournalEntry[] = [];
  let [start, end] = [0, 0];
  for (const entry of entries) {
    if (chunk.length > 0 && (entry.position !== end || end - start >= CHUNK_BYTES)) {
      yield chunk;
      chunk = [];
    }
    if (chunk.length === 0) start = entry.position;
    chunk.push(entry);
    end = entry.position + entry.records.length;
  }
  yield chunk;
}
