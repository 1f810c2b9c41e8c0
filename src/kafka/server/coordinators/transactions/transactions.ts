import { transactionStateTopic } from '../../../../wire/kafka/topic-name.ts';
import { ProducerIdManager } from '../../../api/common/producer-id-manager.ts';
import { TransactionGate } from '../../../api/common/transaction-gate.ts';
import type { GroupCoordinator } from '../../../coordinator/group/group-coordinator.ts';
import { TransactionCoordinator } from '../../../coordinator/transaction/transaction-coordinator.ts';
import { connectTimeouts } from '../../../inter-broker/broker-link.ts';
import { BrokerLinks } from '../../../inter-broker/broker-links.ts';
import { interBrokerVersions } from '../../../inter-broker/inter-broker-versions.ts';
import type { ZkStores } from '../../../zk/stores.ts';
import type { BrokerDependencies } from '../common/broker-dependencies.ts';
import { ReplicaCoordinatorLog } from '../common/coordinator-log.ts';
import type { CoordinatorTopic } from '../common/coordinator-topic.ts';
import { bindCoordinator } from '../common/coordinators.ts';
import { MarkerSender } from './marker-sender.ts';
import { TransactionEnds } from './transaction-ends.ts';
import { TransactionVerifier } from './transaction-verifier.ts';

/** A broker's transaction components. */
export interface Transactions {
  readonly coordinator: TransactionCoordinator;
  readonly producerIds: ProducerIdManager;
  readonly ends: TransactionEnds;
  readonly gate: TransactionGate;
  close(): void;
}

export interface TransactionsDependencies extends BrokerDependencies {
  readonly groups: GroupCoordinator;
  readonly stores: Pick<ZkStores, 'topics' | 'producerIds'>;
  readonly stateTopic: CoordinatorTopic;
}

export function createTransactions(deps: TransactionsDependencies): Transactions {
  const { env, config, brokerId, metadata, topicConfigs, replicas, groups, stores, stateTopic } = deps;
  const now = config();
  const timeoutMs = () => config().requestTimeoutMs;
  const linkOptions = {
    brokerId,
    metadata,
    interBrokerListener: now.resolvedListeners.interBrokerListener,
    dial: deps.dial,
    connectTimeouts: connectTimeouts(now),
    requestTimeoutMs: now.requestTimeoutMs,
  };
  // Markers wait for replication and block their connection, so they get connections that producers do not
  // wait on.
  const markerLinks = new BrokerLinks(linkOptions);
  const verifyingLinks = new BrokerLinks(linkOptions);
  const addingLinks = new BrokerLinks(linkOptions);
  const ends = new TransactionEnds({ clock: env.clock, replicas, groups, timeoutMs });
  const markers = new MarkerSender(env, {
    brokerId,
    metadata,
    ends,
    links: markerLinks,
    version: () => interBrokerVersions(config().interBrokerProtocolVersion).writeTxnMarkers,
    async partitionsOf(topic) {
      const found = await stores.topics.assignment(topic);
      // A deletion may be waiting for an offline broker.
      const isGoing = (await stores.topics.deletions()).includes(topic);
      return new Set(isGoing ? [] : found?.partitions.keys());
    },
  });
  const producerIds = new ProducerIdManager(() => stores.producerIds.nextBlock(brokerId));
  const maxBytes = () => topicConfigs.logConfigOf(transactionStateTopic).maxMessageBytes;
  const coordinator = new TransactionCoordinator({
    env,
    pace: replicas.pace,
    config: {
      maxTimeoutMs: () => config().transactionMaxTimeoutMs,
      expirationMs: now.transactionalIdExpirationMs,
      expiryIntervalMs: now.transactionRemoveExpiredTransactionCleanupIntervalMs,
      loadBufferBytes: now.transactionStateLogLoadBufferSize,
      writeTimeoutMs: now.requestTimeoutMs,
    },
    partitionLog: new ReplicaCoordinatorLog(transactionStateTopic, replicas, maxBytes),
    statePartitions: () => stateTopic.partitions,
    producerIds,
    markers,
  });
  bindCoordinator(coordinator, { env, topic: stateTopic, replicas, metadata });
  const verifier = new TransactionVerifier(env, {
    brokerId,
    metadata,
    coordinator,
    verifyingLinks,
    addingLinks,
  });
  return {
    coordinator,
    producerIds,
    ends,
    gate: new TransactionGate({
      replicas,
      verifier,
      servesProtocol2: now.streamkeeperTransactionsV2 !== 'off',
    }),
    close() {
      coordinator.close();
      for (const links of [markerLinks, verifyingLinks, addingLinks]) links.close();
    },
  };
}
