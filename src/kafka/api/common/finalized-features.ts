/** The cluster's finalized features (KIP-584). */
export interface FinalizedFeatures {
  /** Increases with every change; -1 if the cluster has no finalized features. */
  readonly epoch: number;
  /** Highest level in use, by name. */
  readonly levels: ReadonlyMap<string, number>;
}

export const noFeatures: FinalizedFeatures = { epoch: -1, levels: new Map() };

/**
 * Advertises transaction protocol 2 to producers. The feature is never written to ZooKeeper, because an
 * Apache 3.9 broker exits on an unknown feature. Clients ignore features without an epoch.
 */
export function withTransactionProtocol2({ epoch, levels }: FinalizedFeatures): FinalizedFeatures {
  return { epoch: Math.max(epoch, 0), levels: new Map([...levels, ['transaction.version', 2]]) };
}
