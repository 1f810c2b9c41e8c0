import type { TransactionCoordinator } from '../../coordinator/transaction/transaction-coordinator.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';

/** What the handlers of transactions' requests need of the broker. */
export interface TransactionApi {
  readonly coordinator: TransactionCoordinator;
  /** `streamkeeper.transactions.v2` is not `off`. */
  readonly servesProtocol2: boolean;
  readonly image: () => ClusterImage;
  /** The partition of `__consumer_offsets` that keeps a group. */
  readonly groupPartition: (groupId: string) => number;
}
