/** Identifies the producer of a request that is validated against its transactional id's state. */
import { ErrorCode } from '../../../wire/kafka/errors.ts';
import {
  isEnding,
  LAST_EPOCH,
  type ProducerIdentity,
  type Transaction,
  type TransactionProtocol,
} from './transaction.ts';

export interface TransactionRequest extends ProducerIdentity {
  readonly transactionalId: string;
}

export interface ProtocolRequest extends TransactionRequest {
  readonly protocol: TransactionProtocol;
}

/** Returns NONE if the producer currently owns the transactional id. */
export function identityError(
  transaction: Transaction,
  { producerId, producerEpoch }: ProducerIdentity,
): number {
  if (transaction.producerId !== producerId) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const isPresent = transaction.producerEpoch === producerEpoch && producerEpoch <= LAST_EPOCH;
  return isPresent ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
}

/** Returns NONE if partitions may be added. `isChanging`: a write is in flight. */
export function additionError(
  transaction: Transaction,
  request: ProtocolRequest,
  isChanging: boolean,
): number {
  const isBusy = isChanging || isEnding(transaction);
  // After a protocol 2 EndTxn, the producer knows its next id before the log does.
  if (isBusy && (request.protocol === 2 || transaction.protocol === 2))
    return ErrorCode.CONCURRENT_TRANSACTIONS;
  const error = identityError(transaction, request);
  return error === ErrorCode.NONE && isBusy ? ErrorCode.CONCURRENT_TRANSACTIONS : error;
}

/**
 * Validates EndTxn. Returns an error code, `end` if the outcome must be written, or `repeated` for a retry
 * after a lost response.
 */
export function endVerdict(
  transaction: Transaction,
  request: ProtocolRequest & { readonly isCommit: boolean },
  isChanging: boolean,
): number | 'end' | 'repeated' {
  const { state } = transaction;
  const { protocol, isCommit } = request;
  const again =
    state === (isCommit ? 'CompleteCommit' : 'CompleteAbort') ? 'repeated' : ErrorCode.INVALID_TXN_STATE;
  if (protocol === 2 && !isChanging && hasEndedFor(transaction, request)) return again;
  const error = additionError(transaction, request, isChanging);
  if (error !== ErrorCode.NONE) return error;
  if (state === 'Ongoing') return 'end';
  if (protocol === 1) return again;
  return isCommit ? ErrorCode.INVALID_TXN_STATE : 'end';
}

/**
 * Whether this producer ended the last transaction, and that produced the current epoch.
 * `TransactionCoordinator` (4.3) compares only epochs, so it reports success to a fenced producer when its
 * protocol 1 successor has committed.
 */
function hasEndedFor(transaction: Transaction, { producerId, producerEpoch }: ProducerIdentity): boolean {
  const { state, protocol } = transaction;
  if (protocol !== 2 || (state !== 'CompleteCommit' && state !== 'CompleteAbort')) return false;
  if (producerEpoch < LAST_EPOCH)
    return producerId === transaction.producerId && producerEpoch + 1 === transaction.producerEpoch;
  return (
    producerEpoch === LAST_EPOCH &&
    producerId === transaction.lastProducerId &&
    transaction.producerEpoch === 0
  );
}
