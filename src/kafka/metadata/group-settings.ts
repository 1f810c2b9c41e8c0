/** Where a share group begins in a partition that it has never read. */
export type ShareStart =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'by_duration'; readonly durationMs: number };

/**
 * The effective settings of a consumer group (KIP-848) or share group (KIP-932): its overrides, else the
 * broker's defaults.
 */
export interface GroupSettings {
  readonly consumerSessionTimeoutMs: number;
  readonly consumerHeartbeatIntervalMs: number;
  readonly shareSessionTimeoutMs: number;
  readonly shareHeartbeatIntervalMs: number;
  readonly shareRecordLockDurationMs: number;
  readonly shareDeliveryCountLimit: number;
  readonly sharePartitionMaxRecordLocks: number;
  readonly shareAutoOffsetReset: ShareStart;
  readonly shareIsolationLevel: 'read_uncommitted' | 'read_committed';
  readonly shareRenewAcknowledgeEnable: boolean;
}
