/** Translates the configuration of a one-node KRaft cluster for a broker with an inner ZooKeeper. */
import { resolve } from 'node:path';
import { isLoopback } from '../../base/address.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { shortened } from '../../base/text.ts';
import type { ConfigSources } from '../../env/config-sources.ts';
import { resolveConfigProviders } from '../../security/config-providers.ts';
import { ACL_AUTHORIZER, KRAFT_AUTHORIZER } from './authorizer-config.ts';
import { type GivenProperty, type LoadedBrokerConfig, loadBrokerConfig } from './broker-config.ts';
import { LISTENER_LISTS, withoutControllerListeners } from './controller-listeners.ts';
import { KAFKA_4_BROKER_DEFAULTS } from './kafka4-rules.ts';
import { listOf } from './listeners.ts';

/** Names the inner ZooKeeper in the broker's log. No socket has this address. */
export const INNER_ADDRESS = { host: 'inner-zookeeper', port: 2181 } as const;

/**
 * KRaft stores dynamic passwords unencrypted, so its files have no `password.encoder.secret`. Here too, only file
 * permissions protect them. Stored data depends on this value.
 */
export const INNER_ENCODER_SECRET = 'inner-zookeeper';

/** The defaults that differ under a KRaft configuration. */
export const KRAFT_DEFAULTS: ReadonlyMap<string, string> = new Map([
  ...KAFKA_4_BROKER_DEFAULTS,
  ['broker.id.generation.enable', 'false'],
  ['password.encoder.secret', INNER_ENCODER_SECRET],
  ['zookeeper.connect', `${INNER_ADDRESS.host}:${INNER_ADDRESS.port}`],
]);

const ROLES = 'process.roles';
const CONTROLLER_NAMES = 'controller.listener.names';
const VOTERS = 'controller.quorum.voters';
const BOOTSTRAP_SERVERS = 'controller.quorum.bootstrap.servers';
const METADATA_DIR = 'metadata.log.dir';
const MIGRATION = 'zookeeper.metadata.migration.enable';
const AUTHORIZER = 'authorizer.class.name';
const PROTOCOLS = 'group.coordinator.rebalance.protocols';

/** The keys that describe the node, and that the broker does not get. */
const NODE_KEYS = [ROLES, CONTROLLER_NAMES, VOTERS, BOOTSTRAP_SERVERS, METADATA_DIR, MIGRATION];
const READ_KEYS = [...NODE_KEYS, ...LISTENER_LISTS, AUTHORIZER, PROTOCOLS, 'inter.broker.listener.name'];
/** KRaft ignores these. They would break the inner ZooKeeper, or disable features. */
const IGNORED = /^(?:(?:authorizer\.)?zookeeper\.|password\.encoder\.|inter\.broker\.protocol\.version$)/;

export const SEVERAL_NODES_REMEDY =
  'Streamkeeper serves a KRaft configuration only as a cluster of one node. For several brokers, run ZooKeeper, ' +
  'and replace process.roles, controller.* and the controller listeners with zookeeper.connect';

/** A node that is both the broker and the only controller. */
export interface KraftNode extends LoadedBrokerConfig {
  /** The broker's settings in ZooKeeper mode, with references to config providers as they are written. */
  readonly settings: readonly GivenProperty[];
  /** The part of `warnings` that loading `settings` does not repeat. */
  readonly translationWarnings: readonly string[];
  /** `metadata.log.dir`, else the first log directory. */
  readonly metadataDir: string;
  /** The log directories and `metadataDir`. */
  readonly directories: readonly string[];
  /** The controller's listeners, which are not opened. */
  readonly controllerListeners: readonly string[];
  readonly hasStaticVoters: boolean;
  /** `controller.quorum.bootstrap.servers`, if it may be the address of another node. */
  readonly otherController: string | undefined;
}

export function isKraftConfig(given: readonly GivenProperty[]): boolean {
  return listOf(given.findLast(({ key }) => key === ROLES)?.value).length > 0;
}

/** Like {@link loadBrokerConfig}, for settings with `process.roles`. Throws ConfigError. */
export function loadKraftNode(given: readonly GivenProperty[], sources?: ConfigSources): KraftNode {
  const last = new Map(given.map((property) => [property.key, property]));
  const { values } = resolveConfigProviders(new Map(given.map(({ key, value }) => [key, value])), {
    sources,
    isUsed: (key) => READ_KEYS.includes(key),
    keepsUnresolved: true,
  });
  const refuse = (key: string, message: string): never => {
    const { where, value } = last.get(key) ?? {};
    const place = value === undefined ? `${key} is not set` : `${where}: ${key}=${shortened(value)}`;
    throw new ConfigError(`${place}: ${message}`, key);
  };
  checkRoles(values, refuse);
  const kept = withoutControllerListeners(values, values);
  const controllerListeners = controllerListenersOf(values, kept, refuse);
  const warnings: string[] = [];
  const settings = [...last.values()].flatMap((property) => {
    const { key, where } = property;
    const value = kept.get(key);
    if (value === undefined || NODE_KEYS.includes(key)) return [];
    const changed = translated(key, value, (message) => warnings.push(`${where}: ${message}`));
    if (changed === undefined) return [];
    return changed === values.get(key) ? property : { key, where, value: changed };
  });
  const loaded = loadBrokerConfig(settings, sources, KRAFT_DEFAULTS);
  const { brokerId, logDirectories } = loaded.config;
  const [voter] = listOf(values.get(VOTERS));
  if (voter !== undefined && Number(/^(\d+)@.+:\d+$/.exec(voter)?.[1]) !== brokerId)
    refuse(VOTERS, `the only voter must be this node: write ${brokerId}@HOST:PORT`);
  const otherController = voter === undefined ? otherControllerOf(values) : undefined;
  if (otherController !== undefined)
    warnings.push(
      `${last.get(BOOTSTRAP_SERVERS)?.where}: ${BOOTSTRAP_SERVERS} has no effect: this node is a cluster of its own`,
    );
  const metadataDir = resolve(values.get(METADATA_DIR)?.trim() || (logDirectories[0] ?? ''));
  if (!logDirectories.includes(metadataDir))
    warnings.push(
      `${last.get(METADATA_DIR)?.where}: ${METADATA_DIR} holds no metadata here: it is stored in log.dirs`,
    );
  return {
    config: loaded.config,
    settings,
    warnings: [...warnings, ...loaded.warnings],
    translationWarnings: warnings,
    metadataDir,
    directories: [...new Set([...logDirectories, metadataDir])],
    controllerListeners,
    hasStaticVoters: voter !== undefined,
    otherController,
  };
}

type Values = ReadonlyMap<string, string>;
type Refuse = (key: string, message: string) => never;

function checkRoles(values: Values, refuse: Refuse): void {
  if (listOf(values.get(ROLES)).sort().join() !== 'broker,controller')
    refuse(ROLES, `must be broker,controller. ${SEVERAL_NODES_REMEDY}`);
  for (const key of [VOTERS, BOOTSTRAP_SERVERS]) {
    const count = listOf(values.get(key)).length;
    if (count > 1) refuse(key, `names ${count} controllers: list only this node. ${SEVERAL_NODES_REMEDY}`);
  }
  if (values.get(MIGRATION)?.trim().toLowerCase() === 'true')
    refuse(MIGRATION, 'online migration is not supported: remove it, and use streamkeeper migrate to-kraft');
  if (!values.has('node.id') && !values.has('broker.id')) refuse('node.id', 'add a line such as node.id=1');
}

function controllerListenersOf(values: Values, kept: Values, refuse: Refuse): string[] {
  const names = listOf(values.get(CONTROLLER_NAMES)).map((name) => name.toUpperCase());
  if (names.length === 0)
    refuse(CONTROLLER_NAMES, "name the controller's listener in listeners, such as CONTROLLER");
  const interBroker = 'inter.broker.listener.name';
  if (names.includes(values.get(interBroker)?.trim().toUpperCase() ?? ''))
    refuse(interBroker, `must not be one of ${CONTROLLER_NAMES}: name a listener of the broker`);
  const ofBroker = listOf(kept.get('listeners'));
  const ofController = listOf(values.get('listeners')).filter((listener) => !ofBroker.includes(listener));
  if (ofBroker.length === 0 || ofController.length === 0) {
    const example = `PLAINTEXT://localhost:9092,${names[0]}://localhost:9093`;
    refuse('listeners', `must have a listener for clients and one of ${CONTROLLER_NAMES}, as in ${example}`);
  }
  return ofController;
}

/** Returns the broker's value of a setting, or undefined to omit it. */
function translated(key: string, value: string, warn: (message: string) => void): string | undefined {
  if (IGNORED.test(key)) {
    warn(`${key} has no effect with ${ROLES}`);
    return undefined;
  }
  if (key === AUTHORIZER && value.trim() === KRAFT_AUTHORIZER) return ACL_AUTHORIZER;
  // The default of Kafka 4, which is outside the range of 3.9.
  if (key.endsWith('.coordinator.append.linger.ms') && value.trim() === '-1') return undefined;
  if (key !== PROTOCOLS) return value;
  if (listOf(value).includes('streams'))
    warn(`${key}: the streams protocol is not supported: run Kafka Streams with group.protocol=classic`);
  return servedProtocols(value);
}

/** Apache Kafka 4 enables share groups with a feature, whatever `group.coordinator.rebalance.protocols` says. */
export function servedProtocols(listed: string | undefined): string {
  return [...new Set([...listOf(listed).filter((protocol) => protocol !== 'streams'), 'share'])].join();
}

function otherControllerOf(values: Values): string | undefined {
  const [server] = listOf(values.get(BOOTSTRAP_SERVERS));
  if (server === undefined) return undefined;
  const hostOf = (address: string): string => address.replace(/^.*:\/\/|:\d+$|[[\]]/g, '');
  const own = listOf(`${values.get('listeners')},${values.get('advertised.listeners') ?? ''}`).map(hostOf);
  return isLoopback(hostOf(server)) || own.includes(hostOf(server)) ? undefined : server;
}
