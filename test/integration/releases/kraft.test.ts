import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createAdmin, createProducer } from '../../../src/clients/index.ts';
import { startKraftNode } from '../../../src/embedded/kraft/node.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { loadKraftNode } from '../../../src/kafka/config/kraft-config.ts';
import { committedRecords, ENDINGS, Recording, releasesWith } from '../../support/releases.ts';

/** What `tools/golden/release-brokers.ts` has stored. */
interface Stored {
  readonly settings: Readonly<Record<string, string>>;
  readonly clusterId: string;
  readonly sasl: { mechanism: 'scram-sha-256'; username: string; password: string };
  readonly acls: readonly object[];
}

async function assertContinues(bootstrapServers: string, { sasl, clusterId, acls }: Stored): Promise<void> {
  const access = { bootstrapServers, sasl };
  await using producer = createProducer(access);
  for (const partition of [0, 1]) {
    await producer.send({ topic: 'orders', partition, value: 'c' });
    assert.deepEqual(await committedRecords(access, 'orders', partition), ['a', 'b', 'c']);
  }
  await using admin = createAdmin(access);
  assert.equal((await admin.describeCluster()).clusterId, clusterId);
  assert.deepEqual(await admin.describeAcls(), acls);
  const offsets = await admin.listConsumerGroupOffsets(['readers']);
  assert.equal(offsets.get('readers')?.get('orders-0')?.offset, 1);
  const configs = await admin.describeConfigs([{ type: 'TOPIC', name: 'orders' }]);
  assert.equal(configs.get('TOPIC:orders')?.entries.find(({ name }) => name === 'retention.ms')?.value, '-1');
}

describe('the one-node KRaft directories of an earlier release', { timeout: 120_000 }, () => {
  for (const ending of ENDINGS) {
    for (const release of releasesWith(`kraft-${ending}`)) {
      it(`keep their records, offsets, users and ACLs: release ${release}, ${ending}`, async () => {
        using recording = new Recording<Stored>(release, `kraft-${ending}`);
        const given = Object.entries({
          ...recording.stored.settings,
          listeners: 'CLIENTS://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
          'log.dirs': `${recording.path('first')},${recording.path('second')}`,
        }).map(([key, value]) => ({ key, value, where: 'the test' }));
        const { broker, close } = await startKraftNode(
          createNodeEnv({ logLevel: 'error' }),
          loadKraftNode(given),
          {},
        );
        await assertContinues(broker.bootstrapServers, recording.stored).finally(close);
      });
    }
  }
});
