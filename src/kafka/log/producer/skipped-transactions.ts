import { mayHaveMarker, type SkippedBatches } from '../segment/skipped-batches.ts';
import { type AbortedTransactionEntry, UNKNOWN_OUTCOME } from '../segment/transaction-index.ts';
import type { ProducerStateManager } from './producer-state-manager.ts';

/**
 * Ends the transactions whose markers may be among skipped batches, so that no later marker decides them. `stored` has the
 * aborts from there on, of an index that may lack its last entries. Returns the index entry for those with an unknown outcome.
 */
export function endSkippedTransactions(
  state: ProducerStateManager,
  skipped: SkippedBatches,
  stored: readonly AbortedTransactionEntry[],
): AbortedTransactionEntry | undefined {
  const { from, to, next } = skipped;
  const aborted = stored.filter(({ lastOffset }) => lastOffset < to);
  const open = state.openTransactions.filter(
    ({ producerId }) => !aborted.some((each) => each.producerId === producerId),
  );
  let lastOffset = from;
  for (const each of aborted) if (each.lastOffset === lastOffset) lastOffset += 1;
  // The sequences can show that one producer's records had all the skipped offsets.
  const producer = next && state.entry(next.producerId);
  const isData =
    producer !== undefined &&
    producer.producerEpoch === next?.producerEpoch &&
    next.baseSequence === producer.lastSequence + 1 + to - from;
  const mayHaveEnded = lastOffset < to && !isData && mayHaveMarker(skipped);
  const unknown = open.filter(
    ({ firstOffset }) => mayHaveEnded && !stored.some((each) => each.firstOffset === firstOffset),
  );
  state.openTransactions = open.filter((each) => !unknown.includes(each));
  const [oldest, first] = [open[0], unknown[0]];
  if (oldest === undefined || first === undefined) return undefined;
  return {
    producerId: UNKNOWN_OUTCOME,
    firstOffset: first.firstOffset,
    lastOffset,
    lastStableOffset: oldest.firstOffset,
  };
}
