import { MalformedError } from '../../../base/malformed-error.ts';
import { propertiesOrder } from './hash-order.ts';
import { encodeJson, members, ZnodeObject } from './json.ts';
import { holdsSecrets } from './node-acls.ts';

export const configPath = '/config';

/** The kinds of entities that have dynamic configuration in 3.9, in the order in which Kafka creates their parents. */
export const apacheEntityTypes = ['topics', 'clients', 'users', 'brokers', 'ips'] as const;
/**
 * The parent of groups is made on first use. Apache's brokers never read it; of a notification that names a group they log
 * an error and go on with the next (`ZkNodeChangeNotificationListener`, 3.9.2).
 */
export const configEntityTypes = [...apacheEntityTypes, 'groups'] as const;
export type ConfigEntityType = (typeof configEntityTypes)[number];

/** Name of the entity that stands for all entities without a configuration of their own. */
export const defaultEntity = '<default>';

export function configTypePath(type: ConfigEntityType): string {
  return `${configPath}/${type}`;
}

/** `entity` is the sanitized path below the type: `T`, `1`, `<default>`, `alice/clients/app%201`. */
export function entityConfigPath(type: ConfigEntityType, entity: string): string {
  return `${configTypePath(type)}/${entity}`;
}

/** Parent of the configurations of a user, whose name is sanitized, together with a client. */
export function clientsPath(user: string): string {
  return `${entityConfigPath('users', user)}/clients`;
}

/** `/config/TYPE/ENTITY`, version 1. */
export function encodeEntityConfig(config: ReadonlyMap<string, string>): Buffer {
  return encodeJson(
    members([
      ['version', 1],
      ['config', members(propertiesOrder(config.keys()).map((key) => [key, config.get(key) ?? '']))],
    ]),
  );
}

/**
 * A node without data is an empty configuration. So is one without `config`, unless it is of brokers, whose file would take
 * the place of what has been lost there.
 */
export function decodeEntityConfig(path: string, data: Buffer | null): Map<string, string> {
  if (data === null) return new Map();
  try {
    const json = ZnodeObject.parse(path, data);
    const isOfBrokers = path.startsWith(entityConfigPath('brokers', ''));
    return isOfBrokers || json.has('config') ? json.object('config').textMembers() : new Map();
  } catch (error) {
    if (!(error instanceof MalformedError) || !holdsSecrets(path)) throw error;
    // Without the error's words, which quote the node.
    throw new MalformedError(`znode ${path} does not hold JSON of the form {"config":{"key":"text"}}`);
  }
}

/**
 * Makes a user or client name safe for a path: `java.net.URLEncoder` with `+` and `*` put right
 * (`org.apache.kafka.common.utils.Sanitizer`).
 */
export function sanitize(name: string): string {
  return encodeURIComponent(name).replaceAll(
    /[!'()*~]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** The name of a group's node. `.` and `..` are ids like any other, but no names of nodes. */
export function groupEntity(groupId: string): string {
  return groupId === '.' || groupId === '..' ? groupId.replaceAll('.', '%2E') : sanitize(groupId);
}

/** What is no encoded name, which only other tools write, stands for itself. */
export function desanitize(name: string): string {
  try {
    return decodeURIComponent(name.replaceAll('+', ' '));
  } catch {
    return name;
  }
}
