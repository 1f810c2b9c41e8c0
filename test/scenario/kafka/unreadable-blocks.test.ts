import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkRecords } from '../../../src/cli/doctor/records.ts';
import { checkReplicaFiles } from '../../../src/cli/doctor/replica-files.ts';
import { Admin } from '../../../src/clients/kafka/admin/admin.ts';
import type { SimFile } from '../../../src/env/sim/sim-file.ts';
import { OFFSETS, Site } from '../../compat/comparison/files/site.ts';
import { makeUnreadable } from '../../support/damage-block.ts';
import { ClusterSimulation } from '../../support/kafka/cluster-simulation.ts';
import { removeTree } from '../../support/kafka/lose-log.ts';

const RECORDS = 150;
const HANDOVER_MS = 7000;

interface Story {
  readonly cluster: ClusterSimulation;
  readonly site: Site;
  readonly admin: Admin;
  /** The first or the last segment file of broker 1, which leads. */
  segment(which: 0 | -1): [path: string, file: SimFile];
  /** The remedy, for broker 1. */
  fetchAgain(): Promise<void>;
  doctor(): Promise<string>;
  logged(pattern: RegExp): string[];
}

function story(topic: string, replicas: number[], test: (story: Story) => Promise<void>) {
  const settings = { 'offsets.topic.num.partitions': '1', 'log.dirs': '/kafka' };
  return new ClusterSimulation(1, settings).run(3, async (cluster) => {
    const site = new Site(cluster, topic);
    const { disk } = cluster.host(1);
    const folder = `/kafka/${topic}-0`;
    await cluster.createTopic(topic, [replicas], { 'segment.bytes': '9000' });
    for (let count = 0; count < RECORDS; count++) await site.write();
    // After a restart, no record is in the broker's memory.
    await cluster.stop(1);
    await site.start(1);
    await site.electPreferred();
    await using admin = new Admin(cluster.sim.host('client').env, { bootstrapServers: 'broker-2:9092' });
    await test({
      cluster,
      site,
      admin,
      segment: (which) =>
        [...disk.tree.files(folder)]
          .filter(([path]) => path.endsWith('.log'))
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .at(which) ?? assert.fail(),
      fetchAgain: async () => {
        if (cluster.brokers.has(1)) await cluster.stop(1);
        removeTree(disk, folder);
        await site.start(1);
        await site.electPreferred();
      },
      doctor: async () => (await checkReplicaFiles(admin, [1, 2, 3])).map(({ message }) => message).join(),
      logged: (pattern) =>
        cluster.sim.logLines
          .filter(({ level, text }) => level === 'error' && pattern.test(text))
          .map(({ text }) => text),
    });
  });
}

const stateOf = async ({ cluster, site }: Story) =>
  (await cluster.partitions(site.topic, 2))[0] ?? assert.fail('the partition is unknown');

describe('an unreadable block of a leader', () => {
  it('is logged once, and a consumer gets all records from the replica that takes over', () =>
    story('orders', [1, 2, 3], async (told) => {
      const { cluster, site, segment, doctor, logged, fetchAgain } = told;
      const [path, file] = segment(0);
      makeUnreadable(file, 4096);
      assert.equal(await site.countUnreadable(), 0);
      await cluster.sim.advance(HANDOVER_MS);
      await site.write();
      assert.ok((await doctor()).startsWith(`broker 1: records are damaged in ${path} (offset `));
      assert.equal(logged(/is damaged at offset .*EIO/).length, 1);
      const { leader, isr } = await stateOf(told);
      assert.deepEqual([site.failedWrites, site.exits, leader, isr.length], [0, 0, 2, 3]);

      await fetchAgain();
      assert.deepEqual(
        [await site.countUnreadable(), await doctor(), (await stateOf(told)).leader],
        [0, '', 1],
      );
    }));

  it('is found by doctor --records while consumers still get its records from memory', () =>
    story('orders', [1, 2, 3], async ({ site, admin, segment }) => {
      await site.write();
      const [, file] = segment(-1);
      const from = file.size;
      await site.write();
      file.unreadable.push({ from, to: file.size });
      assert.equal(await site.countUnreadable(), 0);
      const { signal } = new AbortController();
      const [finding] = await checkRecords(admin, { bootstrapServer: '', signal, onBytes: () => {} });
      assert.match(finding?.message ?? '', /^broker 1: orders-0 is damaged/);
    }));

  it('delays a new follower only until an intact replica has taken over', () =>
    story('orders', [1, 2], async (told) => {
      const { cluster, site, admin, segment, logged } = told;
      makeUnreadable(segment(0)[1], 4096);
      await admin.alterPartitionReassignments([{ topic: 'orders', partition: 0, replicas: [1, 2, 3] }]);
      await cluster.sim.advance(2 * HANDOVER_MS);
      assert.equal(logged(/Cannot replicate orders-0 .* are damaged/).length, 1);
      assert.deepEqual(
        [(await stateOf(told)).isr.length, await site.countUnreadable(), site.exits],
        [3, 0, 0],
      );
    }));

  it('leaves one replica leading if all are damaged', () =>
    story('orders', [1, 2, 3], async (told) => {
      const { cluster, site } = told;
      for (const id of [2, 3]) {
        await cluster.stop(id);
        await site.start(id);
        await site.electPreferred();
      }
      for (const id of [1, 2, 3])
        makeUnreadable(cluster.host(id).disk.tree.file(told.segment(0)[0]) ?? assert.fail(), 4096);
      for (let round = 0; round < 4; round++) {
        assert.notEqual(await site.countUnreadable(), 0);
        await cluster.sim.advance(HANDOVER_MS);
      }
      const before = await stateOf(told);
      await cluster.sim.advance(2 * HANDOVER_MS);
      await site.write();
      assert.deepEqual([await stateOf(told), before.isr.length, site.failedWrites], [before, 3, 0]);
    }));
});

describe('a disk that fails all reads, but takes writes', () => {
  for (const topic of ['orders', OFFSETS]) {
    it(`gives up the leadership of ${topic}`, () =>
      story(topic, [1, 2, 3], async (told) => {
        const { cluster, site } = told;
        await cluster.stop(1);
        await site.start(1);
        cluster.host(1).disk.faults.unreadableDevices.add('/kafka');
        await site.electPreferred();
        await site.countUnreadable();
        await cluster.sim.advance(HANDOVER_MS);
        assert.deepEqual([await site.countUnreadable(), (await stateOf(told)).leader, site.exits], [0, 2, 0]);
      }));
  }

  it('for a while does not stop the groups of the only coordinator', () =>
    story(OFFSETS, [1], async ({ cluster, site, admin, segment, logged }) => {
      await cluster.stop(1);
      const [, file] = segment(0);
      makeUnreadable(file, 0);
      await site.start(1);
      await cluster.sim.advance(30_000);
      assert.equal(await site.countUnreadable(), RECORDS);
      await assert.rejects(async () => admin.listGroups(), {
        code: 'NOT_COORDINATOR',
        message: /broker 1 could not load a partition of __consumer_offsets/,
      });
      file.unreadable.length = 0;
      await cluster.sim.advance(11_000);
      assert.deepEqual([await site.countUnreadable(), (await admin.listGroups()).length], [0, RECORDS]);
      assert.equal(logged(/could not load coordinator partition/).length, 1);
    }));
});

it('recovery after a crash truncates nothing at an unreadable block, and names the file and a remedy that works', () =>
  story('orders', [1, 2, 3], async ({ cluster, site, segment, logged, fetchAgain }) => {
    cluster.kill(1);
    const [path, file] = segment(-1);
    const { size } = file;
    makeUnreadable(file, size - 1);
    await site.start(1);
    await cluster.sim.advance(30_000);
    const [line = ''] = logged(/is offline/);
    assert.ok(line.includes(path) && line.includes('move the directory out of log.dirs'), line);
    assert.deepEqual([cluster.brokers.has(1), segment(-1)[0], file.size], [true, path, size]);

    await fetchAgain();
    assert.deepEqual([cluster.brokers.has(1), await site.countUnreadable()], [true, 0]);
  }));

describe("a disk that fails a consumer's read and then every call", () => {
  for (const [next, act] of [
    ['write', (site: Site) => site.write()],
    ['checkpoint', (_: Site, cluster: ClusterSimulation) => cluster.sim.advance(70_000)],
  ] as const) {
    it(`gives up its directory at its next ${next}`, () =>
      story('orders', [1, 2, 3], async (told) => {
        const { cluster, site, segment, logged } = told;
        makeUnreadable(segment(0)[1], 0);
        assert.deepEqual([await site.countUnreadable(), site.exits], [0, 0]);
        await cluster.sim.advance(HANDOVER_MS);
        cluster.host(1).disk.faults.failedDevices.add('/kafka');
        await act(site, cluster);
        await cluster.until('broker 1 leaves the ISR', async () => !(await stateOf(told)).isr.includes(1));
        assert.equal(logged(/Log directory .* is offline/).length, 1);
        assert.equal(await site.countUnreadable(), 0);
      }));
  }
});
