import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DAMAGED_LOG_REMEDY } from '../../../src/base/log-directory-status.ts';
import { checkReplicaFiles } from '../../../src/cli/doctor/replica-files.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import { ErrorCode } from '../../../src/wire/kafka/errors.ts';
import { BatchField } from '../../../src/wire/kafka/records/batch.ts';
import { OFFSETS, Site } from '../../compat/comparison/files/site.ts';
import { overwriteDurably } from '../../support/damage-block.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { removeTree } from '../../support/kafka/lose-log.ts';
import { fetchFrom } from '../../support/kafka/quota-load.ts';

const RECORDS = 12;
const DAMAGED_OFFSET = 2;

/** What is written over the third batch, and where. */
const DAMAGES = {
  length: [BatchField.length + 1, Buffer.of(1)],
  checksum: [BatchField.crc, Buffer.alloc(4)],
} as const;

interface Story {
  readonly cluster: ClusterSimulation;
  readonly site: Site;
  readonly admin: Admin;
  /** Restarts a broker with one damaged batch, and elects the preferred leader, broker 1. */
  damage(id: number, kind: keyof typeof DAMAGES): Promise<void>;
  /** The steps of "Missing segments" in recovery.md. */
  fetchAgain(id: number): Promise<void>;
  doctor(): Promise<string[]>;
  logged(pattern: RegExp): string[];
}

function story(topic: string, replicas: number[], test: (story: Story) => Promise<void>) {
  const settings = { 'offsets.topic.num.partitions': '1', 'log.dirs': '/kafka' };
  return new ClusterSimulation(1, settings).run(3, async (cluster) => {
    const site = new Site(cluster, topic);
    const folder = `/kafka/${topic}-0`;
    await cluster.createTopic(topic, [replicas], { 'segment.bytes': '800' });
    for (let count = 0; count < RECORDS; count++) await site.write();
    const bootstrapServers = 'broker-1:9092,broker-2:9092';
    await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers });
    const restart = async (id: number, change: () => void) => {
      await cluster.stop(id);
      change();
      await site.start(id);
      await site.electPreferred();
    };
    await test({
      cluster,
      site,
      admin,
      damage: (id, kind) =>
        restart(id, () => {
          const [, file] =
            [...cluster.host(id).disk.tree.files('/kafka')].find(
              ([path]) => path === `${folder}/${'0'.repeat(20)}.log`,
            ) ?? assert.fail();
          const bytes = Buffer.alloc(file.size);
          file.read(bytes, 0);
          let position = 0;
          for (let batch = 0; batch < DAMAGED_OFFSET; batch++)
            position += 12 + bytes.readInt32BE(position + BatchField.length);
          overwriteDurably(file, position + DAMAGES[kind][0], DAMAGES[kind][1]);
        }),
      fetchAgain: (id) => restart(id, () => removeTree(cluster.host(id).disk, folder)),
      doctor: async () =>
        (await checkReplicaFiles(admin, [1, 2, 3])).map(({ verdict, message }) => `${verdict}: ${message}`),
      logged: (pattern) =>
        cluster.sim.logLines
          .filter(({ level, text }) => level === 'error' && pattern.test(text))
          .map(({ text }) => text),
    });
  });
}

const problem = (id: number, topic: string) =>
  `problem: broker ${id}: records are damaged in /kafka/${topic}-0/${'0'.repeat(20)}.log (offset ${DAMAGED_OFFSET})`;

const isrOf = async ({ cluster, site }: Story) => (await cluster.partitions(site.topic))[0]?.isr.toSorted();

describe('a damaged leader', () => {
  it('reports it once, hands over, and serves all after it is fetched again', () =>
    story('orders', [1, 2, 3], async ({ cluster, site, damage, fetchAgain, doctor, logged }) => {
      await damage(1, 'length');
      assert.deepEqual(await doctor(), []);
      assert.equal(await site.countUnreadable(), 0);
      assert.equal((await cluster.partitions('orders'))[0]?.leader, 2);
      await site.write();
      assert.deepEqual([site.failedWrites, await doctor()], [0, [problem(1, 'orders')]]);
      const lines = logged(/is damaged at offset 2/);
      assert.deepEqual([lines.length, lines[0]?.includes(DAMAGED_LOG_REMEDY)], [1, true]);

      await fetchAgain(1);
      assert.deepEqual([await site.countUnreadable(), await doctor()], [0, []]);
    }));

  for (const kind of ['length', 'checksum'] as const) {
    it(`delays a new follower, which logs the remedy once, until the handover after a changed ${kind}`, () =>
      story('orders', [1, 2], async (told) => {
        const { cluster, site, admin, damage, fetchAgain, logged } = told;
        await damage(1, kind);
        await admin.alterPartitionReassignments([{ topic: 'orders', partition: 0, replicas: [1, 2, 3] }]);
        await cluster.sim.advance(10_000);
        const lines = logged(/Cannot replicate orders-0/);
        assert.deepEqual([await isrOf(told), lines.length], [[1, 2, 3], 1]);
        assert.match(lines[0] ?? '', /from offset 2, .* broker 1, are damaged.*doctor --records/);

        await fetchAgain(1);
        assert.deepEqual([await isrOf(told), await site.countUnreadable()], [[1, 2, 3], 0]);
      }));
  }
});

it('a damaged follower that is fetched again serves all records as the leader', () =>
  story('orders', [1, 2], async ({ cluster, site, damage, fetchAgain }) => {
    await damage(2, 'length');
    assert.equal(await site.countUnreadable(), 0);
    await fetchAgain(2);
    await cluster.stop(1);
    assert.equal(await site.countUnreadable(), 0);
  }));

for (const kind of ['length', 'checksum'] as const) {
  it(`a coordinator reports a changed ${kind}, hands over, and has all offsets after its replica is fetched again`, () =>
    story(OFFSETS, [1, 2, 3], async ({ cluster, site, damage, fetchAgain, doctor }) => {
      await damage(1, kind);
      await cluster.sim.advance(7000);
      assert.deepEqual([await site.countUnreadable(), await doctor()], [0, [problem(1, OFFSETS)]]);
      await fetchAgain(1);
      assert.deepEqual([await site.countUnreadable(), await doctor()], [0, []]);
    }));
}

it('a single damaged replica serves the later segments, and its report ends when a trim has passed the damage', () =>
  story('orders', [1], async ({ cluster, site, admin, damage, doctor }) => {
    await damage(1, 'length');
    assert.equal(await site.countUnreadable(), RECORDS - DAMAGED_OFFSET);
    assert.deepEqual(await doctor(), [problem(1, 'orders')]);
    await admin.deleteRecords([{ topic: 'orders', partition: 0, beforeOffset: 7 }]);
    assert.deepEqual([await site.countUnreadable(), await doctor()], [7, []]);
    await admin.alterPartitionReassignments([{ topic: 'orders', partition: 0, replicas: [1, 2] }]);
    await cluster.until(
      'a new follower is in sync',
      async () => (await cluster.partitions('orders'))[0]?.isr.length === 2,
    );
  }));

it('a single damaged replica of the offsets topic serves the later commits after its segment is moved away', () =>
  story(OFFSETS, [1], async ({ cluster, site, damage, doctor }) => {
    await damage(1, 'length');
    assert.deepEqual([await site.countUnreadable(), await doctor()], [RECORDS, [problem(1, OFFSETS)]]);
    await cluster.stop(1);
    for (const suffix of ['log', 'index', 'timeindex'])
      removeTree(cluster.host(1).disk, `/kafka/${OFFSETS}-0/${'0'.repeat(20)}.${suffix}`);
    await site.start(1);
    await site.write();
    assert.deepEqual([site.failedWrites, await site.countUnreadable()], [0, site.countMissingOnVictim()]);
    assert.ok(site.countMissingOnVictim() < RECORDS);
  }));

it('responds to a fetch of a damaged batch with empty records, because librdkafka cannot parse null ones', () =>
  story('orders', [1], async ({ cluster, damage }) => {
    await damage(1, 'checksum');
    const { responses } = await fetchFrom(await cluster.connect(1), 'orders', DAMAGED_OFFSET);
    const { errorCode, records } = responses[0]?.partitions[0] ?? {};
    assert.deepEqual([errorCode, records?.length], [ErrorCode.CORRUPT_MESSAGE, 0]);
  }));
