import { firstOffset } from '../../../wire/kafka/records/records.ts';
import type { FileComputation } from '../common/file-io.ts';
import { FileSuffix } from '../common/file-names.ts';
import type { LogConfig } from '../common/log-config.ts';
import { scanBatches } from './batch-scan.ts';
import { MAX_RELATIVE_OFFSET } from './offset-index.ts';
import { LogSegment, type SegmentContext } from './segment.ts';
import type { AbortedTransactionEntry } from './transaction-index.ts';

export interface SplitOptions {
  readonly context: SegmentContext;
  readonly directory: string;
  readonly config: LogConfig;
  /**
   * The segment's aborted transactions. Omit if the new segments will be recovered, which rebuilds their
   * indexes.
   */
  readonly aborted?: Iterable<AbortedTransactionEntry>;
}

/**
 * Copies a segment whose offsets overflow its index (KAFKA-6264) into several durable `.cleaned` segments,
 * ready for `swapIn`. The original is not changed. A malformed tail is not copied.
 */
export function* splitSegment(
  segment: LogSegment,
  options: SplitOptions,
): FileComputation<{ readonly pieces: LogSegment[]; readonly lostBytes: number }> {
  const { context, directory, config } = options;
  const pieces: LogSegment[] = [];
  let isDone = false;
  try {
    yield* scanBatches(segment.records, { from: 0, to: segment.sizeBytes }, (batch) => {
      const { lastOffset, maxTimestamp, sizeInBytes } = batch;
      let piece = pieces.at(-1);
      if (piece !== undefined && !batch.isValid()) {
        // A corrupt header cannot be trusted: copy the batch in place without indexing it.
        piece.append(batch.bytes(), []);
        return true;
      }
      if (piece === undefined || lastOffset - piece.baseOffset > MAX_RELATIVE_OFFSET) {
        const place = { directory, baseOffset: firstOffset(batch), suffix: FileSuffix.cleaned };
        piece = new LogSegment(context, place, config);
        pieces.push(piece);
      }
      piece.append(batch.bytes(), [{ lastOffset, maxTimestamp, bytes: sizeInBytes }]);
      return true;
    });
    for (const entry of options.aborted ?? []) {
      const piece = pieces.findLast(({ baseOffset }) => baseOffset <= entry.lastOffset);
      piece?.transactionIndex.append(entry);
    }
    for (const piece of pieces) {
      piece.seal();
      piece.syncNow();
      piece.setModified(segment.modifiedMs);
    }
    isDone = true;
    const copied = pieces.reduce((bytes, piece) => bytes + piece.sizeBytes, 0);
    return { pieces, lostBytes: segment.sizeBytes - copied };
  } finally {
    if (!isDone) for (const piece of pieces) piece.remove();
  }
}
