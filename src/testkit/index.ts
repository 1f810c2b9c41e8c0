/** `streamkeeper/testkit`: whole clusters in the process of a test. See docs/testing.md. */
export type { Duration } from '../base/duration.ts';
export { type Snapshot, startCluster, type TestCluster, type TestClusterOptions } from './cluster.ts';
export type { Fault } from './faults/fault.ts';
export type { Effects, Faults, KafkaEffects, SessionOwner, ZooKeeperEffects } from './faults/faults.ts';
export type { OperationFilter, SeenOperation } from './faults/zookeeper-filter.ts';
export type { ByPartition, LagOptions, TestGroup, TestGroupState } from './group.ts';
export { KafkaContainer, StartedKafkaContainer } from './kafka-container.ts';
export type { Settings, TopicOptions } from './layout.ts';
export type { Content, ExpectedRecord, NewRecord, TestRecord } from './records.ts';
export type { RequestFilter, SeenRequest } from './requests/request-filter.ts';
export { clusterFixture, type RunnerHooks, type UseClusterOptions, useCluster } from './runners.ts';
export type { KillOptions, TestBroker, TestZooKeeper } from './servers.ts';
export type { ReadOptions, TestTopic } from './topic.ts';
export type { Exchange, TrafficRecord } from './traffic/exchange.ts';
export type { ReplayReport } from './traffic/replay.ts';
export type { RecordOptions, ReplayOptions, Traffic } from './traffic/traffic.ts';
export type { WaitOptions } from './waiting.ts';
export type { TestZnode } from './znode.ts';
