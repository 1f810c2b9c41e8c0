import { describe, it } from 'node:test';
import { createAdmin, isKafkaError } from '../../../src/clients/index.ts';
import { createNodeEnv, type Servers, start } from '../../../src/embedded/index.ts';
import { startZooKeeperServer } from '../../../src/zookeeper/server/start.ts';
import { assertContinues, WAITING_TOPICS } from '../../support/kafka/waiting-partitions.ts';
import { Recording, releasesWith } from '../../support/releases.ts';

const TOPICS = Object.keys(WAITING_TOPICS);

/** Starts the brokers in the given order, on what `tools/golden/release-brokers.ts` has stored. */
async function withBrokers(
  release: string,
  ids: readonly number[],
  check: (bootstrapServers: string) => Promise<void>,
): Promise<void> {
  using recording = new Recording<{ chroot: string }>(release, 'cluster');
  const zookeeper = await startZooKeeperServer(createNodeEnv({ logLevel: 'error' }), {
    dataDir: recording.path('zookeeper'),
    clientPort: 0,
    clientPortAddress: '127.0.0.1',
  });
  const brokers: Servers[] = [];
  try {
    for (const id of ids) {
      const config = {
        'broker.id': `${id}`,
        'controlled.shutdown.enable': 'false',
        'replica.fetch.backoff.ms': '50',
      };
      const broker = await start({
        zookeeper: { connect: `${zookeeper.address}${recording.stored.chroot}` },
        kafka: { port: 0, config },
        storage: { directory: recording.path(`${id}`) },
        schemaRegistry: false,
        logLevel: 'silent',
      });
      brokers.push(broker);
    }
    await check(brokers.map(({ bootstrapServers }) => bootstrapServers).join());
  } finally {
    await Promise.all(brokers.map((broker) => broker.close()));
    await zookeeper.close();
  }
}

/** Requests an unclean election, unless the partition has a leader by then. */
async function elect(bootstrapServers: string, topic: string): Promise<void> {
  await using admin = createAdmin({ bootstrapServers });
  await admin.electLeaders('UNCLEAN', { partitions: [{ topic, partition: 0 }] }).catch((error: unknown) => {
    if (!isKafkaError(error, 'ELECTION_NOT_NEEDED')) throw error;
  });
}

describe('partitions that an earlier release kept offline after a possible loss', {
  timeout: 120_000,
}, () => {
  for (const release of releasesWith('cluster')) {
    it(`keep their records if the emptied and the stale broker start first: release ${release}`, () =>
      withBrokers(release, [2, 4, 0, 1, 3], async (bootstrapServers) => {
        // Every replica is back, so these need no operator.
        for (const topic of ['in-doubt', 'isr-gone']) await assertContinues(bootstrapServers, topic);
        for (const topic of ['emptied', 'emptied-one-gone']) {
          await elect(bootstrapServers, topic);
          await assertContinues(bootstrapServers, topic);
        }
      }));

    it(`serve all records after an election if two brokers never return: release ${release}`, () =>
      withBrokers(release, [2, 0, 1], async (bootstrapServers) => {
        for (const topic of TOPICS) await elect(bootstrapServers, topic);
        for (const topic of TOPICS) await assertContinues(bootstrapServers, topic);
      }));
  }
});
