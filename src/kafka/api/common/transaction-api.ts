import type { TransactionCoordinator } from '../../coordinator/transaction/transaction-coordinator.ts';
import type { ClusterImage } from '../../metadata/cluster-image.ts';

/** Dependencies of the transaction handlers. */
export interface TransactionApi {
  readonly coordinator: TransactionCoordinator;
  /** `streamkeeper.transactions.v2` is not `off`. */
  readonly servesProtocol2: boolean;
  readonly image: () => ClusterImage;
  /** The `__consumer_offsets` partition that stores a group. */
  readonly groupPartition: (groupId: string) => number;
}
