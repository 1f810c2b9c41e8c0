import type { BatchHeader } from '../common/batch-header.ts';
import { LogError } from '../common/log-error.ts';
import type { ProducerStateManager } from './producer-state-manager.ts';

/** The verification token that an append carries when transactions are verified. */
export interface Verified {
  readonly verification?: symbol | undefined;
}

/** A producer that is about to write in a transaction, and its first sequence. */
export interface TransactionalWrite {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly firstSequence: number;
  /** The producer uses a new epoch per transaction, so each starts at sequence 0 (transaction protocol 2). */
  readonly hasOwnEpoch: boolean;
}

interface PendingVerification {
  readonly verification: symbol;
  readonly producerEpoch: number;
  /**
   * The lowest sequence of all requests so far. The first may have found no coordinator and will be retried.
   */
  readonly lowestSequence: number;
  readonly hasOwnEpoch: boolean;
}

/**
 * More than the number of producers that ever await verification at once. The oldest entries are abandoned
 * ones.
 */
const MAX_PENDING_VERIFICATIONS = 10_000;

/**
 * Tracks producers that are starting a transaction in a log while the coordinator verifies that it includes
 * this partition. If the transaction's marker arrives meanwhile, the verification is void: records written
 * after the marker would form a hanging transaction (KIP-890).
 */
export class Verifications {
  private readonly producers: Pick<ProducerStateManager, 'hasOpenTransaction' | 'entry'>;
  private readonly pending = new Map<bigint, PendingVerification>();

  constructor(producers: Pick<ProducerStateManager, 'hasOpenTransaction' | 'entry'>) {
    this.producers = producers;
  }

  /**
   * Returns the token that a producer needs for its first records in a transaction, or undefined if the
   * transaction is already open here.
   */
  begin(write: TransactionalWrite): symbol | undefined {
    const { producerId, producerEpoch, hasOwnEpoch } = write;
    if (this.hasBegun(producerId, producerEpoch)) return undefined;
    const firstSequence = hasOwnEpoch ? 0 : write.firstSequence;
    const known = this.pending.get(producerId);
    const isBehind =
      known?.producerEpoch === producerEpoch
        ? known.lowestSequence <= firstSequence
        : (known?.producerEpoch ?? -1) > producerEpoch;
    if (known !== undefined && isBehind) return known.verification;
    const verification = known?.verification ?? Symbol();
    this.pending.set(producerId, { verification, producerEpoch, lowestSequence: firstSequence, hasOwnEpoch });
    const [oldest] = this.pending.keys();
    if (this.pending.size > MAX_PENDING_VERIFICATIONS && oldest !== undefined) this.pending.delete(oldest);
    return verification;
  }

  /**
   * Throws INVALID_TXN_STATE for records that would start a transaction without a valid verification. Throws
   * OUT_OF_ORDER_SEQUENCE_NUMBER if an unknown producer's earlier batches must come first, because the log
   * would reject those forever.
   */
  require(batches: readonly BatchHeader[], { verification }: Verified): void {
    for (const batch of batches) {
      if (!batch.isTransactional || batch.isControl) continue;
      const { producerId, producerEpoch, baseSequence } = batch;
      if (this.hasBegun(producerId, producerEpoch)) continue;
      const pending = this.pending.get(producerId);
      if (pending === undefined || pending.verification !== verification)
        throw new LogError('INVALID_TXN_STATE', 'Record was not part of an ongoing transaction');
      if (baseSequence <= pending.lowestSequence || this.producers.entry(producerId) !== undefined) continue;
      throw new LogError(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `producer ${producerId} sent sequence ${baseSequence}, but sequence ${pending.lowestSequence} must be written first`,
      );
    }
  }

  /**
   * A transaction open in an earlier epoch does not count: its marker would be rejected after records of the
   * new epoch.
   */
  private hasBegun(producerId: bigint, producerEpoch: number): boolean {
    const { producers } = this;
    return (
      producers.hasOpenTransaction(producerId) &&
      producerEpoch <= (producers.entry(producerId)?.producerEpoch ?? -1)
    );
  }

  /** Drops the verifications of transactions that these batches started or ended. */
  appended(batches: readonly BatchHeader[]): void {
    if (this.pending.size === 0) return;
    for (const { isTransactional, isControl, producerId, producerEpoch } of batches) {
      const pending = isTransactional ? this.pending.get(producerId) : undefined;
      if (pending === undefined) continue;
      // The previous transaction's records have an earlier epoch than the pending verification, and its
      // marker has the same epoch.
      const isOfEarlier = isControl
        ? producerEpoch <= pending.producerEpoch
        : producerEpoch < pending.producerEpoch;
      if (!pending.hasOwnEpoch || !isOfEarlier) this.pending.delete(producerId);
    }
  }

  /**
   * Whether a protocol 2 marker is a duplicate that arrives after the producer's next transaction has started
   * in the marker's epoch. It would wrongly end that transaction too (KIP-1228).
   */
  isLateEnd(producerId: bigint, producerEpoch: number): boolean {
    const { producers } = this;
    return (
      producers.hasOpenTransaction(producerId) && producers.entry(producerId)?.producerEpoch === producerEpoch
    );
  }
}
