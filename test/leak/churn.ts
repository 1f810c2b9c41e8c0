/** The load of the leak check. A round stands for 5 s of the endurance run. */
import assert from 'node:assert/strict';
import { groupMetadataTopic, transactionStateTopic } from '../../src/wire/kafka/topic-name.ts';
import type { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';
import { until } from '../../tools/until.ts';
import { WAIT } from '../compat/endurance/workload.ts';
import * as api from '../support/kafka/pairs.ts';
import { Client } from './client.ts';
import {
  coordinatorOf,
  fetchInSession,
  joinClassicGroup,
  joinConsumerGroup,
  type Partition,
  transact,
  useGroup,
  useSession,
} from './short-lived-clients.ts';

const CONCURRENT_ROUNDS = 96;
const SESSIONS_PER_ROUND = 3;
const TOPIC_RESOURCE = 2;
const timeoutMs = WAIT.withinMs;

/** The state of producers and groups in this topic has to expire. */
const SHARED_TOPIC = 'shared';
const SHARED_PARTITIONS = 9;
const LASTING_TOPICS = [SHARED_TOPIC, groupMetadataTopic, transactionStateTopic];
/** The first partitions of these topics keep their leaders, because a change would free what a leader has leaked. */
const FIXED_PARTITIONS = 2;

const topicOf = (round: number): string => `short-lived-${round}`;
const otherBroker = (id: number): number => 1 - id;

export class Churn {
  rounds = 0;
  leaderChanges = 0;
  private readonly cluster: KafkaCluster;
  private readonly admin: Client;
  private readonly controller: number;

  constructor(cluster: KafkaCluster, admin: Client, controller: number) {
    this.cluster = cluster;
    this.admin = admin;
    this.controller = controller;
  }

  async createLastingTopics(): Promise<void> {
    const { admin, controller } = this;
    await admin.call(controller, [api.CreateTopics, 4], {
      topics: [
        {
          name: SHARED_TOPIC,
          numPartitions: SHARED_PARTITIONS,
          replicationFactor: 2,
          assignments: [],
          configs: [],
        },
      ],
      timeoutMs,
    });
    await coordinatorOf(admin, 'group', 'any');
    await coordinatorOf(admin, 'transaction', 'any');
  }

  /** Runs up to `maxRounds` rounds at once, and then changes leaders. */
  async runBatch(maxRounds: number): Promise<void> {
    const { admin, controller } = this;
    const rounds = Array.from({ length: Math.min(maxRounds, CONCURRENT_ROUNDS) }, () => this.rounds++);
    const shared = await partitionsOf(admin, controller, SHARED_TOPIC);
    // In stages, so that the controller can batch its work.
    const own = await Promise.all(
      rounds.map(topicOf).map((name) => this.withClient(name, (client) => this.createTopic(client, name))),
    );
    await Promise.all(
      rounds.flatMap((round, index) => [
        this.useKafka(round, own[index]?.[0], shared[round % SHARED_PARTITIONS]),
        this.useZooKeeper(round),
      ]),
    );
    await Promise.all(
      rounds
        .map(topicOf)
        .map((name) =>
          this.withClient(name, (client) =>
            client.call(controller, [api.DeleteTopics, 5], { topicNames: [name], timeoutMs }),
          ),
        ),
    );
    await this.changeLeaders();
  }

  /** Waits until the groups, transactional ids and config change notifications of all rounds are gone. */
  async expired(): Promise<void> {
    const { admin, cluster } = this;
    const gone = (what: string, list: () => Promise<readonly unknown[]>): Promise<boolean> =>
      until(`the ${what} have expired`, async () => (await list()).length === 0, WAIT);
    for (const { id } of cluster.brokers) {
      await gone(
        'groups',
        async () => (await admin.call(id, [api.ListGroups, 4], { statesFilter: [] })).groups,
      );
      await gone(
        'transactional ids',
        async () =>
          (await admin.call(id, [api.ListTransactions, 0], { stateFilters: [], producerIdFilters: [] }))
            .transactionStates,
      );
    }
    await gone('notifications', () => cluster.zookeeper.getChildren('/config/changes'));
  }

  private async withClient<T>(clientId: string, use: (client: Client) => Promise<T>): Promise<T> {
    const client = await Client.connect(this.cluster, clientId);
    return use(client).finally(() => client.close());
  }

  private async createTopic(client: Client, name: string): Promise<Partition[]> {
    const { controller } = this;
    await client.call(controller, [api.CreateTopics, 4], {
      topics: [{ name, numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] }],
      timeoutMs,
    });
    const configs = [{ name: 'retention.ms', configOperation: 0, value: '3600000' }];
    await client.call(controller, [api.IncrementalAlterConfigs, 1], {
      resources: [{ resourceType: TOPIC_RESOURCE, resourceName: name, configs }],
      validateOnly: false,
    });
    return partitionsOf(client, otherBroker(controller), name);
  }

  private async useKafka(
    round: number,
    own: Partition | undefined,
    shared: Partition | undefined,
  ): Promise<void> {
    const name = topicOf(round);
    assert.ok(own !== undefined && shared !== undefined, 'the metadata lacks a partition');
    await Promise.all([
      this.withClient(name, (client) => transact(client, name, own, true)),
      this.withClient(name, (client) => transact(client, `${name}-shared`, shared, round % 4 !== 0)),
    ]);
    await this.withClient(name, async (client) => {
      await fetchInSession(client, own, round % 3 !== 0);
      await useGroup(client, round % 2 === 0 ? joinClassicGroup : joinConsumerGroup, own, shared);
    });
  }

  private async useZooKeeper(round: number): Promise<void> {
    const { members } = this.cluster.ensemble;
    const member = members[round % members.length];
    assert.ok(member !== undefined);
    for (let index = 0; index < SESSIONS_PER_ROUND; index++)
      await useSession(member.port, `/${topicOf(round)}-${index}-`);
  }

  private async changeLeaders(): Promise<void> {
    const { admin, controller, cluster } = this;
    const movingOn = async (brokerId: number, topic: string): Promise<Partition[]> =>
      (await partitionsOf(admin, brokerId, topic)).slice(FIXED_PARTITIONS);
    for (const topic of LASTING_TOPICS) {
      const before = await movingOn(controller, topic);
      const partitions = before.map(({ partition, leader }) => ({
        partitionIndex: partition,
        replicas: [otherBroker(leader), leader],
      }));
      await admin.call(controller, [api.AlterPartitionReassignments, 0], {
        topics: [{ name: topic, partitions }],
        timeoutMs,
      });
      await admin.call(controller, [api.ElectLeaders, 2], {
        electionType: 0,
        topicPartitions: [{ topic, partitions: before.map(({ partition }) => partition) }],
        timeoutMs,
      });
      for (const { id } of cluster.brokers) {
        const haveMoved = async (): Promise<boolean> =>
          (await movingOn(id, topic)).every(({ leader }, index) => leader !== before[index]?.leader);
        await until(`broker ${id} knows the new leaders of ${topic}`, haveMoved, { ...WAIT, everyMs: 10 });
      }
      this.leaderChanges += before.length;
    }
  }
}

async function partitionsOf(client: Client, brokerId: number, topic: string): Promise<Partition[]> {
  const { topics } = await client.call(brokerId, [api.Metadata, 7], { topics: [{ name: topic }] });
  return topics
    .flatMap(({ partitions }) => partitions)
    .map(({ partitionIndex, leaderId }) => ({ topic, partition: partitionIndex, leader: leaderId }))
    .sort((a, b) => a.partition - b.partition);
}
