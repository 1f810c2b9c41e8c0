/** Tells Kafka's znodes from those of applications that share its ZooKeeper. */
import { childOf, parentOf } from '../../clients/zookeeper/core/retry.ts';
import {
  deleteTopicsPath,
  preferredReplicaElectionPath,
  reassignPartitionsPath,
} from '../../kafka/zk/znodes/admin.ts';
import { brokerIdsPath } from '../../kafka/zk/znodes/broker-id.ts';
import { clusterIdPath } from '../../kafka/zk/znodes/cluster-id.ts';
import { configChangesPath } from '../../kafka/zk/znodes/config-change.ts';
import { consumersPath } from '../../kafka/zk/znodes/consumer-offset.ts';
import { configEntityTypes, configPath, configTypePath } from '../../kafka/zk/znodes/entity-config.ts';
import { metadataRestorePath } from '../../kafka/zk/znodes/metadata-restore.ts';
import { secureRootPaths } from '../../kafka/zk/znodes/node-acls.ts';
import { topicsPath } from '../../kafka/zk/znodes/topic.ts';
import type { Znodes } from './source.ts';

export const MIGRATION_PATH = '/migration';

/** Applications use these names too, so only the children that Kafka knows are its own. */
const SHARED_PARENTS = ['/admin', '/brokers', '/cluster', configPath];
/** Not an application's, but not replaced by a conversion either. */
const UNCHANGED = ['/zookeeper', consumersPath, '/brokers/seqid', MIGRATION_PATH];

/** The subtrees that hold a cluster's metadata. None contains another. */
export const METADATA_ROOTS: readonly string[] = [
  ...secureRootPaths.filter(
    (path) => parentOf(path) === '/' && !SHARED_PARENTS.includes(path) && !UNCHANGED.includes(path),
  ),
  ...[deleteTopicsPath, reassignPartitionsPath, preferredReplicaElectionPath, metadataRestorePath],
  ...[brokerIdsPath, topicsPath, clusterIdPath, configChangesPath, `${configPath}/client-metrics`],
  ...configEntityTypes.map(configTypePath),
];

/** The topmost znodes that belong neither to Kafka nor to ZooKeeper. */
export async function applicationRoots(znodes: Pick<Znodes, 'children'>): Promise<string[]> {
  const paths: string[] = [];
  for (const parent of ['/', ...SHARED_PARENTS])
    for (const name of await znodes.children(parent)) paths.push(childOf(parent, name));
  const known = new Set([...METADATA_ROOTS, ...SHARED_PARENTS, ...UNCHANGED]);
  return paths.filter((path) => !known.has(path));
}
