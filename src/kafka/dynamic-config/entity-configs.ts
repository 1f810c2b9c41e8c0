export const followedEntityTypes = ['users', 'clients', 'ips'] as const;
export type FollowedEntityType = (typeof followedEntityTypes)[number];

/**
 * `entity` is the sanitized path below the type: `alice`, `<default>`, `alice/clients/app%201`. `config` is
 * its complete configuration; empty if it is deleted or unreadable.
 */
export type EntityFollower = (
  entity: string,
  config: ReadonlyMap<string, string>,
  isReadable: boolean,
) => void;

/** Caches the ZooKeeper configs of users, clients and IP addresses, for quotas and SCRAM credentials. */
export class EntityConfigs {
  private readonly configs = byType(() => new Map<string, ReadonlyMap<string, string> | 'unreadable'>());
  private readonly followers = byType((): EntityFollower[] => []);

  /** Calls `follower` synchronously for every existing entity, and then for every change. */
  follow(type: FollowedEntityType, follower: EntityFollower): void {
    this.followers[type].push(follower);
    for (const [entity, config] of this.configs[type]) notify(follower, entity, config);
  }

  entities(type: FollowedEntityType): Iterable<string> {
    return this.configs[type].keys();
  }

  set(type: FollowedEntityType, entity: string, config: ReadonlyMap<string, string> | 'unreadable'): void {
    if (config === 'unreadable' || config.size > 0) this.configs[type].set(entity, config);
    else if (!this.configs[type].delete(entity)) return;
    for (const follower of this.followers[type]) notify(follower, entity, config);
  }
}

function notify(
  follower: EntityFollower,
  entity: string,
  config: ReadonlyMap<string, string> | 'unreadable',
): void {
  if (config === 'unreadable') follower(entity, new Map(), false);
  else follower(entity, config, true);
}

function byType<T>(create: () => T): Record<FollowedEntityType, T> {
  return { users: create(), clients: create(), ips: create() };
}
