import { startKraftNode } from '../../../../src/embedded/kraft/node.ts';
import type { Requester } from '../../../../src/kafka/authorizer/access.ts';
import { AclAuthorizer } from '../../../../src/kafka/authorizer/acl-authorizer.ts';
import type { AclFilter } from '../../../../src/kafka/authorizer/acl-filter.ts';
import type { GivenProperty } from '../../../../src/kafka/config/broker-config.ts';
import { loadBrokerConfig } from '../../../../src/kafka/config/broker-config.ts';
import { KRAFT_DEFAULTS, loadKraftNode } from '../../../../src/kafka/config/kraft-config.ts';
import type { DynamicConfig } from '../../../../src/kafka/dynamic-config/dynamic-config.ts';
import type { TopicConfigs } from '../../../../src/kafka/dynamic-config/topic-configs.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import { type Broker, startBroker } from '../../../../src/kafka/server/broker.ts';
import type { Replication } from '../../../../src/kafka/server/replication.ts';
import type { Authorization } from '../../../../src/kafka/server/startup/authorization.ts';
import { visitZooKeeper } from '../../../../src/kafka/server/startup/zookeeper.ts';
import { createZkStores } from '../../../../src/kafka/zk/stores.ts';
import type { Acl } from '../../../../src/wire/kafka/acl.ts';
import { envFor, type Operations, type Request, servers } from './servers.ts';

/** The private fields of a running broker that the stand-ins read. */
interface BrokerInternals extends Broker {
  readonly dynamicConfig: DynamicConfig;
  readonly topicConfigs: TopicConfigs;
  readonly logs: LogManager;
  readonly replication: Replication;
  readonly authorization: Authorization | undefined;
}

interface StartRequest extends Request {
  readonly settings: Record<string, string>;
}

interface KraftStartRequest extends StartRequest {
  /** Empty for a one-node KRaft configuration. Otherwise the translated settings run in a cluster. */
  readonly zookeeper: string;
  readonly clusterId: string;
  readonly properties: Record<string, string>;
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

/** AuthorizerIntegrationTest has a principal builder in Java that names the user after the listener. */
let usersFromListeners = false;
for (const method of ['allows', 'allowsSome'] as const) {
  const decide = AclAuthorizer.prototype[method];
  AclAuthorizer.prototype[method] = function (
    this: AclAuthorizer,
    requester: Requester,
    ...rest: unknown[]
  ): boolean {
    const { connection } = requester;
    if (usersFromListeners && 'listenerName' in connection)
      Object.assign(connection, {
        principal: connection.listenerName === 'CLIENT' ? 'User:client' : 'User:broker',
      });
    return Reflect.apply(decide, this, [requester, ...rest]);
  };
}

function brokerOf(name: string): BrokerInternals | undefined {
  return servers.get(name)?.broker as BrokerInternals | undefined;
}

function propertiesOf(settings: Record<string, string>): GivenProperty[] {
  return Object.entries(settings).map(([key, value]) => ({ key, value, where: 'test' }));
}

export const kafkaOperations: Operations = {
  async broker({ name, settings, zookeeper, clusterId, properties }: KraftStartRequest): Promise<void> {
    const env = envFor(name);
    usersFromListeners = /AbstractAuthorizerIntegrationTest/.test(settings['principal.builder.class'] ?? '');
    if (usersFromListeners) delete settings['principal.builder.class'];
    const node = loadKraftNode(propertiesOf(settings));
    const options = {
      systemProperties: new Map(Object.entries(properties)),
      onFatal: (reason: string) => env.log.error(reason),
    };
    if (zookeeper === '') {
      servers.set(name, await startKraftNode(env, node, options, { clusterId }));
      return;
    }
    const { config } = loadBrokerConfig(
      [...node.settings, ...propertiesOf({ 'zookeeper.connect': zookeeper })],
      undefined,
      KRAFT_DEFAULTS,
    );
    const zk = await visitZooKeeper(env, config, new Map());
    await createZkStores(zk, env)
      .cluster.createOrGetClusterId(clusterId)
      .finally(() => zk.close());
    const broker = await startBroker(env, config, options);
    servers.set(name, { broker, close: () => broker.close() });
  },
  async zookeeperModeBroker({ name, settings }: StartRequest): Promise<void> {
    const broker = await startBroker(envFor(name), loadBrokerConfig(propertiesOf(settings)).config);
    servers.set(name, { broker, close: () => broker.close() });
  },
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
