import { assert } from '../../../base/assert.ts';
import type { Env } from '../../../env/env.ts';
import type { AclAdmin } from '../../authorizer/acl-admin.ts';
import { type GivenProperty, loadBrokerConfig } from '../../config/broker-config.ts';
import { startAuthorization } from './authorization.ts';
import { visitZooKeeper } from './zookeeper.ts';

export type { AclFilter } from '../../authorizer/acl-filter.ts';

/**
 * Works on the ACLs in ZooKeeper as a broker with these settings would, without being one. Throws ConfigError, and what
 * ZooKeeper fails with.
 */
export async function withStoredAcls(
  env: Env,
  given: readonly GivenProperty[],
  systemProperties: ReadonlyMap<string, string>,
  work: (acls: AclAdmin) => Promise<void>,
): Promise<void> {
  const { config } = loadBrokerConfig(given);
  const zk = await visitZooKeeper(env, config, systemProperties);
  try {
    const authorization = await startAuthorization(env, config, zk);
    assert(authorization !== undefined, 'the settings name an authorizer');
    await work(authorization.acls).finally(authorization.stop);
  } finally {
    await zk.close();
  }
}
