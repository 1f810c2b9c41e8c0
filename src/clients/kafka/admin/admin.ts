import { warnOfUnknown } from '../../../base/unknown-options.ts';
import type { Env } from '../../../env/env.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { TopicPartition } from '../cluster/cluster-metadata.ts';
import { CLUSTER_OPTIONS, type ClusterOptions } from '../cluster/cluster-options.ts';
import type { CallOptions } from '../common/call-options.ts';
import { checkBooleans, checkNames } from '../common/option-words.ts';
import * as acls from './acls.ts';
import { AdminCall } from './admin-call.ts';
import * as description from './cluster-description.ts';
import * as configs from './configs.ts';
import * as tokens from './delegation-tokens.ts';
import {
  type DescribeGroupsOptions,
  describeClassicGroups,
  describeConsumerGroups,
  describeShareGroups,
} from './describe-groups.ts';
import { type DescribeTopicsOptions, describeTopics } from './describe-topics.ts';
import * as features from './features.ts';
import type {
  ClassicGroupDescription,
  ConsumerGroupDescription,
  GroupListing,
  ShareGroupDescription,
} from './group-description.ts';
import * as offsets from './group-offsets.ts';
import * as groups from './groups.ts';
import type { ItemResults } from './item-results.ts';
import { type ListedOffset, type ListOffsetsOptions, listOffsets, type OffsetQuery } from './list-offsets.ts';
import * as logDirs from './log-dirs.ts';
import * as quorum from './quorum.ts';
import * as quotas from './quotas.ts';
import * as reassignments from './reassignments.ts';
import { describeReplicaEnds, type ReplicaEndDescription } from './replica-ends.ts';
import * as scram from './scram-credentials.ts';
import * as shareOffsets from './share-group-offsets.ts';
import { describeStreamsGroups, type StreamsGroupDescription } from './streams-groups.ts';
import type { TopicDescription } from './topic-description.ts';
import * as topics from './topics.ts';
import * as transactions from './transactions.ts';

export type AdminOptions = ClusterOptions;

/**
 * Manages topics, configurations, groups, ACLs and other cluster resources. Corresponds to
 * `org.apache.kafka.clients.admin.Admin`.
 *
 * Methods on several items return {@link ItemResults}: await it for all values or the first error, or call
 * `settled()` for each item's outcome. Errors are {@link KafkaError}s: a {@link BrokerError} comes from a
 * broker, and UNSUPPORTED names an API that the broker lacks. Transient failures (a new controller, leader or
 * coordinator, a lost connection, a quota) are retried until `timeoutMs`.
 */
export class Admin implements AsyncDisposable {
  /** @internal */
  readonly cluster: Cluster;

  constructor(env: Env, options: AdminOptions) {
    warnOfUnknown(env.log, 'an admin client', options, CLUSTER_OPTIONS);
    this.cluster = new Cluster(env, options);
  }

  /** Creates topics. With `validateOnly`, only checks the request. */
  createTopics(
    newTopics: readonly topics.NewTopic[],
    options: topics.CreateTopicsOptions = {},
  ): ItemResults<string, topics.CreatedTopic> {
    return topics.createTopics(
      this.change(options, 'retryOnQuotaViolation', 'validateOnly'),
      newTopics,
      options,
    );
  }

  /** Deletes topics, by name or by id. */
  deleteTopics(
    selection: topics.TopicSelection,
    options: topics.MutationOptions = {},
  ): ItemResults<string, undefined> {
    return topics.deleteTopics(this.change(options, 'retryOnQuotaViolation'), selection, options);
  }

  /** Lists the cluster's topics, keyed by name. */
  listTopics(options: topics.ListTopicsOptions = {}): Promise<ReadonlyMap<string, TopicDescription>> {
    return topics.listTopics(this.call(options), options);
  }

  /** Describes the partitions, leaders and replicas of topics, by name or by id. */
  describeTopics(
    selection: topics.TopicSelection,
    options: DescribeTopicsOptions = {},
  ): ItemResults<string, TopicDescription> {
    return describeTopics(this.call(options), selection, options);
  }

  /** Increases the partition count of topics. */
  createPartitions(
    newPartitions: readonly topics.NewPartitions[],
    options: topics.CreatePartitionsOptions = {},
  ): ItemResults<string, undefined> {
    return topics.createPartitions(
      this.change(options, 'retryOnQuotaViolation', 'validateOnly'),
      newPartitions,
      options,
    );
  }

  /** Deletes the records of partitions before an offset. */
  deleteRecords(
    records: readonly topics.RecordsToDelete[],
    options: CallOptions = {},
  ): ItemResults<string, topics.DeletedRecords> {
    return topics.deleteRecords(this.change(options), records);
  }

  /** Describes the brokers, the controller and the caller's authorized operations on the cluster. */
  describeCluster(options: description.DescribeClusterOptions = {}): Promise<description.ClusterDescription> {
    return description.describeCluster(this.call(options), options);
  }

  /** Describes the configurations of topics, brokers, loggers, groups and client metrics. */
  describeConfigs(
    resources: readonly configs.ConfigsToDescribe[],
    options: configs.DescribeConfigsOptions = {},
  ): ItemResults<string, configs.DescribedConfigs> {
    return configs.describeConfigs(this.call(options), resources, options);
  }

  /** Changes individual configuration entries and leaves the resource's other entries unchanged. */
  incrementalAlterConfigs(
    resources: readonly configs.ConfigChanges[],
    options: configs.AlterConfigsOptions = {},
  ): ItemResults<string, undefined> {
    return configs.incrementalAlterConfigs(this.change(options, 'validateOnly'), resources, options);
  }

  /** Replaces all dynamic configuration of a resource. Brokers before 2.3 support only this method. */
  alterConfigs(
    resources: readonly configs.ConfigReplacement[],
    options: configs.AlterConfigsOptions = {},
  ): ItemResults<string, undefined> {
    return configs.alterConfigs(this.change(options, 'validateOnly'), resources, options);
  }

  /** Lists the resources that have configurations. Brokers before 4.1 list only client metrics. */
  listConfigResources(
    options: configs.ListConfigResourcesOptions = {},
  ): Promise<readonly configs.ConfigResource[]> {
    return configs.listConfigResources(this.call(options), options);
  }

  /** Looks up offsets of partitions: the start, the end, or the first record at or after a timestamp. */
  listOffsets(
    queries: readonly OffsetQuery[],
    options: ListOffsetsOptions = {},
  ): ItemResults<string, ListedOffset> {
    return listOffsets(this.call(options), queries, options);
  }

  /** Lists the groups of all brokers. Awaiting gives one list; `settled()` gives a result per broker id. */
  listGroups(
    options: groups.ListGroupsOptions = {},
  ): ItemResults<number, readonly GroupListing[], readonly GroupListing[]> {
    return groups.listGroups(this.call(options), options);
  }

  /** Describes the members and assignments of consumer groups, of either protocol. */
  describeConsumerGroups(
    groupIds: readonly string[],
    options: DescribeGroupsOptions = {},
  ): ItemResults<string, ConsumerGroupDescription> {
    return describeConsumerGroups(this.call(options), groupIds, options);
  }

  /** Describes classic groups of any protocol type: consumers, Connect workers, schema registries. */
  describeClassicGroups(
    groupIds: readonly string[],
    options: DescribeGroupsOptions = {},
  ): ItemResults<string, ClassicGroupDescription> {
    return describeClassicGroups(this.call(options), groupIds, options);
  }

  /** Describes the members and assignments of share groups. */
  describeShareGroups(
    groupIds: readonly string[],
    options: DescribeGroupsOptions = {},
  ): ItemResults<string, ShareGroupDescription> {
    return describeShareGroups(this.call(options), groupIds, options);
  }

  /** Describes the topologies, members and tasks of Kafka Streams groups. */
  describeStreamsGroups(
    groupIds: readonly string[],
    options: DescribeGroupsOptions = {},
  ): ItemResults<string, StreamsGroupDescription> {
    return describeStreamsGroups(this.call(options), groupIds, options);
  }

  /** Deletes groups that have no members, of any type, with their offsets. */
  deleteGroups(groupIds: readonly string[], options: CallOptions = {}): ItemResults<string, undefined> {
    return groups.deleteGroups(this.change(options), groupIds);
  }

  /**
   * Removes members from a group. Results are keyed by member id, or by group instance id for static members.
   */
  removeMembersFromConsumerGroup(
    groupId: string,
    options: groups.RemoveMembersOptions = {},
  ): ItemResults<string, undefined> {
    return groups.removeMembers(this.change(options, 'members', 'reason'), groupId, options);
  }

  /** Lists the committed offsets of groups. Partitions without an offset are omitted. */
  listConsumerGroupOffsets(
    queries: readonly (string | offsets.GroupOffsetsQuery)[],
    options: offsets.ListGroupOffsetsOptions = {},
  ): ItemResults<string, ReadonlyMap<string, offsets.CommittedOffset>> {
    return offsets.listGroupOffsets(this.call(options), queries, options);
  }

  /** Commits offsets for a group. The group must have no members that read the topics. */
  alterConsumerGroupOffsets(
    groupId: string,
    committed: readonly offsets.CommittedOffset[],
    options: CallOptions = {},
  ): ItemResults<string, undefined> {
    return offsets.alterGroupOffsets(this.change(options), groupId, committed);
  }

  /** Deletes a group's offsets. The group must have no members that read the topics. */
  deleteConsumerGroupOffsets(
    groupId: string,
    partitions: readonly TopicPartition[],
    options: CallOptions = {},
  ): ItemResults<string, undefined> {
    return offsets.deleteGroupOffsets(this.change(options), groupId, partitions);
  }

  /** Lists the start offsets of share groups. */
  listShareGroupOffsets(
    queries: readonly (string | offsets.GroupOffsetsQuery)[],
    options: shareOffsets.ListShareGroupOffsetsOptions = {},
  ): ItemResults<string, ReadonlyMap<string, shareOffsets.ShareGroupOffset>> {
    return shareOffsets.listShareGroupOffsets(this.call(options), queries, options);
  }

  /** Sets the start offsets of a share group that has no members. */
  alterShareGroupOffsets(
    groupId: string,
    starts: readonly shareOffsets.ShareGroupOffsetToSet[],
    options: CallOptions = {},
  ): ItemResults<string, undefined> {
    return shareOffsets.alterShareGroupOffsets(this.change(options), groupId, starts);
  }

  /** Deletes the offsets of topics from a share group that has no members. */
  deleteShareGroupOffsets(
    groupId: string,
    topicNames: readonly string[],
    options: CallOptions = {},
  ): ItemResults<string, undefined> {
    return shareOffsets.deleteShareGroupOffsets(this.change(options), groupId, topicNames);
  }

  /** Triggers a preferred or unclean leader election. */
  electLeaders(
    type: reassignments.ElectionType,
    options: reassignments.ElectLeadersOptions = {},
  ): ItemResults<string, undefined> {
    return reassignments.electLeaders(this.change(options, 'partitions'), type, options);
  }

  /** Starts or cancels partition reassignments. */
  alterPartitionReassignments(
    moves: readonly reassignments.Reassignment[],
    options: reassignments.AlterReassignmentsOptions = {},
  ): ItemResults<string, undefined> {
    return reassignments.alterReassignments(
      this.change(options, 'allowReplicationFactorChange'),
      moves,
      options,
    );
  }

  /** Lists the reassignments in progress, by {@link partitionKey}. */
  listPartitionReassignments(
    options: reassignments.ListReassignmentsOptions = {},
  ): Promise<ReadonlyMap<string, reassignments.OngoingReassignment>> {
    return reassignments.listReassignments(this.call(options), options);
  }

  /** Describes the log directories of brokers, by broker id. */
  describeLogDirs(
    brokerIds: readonly number[],
    options: logDirs.DescribeLogDirsOptions = {},
  ): ItemResults<number, readonly logDirs.LogDirDescription[]> {
    return logDirs.describeLogDirs(this.call(options), brokerIds, options);
  }

  /** Finds the log directories of replicas, by {@link replicaKey}. */
  describeReplicaLogDirs(
    replicas: readonly logDirs.Replica[],
    options: CallOptions = {},
  ): ItemResults<string, logDirs.ReplicaLogDirs> {
    return logDirs.describeReplicaLogDirs(this.call(options), replicas);
  }

  /** Finds where the logs of leaders and followers end, by {@link replicaKey}. */
  describeReplicaEnds(
    replicas: readonly logDirs.Replica[],
    options: CallOptions = {},
  ): ItemResults<string, ReplicaEndDescription> {
    return describeReplicaEnds(this.call(options), replicas);
  }

  /** Moves replicas to other log directories on the same broker. Results are keyed by {@link replicaKey}. */
  alterReplicaLogDirs(
    moves: readonly logDirs.ReplicaMove[],
    options: CallOptions = {},
  ): ItemResults<string, undefined> {
    return logDirs.alterReplicaLogDirs(this.change(options), moves);
  }

  /** Lists the ACLs that match a filter. */
  describeAcls(
    filter: acls.AclBindingFilter = {},
    options: CallOptions = {},
  ): Promise<readonly acls.AclBinding[]> {
    return acls.describeAcls(this.call(options), filter);
  }

  /** Creates ACLs. Results are keyed by index in `bindings`. */
  createAcls(
    bindings: readonly acls.AclBinding[],
    options: CallOptions = {},
  ): ItemResults<number, undefined> {
    return acls.createAcls(this.change(options), bindings);
  }

  /** Deletes and returns the ACLs that match the filters. Results are keyed by index in `filters`. */
  deleteAcls(
    filters: readonly acls.AclBindingFilter[],
    options: CallOptions = {},
  ): ItemResults<number, readonly acls.AclBinding[]> {
    return acls.deleteAcls(this.change(options), filters);
  }

  /** Describes the quotas of users, client ids and IP addresses. */
  describeClientQuotas(options: quotas.DescribeQuotasOptions = {}): Promise<readonly quotas.ClientQuotas[]> {
    return quotas.describeClientQuotas(this.call(options), options);
  }

  /** Sets and removes quotas. Results are keyed by index in `alterations`. */
  alterClientQuotas(
    alterations: readonly quotas.ClientQuotaAlteration[],
    options: quotas.AlterQuotasOptions = {},
  ): ItemResults<number, undefined> {
    return quotas.alterClientQuotas(this.change(options, 'validateOnly'), alterations, options);
  }

  /** Lists the SCRAM mechanisms of users, keyed by user. */
  describeUserScramCredentials(
    options: scram.DescribeScramOptions = {},
  ): ItemResults<string, readonly scram.ScramCredential[]> {
    return scram.describeScramCredentials(this.call(options), options);
  }

  /**
   * Sets and deletes SCRAM credentials. Results are keyed by user. Passwords are never sent to the broker.
   */
  alterUserScramCredentials(
    alterations: readonly scram.ScramAlteration[],
    options: CallOptions = {},
  ): ItemResults<string, undefined> {
    return scram.alterScramCredentials(this.change(options), alterations);
  }

  /** Creates a delegation token, with which clients can authenticate as its owner. */
  createDelegationToken(options: tokens.CreateTokenOptions = {}): Promise<tokens.DelegationToken> {
    return tokens.createToken(this.change(options, 'owner', 'renewers', 'maxLifetimeMs'), options);
  }

  /** Extends a token's lifetime. Resolves to the new expiry time in ms since the epoch. */
  renewDelegationToken(hmac: Buffer, options: tokens.RenewTokenOptions = {}): Promise<number> {
    return tokens.renewToken(this.change(options, 'renewPeriodMs'), hmac, options);
  }

  /** Shortens a token's lifetime. Resolves to the new expiry time in ms since the epoch. */
  expireDelegationToken(hmac: Buffer, options: tokens.ExpireTokenOptions = {}): Promise<number> {
    return tokens.expireToken(this.change(options, 'expiryPeriodMs'), hmac, options);
  }

  describeDelegationTokens(
    options: tokens.DescribeTokensOptions = {},
  ): Promise<readonly tokens.DelegationToken[]> {
    return tokens.describeTokens(this.call(options), options);
  }

  /** Describes the active producers of partitions. */
  describeProducers(
    partitions: readonly TopicPartition[],
    options: transactions.DescribeProducersOptions = {},
  ): ItemResults<string, readonly transactions.ProducerState[]> {
    return transactions.describeProducers(this.call(options), partitions, options);
  }

  /** Describes the state and partitions of transactions, by transactional id. */
  describeTransactions(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): ItemResults<string, transactions.TransactionDescription> {
    return transactions.describeTransactions(this.call(options), transactionalIds);
  }

  /**
   * Lists the transactional ids of all brokers. Awaiting gives one list; `settled()` gives a result per
   * broker id.
   */
  listTransactions(
    options: transactions.ListTransactionsOptions = {},
  ): ItemResults<
    number,
    readonly transactions.TransactionListing[],
    readonly transactions.TransactionListing[]
  > {
    return transactions.listTransactions(this.call(options), options);
  }

  /**
   * Writes an abort marker for a hanging transaction: one that is open in a partition but unknown to its
   * coordinator.
   */
  abortTransaction(transaction: transactions.HangingTransaction, options: CallOptions = {}): Promise<void> {
    return transactions.abortTransaction(this.change(options), transaction);
  }

  /** Fences the producers of transactional ids and aborts their open transactions. Returns the new epochs. */
  fenceProducers(
    transactionalIds: readonly string[],
    options: CallOptions = {},
  ): ItemResults<string, transactions.FencedProducer> {
    return transactions.fenceProducers(this.change(options), transactionalIds);
  }

  /** Lists the API versions that each broker supports, by broker id. */
  apiVersions(options: CallOptions = {}): ItemResults<number, features.BrokerApis> {
    return features.apiVersions(this.call(options));
  }

  /** Describes the cluster's finalized features and the features that a broker supports. */
  describeFeatures(options: features.DescribeFeaturesOptions = {}): Promise<features.FeatureMetadata> {
    return features.describeFeatures(this.call(options), options);
  }

  /** Changes feature levels. From Kafka 4.0 the updates are atomic. */
  updateFeatures(
    updates: readonly features.FeatureUpdate[],
    options: features.UpdateFeaturesOptions = {},
  ): ItemResults<string, undefined> {
    return features.updateFeatures(this.change(options, 'validateOnly'), updates, options);
  }

  /** Describes the controller quorum of a KRaft cluster. */
  describeMetadataQuorum(options: CallOptions = {}): Promise<quorum.MetadataQuorum> {
    return quorum.describeQuorum(this.call(options));
  }

  /** Unregisters a broker from a KRaft cluster. */
  unregisterBroker(brokerId: number, options: CallOptions = {}): Promise<void> {
    return quorum.unregisterBroker(this.change(options), brokerId);
  }

  /** Adds a controller to the voters of a KRaft cluster. */
  addRaftVoter(voter: quorum.NewRaftVoter, options: quorum.RaftVoterOptions = {}): Promise<void> {
    return quorum.addRaftVoter(this.change(options, 'clusterId'), voter, options);
  }

  removeRaftVoter(voter: quorum.RaftVoter, options: quorum.RaftVoterOptions = {}): Promise<void> {
    return quorum.removeRaftVoter(this.change(options, 'clusterId'), voter, options);
  }

  /** Closes all connections. Calls in progress reject with CLOSED. */
  async close(): Promise<void> {
    this.cluster.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  /** Refuses unknown options, because a call that ignored `dryRun`, for example, would change the cluster. */
  private change<T extends CallOptions>(options: T, ...own: (keyof T & string)[]): AdminCall {
    checkNames('this admin call', options, [...own, 'timeoutMs', 'signal']);
    checkBooleans(
      options,
      own.filter((name) => name === 'validateOnly'),
    );
    return this.call(options);
  }

  private call(options: CallOptions): AdminCall {
    return new AdminCall(this.cluster, options);
  }
}
