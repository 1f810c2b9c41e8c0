import * as v from 'valibot';
import type { LowSpace } from '../../base/disk-reserve.ts';
import { change, type Failure, read } from './call.ts';
import { wireName } from './lists.ts';
import { seen } from './seen.ts';

export interface BrokerSummary {
  readonly id: number;
  readonly address: string;
  readonly rack: string | null;
  readonly leaders: number;
  readonly replicas: number;
}

export interface TroubledPartition {
  readonly topic: string;
  readonly partition: number;
  /** Negative while the partition is offline. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

/** A member of a KRaft quorum. */
export interface RaftMember {
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'observer';
  readonly logEndOffset: number;
  readonly lag: number;
}

export interface Overview {
  readonly clusterId: string | null;
  /** Null if there is no controller, or the KRaft quorum cannot be described. */
  readonly controllerId: number | null;
  readonly brokers: readonly BrokerSummary[];
  /** Brokers that have replicas but are not running. */
  readonly missingBrokers: readonly number[];
  /** These two include the internal topics. */
  readonly topics: number;
  readonly partitions: number;
  readonly internalTopics: number;
  readonly internalPartitions: number;
  readonly offline: number;
  readonly underReplicated: number;
  /** The first unhealthy partitions, offline ones first. */
  readonly troubled: readonly TroubledPartition[];
  /** Null in ZooKeeper mode. */
  readonly raft: readonly RaftMember[] | Failure | null;
}

/** What the metadata does not show until a broker's session expires. */
export interface Reachability {
  /** The registered brokers that do not respond. */
  readonly brokers: readonly number[];
  /** The number of partitions that they lead, of which `troubled` has the first. */
  readonly partitions: number;
  readonly troubled: readonly TroubledPartition[];
}

export interface LowDisk extends LowSpace {
  readonly brokerId: number;
}

export interface Rates {
  readonly atMs: number;
  readonly recordsPerSecond: number;
  readonly bytesPerSecond: number;
}

export interface Throughput {
  readonly rates: readonly Rates[];
  readonly sizes: readonly { readonly id: number; readonly bytes: number }[];
  /** The reason why some offsets or sizes are missing. */
  readonly failure: Failure | null;
}

export interface KeeperServer {
  readonly address: string;
  /** Null if the server does not respond, is not serving, or does not allow `srvr`. */
  readonly facts: {
    readonly mode: string;
    readonly version: string;
    readonly zxid: string;
    readonly nodes: number;
    readonly connections: number;
  } | null;
}

/** A line of `/zookeeper/config`. */
export interface KeeperMember {
  readonly id: string;
  readonly address: string;
  readonly isObserver: boolean;
  readonly clientAddress: string | null;
}

export interface LogDirectory {
  readonly path: string;
  readonly failure: Failure | null;
  readonly replicas: number;
  readonly bytes: number;
  readonly usableBytes: number | null;
  readonly totalBytes: number | null;
}

export interface Logger {
  readonly name: string;
  readonly level: string;
}

export const LOG_LEVELS = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'] as const;

const nothing = v.strictObject({});
const id = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(0x7fff_ffff));

export const overviewCalls = {
  overview: read(nothing).gives<Overview>(),
  reachability: read(nothing).gives<Reachability>(),
  lowDisks: read(nothing).gives<readonly LowDisk[]>(),
  suggestedCommands: read(nothing).gives<readonly string[]>(),
  throughput: read(nothing).gives<Throughput>(),
  keeperServers: read(nothing).gives<readonly KeeperServer[]>(),
  keeperMembers: read(nothing).gives<readonly KeeperMember[]>(),
  brokerLogDirectories: read(v.strictObject({ id })).gives<readonly LogDirectory[]>(),
  brokerLoggers: read(v.strictObject({ id })).gives<readonly Logger[]>(),
  setLogLevel: change(v.strictObject({ id, name: wireName, seen, level: v.picklist(LOG_LEVELS) })).gives(),
};
