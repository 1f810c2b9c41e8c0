import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createAdmin } from '../../../../src/clients/kafka/index.ts';
import { BrokerConnection } from '../../../../src/clients/kafka/network/broker-connection.ts';
import type { BrokerSecurity } from '../../../../src/clients/kafka/network/broker-security.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { tlsContext } from '../../../../src/env/tls.ts';
import { PLAIN_MODULE } from '../../../../src/security/sasl/jaas/login-modules.ts';
import { plainLogin } from '../../../../src/security/sasl/plain.ts';
import { type Broker, KafkaCluster } from '../../../../tools/peers/kafka-cluster.ts';
import type { Way } from '../../../../tools/peers/secured-listeners.ts';
import { freePorts } from '../../../../tools/peers/targets.ts';
import { until } from '../../../../tools/until.ts';
import { IncrementalAlterConfigs, Metadata } from '../../../support/kafka/pairs.ts';
import { PASSWORDS } from '../../../support/security/listener-users.ts';
import type { Context, Scenario } from '../../scenario.ts';
import { HALF_OPEN, underFlood } from '../../under-flood.ts';

const env = createNodeEnv({ logLevel: 'silent' });
const ALICE = { login: plainLogin({ username: 'alice', password: PASSWORDS.alice }) };

function dial(port: number, security?: BrokerSecurity): Promise<BrokerConnection> {
  const timeouts = { connectTimeoutMs: 60_000, requestTimeoutMs: 60_000 };
  return BrokerConnection.connect(env, {
    host: '127.0.0.1',
    port,
    clientId: 'compat',
    security,
    ...timeouts,
  });
}

const halfOpen: Scenario = {
  name: 'half-open connections',
  shows: `${HALF_OPEN} connections that never log in: memory of the broker, times of a client that has and of new ones`,
  fullOnly: true,
  runsAlone: true,
  async run(context) {
    if (context.which === 'apache') return 'of our broker alone';
    const cluster = await KafkaCluster.start(context, {
      brokers: ['ours'],
      zookeeper: ['ours'],
      secured: { protocol: 'PLAINTEXT' },
      // With the default of 50 it is the system that slows the flood.
      config: { 'socket.listen.backlog.size': '1024' },
    });
    try {
      const broker = cluster.broker(0);
      const { SASL_PLAINTEXT, SASL_SSL } = cluster.portsOf(broker);
      const tls = {
        context: tlsContext(env, { trusted: cluster.security.pki.trusted }),
        verifies: 'host',
      } as const;
      const member = await dial(SASL_SSL, { tls, ...ALICE });
      const result = await underFlood(context, {
        directory: cluster.workspace.path,
        pid: broker.daemon?.pid,
        plainPort: SASL_PLAINTEXT,
        tlsPort: SASL_SSL,
        frameBytes: 524_288,
        mostGrowthMib: 300,
        request: () => member.request(Metadata, 1, { topics: [] }),
        logIn: async () => (await dial(SASL_SSL, { tls, ...ALICE })).close(),
      });
      member.close();
      const lines = readFileSync(cluster.logFile(broker, 'ours'), 'utf8').split('\n').length;
      assert.ok(lines < 200, `${lines} lines in the log`);
      return result;
    } finally {
      await cluster.stop();
    }
  },
};

/** Runs one of Java's console tools against a listener of a broker. */
async function javaConsole(
  { toolbox }: Context,
  cluster: KafkaCluster,
  tool: 'producer' | 'consumer',
  way: Way & { readonly password?: string },
  options: { args: string[]; input?: string },
): Promise<string> {
  const { security } = cluster;
  const file = security.clientFile(security.client(way, 'alice', way.password));
  const mainClass =
    tool === 'producer' ? 'kafka.tools.ConsoleProducer' : 'org.apache.kafka.tools.consumer.ConsoleConsumer';
  const address = `127.0.0.1:${cluster.portsOf(cluster.broker(0))[way.protocol]}`;
  const args = ['--bootstrap-server', address, '--topic', 'both', `--${tool}.config`, file, ...options.args];
  const how = { input: options.input ?? '', mayFail: way.password !== undefined, timeoutMs: 180_000 };
  const { stdout, stderr } = await toolbox.java(await toolbox.apache(), mainClass, args, how);
  return stdout + stderr;
}

/** Gives a broker another listener, whose JAAS entry it has to encode. Resolves to a wait for a login there. */
async function addListener(cluster: KafkaCluster, broker: Broker): Promise<() => Promise<void>> {
  const [port = 0] = await freePorts(1);
  const ports = Object.entries({ ...cluster.portsOf(broker), LATE: port });
  const configs = Object.entries({
    listeners: ports.map(([name, each]) => `${name}://127.0.0.1:${each}`).join(','),
    'listener.security.protocol.map': ports
      .map(([name]) => `${name}:${name === 'LATE' ? 'SASL_PLAINTEXT' : name}`)
      .join(','),
    'listener.name.late.sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.late.plain.sasl.jaas.config': `${PLAIN_MODULE} required user_alice="${PASSWORDS.alice}" user_ü="😀";`,
  }).map(([name, value]) => ({ name, value, configOperation: 0 }));
  const connection = await dial(broker.port);
  const resources = [{ resourceType: 4, resourceName: `${broker.id}`, configs }];
  const { responses } = await connection.request(IncrementalAlterConfigs, 1, {
    resources,
    validateOnly: false,
  });
  connection.close();
  assert.equal(responses[0]?.errorCode, 0, responses[0]?.errorMessage ?? '');
  const logsIn = () =>
    dial(port, ALICE)
      .then((each) => each.close())
      .then(
        () => true,
        () => false,
      );
  return async () => void (await until(`a login at the new listener of ${broker.kind}`, logsIn));
}

const mixedPair: Scenario = {
  name: 'secured pair of brokers',
  shows:
    "ours and Apache's linked by SASL_SSL with short sessions, Java's client, and the encoded passwords of each at the other",
  fullOnly: true,
  plan: { minutes: 3, isHeavy: true },
  async run(context) {
    const cluster = await KafkaCluster.start(context, {
      brokers: [context.which, 'apache'],
      zookeeper: ['ours'],
      secured: { protocol: 'SASL_SSL', mechanism: 'SCRAM-SHA-512' },
      config: {
        'connections.max.reauth.ms': '8000',
        'password.encoder.secret': 'secret-of-the-encoder',
        'min.insync.replicas': '2',
        'zookeeper.session.timeout.ms': '30000',
      },
    });
    try {
      const [ours, apache] = [cluster.broker(0), cluster.broker(1)];
      await using admin = createAdmin({ bootstrapServers: cluster.bootstrap });
      await admin.createTopics([{ name: 'both', partitions: 2, replicationFactor: 2 }]);
      await cluster.inSync('both');
      const input = Array.from({ length: 200 }, (_, i) => `${i}:record ${i}\n`).join('');
      const keyed = { args: ['--property', 'parse.key=true', '--property', 'key.separator=:'], input };
      await javaConsole(
        context,
        cluster,
        'producer',
        { protocol: 'SASL_SSL', mechanism: 'SCRAM-SHA-256' },
        keyed,
      );
      await cluster.elect((await cluster.controller()) === ours ? apache : ours);
      const all = { args: ['--from-beginning', '--max-messages', '200'] };
      const read = await javaConsole(context, cluster, 'consumer', { protocol: 'SSL' }, all);
      assert.equal(new Set(read.match(/^record \d+$/gm)).size, 200);
      const refused = await javaConsole(
        context,
        cluster,
        'consumer',
        { protocol: 'SASL_PLAINTEXT', password: 'wrong' },
        all,
      );
      assert.match(
        refused,
        /SaslAuthenticationException: Authentication failed: Invalid username or password/,
      );

      const logins = [await addListener(cluster, ours), await addListener(cluster, apache)];
      for (const login of logins) await login();
      await cluster.replace(apache, context.which);
      await cluster.inSync();
      await cluster.replace(ours, 'apache');
      await cluster.inSync();
      for (const login of logins) await login();
      assert.doesNotMatch(
        readFileSync(cluster.logFile(ours, context.which), 'utf8'),
        /secret-of|store-secret|inter-broker authentication failed/,
      );
      return '200 records by SASL_SSL and SSL; either controller; both replaced by the other implementation';
    } finally {
      await cluster.stop();
    }
  },
};

export const kafkaListenersScenarios: readonly Scenario[] = [halfOpen, mixedPair];
