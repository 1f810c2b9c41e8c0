import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { inspect } from 'node:util';
import { parseProducerConfig } from '../../../src/clients/kafka/config/producer-config.ts';
import { Producer } from '../../../src/clients/kafka/producer/producer.ts';
import { Kafka } from '../../../src/clients/kafkajs/kafkajs.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher, runScript } from '../../support/command.ts';
import { type RunningCluster, startCluster } from '../../support/kafka/real-broker.ts';
import { memoryEnv } from '../../support/memory-env.ts';
import {
  ALICE,
  ClientBed,
  PASSWORD,
  PLAIN_LOGIN,
  securedBrokerSettings,
} from '../../support/security/client-bed.ts';
import { Pki } from '../../support/security/pki.ts';

describe('clients and commands over real TLS', { timeout: 120_000 }, () => {
  const env = createNodeEnv({ logLevel: 'silent' });
  const pki = new Pki(env);
  const workspace = new Workspace('secured-clients');
  let cluster: RunningCluster;
  let bed: ClientBed;

  before(async () => {
    const ports = await freePorts(4);
    cluster = await startCluster(memoryEnv(), securedBrokerSettings(pki, '127.0.0.1', ports));
    bed = new ClientBed(env, pki, '127.0.0.1', ports);
  });

  after(async () => {
    await cluster?.[Symbol.asyncDispose]();
    workspace.remove();
  });

  it('take the files of librdkafka, and show no secret when they are inspected', async () => {
    const { key, chain } = pki.client();
    const ssl = { ca: bed.ca, key, cert: chain.join('') };
    const { options } = parseProducerConfig({
      'bootstrap.servers': bed.address('SSL'),
      'security.protocol': 'ssl',
      'ssl.ca.location': workspace.file('ca.pem', ssl.ca),
      'ssl.certificate.location': workspace.file('client.pem', ssl.cert),
      'ssl.key.location': workspace.file('client.key', key),
    });
    await using byFiles = new Producer(env, options);
    await using byOptions = new Producer(env, { ...bed.as(ALICE), ssl });
    const kafka = new Kafka({
      brokers: [bed.address('SASL_SSL')],
      ssl,
      sasl: ALICE,
      connectionTimeout: 20_000,
    });
    const compatible = kafka.producer();
    for (const producer of [byFiles, byOptions]) await producer.send({ topic: 'orders', value: 'a' });
    await compatible.connect();
    await compatible.send({ topic: 'orders', messages: [{ value: 'a' }] });
    const shown = inspect([byFiles, byOptions, kafka, compatible], { depth: null, maxStringLength: null });
    await compatible.disconnect();
    for (const secret of [PASSWORD, 'PRIVATE KEY']) assert.ok(!shown.includes(secret), secret);
  });

  it('log in by the JAAS file of KAFKA_OPTS, end by themselves, and print a refusal as Apache does', async () => {
    const trust = Object.entries(pki.kafkaProperties(`${workspace.path}/trust`)).map((pair) =>
      pair.join('='),
    );
    const file = workspace.file(
      'client.properties',
      ['security.protocol=SASL_SSL', 'sasl.mechanism=PLAIN', ...trust].join('\n'),
    );
    const by = (password: string) => {
      const jaas = workspace.file(
        'jaas.conf',
        `KafkaClient { ${PLAIN_LOGIN} username="alice" password="${password}"; };`,
      );
      return { env: { KAFKA_OPTS: `-Djava.security.auth.login.config=${jaas}` } };
    };
    const where = ['--bootstrap-server', bed.address('SASL_SSL'), '--command-config', file];
    const listed = await runScript(launcher('streamkeeper'), ['cluster', '--json', ...where], by(PASSWORD));
    assert.deepEqual([listed.code, listed.stderr], [0, '']);
    const { code, stdout, stderr } = await runScript(
      launcher('kafka-topics.sh'),
      ['--list', ...where],
      by('hush'),
    );
    const reason = 'Authentication failed: Invalid username or password';
    assert.deepEqual([code, stdout], [1, `Error while executing topic command : ${reason}\n`]);
    assert.ok(stderr.includes(`failed authentication due to: ${reason}`), stderr);
    assert.ok(stderr.includes(`SaslAuthenticationException: ${reason}`) && !stderr.includes('hush'), stderr);
  });
});
