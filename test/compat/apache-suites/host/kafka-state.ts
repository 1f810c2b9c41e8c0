/** Gives the stand-ins the state of running brokers. */

import type { AclFilter } from '../../../../src/kafka/authorizer/acl-filter.ts';
import type { DynamicConfig } from '../../../../src/kafka/dynamic-config/dynamic-config.ts';
import type { EntityConfigs } from '../../../../src/kafka/dynamic-config/entity-configs.ts';
import type { TopicConfigs } from '../../../../src/kafka/dynamic-config/topic-configs.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import type { Broker } from '../../../../src/kafka/server/broker.ts';
import type { Replication } from '../../../../src/kafka/server/replication.ts';
import type { Authorization } from '../../../../src/kafka/server/startup/authorization.ts';
import type { DelegationTokens } from '../../../../src/kafka/server/startup/delegation-tokens.ts';
import { sanitize } from '../../../../src/kafka/zk/znodes/entity-config.ts';
import type { Acl } from '../../../../src/wire/kafka/acl.ts';
import { type Operations, type Request, servers } from './servers.ts';

/** The private fields of a running broker that the stand-ins read. */
interface BrokerInternals extends Broker {
  readonly dynamicConfig: DynamicConfig;
  readonly topicConfigs: TopicConfigs;
  readonly entities: EntityConfigs;
  readonly tokens: DelegationTokens | undefined;
  readonly logs: LogManager;
  readonly replication: Replication;
  readonly authorization: Authorization | undefined;
}

const ANY_ACL: AclFilter = {
  resourceType: 'ANY',
  resourceName: null,
  patternType: 'ANY',
  principal: null,
  host: null,
  operation: 'ANY',
  permissionType: 'ANY',
};

function brokerOf(name: string): BrokerInternals | undefined {
  return servers.get(name)?.broker as BrokerInternals | undefined;
}

export const kafkaStateOperations: Operations = {
  image({ name }: Request): object | undefined {
    const broker = brokerOf(name);
    if (broker === undefined) return undefined;
    const { image } = broker.metadata;
    return {
      brokers: [...image.brokers.values()],
      topics: [...image.topics()].map((topic) => ({
        ...topic,
        partitions: [...topic.partitions.values()],
        configs: overridesOf(broker, topic.name),
      })),
    };
  },
  dynamic({ name }: Request): object | undefined {
    const layers = brokerOf(name)?.dynamicConfig.current.layers;
    return layers && new Map([...layers.dynamicDefault, ...layers.dynamicBroker]);
  },
  log({ name, topic, partition }: Request & { topic: string; partition: number }): object | undefined {
    const broker = brokerOf(name);
    const log = broker?.logs.get({ topic, partition });
    if (broker === undefined || log === undefined) return undefined;
    const {
      logStartOffset,
      logEndOffset,
      highWatermark,
      lastStableOffset,
      directory,
      sizeBytes,
      segmentCount,
    } = log;
    const replica = broker.replication.replicas.lookup({ topic, partition });
    const role =
      'error' in replica
        ? {}
        : { isLeader: replica.isLeader, leaderEpoch: replica.leaderEpoch, leaderId: replica.leaderId };
    return {
      logStartOffset,
      logEndOffset,
      highWatermark,
      lastStableOffset,
      directory,
      sizeBytes,
      segmentCount,
      configs: overridesOf(broker, topic),
      producers: log.activeProducers(),
      ...role,
    };
  },
  tokens: ({ name }: Request) => brokerOf(name)?.tokens?.manager.cache.all(),
  userConfig({ name, user }: Request & { user: string }): unknown {
    const entities = brokerOf(name)?.entities;
    return entities && Reflect.get(entities, 'configs').users.get(sanitize(user));
  },
  /** The sum of a metric's series. */
  async metric({ name, metric }: Request & { metric: string }): Promise<number> {
    const sources = servers.get(name)?.observed?.sources() ?? [];
    await Promise.all(sources.map((source) => source.prepareMetrics?.()));
    const family = sources.flatMap((source) => [...source.metrics()]).find((each) => each.name === metric);
    if (family === undefined) throw new Error(`${name} has no metric ${metric}`);
    return [...family.samples].reduce((sum, { value }) => sum + Number(value), 0);
  },
  acls: ({ name }: Request) =>
    brokerOf(name)
      ?.authorization?.acls.describe(ANY_ACL)
      .flatMap(({ pattern, entries }) => entries.map((entry) => ({ ...pattern, ...entry }))),
  addAcls: ({ name, acls }: Request & { acls: Acl[] }) => brokerOf(name)?.authorization?.acls.create(acls),
  removeAcls: ({ name, acls }: Request & { acls: AclFilter[] }) =>
    brokerOf(name)?.authorization?.acls.delete(acls),
};

function overridesOf(broker: BrokerInternals, topic: string): unknown {
  return Reflect.get(broker.topicConfigs, 'overrides').get(topic);
}
