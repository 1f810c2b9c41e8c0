/** Features that all of the cluster has agreed on (KIP-584). */
export interface FinalizedFeatures {
  /** Grows with every change; -1 when the cluster keeps none. */
  readonly epoch: number;
  /** Highest level in use, by name. */
  readonly levels: ReadonlyMap<string, number>;
}

export const noFeatures: FinalizedFeatures = { epoch: -1, levels: new Map() };

/**
 * Has producers use transaction protocol 2. The feature is never written to ZooKeeper: a broker of Apache's 3.9 ends when it finds
 * one there that it does not know. Clients pass over features without an epoch.
 */
export function withTransactionProtocol2({ epoch, levels }: FinalizedFeatures): FinalizedFeatures {
  return { epoch: Math.max(epoch, 0), levels: new Map([...levels, ['transaction.version', 2]]) };
}
