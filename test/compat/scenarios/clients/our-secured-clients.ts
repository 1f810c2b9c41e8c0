import assert from 'node:assert/strict';
import { parseAdminConfig } from '../../../../src/clients/kafka/config/admin-config.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import type { Daemon } from '../../../../tools/peers/process.ts';
import { freePorts, startApacheBroker, startOurZooKeeper } from '../../../../tools/peers/targets.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { launcher, runScript } from '../../../support/command.ts';
import { CLIENT_STORIES, prepareClientBed, roundTrip } from '../../../support/kafka/client-stories.ts';
import { compareLoginsWithKafkaJS } from '../../../support/kafkajs/kafkajs-logins.ts';
import {
  BOB,
  ClientBed,
  OAUTH_LOGIN,
  PASSWORD,
  PLAIN_LOGIN,
  PROTOCOLS,
  type Protocol,
  SCRAM_LOGIN,
  securedBrokerSettings,
} from '../../../support/security/client-bed.ts';
import { Pki } from '../../../support/security/pki.ts';
import type { Context, Scenario } from '../../scenario.ts';

const HOST = '127.0.0.1';
const TOOLS = 'org.apache.kafka.tools';

type Properties = Readonly<Record<string, string>>;

const login = (mechanism: string, jaas: string) => ({
  'sasl.mechanism': mechanism,
  'sasl.jaas.config': jaas,
});
const plain = (user: string, password: string) =>
  login('PLAIN', `${PLAIN_LOGIN} username="${user}" password="${password}";`);

async function byProperties(bed: ClientBed, workspace: Workspace): Promise<void> {
  const { pki } = bed;
  const trust = pki.kafkaProperties(`${workspace.path}/trust`);
  const files: [Protocol, Properties][] = [
    ['SSL', pki.kafkaProperties(`${workspace.path}/own`, pki.client())],
    ['SSL', { ...pki.inlineProperties(pki.client()), 'ssl.enabled.protocols': 'TLSv1.2' }],
    [
      'SASL_SSL',
      { ...trust, ...login('SCRAM-SHA-256', `${SCRAM_LOGIN} username=alice password="${PASSWORD}";`) },
    ],
    [
      'SASL_SSL',
      { ...trust, ...login('OAUTHBEARER', `${OAUTH_LOGIN} unsecuredLoginStringClaim_sub="alice";`) },
    ],
  ];
  for (const [index, [protocol, properties]] of files.entries()) {
    const where = { 'bootstrap.servers': bed.address(protocol), 'security.protocol': protocol };
    await roundTrip(bed, parseAdminConfig({ ...where, ...properties }).options, `by-file-${index}`);
  }
}

/** Of Apache's tool and ours: the exit code, and the last exception's line. Apache's log more on the way. */
async function compareTools({ toolbox }: Context, bed: ClientBed, workspace: Workspace): Promise<void> {
  const topics = ['kafka-topics', `${TOOLS}.TopicCommand`, '--list', '--command-config'];
  const consumer = [
    'kafka-console-consumer',
    `${TOOLS}.consumer.ConsoleConsumer`,
    '--topic',
    'plain',
    '--group',
    'g',
    '--consumer.config',
  ];
  const producer = [
    'kafka-console-producer',
    'kafka.tools.ConsoleProducer',
    '--topic',
    'plain',
    '--producer.config',
  ];
  const cases: [string[], Protocol, Properties][] = [
    [topics, 'SASL_PLAINTEXT', plain('alice', 'wrong')],
    [topics, 'SASL_SSL', plain('alice', PASSWORD)],
    [topics, 'SASL_PLAINTEXT', login('SCRAM-SHA-256', `${SCRAM_LOGIN} username=a password=b;`)],
    [consumer, 'SASL_PLAINTEXT', plain('alice', 'wrong')],
    [producer, 'SASL_PLAINTEXT', { ...plain('bob', BOB.password), 'enable.idempotence': 'false' }],
  ];
  const told = ({ code, stdout, stderr }: { code: number | null; stdout: string; stderr: string }) => ({
    code,
    stdout: stdout.replace(/are \[.*\]/, ''),
    exception: stderr
      .match(/org\.apache\.kafka\.common\.errors\.\w+: [^\n]*/g)
      ?.at(-1)
      ?.replace(/are \[.*\]/, ''),
    isLogged: stderr.includes('failed authentication due to: '),
  });
  for (const [[command, mainClass = '', ...flags], protocol, properties] of cases) {
    const lines = Object.entries({ 'security.protocol': protocol, ...properties }).map((pair) =>
      pair.join('='),
    );
    const file = workspace.file('client.properties', lines.join('\n'));
    const args = ['--bootstrap-server', bed.address(protocol), ...flags, file];
    const java = await toolbox.javaTool(await toolbox.apache(), mainClass, args, { input: 'a\n' });
    const ours = await runScript(launcher(`${command}.sh`), args, { input: 'a\n' });
    assert.notEqual(told(java).exception, undefined, java.stderr);
    assert.deepEqual(told(ours), told(java));
  }
}

async function run(context: Context): Promise<string> {
  const { toolbox } = context;
  const workspace = new Workspace('secured-clients');
  const env = createNodeEnv({ logLevel: 'silent' });
  const pki = new Pki(env);
  const [port = 0, ...ports] = await freePorts(1 + PROTOCOLS.length);
  const daemons: Daemon[] = [];
  try {
    daemons.push(await startOurZooKeeper(toolbox, { dataDir: workspace.dir('zookeeper'), port, workspace }));
    const config = securedBrokerSettings(pki, HOST, ports);
    const where = { logDir: workspace.dir('kafka'), port: ports[0] ?? 0, zookeeper: `${HOST}:${port}` };
    daemons.push(await startApacheBroker(toolbox, { ...where, config, workspace }));
    const bed = new ClientBed(env, pki, HOST, ports);
    await prepareClientBed(bed);
    const parts: readonly (readonly [string, (bed: ClientBed) => Promise<unknown>])[] = [
      ...CLIENT_STORIES,
      ['get in by properties', () => byProperties(bed, workspace)],
      ['of kafkajs and of the façade fare alike', compareLoginsWithKafkaJS],
      ["of commands fail as those of Apache's", () => compareTools(context, bed, workspace)],
    ];
    const failures: string[] = [];
    for (const [name, play] of parts) {
      context.say(`  clients ${name}`);
      await play(bed).catch((error: Error) => failures.push(`${name}: ${error.stack}`));
    }
    assert.ok(failures.length === 0, failures.join('\n\n'));
    return `${parts.length} stories`;
  } finally {
    for (const daemon of daemons.toReversed()) await daemon.stop('SIGKILL');
    workspace.remove();
  }
}

export const ourSecuredClientsScenario: Scenario = {
  name: 'our clients at a secured broker of Kafka 3.9.2',
  shows:
    "our clients, the façade and the commands at Apache's broker with TLS, each mechanism, tokens and ACLs",
  fullOnly: true,
  plan: { minutes: 2 },
  run,
};
