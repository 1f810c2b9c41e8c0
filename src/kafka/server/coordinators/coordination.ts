import type { EventRecorder } from '../../../events/event.ts';
import {
  groupMetadataTopic,
  shareGroupStateTopic,
  transactionStateTopic,
} from '../../../wire/kafka/topic-name.ts';
import { shareStatePartitions } from '../../config/share-state-topic.ts';
import type { GroupCoordinator } from '../../coordinator/group/group-coordinator.ts';
import type { GroupConfigs } from '../../dynamic-config/group-configs.ts';
import type { ZkStores } from '../../zk/stores.ts';
import type { BrokerDependencies } from './common/broker-dependencies.ts';
import { CoordinatorTopic } from './common/coordinator-topic.ts';
import { createGroupCoordinator } from './common/coordinators.ts';
import { createShares, type Shares } from './shares/shares.ts';
import { createTransactions, type Transactions } from './transactions/transactions.ts';

/** The coordinators of one broker. */
export interface Coordination {
  readonly groups: GroupCoordinator;
  readonly transactions: Transactions;
  readonly shares: Shares;
  /** Await this before the broker leads any partition of the topic. */
  loadTopic(topic: string): Promise<void>;
  close(): void;
}

export interface CoordinationDependencies extends BrokerDependencies {
  readonly groupConfigs: GroupConfigs;
  readonly stores: ZkStores;
  readonly events: EventRecorder;
}

export async function createCoordination(deps: CoordinationDependencies): Promise<Coordination> {
  const { config, stores } = deps;
  const topicOf = (name: string, partitions: () => number) =>
    new CoordinatorTopic(name, stores.topics, partitions);
  const offsetsTopic = topicOf(groupMetadataTopic, () => config().offsetsTopicNumPartitions);
  const stateTopic = topicOf(transactionStateTopic, () => config().transactionStateLogNumPartitions);
  const sharesTopic = topicOf(shareGroupStateTopic, () => shareStatePartitions(config()));
  const topics = [offsetsTopic, stateTopic, sharesTopic];
  await Promise.all(topics.map((topic) => topic.learn()));
  const shares = createShares({ ...deps, stateTopic: sharesTopic });
  const groups = createGroupCoordinator({
    ...deps,
    offsetsTopic,
    topics: stores.topics,
    shareStates: shares.states,
  });
  const transactions = createTransactions({ ...deps, groups, stateTopic });
  return {
    groups,
    transactions,
    shares,
    loadTopic: async (name) => topics.find((topic) => topic.name === name)?.learn(),
    close() {
      transactions.close();
      groups.close();
      shares.close();
    },
  };
}
