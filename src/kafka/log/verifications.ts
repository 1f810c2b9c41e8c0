import type { RecordBatch } from '../../wire/kafka/records/batch.ts';
import { LogError } from './log-error.ts';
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
}

interface Begun {
  readonly verification: symbol;
  readonly producerEpoch: number;
  /** Of all requests that have come: the first may have found no coordinator, and comes again. */
  readonly lowestSequence: number;
}

/** More producers than ever wait for a coordinator's word at a time; the oldest have given up. */
const MOST = 10_000;

/**
 * Who is about to begin a transaction in a log, while the transaction's coordinator is asked whether it has this partition.
 * Its end may reach the log meanwhile: then the word counts no more, and records that come behind would belong to no
 * transaction that anybody will ever end (KIP-890).
 */
export class Verifications {
  private readonly producers: Pick<ProducerStateManager, 'hasOpenTransaction' | 'entry'>;
  private readonly begun = new Map<bigint, Begun>();

  constructor(producers: Pick<ProducerStateManager, 'hasOpenTransaction' | 'entry'>) {
    this.producers = producers;
  }

  /** What a producer needs for its first records in a transaction; undefined when it has begun one here. */
  begin({ producerId, producerEpoch, firstSequence }: TransactionalWrite): symbol | undefined {
    if (this.producers.hasOpenTransaction(producerId)) return undefined;
    const known = this.begun.get(producerId);
    const isBehind =
      known?.producerEpoch === producerEpoch
        ? known.lowestSequence <= firstSequence
        : (known?.producerEpoch ?? -1) > producerEpoch;
    if (known !== undefined && isBehind) return known.verification;
    const verification = known?.verification ?? Symbol();
    this.begun.set(producerId, { verification, producerEpoch, lowestSequence: firstSequence });
    const [oldest] = this.begun.keys();
    if (this.begun.size > MOST && oldest !== undefined) this.begun.delete(oldest);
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
      const { producerId, baseSequence } = batch;
      if (this.producers.hasOpenTransaction(producerId)) continue;
      const begun = this.begun.get(producerId);
      if (begun === undefined || begun.verification !== verification)
        throw new LogError('INVALID_TXN_STATE', 'Record was not part of an ongoing transaction');
      if (baseSequence <= begun.lowestSequence || this.producers.entry(producerId) !== undefined) continue;
      throw new LogError(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        `producer ${producerId}: sequence ${baseSequence} before ${begun.lowestSequence}, which came first`,
      );
    }
  }

  /** Transactions have been begun or ended here. */
  appended(batches: readonly RecordBatch[]): void {
    if (this.begun.size === 0) return;
    for (const { isTransactional, producerId } of batches) if (isTransactional) this.begun.delete(producerId);
  }
}
