/** Starts brokers for Kafka's tests. */
import { generateKeyPair } from 'node:crypto';
import { promisify } from 'node:util';
import { type InitialCredential, startKraftNode } from '../../../../src/embedded/kraft/node.ts';
import type { Env } from '../../../../src/env/env.ts';
import { withApacheDurability } from '../../../../src/kafka/config/apache-defaults.ts';
import {
  type BrokerConfig,
  type GivenProperty,
  loadBrokerConfig,
} from '../../../../src/kafka/config/broker-config.ts';
import { type KraftNode, loadKraftNode } from '../../../../src/kafka/config/kraft-config.ts';
import type { RequestInterceptor } from '../../../../src/kafka/network/request-dispatcher.ts';
import { type Broker, type BrokerOptions, startBroker } from '../../../../src/kafka/server/broker.ts';
import { visitZooKeeper } from '../../../../src/kafka/server/startup/zookeeper.ts';
import { ConfigStore } from '../../../../src/kafka/zk/config-store.ts';
import { createZkStores } from '../../../../src/kafka/zk/stores.ts';
import { sanitize } from '../../../../src/kafka/zk/znodes/entity-config.ts';
import type { Observed } from '../../../../src/metrics/routes.ts';
import { envFor, type Operations, type Request, servers } from './servers.ts';

interface StartRequest extends Request {
  readonly settings: Record<string, string>;
}

interface KraftStartRequest extends StartRequest {
  /** Empty for a one-node KRaft configuration. Otherwise the translated settings run in a cluster. */
  readonly zookeeper: string;
  readonly clusterId: string;
  readonly credentials: readonly InitialCredential[];
  readonly properties: Record<string, string>;
}

const PRINCIPAL_BUILDER = 'principal.builder.class';

/** Replaces the principal builder of AuthorizerIntegrationTest, for which no setting has the same effect. */
const nameUserAfterListener: RequestInterceptor = (_request, { connection }, next) => {
  Object.assign(connection, {
    principal: connection.listenerName === 'CLIENT' ? 'User:client' : 'User:broker',
  });
  return next();
};

function propertiesOf(settings: Record<string, string>): GivenProperty[] {
  return Object.entries(settings).map(([key, value]) => ({ key, value, where: 'test' }));
}

/** Writes the test's cluster id and SCRAM users to ZooKeeper, unless they are there. */
async function initializeCluster(env: Env, config: BrokerConfig, request: KraftStartRequest): Promise<void> {
  const zk = await visitZooKeeper(env, config, new Map());
  try {
    const { cluster } = createZkStores(zk, env);
    await cluster.createOrGetClusterId(request.clusterId);
    const configs = new ConfigStore(zk, { needsController: false });
    for (const { user, mechanism, credential } of request.credentials) {
      const stored = await configs.get('users', sanitize(user));
      if (stored.has(mechanism)) continue;
      await cluster.ensurePersistentPaths();
      await configs.set('users', sanitize(user), stored.set(mechanism, credential));
    }
  } finally {
    await zk.close();
  }
}

async function startInCluster(
  env: Env,
  node: KraftNode,
  options: BrokerOptions,
  request: KraftStartRequest,
): Promise<{ broker: Broker; close(): Promise<void> }> {
  const { config } = loadBrokerConfig([
    ...node.settings,
    ...propertiesOf({
      'zookeeper.connect': request.zookeeper,
      'password.encoder.secret': request.clusterId,
      'broker.id.generation.enable': 'false',
    }),
  ]);
  await initializeCluster(env, config, request);
  const broker = await startBroker(env, withApacheDurability(config), options);
  return { broker, close: () => broker.close() };
}

export const kafkaOperations: Operations = {
  async broker(request: KraftStartRequest): Promise<void> {
    const { name, settings, zookeeper, properties } = request;
    const env = envFor(name);
    const hasListenerUsers =
      settings[PRINCIPAL_BUILDER]?.includes('AbstractAuthorizerIntegrationTest') === true;
    if (hasListenerUsers) delete settings[PRINCIPAL_BUILDER];
    const node = loadKraftNode(propertiesOf({ ...settings, 'streamkeeper.kafka.version': '4.3' }));
    let observed: Observed | undefined;
    const options: BrokerOptions = {
      systemProperties: new Map(Object.entries(properties)),
      interceptors: hasListenerUsers ? [nameUserAfterListener] : [],
      onFatal: (reason) => env.log.error(reason),
      onObserved: (given) => {
        observed = given;
      },
    };
    const start = zookeeper === '' ? startKraftNode : startInCluster;
    const started = await start(
      env,
      { ...node, config: withApacheDurability(node.config) },
      options,
      request,
    );
    servers.set(name, { observed, ...started });
  },
  async rsaKeyPair(): Promise<object> {
    const { publicKey, privateKey } = await promisify(generateKeyPair)('rsa', { modulusLength: 2048 });
    return {
      publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
      privateKey: privateKey.export({ type: 'pkcs8', format: 'der' }).toString('base64'),
    };
  },
  async zookeeperModeBroker({ name, settings }: StartRequest): Promise<void> {
    const broker = await startBroker(
      envFor(name),
      withApacheDurability(loadBrokerConfig(propertiesOf(settings)).config),
    );
    servers.set(name, { broker, close: () => broker.close() });
  },
};
