import type { RecordBatch } from '../../../wire/kafka/records/batch.ts';
import { LogError } from '../common/log-error.ts';
import type { ProducerStateManager } from './producer-state-manager.ts';

/** What an append has to show for itself where transactions are verified. */
export interface Verified {
  readonly verification: symbol | undefined;
}

/** Who is about to write in a transaction, and from which sequence on. */
export interface TransactionalWrite {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly firstSequence: number;
  /** Each transaction of this producer has an epoch of its own, and so begins at sequence 0 (protocol 2). */
  readonly hasOwnEpoch: boolean;
}

interface PendingVerification {
  readonly verification: symbol;
  readonly producerEpoch: number;
  /** Of all requests that have come: the first may have found no coordinator, and comes again. */
  readonly lowestSequence: number;
  readonly hasOwnEpoch: boolean;
}

/** More producers than ever wait for a coordinator's word at a time; the oldest have given up. */
const MAX_PENDING_VERIFICATIONS = 10_000;

/**
 * Who is about to begin a transaction in a log, while the transaction's coordinator is asked whether it has this partition.
 * Its end may reach the log meanwhile: then the word counts no more, and records that come behind would belong to no
 * transaction that anybody will ever end (KIP-890).
 */
export class Verifications {
  private readonly producers: Pick<ProducerStateManager, 'hasOpenTransaction' | 'entry'>;
  private readonly pending = new Map<bigint, PendingVerification>();

  constructor(producers: Pick<ProducerStateManager, 'hasOpenTransaction' | 'entry'>) {
    this.producers = producers;
  }

  /** What a producer needs for its first records in a transaction; undefined when it has begun one here. */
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
   * Throws INVALID_TXN_STATE for records that would begin a transaction without a word that still counts, and
   * OUT_OF_ORDER_SEQUENCE_NUMBER for those of an unknown producer before which others have to come: the log would refuse
   * these for ever.
   */
  require(batches: readonly RecordBatch[], { verification }: Verified): void {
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
        `producer ${producerId}: sequence ${baseSequence} before ${pending.lowestSequence}, which comes first`,
      );
    }
  }

  /** What is open in an earlier epoch is another transaction, whose end would be refused behind records of this one. */
  private hasBegun(producerId: bigint, producerEpoch: number): boolean {
    const { producers } = this;
    return (
      producers.hasOpenTransaction(producerId) &&
      producerEpoch <= (producers.entry(producerId)?.producerEpoch ?? -1)
    );
  }

  /** Transactions have been begun or ended here. */
  appended(batches: readonly RecordBatch[]): void {
    if (this.pending.size === 0) return;
    for (const { isTransactional, isControl, producerId, producerEpoch } of batches) {
      const pending = isTransactional ? this.pending.get(producerId) : undefined;
      if (pending === undefined) continue;
      // Records of the transaction before have an earlier epoch, and its end has this one.
      const isOfEarlier = isControl
        ? producerEpoch <= pending.producerEpoch
        : producerEpoch < pending.producerEpoch;
      if (!pending.hasOwnEpoch || !isOfEarlier) this.pending.delete(producerId);
    }
  }

  /**
   * Whether an end of protocol 2 comes once more when the producer's next transaction has begun, in the epoch that this end brought:
   * it would end that one too (KIP-1228).
   */
  isLateEnd(producerId: bigint, producerEpoch: number): boolean {
    const { producers } = this;
    return (
      producers.hasOpenTransaction(producerId) && producers.entry(producerId)?.producerEpoch === producerEpoch
    );
  }
}
