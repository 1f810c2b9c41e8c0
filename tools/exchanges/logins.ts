/**
 * `node dist/tools/exchanges/logins.js`: tries the logins of test/support/kafka/logins.ts at Apache's broker, and writes what
 * comes of them to test/golden/security/logins.json.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createNodeEnv } from '../../src/env/node/create-node-env.ts';
import { loginSettings, tryLogins } from '../../test/support/kafka/logins.ts';
import { KafkaCluster } from '../peers/kafka-cluster.ts';
import { Toolbox } from '../peers/toolbox.ts';

const GAP_MS = 300;

const toolbox = new Toolbox();
const cluster = await KafkaCluster.start(
  { toolbox },
  {
    brokers: ['apache'],
    zookeeper: ['ours'],
    secured: { protocol: 'PLAINTEXT' },
    config: loginSettings('SASL_PLAINTEXT'),
  },
);
try {
  const address = { host: '127.0.0.1', port: cluster.portsOf(cluster.broker(0)).SASL_PLAINTEXT };
  const env = createNodeEnv({ logLevel: 'silent' });
  // Times are noted, and a JVM is slow at what it does first.
  await tryLogins(env, address, 0);
  const notes = JSON.stringify(await tryLogins(env, address, GAP_MS), null, 1);
  writeFileSync(join(toolbox.root, 'test/golden/security/logins.json'), `${notes}\n`);
} finally {
  await cluster.stop();
}
