import { ConfigError } from '../../base/config-keys/config-error.ts';
import type { Env } from '../../env/env.ts';
import type { EventRecorder } from '../../events/event.ts';
import type { TopicPartition } from '../../wire/kafka/topic-partition.ts';
import type { BrokerConfig } from '../config/broker-config.ts';
import { recoveryWaitMs } from '../config/part-options.ts';
import { replicationProtocol } from '../config/replication-protocol.ts';
import type { ReplicationThrottles } from '../dynamic-config/replication-throttles.ts';
import type { TopicConfigs } from '../dynamic-config/topic-configs.ts';
import { addressOn, BrokerLink, connectTimeouts, type Dial } from '../inter-broker/broker-link.ts';
import { BrokerLinks } from '../inter-broker/broker-links.ts';
import { EarlyResponses } from '../inter-broker/early-responses.ts';
import { interBrokerVersions } from '../inter-broker/inter-broker-versions.ts';
import { ReplicaEnds } from '../inter-broker/replica-ends.ts';
import { ZooKeeperIsrChanges } from '../inter-broker/zookeeper-isr-changes.ts';
import type { LogManager } from '../log/log-manager.ts';
import type { MetadataCache } from '../metadata/metadata-cache.ts';
import { type AlterPartitionPort, AlterPartitionQueue } from '../replica/partition/isr-changes.ts';
import { isRefused, type Partition } from '../replica/partition/partition.ts';
import type { ReplicaSelection } from '../replica/read-replica.ts';
import { ReplicaManager } from '../replica/replica-manager.ts';
import type { ZkStores } from '../zk/stores.ts';
import { FullReplicas } from './recovery/full-replicas.ts';
import { IncompleteReplicas } from './recovery/incomplete-replicas.ts';
import { LogReport } from './recovery/log-report.ts';
import { StalledLeaders } from './recovery/stalled-leaders.ts';

/** Maximum decompressed size of a batch during validation. */
const UNCOMPRESSED_LIMIT_BYTES = 256 * 1024 * 1024;
/** The selector that redirects consumers to a replica in their rack. Without it they read from the leader. */
const RACK_AWARE_SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector';

export interface ReplicationDependencies {
  readonly env: Env;
  /** Returns the current configuration. */
  readonly config: () => BrokerConfig;
  readonly brokerId: number;
  /** Returns the current broker epoch. */
  readonly brokerEpoch: () => number;
  readonly logs: LogManager;
  readonly events: EventRecorder;
  /** Connects to the inter-broker listener of other brokers. */
  readonly dial: Dial;
  readonly metadata: MetadataCache;
  readonly topicConfigs: TopicConfigs;
  readonly throttles: ReplicationThrottles;
  readonly stores: Pick<ZkStores, 'brokers' | 'topics' | 'notifications' | 'election'>;
  readonly controller: AlterPartitionPort;
}

export interface Replication {
  readonly replicas: ReplicaManager;
  readonly replicaEnds: ReplicaEnds;
  readonly logReport: LogReport;
  readonly incompleteReplicas: IncompleteReplicas;
  readonly fullReplicas: FullReplicas;
  readonly stalledLeaders: StalledLeaders;
  readonly earlyResponses: EarlyResponses;
  close(): void;
}

/** Creates the replica manager and connects it to other brokers, the controller and ZooKeeper. */
export function createReplication(deps: ReplicationDependencies): Replication {
  const { env, brokerId, brokerEpoch, metadata, throttles, topicConfigs, stores } = deps;
  const config = deps.config();
  const isrChanges = interBrokerVersions(config.interBrokerProtocolVersion).isAlterPartitionSupported
    ? new AlterPartitionQueue(env, { brokerId, brokerEpoch }, deps.controller)
    : new ZooKeeperIsrChanges(env, stores.topics, stores.notifications);
  // A log directory failure event makes the controller resend all partition states and learn which replicas
  // are online.
  const askController = (): void => {
    stores.notifications.logDirFailed(brokerId).catch((error: unknown) => {
      env.log.error('cannot ask the controller to resend the replica states', { error });
    });
  };
  const replicaEnds = new ReplicaEnds(
    env,
    new BrokerLinks({
      brokerId,
      metadata,
      dial: deps.dial,
      interBrokerListener: config.resolvedListeners.interBrokerListener,
      connectTimeouts: connectTimeouts(config),
      requestTimeoutMs: config.replicaSocketTimeoutMs,
    }),
  );
  const logReport = new LogReport({
    ...deps,
    askController,
    allowsUncleanElection: (topic) => topicConfigs.settingsOf(topic).uncleanLeaderElectionEnable,
    recoveryWaitMs: () => recoveryWaitMs(deps.config()),
  });
  const incompleteReplicas = new IncompleteReplicas({
    ...deps,
    replicaEnds,
    askController,
    resign: (partition) => replicas.abandon(partition),
  });
  const replicaOf = (partition: TopicPartition): Partition | undefined => {
    const replica = replicas.lookup(partition);
    return isRefused(replica) || replica.isStopped ? undefined : replica;
  };
  const fullReplicas = new FullReplicas({
    ...deps,
    replicaEnds,
    askController,
    resign: (partition) => replicas.abandon(partition),
    setting: () => deps.config().streamkeeperDiskReserveBytes ?? undefined,
    replicaOf,
  });
  const stalledLeaders = new StalledLeaders({
    ...deps,
    limitMs: config.replicaLagTimeMaxMs,
    replicaOf,
    resign: (logs) => fullReplicas.resignStalled(logs),
  });
  const replicas: ReplicaManager = new ReplicaManager(env, {
    brokerId,
    brokerEpoch,
    logManager: deps.logs,
    metadata,
    settingsFor: (topic) => topicConfigs.settingsOf(topic),
    uncompressedLimitBytes: UNCOMPRESSED_LIMIT_BYTES,
    maxValidationThreads: config.streamkeeperValidationMaxThreads,
    verifiesTransactions: () => deps.config().transactionPartitionVerificationEnable,
    replicaLagTimeMaxMs: config.replicaLagTimeMaxMs,
    isrChanges,
    askController,
    mayHandOver: (partition) => fullReplicas.mayHandOver(partition),
    withheld: (state) =>
      logReport.withheld(state) ?? incompleteReplicas.withheld(state) ?? fullReplicas.withheld(state),
    leaderQuota: throttles.leader,
    alterLogDirsQuota: throttles.alterLogDirs,
    replicaSelection: selectionOf(config),
    fetching: {
      protocol: replicationProtocol(config.interBrokerProtocolVersion),
      waitMaxMs: config.replicaFetchWaitMaxMs,
      minBytes: config.replicaFetchMinBytes,
      maxBytes: config.replicaFetchMaxBytes,
      responseMaxBytes: config.replicaFetchResponseMaxBytes,
      backoffMs: config.replicaFetchBackoffMs,
      quota: throttles.follower,
      events: deps.events,
      fetchersPerLeader: () => Math.max(1, deps.config().numReplicaFetchers),
      connect: (leaderId, slot) =>
        new BrokerLink({
          dial: deps.dial,
          clientId: `broker-${brokerId}-fetcher-${slot}`,
          connectTimeouts: connectTimeouts(config),
          requestTimeoutMs: config.replicaSocketTimeoutMs,
          address: () => {
            const { interBrokerListener } = config.resolvedListeners;
            return addressOn(metadata.image.broker(leaderId), interBrokerListener);
          },
        }),
    },
  });
  return {
    replicas,
    replicaEnds,
    logReport,
    incompleteReplicas,
    fullReplicas,
    stalledLeaders,
    earlyResponses: new EarlyResponses({
      timers: env.timers,
      isNeeded: () => fullReplicas.isLeavingStalledDisk,
      askController,
    }),
    close() {
      replicas.close();
      isrChanges.close();
    },
  };
}

/**
 * Throws ConfigError for an unsupported class. Ignoring it would make consumers read from the wrong replicas.
 */
function selectionOf({ replicaSelectorClass }: BrokerConfig): ReplicaSelection {
  if (replicaSelectorClass === null || replicaSelectorClass === '') return 'leader';
  if (replicaSelectorClass === RACK_AWARE_SELECTOR) return 'rack-aware';
  throw new ConfigError(
    `replica.selector.class: ${replicaSelectorClass} is not supported, only ${RACK_AWARE_SELECTOR}; omit it to read from leaders`,
    'replica.selector.class',
  );
}
