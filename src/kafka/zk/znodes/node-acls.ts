/** The ZooKeeper ACLs of a cluster's znodes (`ZkData` 3.9). Paths are relative to the chroot. */
import { OPEN_ACL } from '../../../clients/zookeeper/core/multi-operations.ts';
import type { ACL } from '../../../wire/zookeeper/data.ts';
import { consumersPath } from './consumer-offset.ts';

const CREATOR_ALL: ACL = { perms: 31, id: { scheme: 'auth', id: '' } };
const WORLD_READ: ACL = { perms: 1, id: { scheme: 'world', id: 'anyone' } };

/** Path prefixes that hold SCRAM credentials, broker passwords and delegation tokens. */
const SENSITIVE = ['/config/users', '/config/brokers', '/delegation_token/tokens'];

/** The roots of all cluster data, except the data of old consumers. */
export const secureRootPaths: readonly string[] = [
  '/admin',
  '/brokers',
  '/cluster',
  '/config',
  '/controller',
  '/controller_epoch',
  '/isr_change_notification',
  '/latest_producer_id_block',
  '/log_dir_event_notification',
  '/delegation_token',
  '/kafka-acl-extended',
  '/migration',
  '/feature',
  '/kafka-acl',
  '/kafka-acl-changes',
  '/kafka-acl-extended/prefixed',
  '/kafka-acl-extended-changes',
];

export function holdsSecrets(path: string): boolean {
  return SENSITIVE.some((root) => path.startsWith(root));
}

/** `isSecure` is `zookeeper.set.acl`. `/consumers` stays open, because any old consumer writes there. */
export function nodeAcl(isSecure: boolean, path: string): readonly ACL[] {
  if (!isSecure || path === consumersPath) return OPEN_ACL;
  return holdsSecrets(path) ? [CREATOR_ALL] : [CREATOR_ALL, WORLD_READ];
}
