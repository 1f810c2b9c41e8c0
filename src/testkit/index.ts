/** `streamkeeper/testkit` runs complete clusters inside the test process. See docs/testing/test-kit.md. */
export type { Duration } from '../base/duration.ts';
export type { ClusterEvent } from '../events/event.ts';
export type { Deserializers, Serializers } from './cluster/record-serdes.ts';
export type { Content, DecodedRecord, ExpectedRecord, NewRecord, TestRecord } from './cluster/records.ts';
export type { ReadOptions, TestTopic } from './cluster/topic.ts';
export { startCluster, type TestCluster } from './cluster.ts';
export type { ContainerAddresses } from './cluster-endpoints.ts';
export type { CloseOptions, TestClusterOptions } from './cluster-options.ts';
export type { ContainerOptions, Settings, TopicOptions } from './common/layout.ts';
export type { WaitOptions } from './common/waiting.ts';
export type { Fault } from './faults/fault.ts';
export type { Effects, Faults, KafkaEffects, SessionOwner, ZooKeeperEffects } from './faults/faults.ts';
export type { OperationFilter, SeenOperation } from './faults/zookeeper-filter.ts';
export type { ByPartition, LagOptions, TestGroup, TestGroupState } from './group.ts';
export { KafkaContainer, StartedKafkaContainer } from './kafka-container.ts';
export type { RequestFilter, SeenRequest } from './requests/request-filter.ts';
export { clusterFixture, type RunnerHooks, type UseClusterOptions, useCluster } from './runners.ts';
export type { TestSchemaRegistry } from './schema-registry.ts';
export type {
  CertificateFiles,
  CertificateOptions,
  TestSecurity,
  TestSecurityOptions,
} from './security/security-types.ts';
export type { KillOptions, TestBroker, TestZooKeeper } from './servers.ts';
export type { FaultKind } from './simulate/faults.ts';
export type { SimulateOptions } from './simulate/options.ts';
export { noDuplicates, nothingLost, orderPerKey, type Rule } from './simulate/rules.ts';
export { type SimulationReport, simulate } from './simulate/simulate.ts';
export type { SimulatedProcess } from './simulate/simulated-process.ts';
export { SimulationFailure } from './simulate/simulation-failure.ts';
export type { FedRecord, WatchedRecord, World } from './simulate/world.ts';
export type { Snapshot } from './snapshot.ts';
export type { Exchange, TrafficRecord } from './traffic/exchange.ts';
export type { ReplayReport } from './traffic/replay.ts';
export type { RecordOptions, ReplayOptions, Traffic } from './traffic/traffic.ts';
export type { TestZnode } from './znode.ts';
