import { batchesOf, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import { readEndTransactionMarker } from '../../wire/kafka/records/control.ts';
import { readBatch } from '../../wire/kafka/records/records.ts';
import type { AbortedTransaction, LogReadResult } from '../log/common/log-types.ts';

/** A batch of a log, as far as its header tells. */
export interface ReadBatch {
  readonly first: number;
  readonly last: number;
  readonly isAborted: boolean;
  readonly batch: RecordBatch;
}

/** The batches of a read that began at `offset`. Throws MalformedError for damage. */
export function batchesOfRead(
  read: Pick<LogReadResult, 'chunks' | 'abortedTransactions'>,
  offset: number,
): ReadBatch[] {
  const isAborted = abortedAmong(read.abortedTransactions ?? []);
  const batches: ReadBatch[] = [];
  for (const chunk of read.chunks) {
    for (const batch of batchesOf(chunk)) {
      // Only unpacking tells where a compressed message of the old formats begins; members report what is not there.
      const isWrapper = batch.magic < 2 && batch.isCompressed;
      const first = isWrapper ? (batches.at(-1)?.last ?? offset - 1) + 1 : batch.baseOffset;
      batches.push({ first, last: batch.lastOffset, isAborted: isAborted(batch), batch });
    }
  }
  return batches;
}

/** The function is to be given all batches in their order. */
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

/** The bytes of the batches that have offsets from `first` to `last`, where they lie. */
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
