import type { NewTopic } from '../../clients/kafka/admin/topics.ts';
import { texts } from '../../embedded/settings.ts';
import { refuseUnknown, wholeNumber } from './checks.ts';

/** Keys of a configuration, with values as in its file, or as numbers and booleans. */
export type Settings = Readonly<Record<string, string | number | boolean | undefined>>;

export interface TopicOptions {
  /** Default: `num.partitions`, which is 1. */
  readonly partitions?: number;
  /** Default: `default.replication.factor`, which is the number of brokers, at most 3. */
  readonly replicas?: number;
  /** Such as `'cleanup.policy': 'compact'`. */
  readonly config?: Settings;
}

/** What a cluster is made of. */
export interface LayoutOptions {
  /** How many; their ids count from 1. Default 1. */
  readonly brokers?: number;
  /** How many servers of ZooKeeper; their ids count from 1. Default 1. */
  readonly zookeeper?: number;
  /** Topics that are there from the start, each with its number of partitions, or with more said. */
  readonly topics?: Readonly<Record<string, number | TopicOptions>>;
  /** Keys of server.properties, for all brokers. */
  readonly config?: Settings;
  /** Keys of zoo.cfg. */
  readonly zookeeperConfig?: Settings;
}

export const LAYOUT_OPTIONS = ['brokers', 'zookeeper', 'topics', 'config', 'zookeeperConfig'] as const;

/** The options, checked. */
export interface Layout {
  readonly brokerIds: readonly number[];
  readonly zookeeperIds: readonly number[];
  readonly topics: readonly NewTopic[];
  readonly config: Readonly<Record<string, string>>;
  readonly zookeeperConfig: Readonly<Record<string, string>>;
}

const MAX_BROKERS = 32;
const MAX_ZOOKEEPERS = 9;
const MAX_PARTITIONS = 10_000;

/** Where a server listens and keeps its data is the kit's business. */
export const OWN_BROKER_KEYS =
  /^(?:(?:advertised\.)?listeners|broker\.id|log\.dirs?|zookeeper\.connect|inter\.broker\.listener\.name|listener\.security\.protocol\.map)$/;
const OWN_ZOOKEEPER_KEYS = /^(?:(?:secureC|c)lientPort(?:Address)?|data(?:Log)?Dir|server\.\d+)$/;

export function layoutOf(options: LayoutOptions): Layout {
  const idsUpTo = (length: number) => Array.from({ length }, (_, index) => index + 1);
  const brokers = wholeNumber('brokers', options.brokers ?? 1, 1, MAX_BROKERS);
  const { topics = {} } = options;
  if (typeof topics !== 'object' || Array.isArray(topics))
    throw new TypeError('topics names each topic with its number of partitions: { orders: 3 }');
  return {
    brokerIds: idsUpTo(brokers),
    zookeeperIds: idsUpTo(wholeNumber('zookeeper', options.zookeeper ?? 1, 1, MAX_ZOOKEEPERS)),
    topics: Object.entries(topics).map(([name, given]) => newTopicOf(name, given, brokers)),
    config: settingsOf('config', options.config, OWN_BROKER_KEYS),
    zookeeperConfig: settingsOf('zookeeperConfig', options.zookeeperConfig, OWN_ZOOKEEPER_KEYS),
  };
}

export function newTopicOf(name: string, given: number | TopicOptions, brokers: number): NewTopic {
  const options = typeof given === 'number' ? { partitions: given } : given;
  refuseUnknown(`topic ${name}`, options, ['partitions', 'replicas', 'config']);
  const { partitions, replicas, config } = options;
  return {
    name,
    configs: texts(config),
    ...(partitions !== undefined && {
      partitions: wholeNumber(`partitions of topic ${name}`, partitions, 1, MAX_PARTITIONS),
    }),
    ...(replicas !== undefined && {
      replicationFactor: wholeNumber(`replicas of topic ${name}`, replicas, 1, brokers),
    }),
  };
}

function settingsOf(option: string, given: Settings | undefined, own: RegExp): Record<string, string> {
  const settings = texts(given);
  const taken = Object.keys(settings).find((key) => own.test(key));
  if (taken === undefined) return settings;
  throw new TypeError(
    `${option} has ${taken}, which the test kit sets itself: leave it out, or use start() of streamkeeper`,
  );
}
