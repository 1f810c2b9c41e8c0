import { batchesOf, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import { readEndTransactionMarker } from '../../wire/kafka/records/control.ts';
import { readBatch } from '../../wire/kafka/records/records.ts';
import type { AbortedTransaction, LogReadResult } from '../log/common/log-types.ts';

/** A batch and the offsets from its header. */
export interface ReadBatch {
  readonly first: number;
  readonly last: number;
  readonly isAborted: boolean;
  readonly batch: RecordBatch;
}

/** Parses the batches of a read that started at `offset`. Throws MalformedError for corrupt data. */
export function batchesOfRead(
  read: Pick<LogReadResult, 'chunks' | 'abortedTransactions'>,
  offset: number,
): ReadBatch[] {
  const isAborted = abortedAmong(read.abortedTransactions ?? []);
  const batches: ReadBatch[] = [];
  for (const chunk of read.chunks) {
    for (const batch of batchesOf(chunk)) {
      // A compressed old-format message reveals its first offset only when decompressed. Members report
      // missing offsets as gaps.
      const isWrapper = batch.magic < 2 && batch.isCompressed;
      const first = isWrapper ? (batches.at(-1)?.last ?? offset - 1) + 1 : batch.baseOffset;
      batches.push({ first, last: batch.lastOffset, isAborted: isAborted(batch), batch });
    }
  }
  return batches;
}

/** The returned function must be called for every batch, in order. */
function abortedAmong(transactions: readonly AbortedTransaction[]): (batch: RecordBatch) => boolean {
  if (transactions.length === 0) return () => false;
  const ahead = transactions.toSorted((one, other) => other.firstOffset - one.firstOffset);
  const open = new Set<bigint>();
  return (batch) => {
    if (!batch.isTransactional) return false;
    for (
      let next = ahead.at(-1);
      next !== undefined && next.firstOffset <= batch.lastOffset;
      next = ahead.at(-1)
    ) {
      open.add(next.producerId);
      ahead.pop();
    }
    if (!batch.isControl) return open.has(batch.producerId);
    for (const record of readBatch(batch)) {
      if (readEndTransactionMarker(record)?.type === 'ABORT') open.delete(batch.producerId);
    }
    return false;
  };
}

/** Returns the bytes of the batches that overlap `first` to `last`, without copying. */
export function bytesBetween(batches: readonly ReadBatch[], first: number, last: number): Buffer[] {
  const pieces: { readonly buffer: Buffer; readonly start: number; end: number }[] = [];
  for (const each of batches) {
    if (each.last < first) continue;
    if (each.first > last) break;
    const { buffer, start, end } = each.batch;
    const piece = pieces.at(-1);
    if (piece?.buffer === buffer && piece.end === start) piece.end = end;
    else pieces.push({ buffer, start, end });
  }
  return pieces.map(({ buffer, start, end }) => buffer.subarray(start, end));
}
