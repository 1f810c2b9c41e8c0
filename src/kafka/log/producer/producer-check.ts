import { incrementSequence, NO_PRODUCER_EPOCH } from '../../../wire/kafka/records/batch.ts';
import type { BatchHeader } from '../common/batch-header.ts';
import { LogError } from '../common/log-error.ts';
import type { AppendOrigin } from '../common/log-types.ts';
import { type BatchMetadata, ProducerStateEntry } from './producer-state-entry.ts';
import type { ProducerStateManager } from './producer-state-manager.ts';

/**
 * Validates the producers of an append without changing their state. Returns the original if the log already has
 * a client's batch. Throws INVALID_PRODUCER_EPOCH, OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_TXN_STATE or
 * TRANSACTION_COORDINATOR_FENCED. Replicated batches are not checked.
 */
export function checkProducers(
  state: ProducerStateManager,
  batches: readonly BatchHeader[],
  origin: AppendOrigin,
): BatchMetadata | undefined {
  if (origin === 'replication') return undefined;
  // A later batch is checked against the state that the earlier ones will leave.
  const copies = batches.length > 1 ? new Map<bigint, ProducerStateEntry>() : undefined;
  for (const batch of batches) {
    if (!batch.hasProducerId) continue;
    const { producerId } = batch;
    const known = state.entry(producerId) ?? new ProducerStateEntry(producerId);
    if (origin === 'client') {
      const duplicate = known.findDuplicate(batch.producerEpoch, batch.baseSequence, batch.lastSequence);
      if (duplicate !== undefined) return duplicate;
    }
    const entry = copies === undefined ? known : (copies.get(producerId) ?? known.withLastBatchOnly());
    if (batch.isControl) checkMarker(entry, batch);
    else checkData(entry, batch, origin);
    if (copies === undefined) continue;
    entry.apply(batch);
    copies.set(producerId, entry);
  }
  return undefined;
}

/** Whether the batches abort a transaction that has records, which needs an entry in the transaction index. */
export function abortsTransaction(state: ProducerStateManager, batches: readonly BatchHeader[]): boolean {
  if (!batches.some(isAbortMarker)) return false;
  const isOpen = new Map<bigint, boolean>();
  for (const batch of batches) {
    const { producerId } = batch;
    if (isAbortMarker(batch) && (isOpen.get(producerId) ?? state.hasOpenTransaction(producerId))) return true;
    if (batch.marker !== undefined) isOpen.set(producerId, false);
    else if (batch.isTransactional && !batch.isControl) isOpen.set(producerId, true);
  }
  return false;
}

function isAbortMarker({ marker }: BatchHeader): boolean {
  return marker?.type === 'ABORT';
}

function checkData(entry: ProducerStateEntry, batch: BatchHeader, origin: AppendOrigin): void {
  checkEpoch(entry, batch);
  if (origin === 'client') checkSequence(entry, batch);
  if (entry.currentTransactionFirstOffset === undefined || batch.isTransactional) return;
  throw new LogError(
    'INVALID_TXN_STATE',
    `producer ${entry.producerId} writes outside its open transaction at offset ${batch.baseOffset}`,
  );
}

function checkMarker(entry: ProducerStateEntry, batch: BatchHeader): void {
  const { marker, baseOffset } = batch;
  if (marker === undefined) return;
  checkEpoch(entry, batch);
  if (marker.coordinatorEpoch >= entry.coordinatorEpoch) return;
  throw new LogError(
    'TRANSACTION_COORDINATOR_FENCED',
    `coordinator epoch ${marker.coordinatorEpoch} of a marker for producer ${entry.producerId} at offset ` +
      `${baseOffset} is older than the last seen epoch ${entry.coordinatorEpoch}`,
  );
}

function checkEpoch(entry: ProducerStateEntry, { producerEpoch, baseOffset }: BatchHeader): void {
  if (producerEpoch >= entry.producerEpoch) return;
  throw new LogError(
    'INVALID_PRODUCER_EPOCH',
    `epoch ${producerEpoch} of producer ${entry.producerId} at offset ${baseOffset} is older than the last seen epoch ${entry.producerEpoch}`,
  );
}

function checkSequence(entry: ProducerStateEntry, batch: BatchHeader): void {
  // If retention deleted all of a producer's records, any sequence may come next.
  if (entry.producerEpoch === NO_PRODUCER_EPOCH) return;
  const { producerEpoch, baseSequence, baseOffset } = batch;
  const isNewEpoch = producerEpoch !== entry.producerEpoch;
  if (baseSequence === (isNewEpoch ? 0 : incrementSequence(entry.lastSequence, 1))) return;
  const reason = isNewEpoch
    ? `the new epoch ${producerEpoch} must begin at 0`
    : `the last sequence was ${entry.lastSequence}`;
  throw new LogError(
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    `producer ${entry.producerId} at offset ${baseOffset} sent sequence ${baseSequence}, but ${reason}`,
  );
}
