import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type SecuredServers, type SecurityOptions, start } from '../../../src/embedded/index.ts';
import { run } from '../../../tools/peers/process.ts';
import { Workspace } from '../../../tools/workspace.ts';
import type { Context, Scenario } from '../scenario.ts';

const TOOLS = 'org.apache.kafka.tools';

const KAFKAJS = `
const { brokers, options } = JSON.parse(require('node:fs').readFileSync(0));
const admin = new (require('kafkajs').Kafka)({ brokers, ...options }).admin();
admin.connect().then(() => admin.listTopics()).then((topics) => (console.log(topics.join()), admin.disconnect()));
`;

const WAYS: readonly SecurityOptions[] = [
  {},
  { protocol: 'SSL' },
  { protocol: 'SASL_PLAINTEXT', mechanisms: ['OAUTHBEARER'] },
];

async function useFiles({ toolbox }: Context, { security, bootstrapServers }: SecuredServers): Promise<void> {
  const file = (name: string) => join(security.directory ?? '', 'users/app', name);
  const create = ['--command-config', file('client.properties'), '--create', '--topic', 'orders'];
  await toolbox.java(await toolbox.apache(), `${TOOLS}.TopicCommand`, [
    '--bootstrap-server',
    bootstrapServers,
    ...create,
  ]);
  const [kcat, topic] = [await toolbox.kcat(), ['-F', file('kcat.conf'), '-t', 'orders']];
  await run(kcat, [...topic, '-P'], { input: 'two apples\n' });
  assert.equal((await run(kcat, [...topic, '-C', '-e'])).stdout, 'two apples\n');
  // A provider of tokens is a function, and does not get into another process.
  if (security.mechanisms.includes('OAUTHBEARER')) return;
  const { dir, node } = await toolbox.node();
  const input = JSON.stringify({ brokers: [bootstrapServers], options: security.user('app').options });
  assert.equal((await run(node, ['-e', KAFKAJS], { cwd: dir, input })).stdout, 'orders\n');
}

async function useStoresAndShell(
  { toolbox }: Context,
  { security, zookeeperConnect }: SecuredServers,
): Promise<void> {
  const file = (name: string) => join(security.directory ?? '', name);
  const list = async (store: string, ...password: string[]) =>
    (await run('keytool', ['-list', '-keystore', file(store), ...password])).stdout;
  assert.match(await list('truststore.p12', '-storepass', 'changeit'), /trustedCertEntry/);
  assert.match(
    await list('users/app/keystore.p12', '-storepass:file', file('users/app/keystore.password')),
    /PrivateKeyEntry/,
  );
  const args = [
    '-server',
    zookeeperConnect,
    '-client-configuration',
    file('zookeeper/client.properties'),
    'ls',
    '/brokers/ids',
  ];
  const env = { JAVA_TOOL_OPTIONS: `-Djava.security.auth.login.config=${file('zookeeper/jaas.conf')}` };
  const { stdout } = await toolbox.java(await toolbox.apache(), 'org.apache.zookeeper.ZooKeeperMain', args, {
    env,
  });
  assert.match(stdout, /^\[0\]$/m);
}

export const securedStartScenario: Scenario = {
  name: 'secured start',
  shows:
    "what `start --secure` writes and returns works as it is with Java's tools, zkCli, keytool, kcat and kafkajs",
  fullOnly: true,
  async run(context) {
    for (const [index, security] of WAYS.entries()) {
      const workspace = new Workspace('secured-start');
      try {
        const storage = { directory: workspace.dir('data') };
        await using servers = await start({
          zookeeper: { port: 0 },
          kafka: { port: 0 },
          storage,
          security,
          logLevel: 'error',
        });
        context.say(servers.security.protocol);
        await useFiles(context, servers);
        if (index === 0) await useStoresAndShell(context, servers);
      } finally {
        workspace.remove();
      }
    }
    return 'SCRAM over TLS, certificates of clients, OAUTHBEARER';
  },
};
