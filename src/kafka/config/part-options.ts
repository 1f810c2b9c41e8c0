import type { BrokerConfig } from './broker-config.ts';
import { cleanerConfig } from './cleaner-config.ts';

/** Memory for what was appended last, over all partitions: what a follower is behind that keeps up. */
const HOT_TAIL_BYTES = 8 * 1024 * 1024;

/** What the log manager takes from the configuration, once. */
export function logOptions(config: BrokerConfig) {
  return {
    logDirs: config.logDirectories,
    retentionCheckIntervalMs: config.logRetentionCheckIntervalMs,
    flushSchedulerIntervalMs: config.logFlushSchedulerIntervalMs,
    flushOffsetCheckpointIntervalMs: config.logFlushOffsetCheckpointIntervalMs,
    flushStartOffsetCheckpointIntervalMs: config.logFlushStartOffsetCheckpointIntervalMs,
    highWatermarkCheckpointIntervalMs: config.replicaHighWatermarkCheckpointIntervalMs,
    producerIdExpirationCheckIntervalMs: config.producerIdExpirationCheckIntervalMs,
    initialTaskDelayMs: config.logInitialTaskDelayMs,
    recoveryThreadsPerDataDir: config.numRecoveryThreadsPerDataDir,
    cleaner: cleanerConfig(config),
    hotTailBytes: HOT_TAIL_BYTES,
  };
}

/** Likewise, the socket server. */
export function socketOptions(config: BrokerConfig) {
  return {
    requestMaxBytes: config.socketRequestMaxBytes,
    backlog: config.socketListenBacklogSize,
    connectionsMaxIdleMs: config.connectionsMaxIdleMs,
    queuedMaxRequestBytes: config.queuedMaxRequestBytes,
    queuedMaxResponseBytes: config.streamkeeperQueuedMaxResponseBytes,
  };
}
