/** The cluster's finalized features (KIP-584). */
export interface FinalizedFeatures {
  /** Increases with every change; -1 if the cluster has no finalized features. */
  readonly epoch: number;
  /** Highest level in use, by name. */
  readonly levels: ReadonlyMap<string, number>;
  /** Whether to report them as Kafka 4 does: also as supported, and with a single finalized level. */
  readonly isKafka4?: boolean;
}

export const noFeatures: FinalizedFeatures = { epoch: -1, levels: new Map() };

/**
 * Advertises transaction protocol 2 to producers. The feature is never written to ZooKeeper, because an
 * Apache 3.9 broker exits on an unknown feature. Clients ignore features without an epoch.
 */
export function withTransactionProtocol2({ epoch, levels }: FinalizedFeatures): FinalizedFeatures {
  return { epoch: Math.max(epoch, 0), levels: new Map([...levels, ['transaction.version', 2]]) };
}

/** Advertises only the features that are on: a client that sees a supported feature expects its APIs. */
export function kafka4Features(features: ReadonlyMap<string, { readonly level: number }>): FinalizedFeatures {
  const levels = [...features].flatMap(([name, { level }]) => (level > 0 ? [[name, level] as const] : []));
  return { epoch: 0, levels: new Map(levels), isKafka4: true };
}
