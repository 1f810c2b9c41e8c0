/** Where a share group begins in a partition that it has never read. */
export type ShareStart =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'by_duration'; readonly durationMs: number };

/** What holds for one group of KIP-848 or KIP-932: its own configuration, else the broker's. */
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
