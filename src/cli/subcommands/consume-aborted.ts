import { getOrPut } from '../../base/collections.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { partitionKey } from '../../clients/kafka/admin/item-results.ts';
import type { Consumer } from '../../clients/kafka/consumer/consumer.ts';
import { isAbortMarker } from '../../clients/kafka/consumer/fetch/aborted-transactions.ts';
import type { PartitionOffset } from '../../clients/kafka/consumer/read-until.ts';
import { Handlers } from '../../clients/kafka/handlers/handlers.ts';
import { batchesIn, type RecordBatch } from '../../wire/kafka/records/batch.ts';
import type { Output } from './output.ts';

interface PartitionState {
  /** The first fetched offset of each open transaction, by producer id. */
  readonly open: Map<bigint, number>;
  firstAborted: number;
  lastPrinted: number;
}

/**
 * Warns once when a printed record belongs to an aborted transaction. Under `read_uncommitted`, only the transaction's
 * marker tells, and it can arrive before or after the record is printed. Returns the function to call for each
 * printed record.
 */
export function watchForAbortedRecords(
  consumer: Consumer,
  output: Pick<Output, 'warn'>,
): (printed: PartitionOffset) => void {
  const states = new Map<string, PartitionState>();
  let hasWarned = false;
  const check = (key: string, { firstAborted, lastPrinted }: PartitionState): void => {
    if (lastPrinted < firstAborted) return;
    hasWarned = true;
    states.clear();
    output.warn(
      `the output includes records of an aborted transaction, from ${key}@${firstAborted}: add --isolation read_committed to omit them`,
    );
  };
  Handlers.of(consumer).feed.context.onBatches = (partition, bytes, fromOffset) => {
    if (hasWarned) return;
    const key = partitionKey(partition);
    const create = (): PartitionState => ({
      open: new Map(),
      firstAborted: Number.POSITIVE_INFINITY,
      lastPrinted: -1,
    });
    try {
      for (const batch of batchesIn(bytes))
        if (batch.isTransactional && batch.lastOffset >= fromOffset)
          track(getOrPut(states, key, create), batch, fromOffset);
    } catch (error) {
      // The consumer reports a corrupt batch when it reaches it.
      if (!(error instanceof MalformedError)) throw error;
    }
    const state = states.get(key);
    if (state !== undefined) check(key, state);
  };
  return (printed) => {
    if (states.size === 0) return;
    const key = partitionKey(printed);
    const state = states.get(key);
    if (state === undefined) return;
    state.lastPrinted = printed.offset;
    check(key, state);
  };
}

function track(state: PartitionState, batch: RecordBatch, fromOffset: number): void {
  const first = state.open.get(batch.producerId);
  if (batch.isControl) {
    state.open.delete(batch.producerId);
    if (first !== undefined && isAbortMarker(batch)) state.firstAborted = Math.min(state.firstAborted, first);
  } else if (first === undefined && batch.count !== 0)
    state.open.set(batch.producerId, Math.max(batch.baseOffset, fromOffset));
}
