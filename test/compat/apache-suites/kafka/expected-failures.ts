import type { ExpectedFailure } from '../suite.ts';

const HEARTBEAT = 'ConsumerGroupHeartbeatRequestTest$WithAssignmentBatchingDisabledTest';
const MIGRATION = 'ConsumerProtocolMigrationTest$WithAssignmentBatchingDisabledTest';

export const expectedFailures: readonly ExpectedFailure[] = [
  {
    kind: 'internals',
    reason: "Reads the broker's quota managers.",
    message: /needs internals: \w+\.(quotas|quotaManagers|connectionQuotas)/,
    tests: [
      'ClientQuotasRequestTest.testAlterIpQuotasRequest',
      'DynamicConfigChangeTest.testBrokerIdConfigChangeAndDelete',
      'DynamicConfigChangeTest.testClientIdQuotaConfigChange',
      'DynamicConfigChangeTest.testDefaultAndBrokerIdConfigChange',
      'DynamicConfigChangeTest.testDefaultBrokerIdConfigChangeAndDelete',
      'DynamicConfigChangeTest.testDefaultClientIdQuotaConfigChange',
      'DynamicConfigChangeTest.testDefaultUserClientIdQuotaConfigChange',
      'DynamicConfigChangeTest.testDefaultUserQuotaConfigChange',
      'DynamicConfigChangeTest.testIpQuotaConfigChange',
      'DynamicConfigChangeTest.testIpQuotaInitialization',
      'DynamicConfigChangeTest.testUserClientIdQuotaChange',
      'DynamicConfigChangeTest.testUserQuotaConfigChange',
    ],
  },
  {
    kind: 'internals',
    reason: "Reads the broker's GroupConfig objects.",
    message: /needs internals: \w+\.groupConfig/,
    tests: [
      'DynamicConfigChangeTest.testDynamicGroupConfigChange',
      'DynamicConfigChangeTest.testDynamicShareGroupConfigChange',
      'PlaintextAdminIntegrationTest.testGroupConfigEvaluatedAfterBrokerRestart',
    ],
  },
  {
    kind: 'internals',
    reason: "Reads a log's segment objects.",
    message: /needs internals: UnifiedLog\.logSegments/,
    tests: ['DynamicConfigChangeTest.testDynamicTopicConfigChange'],
  },
  {
    kind: 'internals',
    reason: "Changes a config by calling the KRaft controller's object.",
    message: /needs internals: Controller\.incrementalAlterConfigs/,
    tests: ['PlaintextAdminIntegrationTest.testCreateTopicsReturnsConfigs'],
  },
  {
    kind: 'internals',
    reason: "Sets the producer epoch in the transaction coordinator's memory.",
    message: /needs internals: BrokerServer\.transactionCoordinator/,
    tests: ['TransactionsTest.testRecoveryFromEpochOverflow'],
  },
  {
    kind: 'internals',
    reason: "Reads the broker's authentication metrics, which Streamkeeper does not have.",
    message: /needs internals: BrokerServer\.metrics/,
    tests: ['SaslScramSslEndToEndAuthorizationTest.testAuthentications'],
  },
  {
    kind: 'internals',
    reason: "After checking the response, looks for the broker's metric of checksum errors in its own JVM.",
    message: /expected: <0> but was: <1>/,
    tests: ['ProduceRequestTest.testCorruptLz4ProduceRequest'],
  },
  {
    kind: 'internals',
    reason: "Sets `internal.segment.bytes`, a topic config that exists for Apache's tests.",
    message: /Unknown topic config name: internal\.segment\.bytes/,
    tests: [
      'PlaintextAdminIntegrationTest.testDeleteRecordsAfterCorruptRecords',
      'TopicCommandTest.testCreateWithInternalConfig',
    ],
  },
  {
    kind: 'internals',
    reason: "Names the loggers of Apache's classes. Streamkeeper has one logger per component.",
    message: /is null|InvalidConfigurationException/,
    tests: [
      'ConfigCommandIntegrationTest.testBrokerLoggerConfigUpdate',
      'PlaintextAdminIntegrationTest.testDescribeConfigsForLog4jLogLevels',
      'PlaintextAdminIntegrationTest.testIncrementalAlterConfigsForLog4jLogLevels',
      'PlaintextAdminIntegrationTest.testIncrementalAlterConfigsForLog4jLogLevelsCanResetLoggerToCurrentRoot',
      'PlaintextAdminIntegrationTest.testIncrementalAlterConfigsForLog4jLogLevelsDoesNotWorkWithInvalidConfigs',
    ],
  },
  {
    kind: 'difference',
    reason:
      'Sends one request of each API, and stops near the end at StreamsGroupHeartbeat. Streams groups are ' +
      'not supported.',
    message: /EOFException/,
    tests: [
      'AuthorizerIntegrationTest.testAuthorizationWithTopicExisting',
      'AuthorizerIntegrationTest.testAuthorizationWithTopicNotExisting',
    ],
  },
  {
    kind: 'difference',
    reason: 'Uses the configs of streams groups, which are not supported.',
    message: /expected: <true> but was: <false>/,
    tests: [
      'ConfigCommandIntegrationTest.testAlterStreamsGroupHeartbeatInterval',
      'ConfigCommandIntegrationTest.testAlterStreamsGroupNumOfStandbyReplicas',
      'ConfigCommandIntegrationTest.testAlterStreamsGroupSessionTimeout',
      'ConfigCommandIntegrationTest.testDescribeStreamsGroupConfigs',
    ],
  },
  {
    kind: 'difference',
    reason: 'Client metrics subscriptions (KIP-714) are not supported.',
    message: /KIP-714|client-metric/,
    tests: [
      'ConfigCommandIntegrationTest.testClientMetricsConfigUpdate',
      'ConfigCommandIntegrationTest.testNullStatusOnKraftCommandAlterClientMetrics',
      'PlaintextAdminIntegrationTest.testListClientMetricsResources',
      'PlaintextAdminIntegrationTest.testListConfigResources',
    ],
  },
  {
    kind: 'difference',
    reason:
      'Expects exactly the APIs of a KRaft broker. Streamkeeper lacks those of the quorum and of streams ' +
      'groups, and has those of ZooKeeper mode.',
    message: /API keys in ApiVersionsResponse must match/,
    tests: [
      'SaslApiVersionsRequestTest.testApiVersionsRequestBeforeSaslHandshakeRequest',
      'SaslApiVersionsRequestTest.testApiVersionsRequestWithUnsupportedVersion',
    ],
  },
  {
    kind: 'difference',
    reason: 'Counts the broker settings of 4.3. DescribeConfigs lists those of 3.9.',
    message: /expected: <344>/,
    tests: ['PlaintextAdminIntegrationTest.testDescribeAndAlterConfigs'],
  },
  {
    kind: 'difference',
    reason: 'DescribeCluster does not list a stopped broker as fenced.',
    message: /expected: <true> but was: <false>/,
    tests: ['PlaintextAdminIntegrationTest.testListNodesWithFencedBroker'],
  },
  {
    kind: 'difference',
    reason: 'Expects an old `metadata.version` to turn SCRAM off. Streamkeeper does not have that feature.',
    message: /UNSUPPORTED_VERSION/,
    tests: ['AlterUserScramCredentialsRequestTest.testMetadataVersionTooLow'],
  },
  {
    kind: 'difference',
    reason: 'A delegation token without a time limit expires at 2^53 - 1 ms, not at 2^63 - 1 ms.',
    message: /9007199254740991|expected: <true> but was: <false>/,
    tests: [
      'SslAdminIntegrationTest.testCreateTokenWithOverflowTimestamp',
      'SslAdminIntegrationTest.testExpireTokenWithOverflowTimestamp',
    ],
  },
  {
    kind: 'difference',
    reason:
      'Sends version 1 without asking for the versions. With the consumer protocol off, the broker ' +
      'advertises only version 0, like 3.9, and closes the connection.',
    message: /EOFException/,
    tests: [
      'ConsumerGroupDescribeRequestTest.testConsumerGroupDescribeWhenFeatureFlagNotEnabled',
      `${HEARTBEAT}.testConsumerGroupHeartbeatIsInaccessibleWhenDisabledByStaticConfig`,
      `${HEARTBEAT}.testConsumerGroupHeartbeatIsInaccessibleWhenFeatureFlagNotEnabled`,
    ],
  },
  {
    kind: 'difference',
    reason: 'Turns share groups off with `share.version=0`. Under a KRaft configuration they are always on.',
    message: /expected: <(35>|.*errorCode=35)/,
    tests: [
      'ShareFetchAcknowledgeRequestTest.testShareAcknowledgeRequestIsInAccessibleWhenConfigsDisabled',
      'ShareFetchAcknowledgeRequestTest.testShareFetchRequestIsInAccessibleWhenConfigsDisabled',
      'ShareGroupDescribeRequestTest.testShareGroupDescribeIsInAccessibleWhenConfigsDisabled',
      'ShareGroupHeartbeatRequestTest.testShareGroupHeartbeatIsInAccessibleWhenConfigsDisabled',
    ],
  },
  {
    kind: 'difference',
    reason:
      'Expects an empty first assignment, because Apache resolves regular expressions in the background. ' +
      'Streamkeeper does it in the first heartbeat.',
    message: /Unexpected assignment|expected: <1> but was: <2>/,
    tests: [
      'AuthorizerIntegrationTest.testConsumerGroupHeartbeatWithRegex',
      'AuthorizerIntegrationTest.testConsumerGroupHeartbeatWithRegexWithDifferentMemberAcls',
      `${HEARTBEAT}.testConsumerGroupHeartbeatWithRegularExpression`,
    ],
  },
  {
    kind: 'difference',
    reason:
      'Expects the old member epoch after a topic is deleted, because Apache delays the next assignment. ' +
      'Streamkeeper assigns at once.',
    message: /expected: <5> but was: <6>/,
    tests: ['ShareGroupHeartbeatRequestTest.testPartitionAssignmentWithChangingTopics'],
  },
  {
    kind: 'difference',
    reason:
      'A group that becomes a classic group again always rebalances, so that a member learns that it is ' +
      'the leader.',
    message: /but was: .*PreparingRebalance/,
    tests: [
      `${MIGRATION}.testOnlineMigrationWithCooperativeAssignmentStrategyAndStaticMembers`,
      `${MIGRATION}.testOnlineMigrationWithEagerAssignmentStrategyAndStaticMembers`,
    ],
  },
  {
    kind: 'difference',
    reason:
      'Apache fills a fetch up to its limit with a partial batch, which clients discard. Streamkeeper ends' +
      ' at a whole batch.',
    message: /expected: <190> but was: <98>/,
    tests: ['FetchRequestTest.testBrokerRespectsPartitionsOrderAndSizeLimits'],
  },
  {
    kind: 'difference',
    reason:
      'The consumers commit in a loop. While a commit is in flight, OffsetFetch with `requireStable` gets ' +
      'UNSTABLE_OFFSET_COMMIT, as in 3.9. Kafka 4 waits for the commit.',
    message: /AssertionFailedError: expected: <true> but was: <false>/,
    isIntermittent: true,
    tests: [
      'PlaintextAdminIntegrationTest.testConsumerGroupsDeprecatedConsumerGroupState',
      'PlaintextAdminIntegrationTest.testListConsumerGroupOffsets',
    ],
  },
  {
    kind: 'wording',
    reason: 'Compares error messages. All other assertions of the test hold: see stand-ins/Wording.java.',
    message: /Only messages differ/,
    tests: [
      'AlterUserScramCredentialsRequestTest.testAlterEmptyUser',
      'AlterUserScramCredentialsRequestTest.testAlterTooFewIterations',
      'AlterUserScramCredentialsRequestTest.testAlterTooManyIterations',
      'AlterUserScramCredentialsRequestTest.testAlterUnknownMechanism',
      'DescribeUserScramCredentialsRequestTest.testDescribeSameUserTwice',
      'DescribeUserScramCredentialsRequestTest.testUnknownUser',
      `${HEARTBEAT}.testEmptyConsumerGroupId`,
      `${MIGRATION}.testOnlineMigrationWithNonEmptyUserDataInAssignment`,
      'PlaintextAdminIntegrationTest.testCreatePartitions',
      'PlaintextAdminIntegrationTest.testIncrementalAlterAndDescribeGroupConfigs',
      'PlaintextAdminIntegrationTest.testInvalidIncrementalAlterConfigs',
      'PlaintextAdminIntegrationTest.testValidIncrementalAlterConfigs',
    ],
  },
  {
    kind: 'wording',
    reason: "Gets the expected error, and then searches its message for Apache's text.",
    message: /expected: <true> but was: <false>|Cannot update these configs dynamically/,
    tests: [
      'ClientQuotasRequestTest.testAlterClientQuotasBadIp',
      'ClientQuotasRequestTest.testAlterClientQuotasInvalidEntityCombination',
      'ClientQuotasRequestTest.testDescribeClientQuotasInvalidFilterCombination',
      'ConfigCommandIntegrationTest.testExitWithNonZeroStatusOnUpdatingUnallowedConfig',
      'PlaintextAdminIntegrationTest.testElectPreferredLeaders',
      'PlaintextConsumerAssignorsTest.testRemoteAssignorInvalid',
    ],
  },
  {
    kind: 'wording',
    reason: "Expects groups or members in the order of Apache's hash tables.",
    message: /expected: <List\((Described|Listed)Group/,
    tests: [
      'ConsumerGroupDescribeRequestTest.testConsumerGroupDescribeWithNewGroupCoordinator',
      'ListGroupsRequestTest.testListGroupsWithNewConsumerGroupProtocol',
    ],
  },
  {
    kind: 'setup',
    reason:
      "A race in Java's KIP-848 consumer: its network thread can invalidate a position after " +
      'FetchCollector has checked it and before it advances it.',
    message: /Cannot set a new position without a valid current position/,
    isIntermittent: true,
    tests: ['TransactionsBounceTest.testWithGroupMetadata#2'],
  },
];
