/** Computes the settings that are in effect on a node: dynamic configs over its file over the defaults. */
import {
  type CheckedValue,
  type ConfigDef,
  type ConfigDefs,
  checkValue,
} from '../../base/config-keys/config-def.ts';
import { ConfigError } from '../../base/config-keys/config-error.ts';
import { definitionOf, dynamicProblem } from '../../kafka/config/broker-config.ts';
import { allBrokerDefs } from '../../kafka/config/broker-defs/index.ts';
import { brokerSynonyms, hasListenerPrefix } from '../../kafka/config/dynamic-keys.ts';
import { KAFKA_4_BROKER_DEFAULTS, KAFKA_VERSION_KEY } from '../../kafka/config/kafka4-rules.ts';
import { adjustTimestampLimits, topicDefaults } from '../../kafka/config/topic-config.ts';
import { topicDefs } from '../../kafka/config/topic-defs.ts';
import { groupMetadataTopic } from '../../wire/kafka/topic-name.ts';
import type { ClusterState, Config } from '../model/cluster-state.ts';
import { isRemovedInKafka4, KAFKA_4_DEFAULTS, REMOTE_THREAD_KEYS } from './apache-keys.ts';

/** `kraft` is Apache Kafka 4.3, and `zookeeper` is Streamkeeper. */
export type Mode = 'zookeeper' | 'kraft';

/** Values as DescribeConfigs reports them. Passwords and unknown keys, which may be secrets, are left out. */
export type Settings = ReadonlyMap<string, string | null>;

export interface EffectiveSettings {
  readonly broker: Settings;
  /** The settings of a topic with these overrides on this broker. */
  readonly topic: (overrides: Config) => Settings;
}

const BROKER_DEFS: ConfigDefs = allBrokerDefs;
const TOPIC_DEFS: ConfigDefs = topicDefs;

/** The dynamic settings that a node accepts, of all brokers and its own. It skips the others one by one. */
export function dynamicLayers(mode: Mode, state: ClusterState, id: number): { all: Config; own: Config } {
  const layer = (name: string): Config =>
    new Map(
      [...(state.brokerConfigs.get(name) ?? [])].filter(([key, value]) => {
        if (mode === 'kraft' && key === 'advertised.listeners') return false;
        if (mode === 'kraft' && REMOTE_THREAD_KEYS.includes(key)) return Number(value) >= 1;
        return dynamicProblem(key, value, name === '') === undefined;
      }),
    );
  return { all: layer(''), own: layer(String(id)) };
}

/** A later layer overrides an earlier one, and also the same setting in other units. */
export function merged(file: Config, ...dynamic: Config[]): Map<string, string> {
  const given = new Map(file);
  for (const [key, value] of dynamic.flatMap((layer) => [...layer])) {
    for (const synonym of hasListenerPrefix(key) ? [] : brokerSynonyms(key)) given.delete(synonym);
    given.set(key, value);
  }
  return given;
}

export function defaultOf(mode: Mode, key: string): string | null {
  return (mode === 'kraft' ? KAFKA_4_DEFAULTS.get(key) : undefined) ?? BROKER_DEFS[key]?.defaultText ?? null;
}

/** The settings with which Streamkeeper creates `__share_group_state`, as in `shareStateTopic`. */
export function shareStateSettings(file: Config, { topics }: ClusterState): Map<string, string> {
  const prefix = 'share.coordinator.state.topic.';
  const text = (key: string): string => file.get(key)?.trim() ?? defaultOf('zookeeper', key) ?? '';
  const replicas = topics.find(({ name }) => name === groupMetadataTopic)?.partitions[0]?.replicas.length;
  const factor =
    file.get(`${prefix}replication.factor`) ?? String(replicas ?? text('offsets.topic.replication.factor'));
  const minIsr = text(`${prefix}min.isr`);
  return new Map([
    [`${prefix}num.partitions`, file.get(`${prefix}num.partitions`) ?? text('offsets.topic.num.partitions')],
    [`${prefix}replication.factor`, factor],
    [`${prefix}min.isr`, Number(factor) < Number(minIsr) ? factor : minIsr],
  ]);
}

/** Keeps a text that cannot be parsed, such as a reference to a config provider, as it is. */
function parsed(key: string, definition: ConfigDef, text: string | null): CheckedValue {
  if (text === null) return { value: null, text };
  try {
    return checkValue(key, { type: definition.type, defaultText: null }, text);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return { value: text, text };
  }
}

export function effectiveSettings(
  mode: Mode,
  state: ClusterState,
  id: number,
  file: Config,
): EffectiveSettings {
  const exists = (key: string): boolean => mode === 'zookeeper' || !isRemovedInKafka4(key);
  const textsOf = (values: ReadonlyMap<string, CheckedValue>): Settings =>
    new Map([...values].filter(([key]) => exists(key)).map(([key, { text }]) => [key, text]));
  const { all, own } = dynamicLayers(mode, state, id);
  const given = merged(file, all, own, mode === 'zookeeper' ? shareStateSettings(file, state) : new Map());
  if (file.has(KAFKA_VERSION_KEY))
    for (const [key, value] of KAFKA_4_BROKER_DEFAULTS) if (!given.has(key)) given.set(key, value);
  given.set('broker.id', String(id)).set('node.id', String(id));
  const broker = new Map<string, CheckedValue>();
  for (const key of new Set([...Object.keys(BROKER_DEFS), ...given.keys()])) {
    const definition = definitionOf(key);
    if (definition?.type === undefined || definition.type === 'PASSWORD') continue;
    broker.set(
      key,
      parsed(key, definition, (exists(key) ? given.get(key) : undefined) ?? defaultOf(mode, key)),
    );
  }
  const defaults = topicDefaults(broker);
  // These two fall back to `log.message.timestamp.difference.max.ms`.
  for (const [key, value] of defaults)
    if (/^message\.timestamp\.(?:before|after)\./.test(key)) broker.set(`log.${key}`, value);
  const topic = (overrides: Config): Settings => {
    const values = new Map(defaults);
    for (const [key, text] of overrides) {
      const definition = values.has(key) && exists(key) ? TOPIC_DEFS[key] : undefined;
      if (definition !== undefined) values.set(key, parsed(key, definition, text));
    }
    adjustTimestampLimits(values);
    return textsOf(values);
  };
  return { broker: textsOf(broker), topic };
}
