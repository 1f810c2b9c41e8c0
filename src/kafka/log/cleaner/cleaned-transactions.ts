import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { readEndTransactionMarker } from '../../../wire/kafka/records/control.ts';
import { readBatch } from '../../../wire/kafka/records/records.ts';
import type { AbortedTransactionEntry, TransactionIndex } from '../segment/transaction-index.ts';

interface OngoingAbort {
  readonly entry: AbortedTransactionEntry;
  /** A batch of the transaction is still in the log. */
  hasBatches: boolean;
}

/**
 * Tracks open transactions as a cleaning scans a log, and decides whether each batch can be removed: aborted
 * data immediately, and a marker once no batch of its transaction remains. Also writes the transaction index
 * of the cleaned segments. Apache's equivalent is CleanedTransactionMetadata.
 */
export class CleanedTransactions {
  /** Receives the aborted transactions that stay in the log. Undefined while the offset map is built. */
  index: TransactionIndex | undefined;
  /** Aborted transactions that the scan has not reached, in descending order of first offset. */
  private expected: AbortedTransactionEntry[] = [];
  private readonly aborted = new Map<bigint, OngoingAbort>();
  private readonly committed = new Set<bigint>();

  /** Adds the aborted transactions that overlap the next range. May repeat known ones. */
  expect(entries: readonly AbortedTransactionEntry[]): void {
    this.expected = [...this.expected, ...entries].sort((a, b) => b.firstOffset - a.firstOffset);
  }

  /** Returns whether a data batch belongs to an aborted transaction. */
  passData(batch: RecordBatch): boolean {
    this.reach(batch.lastOffset);
    if (!batch.isTransactional) return false;
    const ongoing = this.aborted.get(batch.producerId);
    if (ongoing === undefined) {
      this.committed.add(batch.producerId);
      return false;
    }
    ongoing.hasBatches = true;
    return true;
  }

  /** Returns whether nothing is left of the transaction that a control batch ends. */
  passControl(batch: RecordBatch): boolean {
    this.reach(batch.lastOffset);
    for (const record of readBatch(batch)) {
      const marker = readEndTransactionMarker(record);
      if (marker === undefined) return false;
      if (marker.type === 'COMMIT') return !this.committed.delete(batch.producerId);
      return this.endAborted(batch.producerId);
    }
    // An earlier cleaning emptied this batch.
    return true;
  }

  private endAborted(producerId: bigint): boolean {
    const ongoing = this.aborted.get(producerId);
    this.aborted.delete(producerId);
    if (ongoing === undefined || !ongoing.hasBatches) return true;
    this.index?.append(ongoing.entry);
    return false;
  }

  private reach(offset: number): void {
    for (;;) {
      const next = this.expected.at(-1);
      if (next === undefined || next.firstOffset > offset) return;
      this.expected.pop();
      if (!this.aborted.has(next.producerId)) {
        this.aborted.set(next.producerId, { entry: next, hasBatches: false });
      }
    }
  }
}
