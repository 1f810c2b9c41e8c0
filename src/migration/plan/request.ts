import type { SharedSettings } from '../kraft/from-kraft-configs.ts';
import type { Voter } from '../kraft/to-kraft-configs.ts';
import type { ClusterState, Config } from '../model/cluster-state.ts';
import type { Finding } from '../model/finding.ts';
import type { SettingsReport } from '../settings/compare-settings.ts';
import type { EnsembleSource, ZooKeeperSource } from '../zookeeper/source.ts';
import type { Direction, Journal } from './journal.ts';

interface InnerNode {
  /** The path of its `server.properties`. */
  readonly file: string;
  /** The data directory of its inner ZooKeeper. */
  readonly zookeeperDir: string;
  readonly controllerPort: number;
}

/** A broker or controller whose directories are on this host. All paths are absolute. */
export interface LocalNode {
  readonly id: number;
  readonly properties: Config;
  /** Empty for a node that is only a controller. */
  readonly logDirs: readonly string[];
  /** The directory that holds `__cluster_metadata-0` in KRaft mode. */
  readonly metadataDir: string;
  /** Set if the node runs from a one-node KRaft configuration: before `to-kraft`, or after `from-kraft`. */
  readonly inner?: InnerNode | undefined;
}

export interface MigrationRequest {
  readonly direction: Direction;
  readonly mode: 'dry-run' | 'apply' | 'undo';
  /** The directory for the journal and the new configuration files. */
  readonly out: string;
  readonly nodes: readonly LocalNode[];
  /** Set if the nodes are those of a `streamkeeper start` directory, which has no brokers on other hosts. */
  readonly start?: { readonly directory: string; readonly isSecured: boolean } | undefined;
  /** The path of the plan that the first host wrote, if this is another host. */
  readonly plan?: string | undefined;
  /** `to-kraft`: where the metadata is. */
  readonly source?: ZooKeeperSource | undefined;
  /** `to-kraft`: the brokers' `zookeeper.connect`, if `source` is a directory, which that server must not use. */
  readonly configuredServer?: EnsembleSource | undefined;
  /** `to-kraft`: the controllers, if the user chose them. */
  readonly voters?: readonly Voter[] | undefined;
  /** `from-kraft`: the address of the new ZooKeeper. */
  readonly zookeeperConnect?: string | undefined;
  /** `from-kraft`: running servers to write into, instead of creating a ZooKeeper. */
  readonly ensemble?: EnsembleSource | undefined;
  /** `from-kraft`: copies of the metadata directories of controllers on other hosts. */
  readonly metadataCopies?: readonly string[] | undefined;
  /** The user's confirmation that `--undo` has succeeded on all other hosts. */
  readonly otherHostsUndone?: boolean | undefined;
  readonly progress: (text: string) => void;
}

/** What the first host passes to the others. */
export interface HostPlan {
  readonly direction: Direction;
  readonly state: ClusterState;
  readonly voters: readonly Voter[];
  readonly zookeeperConnect: string;
  /** Older plans lack it. */
  readonly settings?: SharedSettings;
}

/** The result of planning. It has no journal if a blocker prevented that. */
export interface Conversion {
  readonly findings: Finding[];
  readonly state?: ClusterState;
  readonly settings?: SettingsReport;
  readonly journal?: Journal;
  /** Digest of the metadata in ZooKeeper, to detect a change between planning and fencing. */
  readonly sourceDigest?: string;
}

export function hasBlocker(findings: readonly Finding[]): boolean {
  return findings.some(({ severity }) => severity === 'blocker');
}

/** Whether the brokers protect their znodes with ACLs. */
export function setsAcls(nodes: readonly LocalNode[]): boolean {
  return nodes.some(({ properties }) => properties.get('zookeeper.set.acl')?.trim().toLowerCase() === 'true');
}
