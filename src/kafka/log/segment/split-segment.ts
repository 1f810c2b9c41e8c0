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
      let chunk = pieces.at(-1);
      if (chunk !== undefined && !batch.isValid()) {
        // A corrupt header cannot be trusted: copy the batch in place without indexing it.
        chunk.append(batch.bytes(), []);
        return true;
      }
      if (chunk === undefined || lastOffset - chunk.baseOffset > MAX_RELATIVE_OFFSET) {
        const place = { directory, baseOffset: firstOffset(batch), suffix: FileSuffix.cleaned };
        chunk = new LogSegment(context, place, config);
        pieces.push(chunk);
      }
      chunk.append(batch.bytes(), [{ lastOffset, maxTimestamp, sizeInBytes }]);
      return true;
    });
    for (const entry of options.aborted ?? []) {
      const chunk = pieces.findLast(({ baseOffset }) => baseOffset <= entry.lastOffset);
      chunk?.transactionIndex.append(entry);
    }
    for (const chunk of pieces) {
      chunk.seal();
      chunk.syncNow();
      chunk.setModified(segment.modifiedMs);
    }
    isDone = true;
    const copied = pieces.reduce((bytes, chunk) => bytes + chunk.sizeBytes, 0);
    return { pieces, lostBytes: segment.sizeBytes - copied };
  } finally {
    if (!isDone) for (const chunk of pieces) chunk.remove();
  }
}
