import type { GroupSettings } from '../metadata/group-settings.ts';
import type { BrokerConfig } from './config/broker-config.ts';

/** The configuration of groups, as this broker knows it now. */
export class GroupConfigs {
  private readonly config: () => BrokerConfig;

  constructor(config: () => BrokerConfig) {
    this.config = config;
  }

  /** Asked at every heartbeat and fetch. */
  settingsOf(_groupId: string): GroupSettings {
    const config = this.config();
    return {
      consumerSessionTimeoutMs: config.groupConsumerSessionTimeoutMs,
      consumerHeartbeatIntervalMs: config.groupConsumerHeartbeatIntervalMs,
      shareSessionTimeoutMs: config.groupShareSessionTimeoutMs,
      shareHeartbeatIntervalMs: config.groupShareHeartbeatIntervalMs,
      shareRecordLockDurationMs: config.groupShareRecordLockDurationMs,
      shareDeliveryCountLimit: config.groupShareDeliveryCountLimit,
      sharePartitionMaxRecordLocks: config.groupSharePartitionMaxRecordLocks,
      shareAutoOffsetReset: { kind: 'latest' },
      shareIsolationLevel: 'read_uncommitted',
      shareRenewAcknowledgeEnable: true,
    };
  }
}
