import { isDeepStrictEqual } from 'node:util';
import { OPEN_ACL } from '../../clients/zookeeper/core/multi-operations.ts';
import type { ZooKeeperClient } from '../../clients/zookeeper/core/zookeeper-client.ts';
import type { Random } from '../../env/random.ts';
import { preferredReplicaElectionPath, reassignPartitionsPath } from '../../kafka/zk/znodes/admin.ts';
import { clusterIdPath } from '../../kafka/zk/znodes/cluster-id.ts';
import { consumersPath } from '../../kafka/zk/znodes/consumer-offset.ts';
import { configEntityTypes, configPath, configTypePath } from '../../kafka/zk/znodes/entity-config.ts';
import { featurePath } from '../../kafka/zk/znodes/feature.ts';
import { metadataRestorePath } from '../../kafka/zk/znodes/metadata-restore.ts';
import { secureRootPaths } from '../../kafka/zk/znodes/node-acls.ts';
import { persistentPaths } from '../../kafka/zk/znodes/persistent-paths.ts';
import type { ACL } from '../../wire/zookeeper/data.ts';
import { digestId } from '../../zookeeper/pipeline/auth-schemes.ts';
import { KIT_CLIENT_ID } from '../common/inspector.ts';
import type { Layout } from '../common/layout.ts';
import { except } from '../common/zookeeper-errors.ts';

/** Brokers create these without data, and applications use the same names. */
const SHARED_PARENTS = ['/admin', '/brokers', '/cluster', configPath, consumersPath];

/** The subtrees that brokers write. Of `/feature` they write only the data. */
const OF_BROKERS = new Set(
  [
    ...secureRootPaths,
    ...persistentPaths,
    ...configEntityTypes.map(configTypePath),
    clusterIdPath,
    reassignPartitionsPath,
    preferredReplicaElectionPath,
    metadataRestorePath,
  ].filter((path) => ![...SHARED_PARENTS, featurePath, '/migration'].includes(path)),
);

interface Znode {
  readonly data: Buffer | null;
  /** Only the super user is sure to see an ACL's digests. */
  readonly acl?: readonly ACL[] | undefined;
}

/** Persistent znodes by path, parents first. */
export type Znodes = ReadonlyMap<string, Znode>;

/** Adds a ZooKeeper super user for the test kit, unless the test configures digest authentication itself. */
export function withSuperUser(layout: Layout, random: Random): Layout {
  const { zookeeperConfig } = layout;
  if (Object.keys(zookeeperConfig).some((key) => key.includes('DigestAuthenticationProvider.')))
    return layout;
  const zookeeperSuperUser = `${KIT_CLIENT_ID}:${random.bytes(16).toString('hex')}`;
  const superDigest = { 'DigestAuthenticationProvider.superDigest': digestId(zookeeperSuperUser) };
  return { ...layout, zookeeperSuperUser, zookeeperConfig: { ...zookeeperConfig, ...superDigest } };
}

const restoresAcls = (layout: Layout): boolean =>
  layout.zookeeperSuperUser !== undefined && !layout.keepProtectedZnodes;

/** The znodes of a new cluster. */
export function initialZnodes(layout: Layout): Znodes {
  const acl = restoresAcls(layout) ? OPEN_ACL : undefined;
  const znodes = new Map<string, Znode>([['/', { data: Buffer.alloc(0), acl }]]);
  if (layout.brokerIds.length > 0) for (const path of SHARED_PARENTS) znodes.set(path, { data: null, acl });
  return znodes;
}

/** Reads the root and the users' persistent znodes. */
export async function captureZnodes(client: ZooKeeperClient, layout: Layout): Promise<Znodes> {
  const hasBrokers = layout.brokerIds.length > 0;
  const znodes = new Map<string, Znode>();
  const visitChildren = async (parent: string): Promise<void> => {
    const names = await client.getChildren(parent).catch(except('NONODE'));
    await Promise.all((names ?? []).map((name) => visit(`${parent === '/' ? '' : parent}/${name}`)));
  };
  const visit = async (path: string): Promise<void> => {
    if (path === '/zookeeper' || (hasBrokers && OF_BROKERS.has(path))) return;
    if (hasBrokers && path === featurePath) return visitChildren(path);
    const [node, access] = await Promise.all([
      // An unreadable root is an error, because nothing could be cleaned.
      path === '/' ? client.getData(path) : client.getData(path).catch(except('NONODE', 'NOAUTH')),
      restoresAcls(layout) ? client.getACL(path).catch(except('NONODE')) : undefined,
    ]);
    if (node === undefined || node.stat.ephemeralOwner !== 0n) return;
    znodes.set(path, { data: node.data, acl: access?.acl });
    if (node.stat.numChildren > 0) await visitChildren(path);
  };
  await visit('/');
  return znodes;
}

/** Ephemeral znodes belong to sessions that stay open, so they and their parents remain. */
export async function restoreZnodes(client: ZooKeeperClient, wanted: Znodes, layout: Layout): Promise<void> {
  const found = await captureZnodes(client, layout);
  for (const path of [...found.keys()].reverse())
    if (!wanted.has(path)) await client.delete(path).catch(except('NONODE', 'NOTEMPTY', 'NOAUTH'));
  for (const [path, { data, acl }] of wanted) {
    const node = found.get(path);
    if (node === undefined) {
      await client.create(path, data, acl && { acl }).catch(except('NODEEXISTS', 'NOAUTH'));
      continue;
    }
    if (!isDeepStrictEqual(node.data, data)) await client.setData(path, data).catch(except('NOAUTH'));
    if (acl && !isDeepStrictEqual(node.acl, acl)) await client.setACL(path, acl);
  }
}
