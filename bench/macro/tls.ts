import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { KafkaCluster } from '../../tools/peers/kafka-cluster.ts';
import type { Bed, Figure, Load } from './figures.ts';
import { consume, consumeWarm, produce, produceWarm } from './kafka-loads.ts';
import { consumeLightly, kilobytes, produceLightly } from './light-loads.ts';
import { type Bench, both, brokerConfig, kinds, runLoads } from './sides.ts';
import type { Who } from './table.ts';

/** What the JDK and OpenSSL both prefer. */
const CIPHER = 'TLS_AES_256_GCM_SHA384';

const config = {
  ...brokerConfig,
  'ssl.enabled.protocols': 'TLSv1.3',
  'ssl.cipher.suites': CIPHER,
  'listener.name.ssl.ssl.client.auth': 'none',
};

/** The light ones first, so that Apache's broker is compiled when Java's tools come. */
const loads: readonly Load[] = [
  produceLightly('TLS light: produce 1 KB, 1 partition', 1, kilobytes(200_000)),
  consumeLightly('TLS light: consume 1 KB', { records: 200_000, times: 4 }),
  produce('TLS produce 1 KB, 1 partition', 1, { records: 100_000, size: 1000 }),
  produceWarm('TLS produce 1 KB, 1 partition, load tool warm', 1, { records: 50_000, size: 1000 }),
  consume('TLS consume 1 KB', 150_000),
  consumeWarm('TLS consume 1 KB, load tool warm', 150_000),
];

export const tlsFigures: readonly Figure[] = loads.flatMap(({ figures }) => figures);

/** Measures one broker of each side at a listener of SSL; the sides take turns. */
export async function measureTls(bench: Bench): Promise<void> {
  const clusters: KafkaCluster[] = [];
  const targets: [Who, Bed['target']][] = [];
  try {
    for (const who of both) {
      const one = [kinds[who]];
      const secured = { protocol: 'PLAINTEXT' } as const;
      const cluster = await KafkaCluster.start(bench, { brokers: one, zookeeper: one, secured, config });
      clusters.push(cluster);
      targets.push([who, await targetOf(cluster)]);
    }
    await runLoads(bench, loads, targets);
  } finally {
    for (const cluster of clusters) await cluster.stop();
  }
}

async function targetOf(cluster: KafkaCluster): Promise<Bed['target']> {
  const { security, bootstrap, connectString } = cluster;
  const broker = cluster.broker(0);
  const port = cluster.portsOf(broker).SSL;
  const ca = security.pki.trusted.join('');
  const socket = connect({ host: '127.0.0.1', port, ca });
  await once(socket, 'secureConnect');
  const { standardName } = socket.getCipher();
  socket.destroy();
  assert.equal(standardName, CIPHER);
  const clientFile = security.clientFile(security.client({ protocol: 'SSL' }, 'alice'));
  return {
    bootstrap,
    zookeeper: connectString,
    pids: [broker.daemon?.pid ?? assert.fail()],
    tls: { bootstrap: `127.0.0.1:${port}`, ca, clientFile },
  };
}
