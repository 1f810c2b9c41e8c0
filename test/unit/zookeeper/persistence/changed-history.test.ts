import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { OpCode } from '../../../../src/wire/zookeeper/op-codes.ts';
import type { TxnEntry } from '../../../../src/wire/zookeeper/txn-entry.ts';
import { applyTxn } from '../../../../src/zookeeper/tree/apply-txn.ts';
import { DataTree } from '../../../../src/zookeeper/tree/data-tree.ts';
import { planSync } from '../../../../src/zookeeper/zab/synchronisation.ts';
import { BreakableDisk } from '../../../support/breakable-disk.ts';
import { memoryEnv } from '../../../support/memory-env.ts';
import { settle } from '../../../support/settle.ts';
import { createTxn, DIRECTORY, StoredServer, serverWith } from '../../../support/zookeeper/stored-server.ts';

/** Chunks of one node each, so that what is written meanwhile is in the snapshot. */
const pace = { chunkBytes: 1, pauseMs: 0 };
const SECOND_EPOCH = 0x2_0000_0000;
const THIRD_EPOCH = 0x3_0000_0000;

function nodesFrom(tree: DataTree, first: number, last: number): number[] {
  const numbers = Array.from({ length: last - first + 1 }, (_, i) => first + i);
  return numbers.filter((number) => tree.get(`/n${number}`) !== undefined);
}

/**
 * Takes a snapshot while transactions 6 to 10 change five nodes, then truncates to 7. Returns the changed
 * nodes.
 */
async function backToSeven(snapshotCompression: 'none' | 'gz'): Promise<string[]> {
  const server = new StoredServer(memoryEnv(), { snapshotCompression, pace });
  await server.recover();
  await server.create(5);
  const written = server.snapshot();
  const nodes = ['/n1', '/n2', '/n3', '/n4', '/n5'];
  const data = Buffer.from('changed');
  for (const path of nodes) server.log({ type: OpCode.setData, txn: { path, data, version: 1 } });
  await server.store.log.sync();
  await written;
  assert.ok(server.files().some((name) => name.startsWith('snapshot.5')));
  await server.store.truncateAfter(7, server.tree);
  assert.equal(server.tree.lastProcessedZxid, 7);
  await server.store.close();
  return nodes.filter((path) => server.tree.get(path)?.stat.version === 1);
}

describe('a server that truncates its history', () => {
  for (const compression of ['none', 'gz'] as const) {
    it(`keeps nothing of what a snapshot got while it was written, compression ${compression}`, async () => {
      assert.deepEqual(await backToSeven(compression), ['/n1', '/n2']);
    });
  }

  it('changes nothing where its logs do not have all that leads there, as Apache leaves them behind a tree from a leader', async () => {
    const server = await serverWith(2);
    server.tree.lastProcessedZxid = 9;
    await server.snapshot();
    await server.create(3);
    await server.snapshot();
    await server.create(1);
    server.env.disk.remove(`${DIRECTORY}/snapshot.9`);
    const files = server.files();
    await assert.rejects(server.store.truncateAfter(11, server.tree), {
      name: 'CannotTruncateError',
      message: /log\.a continues with transaction 0xa after 0x2/,
    });
    assert.deepEqual(server.files(), files);
    await server.store.close();
  });

  for (const later of [0, 3]) {
    it(`changes nothing where a tree from a leader has what it is to keep, and ${later} transactions follow`, async () => {
      const server = await serverWith(2);
      server.tree.lastProcessedZxid = 9;
      await server.snapshot();
      await server.create(later);
      const files = server.files();
      await assert.rejects(server.store.truncateAfter(7, server.tree), { name: 'CannotTruncateError' });
      assert.deepEqual(server.files(), files);
      await server.store.close();
    });
  }

  it('keeps a snapshot that was complete by then', async () => {
    const server = await serverWith(3);
    await server.create(3);
    assert.equal((await server.store.truncateAfter(3, server.tree)).snapshotZxid, 3);
    await server.store.close();
  });
});

describe('a server that gets a tree from elsewhere', () => {
  it('has the old data or the new, and no hole, wherever a crash ends it', async () => {
    const outcomes = new Set<number>();
    for (let calls = 1; ; calls++) {
      const env = memoryEnv();
      const breakable = new BreakableDisk(env.disk);
      const server = new StoredServer({ ...env, disk: breakable.disk });
      await server.recover();
      await server.create(5);
      await server.snapshot();
      await server.create(2);
      server.tree.lastProcessedZxid = 5;
      breakable.callsLeft = calls;
      const wasKilled = await server.store.replaceBy(server.tree, []).then(
        () => false,
        () => true,
      );
      breakable.callsLeft = Number.POSITIVE_INFINITY;
      const again = await server.restart();
      const { lastZxid } = await again.recover();
      assert.deepEqual(nodesFrom(again.tree, 1, 7), [1, 2, 3, 4, 5, 6, 7], `after ${calls} calls`);
      assert.deepEqual(again.files().includes('log.1'), lastZxid === 7, `after ${calls} calls`);
      outcomes.add(lastZxid);
      await again.store.close();
      if (!wasKilled) break;
    }
    assert.deepEqual([...outcomes], [7, 5]);
  });
});

describe('a tree that a leader has sent while it changed', () => {
  for (const last of [3, 4, 5, 7]) {
    it(`is found to be right when the log continues to ${last}`, async () => {
      const leader = new DataTree();
      const entries = Array.from({ length: 7 }, (_, i): TxnEntry => {
        const zxid = i + 1;
        const header = { clientId: 7n, cxid: 1, zxid, time: 5, type: OpCode.create };
        const entry = { header, body: createTxn(zxid, 10) };
        applyTxn(leader, entry);
        return { ...entry, digest: { version: 2, treeDigest: leader.digest } };
      });
      const server = new StoredServer();
      await server.recover();
      for (const entry of entries.slice(0, 5)) applyTxn(server.tree, entry);
      // It was sent from the third transaction on, and has the fifth already.
      server.tree.lastProcessedZxid = 3;
      await server.store.replaceBy(server.tree, []);
      for (const entry of entries.slice(3, last)) server.store.log.append(entry);
      await server.store.log.sync();
      const again = await server.restart();
      const { lastZxid, digestMismatches } = await again.recover();
      assert.deepEqual([lastZxid, digestMismatches], [last, 0]);
      await again.store.close();
    });
  }
});

/** Logs transactions after which the local tree's digest differs from that of the originating server. */
async function logOthers(server: StoredServer, zxids: readonly number[]): Promise<void> {
  for (const zxid of zxids) {
    const header = { clientId: 7n, cxid: 1, zxid, time: 5, type: OpCode.create };
    const body = createTxn(zxid % 0x1000_0000, 10);
    server.store.log.append({ header, body, digest: { version: 2, treeDigest: 42n } });
  }
  await server.store.log.sync();
}

describe('a tree that differs from those of other servers', () => {
  for (const [zxids, found] of [
    [[4, 5], 0],
    [[4, 5, SECOND_EPOCH + 1], 3],
  ] as const) {
    it(`and came from a leader is detected once the next leader is active: ${zxids}`, async () => {
      const server = await serverWith(3);
      await server.store.replaceBy(server.tree, []);
      await logOthers(server, zxids);
      const again = await server.restart();
      assert.equal((await again.recover()).digestMismatches, found);
      await again.store.close();
    });
  }

  it('is detected after a snapshot during which the server has become the leader', async () => {
    const server = new StoredServer(memoryEnv(), { pace });
    await server.recover();
    await server.create(5);
    const written = server.snapshot();
    server.tree.lastProcessedZxid = SECOND_EPOCH;
    await written;
    await logOthers(server, [SECOND_EPOCH + 1]);
    const again = await server.restart();
    assert.equal((await again.recover()).digestMismatches, 1);
    await again.store.close();
  });
});

/**
 * The state that Apache's server leaves: it had logged two transactions when it received a newer snapshot,
 * and then kept logging. Returns how a learner with the first two would be synchronized.
 */
async function syncAcrossHole(counter: number, later = 3): Promise<string> {
  const server = new StoredServer(memoryEnv());
  await server.recover();
  // A learner in epoch 0 would get a snapshot in any case.
  server.tree.lastProcessedZxid = 0x1_0000_0000;
  await server.create(2);
  const learnerZxid = server.tree.lastProcessedZxid;
  server.tree.lastProcessedZxid = SECOND_EPOCH + counter;
  await server.snapshot();
  if (later > 0) await server.create(later);
  const again = await server.restart();
  await again.recover();
  // Without anything later it leads already, in the next epoch.
  const lastProcessedZxid = later > 0 ? again.tree.lastProcessedZxid : THIRD_EPOCH;
  const logged = await again.store.readHistory(learnerZxid, lastProcessedZxid, 1_000_000);
  await again.store.close();
  return (
    planSync(learnerZxid, { lastProcessedZxid, committed: () => [] }, logged)?.type ?? 'the log is wanted'
  );
}

describe('a log with a hole before a snapshot', () => {
  it('is no history for learners', async () => {
    assert.equal(await syncAcrossHole(0), 'SNAP');
    assert.equal(await syncAcrossHole(7), 'SNAP');
    assert.equal(await syncAcrossHole(7, 0), 'SNAP');
  });
});

describe('a whole log', () => {
  it('is sent to learners though a transaction has two snapshots, as where their compression has changed', async () => {
    const server = await serverWith(2, 3);
    server.env.disk.open(`${DIRECTORY}/snapshot.5.gz`, 'create').close();
    await server.create(1);
    const history = await server.store.readHistory(2, 6, 1_000_000);
    assert.deepEqual(
      history.map(({ zxid }) => zxid),
      [2, 3, 4, 5, 6],
    );
    await server.store.close();
  });
});

describe('a snapshot of a tree that is ahead of its log', () => {
  /** A server that has applied a transaction that is not in its log yet, and takes a snapshot. */
  async function aheadOfLog(): Promise<{
    server: StoredServer;
    taken: Promise<unknown>;
    append: () => void;
  }> {
    const server = await serverWith(3);
    const header = { clientId: 7n, cxid: 1, zxid: 4, time: 5, type: OpCode.create };
    const entry: TxnEntry = { header, body: createTxn(4, 10) };
    applyTxn(server.tree, entry);
    const taken = server.store.takeSnapshot(server.tree, [], { isAheadOfLog: true });
    await settle();
    assert.ok(!server.files().includes('snapshot.4'));
    return { server, taken, append: () => server.store.log.append(entry) };
  }

  it('counts once the log has caught up', async () => {
    const { server, taken, append } = await aheadOfLog();
    append();
    await taken;
    assert.ok(server.files().includes('snapshot.4'));
    await server.store.close();
  });

  it('is given up when that does not come', async () => {
    const { server, taken } = await aheadOfLog();
    server.store.awaitNothing();
    await assert.rejects(taken, /cannot write the snapshot .*transaction 0x4 has not been logged/);
    assert.ok(!server.files().includes('snapshot.4'));
    await server.store.close();
  });
});
