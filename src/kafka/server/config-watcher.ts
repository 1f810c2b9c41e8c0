import { MalformedError } from '../../base/malformed-error.ts';
import type { Env } from '../../env/env.ts';
import type { ConfigStore } from '../zk/config-store.ts';
import { isZooKeeperError } from '../zk/port.ts';
import type { ZkConnection } from '../zk/zk-connection.ts';
import type { ConfigChange } from '../zk/znodes/config-change.ts';
import { desanitize, groupEntity } from '../zk/znodes/entity-config.ts';
import { type EntityConfigs, type FollowedEntityType, followedEntityTypes } from './entity-configs.ts';
import type { GroupConfigs } from './group-configs.ts';

export interface ConfigListener {
  topicChanged(topic: string, overrides: ReadonlyMap<string, string>): void;
  /** Nobody can make sense of what stands there for a topic. */
  topicUnreadable(topic: string, reason: string): void;
  /** Settings of all brokers (`<default>`) or of this one have changed. */
  brokerChanged(
    dynamicDefault: ReadonlyMap<string, string>,
    dynamicBroker: ReadonlyMap<string, string>,
  ): Promise<void>;
  /** Of users, clients and addresses; complete when {@link ConfigWatcher.start} has resolved. */
  readonly entities: EntityConfigs;
  /** Undefined where groups have no configuration. */
  readonly groups: GroupConfigs | undefined;
}

const BROKER_DEFAULT = '<default>';
const RETRY_MS = 1000;
/** How long a notification stands for brokers that are behind, as in `ZkNodeChangeNotificationListener` (3.9). */
const NOTIFICATION_LIFE_MS = 15 * 60_000;
/** In place of settings of brokers that nobody can read: what they were to keep is not removed by a default. */
const KEEP_RECORDS: ReadonlyMap<string, string> = new Map([
  ['log.retention.ms', '-1'],
  ['log.retention.bytes', '-1'],
]);

/**
 * Follows dynamic configuration in ZooKeeper: reads it all at the start and after a new session, then what the
 * notifications below `/config/changes` name. Changes are handled one after the other.
 */
export class ConfigWatcher {
  private readonly env: Env;
  private readonly configs: ConfigStore;
  private readonly brokerId: number;
  private readonly listener: ConfigListener;
  private tail: Promise<void> = Promise.resolve();
  private lastSequence = -1;
  /** When this broker first saw each of the notifications that stand. */
  private seenAtMs = new Map<string, number>();
  private stopped = false;

  constructor(env: Env, configs: ConfigStore, brokerId: number, listener: ConfigListener) {
    this.env = env;
    this.configs = configs;
    this.brokerId = brokerId;
    this.listener = listener;
  }

  /** Reads everything once, and follows what changes from then on. */
  async start(zk: ZkConnection): Promise<void> {
    // First: a session that ends during the reading takes the watch with it.
    zk.listen({ sessionRenewed: () => this.enqueue(() => this.reload()) });
    const reading = this.reload();
    // The caller hears of a failure.
    this.tail = reading.catch(() => undefined);
    await reading;
  }

  stop(): void {
    this.stopped = true;
  }

  /** Resolves when all changes heard of so far have been handled. */
  idle(): Promise<void> {
    return this.tail;
  }

  /** Reads the overrides of one topic, for a replica that is about to be made. */
  async loadTopic(topic: string): Promise<void> {
    try {
      this.listener.topicChanged(topic, await this.configs.get('topics', topic));
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.listener.topicUnreadable(topic, error.message);
    }
  }

  private async reload(): Promise<void> {
    // The watch is set before the reading, so that nothing falls in between.
    const nodes = await this.configs.changeNodes(() => this.enqueue(() => this.changes()));
    this.lastSequence = nodes.at(-1)?.sequence ?? -1;
    await this.removeOld(nodes);
    const topics = await this.configs.entities('topics');
    await Promise.all([
      this.loadBroker(),
      this.loadGroups(),
      ...followedEntityTypes.map((type) => this.loadEntities(type)),
      ...topics.map((topic) => this.loadTopic(topic)),
    ]);
  }

  private async changes(): Promise<void> {
    const nodes = await this.configs.changeNodes(() => this.enqueue(() => this.changes()));
    for (const { node, sequence } of nodes) {
      if (sequence <= this.lastSequence) continue;
      const found = await this.configs.change(node);
      if (found !== null) await this.apply(found.change);
      this.lastSequence = sequence;
    }
    await this.removeOld(nodes);
  }

  /** Every broker reads the names of all that stand at every change. */
  private async removeOld(nodes: readonly { readonly node: string }[]): Promise<void> {
    const nowMs = this.env.clock.monotonicMs();
    this.seenAtMs = new Map(nodes.map(({ node }) => [node, this.seenAtMs.get(node) ?? nowMs]));
    for (const [node, atMs] of this.seenAtMs) {
      if (nowMs - atMs > NOTIFICATION_LIFE_MS && !this.stopped) await this.configs.removeChange(node);
    }
  }

  private async apply({ type, entity }: ConfigChange): Promise<void> {
    if (type === 'topics') await this.loadTopic(entity);
    else if (type === 'groups') await this.loadGroup(desanitize(entity));
    else if (type !== 'brokers') await this.loadEntity(type, entity);
    else if (entity === BROKER_DEFAULT || entity === String(this.brokerId)) await this.loadBroker();
  }

  private async loadEntities(type: FollowedEntityType): Promise<void> {
    const stored = await this.configs.entities(type);
    const pairsOf = async (user: string) => {
      const clients = await this.configs.clientsOf(user).catch((error: unknown) => {
        if (!isZooKeeperError(error, 'NOAUTH')) throw error;
        this.env.log.error('the quotas of the clients of a user cannot be read', { user });
        return [];
      });
      return clients.map((client) => `${user}/clients/${client}`);
    };
    const pairs = type === 'users' ? await Promise.all(stored.map(pairsOf)) : [];
    // Those that are known may have lost their nodes meanwhile.
    const all = new Set([...stored, ...pairs.flat(), ...this.listener.entities.entities(type)]);
    await Promise.all(Array.from(all, (entity) => this.loadEntity(type, entity)));
  }

  private async loadEntity(type: FollowedEntityType, entity: string): Promise<void> {
    const config = await this.configs.get(type, entity).catch((error: unknown) => {
      // Also where it is closed to this broker: the password from before must not go on holding.
      if (!(error instanceof MalformedError) && !isZooKeeperError(error, 'NOAUTH')) throw error;
      const text = 'the configuration of an entity cannot be read: it has none until it is written anew';
      this.env.log.error(text, { type, entity, reason: error.message });
      return new Map<string, string>();
    });
    this.listener.entities.set(type, entity, config);
  }

  private async loadGroups(): Promise<void> {
    const { groups } = this.listener;
    if (groups === undefined) return;
    const stored = (await this.configs.entities('groups')).map(desanitize);
    // Those that are known may have lost their nodes meanwhile.
    const groupIds = new Set([...stored, ...groups.groupIds()]);
    await Promise.all(Array.from(groupIds, (groupId) => this.loadGroup(groupId)));
  }

  private async loadGroup(groupId: string): Promise<void> {
    const { groups } = this.listener;
    try {
      groups?.set(groupId, await this.configs.get('groups', groupEntity(groupId)));
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      groups?.setUnusable(groupId, error.message);
    }
  }

  private async loadBroker(): Promise<void> {
    const [forAll, forThis] = await Promise.all([
      this.readBroker(BROKER_DEFAULT),
      this.readBroker(String(this.brokerId)),
    ]);
    await this.listener.brokerChanged(forAll, forThis);
  }

  private async readBroker(entity: string): Promise<ReadonlyMap<string, string>> {
    try {
      return await this.configs.get('brokers', entity);
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.env.log.error(
        'the configuration of brokers cannot be read: nothing is removed by retention until it is written anew',
        { entity, reason: error.message },
      );
      return KEEP_RECORDS;
    }
  }

  private enqueue(action: () => Promise<void>): void {
    if (this.stopped) return;
    this.tail = this.tail.then(action).catch((error: unknown) => {
      if (this.stopped) return;
      this.env.log.error('cannot read changed configuration; trying again', { error, retryMs: RETRY_MS });
      this.env.timers.after(RETRY_MS, () => this.enqueue(() => this.reload()));
    });
  }
}
