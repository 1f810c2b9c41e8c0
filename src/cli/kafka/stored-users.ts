/**
 * Implements `kafka-configs --zookeeper` for users. Brokers that use SCRAM between them need credentials
 * before they can start.
 */

import { propertiesOrder } from '../../base/java-hash.ts';
import { clientSessions } from '../../kafka/zk/client-session.ts';
import { ConfigStore } from '../../kafka/zk/config-store.ts';
import { ZkConnection } from '../../kafka/zk/zk-connection.ts';
import { defaultEntity, desanitize, sanitize } from '../../kafka/zk/znodes/entity-config.ts';
import { credentialText, SCRAM, saltPassword } from '../../security/sasl/scram-credential.ts';
import { streamsOf, type ToolEnv } from '../common/tool-env.ts';
import { securityOfTool } from '../common/zookeeper-access.ts';
import { illegalArgument } from '../java/java-error.ts';
import type { ConfigsOptions } from '../options/kafka-configs.ts';
import { addedCredentials, type Changes, checkDeleted } from './alter-configs.ts';

const TIMEOUT_MS = 30_000;
const SALT_BYTES = 24;

const entityOf = (name: string): string => (name === '' ? defaultEntity : sanitize(name));
const shown = (entity: string): string =>
  entity === defaultEntity ? 'default user-principal' : `user-principal '${desanitize(entity)}'`;

async function withConfigs(
  env: ToolEnv,
  options: ConfigsOptions,
  work: (configs: ConfigStore) => Promise<void>,
) {
  const security = await securityOfTool(env, options.text('zk-tls-config-file'));
  const sessions = clientSessions(env, {
    connectString: options.required('zookeeper'),
    sessionTimeoutMs: TIMEOUT_MS,
    connectTimeoutMs: TIMEOUT_MS,
    security,
    setsAcls: security.isIdentified,
  });
  const zk = await ZkConnection.open(env, sessions);
  await work(new ConfigStore(zk, { needsController: false })).finally(() => zk.close());
}

/** Describes one user, or all users that have configs. */
export function describeStoredUsers(
  env: ToolEnv,
  options: ConfigsOptions,
  name: string | undefined,
): Promise<void> {
  return withConfigs(env, options, async (configs) => {
    for (const entity of name === undefined ? await configs.entities('users') : [entityOf(name)]) {
      const config = await configs.get('users', entity);
      if (config.size === 0 && name === undefined) continue;
      const pairs = propertiesOrder(config.keys()).map((key) => `${key}=${config.get(key)}`);
      streamsOf(env).out(`Configs for ${shown(entity)} are ${pairs.join(',')}`);
    }
  });
}

/** `changes` must contain only SCRAM credentials. */
export function alterStoredUser(
  env: ToolEnv,
  options: ConfigsOptions,
  names: readonly string[],
  changes: Changes,
): Promise<void> {
  const [name] = names;
  if (name === undefined || names.length > 1) {
    throw illegalArgument('Each --entity-type needs its own --entity-name or --entity-default');
  }
  const entity = entityOf(name);
  const added = addedCredentials(changes).map(({ mechanism, password, iterations }): [string, string] => {
    const salted = saltPassword(SCRAM[mechanism], password, env.random.bytes(SALT_BYTES), iterations);
    return [mechanism, credentialText(SCRAM[mechanism], salted)];
  });
  return withConfigs(env, options, async (configs) => {
    const before = await configs.get('users', entity);
    checkDeleted(changes.deleted, [...before.keys()]);
    const after = new Map([...before, ...added].filter(([key]) => !changes.deleted.includes(key)));
    await configs.setOrRemove('users', entity, after, before);
    streamsOf(env).out(`Completed updating config for entity: ${shown(entity)}.`);
  });
}
