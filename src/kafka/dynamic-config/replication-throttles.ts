import type { BrokerConfig } from '../config/broker-config.ts';
import { ReplicationQuota, type ThrottledPartitions } from '../quota/replication-quota.ts';

const NONE: ReadonlySet<number> = new Set();

/** This broker's replication throttles, kept in sync with the dynamic configuration. */
export class ReplicationThrottles {
  /** Throttles data sent to followers. */
  readonly leader: ReplicationQuota;
  /** Throttles data fetched from leaders. */
  readonly follower: ReplicationQuota;
  /** Throttles moves between log directories. */
  readonly alterLogDirs: ReplicationQuota;

  constructor(config: BrokerConfig) {
    const windows = {
      samples: config.replicationQuotaWindowNum,
      windowMs: config.replicationQuotaWindowSizeSeconds * 1000,
    };
    this.leader = new ReplicationQuota(windows);
    this.follower = new ReplicationQuota(windows);
    this.alterLogDirs = new ReplicationQuota({
      samples: config.alterLogDirsReplicationQuotaWindowNum,
      windowMs: config.alterLogDirsReplicationQuotaWindowSizeSeconds * 1000,
    });
  }

  /** Applies the configured rates. */
  setRates({ layers }: BrokerConfig): void {
    const rate = (key: string): number => {
      const given = layers.dynamicBroker.get(key) ?? layers.dynamicDefault.get(key);
      return given === undefined ? Number.POSITIVE_INFINITY : Number(given);
    };
    this.leader.setRate(rate('leader.replication.throttled.rate'));
    this.follower.setRate(rate('follower.replication.throttled.rate'));
    this.alterLogDirs.setRate(rate('replica.alter.log.dirs.io.max.bytes.per.second'));
  }

  /** Applies a topic's lists of throttled replicas. */
  setTopic(topic: string, overrides: ReadonlyMap<string, string>, brokerId: number): void {
    const partitions = (key: string) => throttledPartitions(overrides.get(key) ?? '', brokerId);
    this.leader.setThrottled(topic, partitions('leader.replication.throttled.replicas'));
    this.follower.setThrottled(topic, partitions('follower.replication.throttled.replicas'));
  }
}

/**
 * Parses `partition:broker` pairs, or `*` for all. Anything else, which validation rejects earlier, is
 * ignored.
 */
function throttledPartitions(text: string, brokerId: number): ThrottledPartitions {
  const trimmed = text.trim();
  if (trimmed === '*') return 'all';
  if (trimmed === '') return NONE;
  const pairs = trimmed.split(',').map((pair) => /^\s*(\d+):(\d+)\s*$/.exec(pair));
  return new Set(
    pairs.flatMap((pair) => (pair !== null && Number(pair[2]) === brokerId ? [Number(pair[1])] : [])),
  );
}
