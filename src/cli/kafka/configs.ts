import type { Admin } from '../../clients/kafka/admin/admin.ts';
import { createNodeEnv } from '../../env/node/create-node-env.ts';
import { CliError } from '../common/failure.ts';
import { streamsOf, type ToolEnv } from '../common/tool-env.ts';
import { bootstrapFromZooKeeper } from '../common/zookeeper-bootstrap.ts';
import { illegalArgument } from '../java/java-error.ts';
import type { ConfigsOptions } from '../options/kafka-configs.ts';
import { alterConfigs, type Changes, isScram, parseChanges } from './alter-configs.ts';
import type { ConfigEntities } from './config-resources.ts';
import { describeConfigs } from './describe-configs.ts';
import { withAdmin } from './with-admin.ts';

/** Runs `kafka-configs` with validated options. Throws JavaError. */
export async function runConfigs(
  options: ConfigsOptions,
  entities: ConfigEntities,
  env: ToolEnv = createNodeEnv({ logLevel: 'silent' }),
): Promise<void> {
  if (options.has('bootstrap-controller')) {
    throw new CliError('--bootstrap-controller is for clusters without ZooKeeper: use --bootstrap-server');
  }
  const given = options.text('bootstrap-server');
  if (given === undefined) await byZooKeeper(env, options, entities);
  else await byBrokers(env, given, options, entities, () => parseChanges(env, options));
}

function byBrokers(
  env: ToolEnv,
  bootstrapServers: string,
  options: ConfigsOptions,
  entities: ConfigEntities,
  changes: () => Changes,
): Promise<void> {
  return withAdmin(
    { bootstrapServers, commandConfig: options.text('command-config') },
    async (admin: Admin) => {
      if (options.has('alter') && entities.types.length !== entities.names.length) {
        throw illegalArgument('Each --entity-type needs its own --entity-name or --entity-default');
      }
      if (options.has('alter')) await alterConfigs(env, admin, changes(), entities);
      else await describeConfigs(env, admin, options, entities);
    },
    {},
    env,
  );
}

/**
 * Handles `--zookeeper`. Everything but users' credentials and descriptions goes through the
 * registered brokers. Configs of stopped brokers are not supported.
 */
async function byZooKeeper(env: ToolEnv, options: ConfigsOptions, entities: ConfigEntities): Promise<void> {
  streamsOf(env).out('Warning: --zookeeper is deprecated.');
  streamsOf(env).out('When a broker is running, connect with --bootstrap-server.');
  const brokers = (): Promise<string> =>
    bootstrapFromZooKeeper(env, options.required('zookeeper'), options.text('zk-tls-config-file'));
  if (entities.types.some((type) => type !== 'users'))
    return byBrokers(env, await brokers(), options, entities, () => parseChanges(env, options));
  const { alterStoredUser, describeStoredUsers } = await import('./stored-users.ts');
  if (!options.has('alter')) return describeStoredUsers(env, options, entities.names[0]);
  const changes = parseChanges(env, options);
  if ([...changes.added.keys(), ...changes.deleted].every(isScram)) {
    return alterStoredUser(env, options, entities.names, changes);
  }
  return byBrokers(env, await brokers(), options, entities, () => changes);
}
