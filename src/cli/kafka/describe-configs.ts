import { javaDoubleText } from '../../base/java-double.ts';
import { hashOrder, javaStringHash, stringHashOrder } from '../../base/java-hash.ts';
import type { Admin } from '../../clients/kafka/admin/admin.ts';
import type { QuotaEntity } from '../../clients/kafka/admin/quotas.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import { streamsOf, type ToolEnv } from '../common/tool-env.ts';
import { asJavaError } from '../java/kafka-failure.ts';
import type { ConfigsOptions } from '../options/kafka-configs.ts';
import { type ConfigEntities, entriesOf, quotaFilter } from './config-resources.ts';
import { inFuture } from './group-command.ts';

/** Prints the configurations, quotas and credentials that `--describe` asks for. */
export async function describeConfigs(
  env: ToolEnv,
  admin: Admin,
  options: ConfigsOptions,
  entities: ConfigEntities,
): Promise<void> {
  const [type = ''] = entities.types;
  if (type === 'users' || type === 'clients') {
    await describeQuotas(env, admin, entities);
    const isOfUsers = !entities.types.includes('clients') && !entities.names.includes('');
    if (isOfUsers) await describeCredentials(env, admin, entities.names);
  } else if (type === 'ips') {
    await describeQuotas(env, admin, entities);
  } else {
    await describeResources(env, admin, entities, options.has('all'));
  }
}

async function describeResources(
  env: ToolEnv,
  admin: Admin,
  entities: ConfigEntities,
  all: boolean,
): Promise<void> {
  const { types, names } = entities;
  const [type = ''] = types;
  const [given] = names;
  if (type === 'groups' && given !== undefined && !(await allNames(admin, type)).includes(given)) {
    streamsOf(env).out(`The group '${given}' doesn't exist and doesn't have dynamic config.`);
    return;
  }
  for (const name of given === undefined ? await allNames(admin, type) : [given]) {
    if (name === '') streamsOf(env).out(`Default configs for ${type} in the cluster are:`);
    else streamsOf(env).out(`${all ? 'All' : 'Dynamic'} configs for ${type.slice(0, -1)} ${name} are:`);
    for (const entry of await entriesOf(admin, { type, name }, { all, includeSynonyms: true })) {
      const synonyms = entry.synonyms.map(({ source, name, value }) => `${source}:${name}=${value}`);
      const shown = `{${synonyms.join(', ')}}`;
      streamsOf(env).out(`  ${entry.name}=${entry.value} sensitive=${entry.isSensitive} synonyms=${shown}`);
    }
  }
}

async function allNames(admin: Admin, type: string): Promise<string[]> {
  if (type === 'topics') {
    const topics = await inFuture(admin.listTopics({ includeInternal: true }));
    return stringHashOrder([...topics.keys()]);
  }
  if (type === 'client-metrics') {
    const resources = await inFuture(admin.listConfigResources({ types: ['CLIENT_METRICS'] }));
    return resources.map(({ name }) => name);
  }
  if (type === 'groups') {
    const configured = await inFuture(admin.listConfigResources({ types: ['GROUP'] }));
    const existing = await inFuture(admin.listGroups());
    return [
      ...new Set([...existing.map(({ groupId }) => groupId), ...configured.map(({ name }) => name)]),
    ].sort();
  }
  const { brokers } = await inFuture(admin.describeCluster());
  return [...brokers.map(({ id }) => String(id)), ''];
}

/** `ClientQuotaEntity.hashCode`. */
function entityHash(entity: QuotaEntity): number {
  const entries = Object.entries(entity).map(
    ([type, name]) => javaStringHash(type) ^ (name === null ? 0 : javaStringHash(name)),
  );
  return (31 + entries.reduce((sum, hash) => (sum + hash) | 0, 0)) | 0;
}

const WORDS: readonly (readonly [string, string])[] = [
  ['user', 'user-principal'],
  ['client-id', 'client-id'],
  ['ip', 'ip'],
];

async function describeQuotas(env: ToolEnv, admin: Admin, entities: ConfigEntities): Promise<void> {
  const found = await inFuture(
    admin.describeClientQuotas({ components: quotaFilter(entities), strict: true }),
  );
  for (const { entity, quotas } of hashOrder(found, ({ entity }) => entityHash(entity))) {
    const who = WORDS.flatMap(([type, word]) => {
      const name = entity[type];
      if (name === undefined) return [];
      return [name === null ? `the default ${word}` : `${word} '${name}'`];
    });
    const values = stringHashOrder(Object.keys(quotas)).map(
      (name) => `${name}=${javaDoubleText(quotas[name] ?? 0)}`,
    );
    streamsOf(env).out(`Quota configs for ${who.join(', ')} are ${values.join(', ')}`);
  }
}

async function describeCredentials(env: ToolEnv, admin: Admin, users: readonly string[]): Promise<void> {
  const described = admin.describeUserScramCredentials(users.length === 0 ? {} : { users });
  for (const [user, outcome] of await inFuture(described.settled())) {
    if (!(outcome instanceof KafkaError)) {
      const texts = outcome.map(({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`);
      streamsOf(env).out(`SCRAM credential configs for user-principal '${user}' are ${texts.join(', ')}`);
    } else if (outcome.code !== 'RESOURCE_NOT_FOUND') {
      const text = asJavaError(outcome).toJavaString();
      streamsOf(env).out(
        `Error retrieving SCRAM credential configs for user-principal '${user}': ExecutionException: ${text}`,
      );
    }
  }
}
