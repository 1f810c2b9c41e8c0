import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { TopicPartition } from '../../../wire/kafka/topic-partition.ts';
import type { ProtocolRequest } from '../../coordinator/transaction/verdicts.ts';
import type { ReplicaManager } from '../../replica/replica-manager.ts';

export interface Admission {
  readonly error: ErrorCode;
  /** Token to pass with the first append; see {@link ReplicaManager.beginVerification}. */
  readonly verification: symbol | undefined;
}

/** Records that are about to be appended to a partition. */
export interface PendingAppend {
  readonly topicPartition: TopicPartition;
  readonly firstSequence: number;
}

export interface TransactionGateOptions {
  readonly replicas: Pick<ReplicaManager, 'beginVerification'>;
  readonly verifier: {
    /** Verifies the partitions; in protocol 2 it adds them to the transaction. */
    verify(
      request: ProtocolRequest,
      partitions: readonly TopicPartition[],
    ): Promise<ReadonlyMap<TopicPartition, ErrorCode>>;
  };
  readonly servesProtocol2: boolean;
}

/**
 * Admits transactional records to a partition once the coordinator confirms that it is part of the
 * transaction.
 */
export class TransactionGate {
  readonly servesProtocol2: boolean;
  private readonly options: TransactionGateOptions;

  constructor(options: TransactionGateOptions) {
    this.options = options;
    this.servesProtocol2 = options.servesProtocol2;
  }

  /**
   * Returns results in the order of `entering`. `knowsAbortable`: whether the client understands
   * TRANSACTION_ABORTABLE.
   */
  async open(
    request: ProtocolRequest,
    entering: readonly PendingAppend[],
    { knowsAbortable }: { readonly knowsAbortable: boolean },
  ): Promise<Admission[]> {
    const { replicas, verifier } = this.options;
    const { producerId, producerEpoch, protocol } = request;
    const begun = entering.map(({ topicPartition, firstSequence }) => {
      const write = { producerId, producerEpoch, firstSequence, hasOwnEpoch: protocol === 2 };
      return { topicPartition, verification: replicas.beginVerification(topicPartition, write) };
    });
    const unsure = begun.filter(({ verification }) => typeof verification === 'symbol');
    const errors =
      unsure.length === 0
        ? new Map<TopicPartition, ErrorCode>()
        : await verifier.verify(
            request,
            unsure.map(({ topicPartition }) => topicPartition),
          );
    return begun.map(({ topicPartition, verification }) => {
      // Keep the earlier error: this broker may have become leader since, but the partition was not verified.
      if (typeof verification === 'object') return { error: verification.error, verification: undefined };
      const error = errors.get(topicPartition) ?? ErrorCode.NONE;
      const isAbortable = error === ErrorCode.TRANSACTION_ABORTABLE && !knowsAbortable;
      return { error: isAbortable ? ErrorCode.INVALID_TXN_STATE : error, verification };
    });
  }
}
