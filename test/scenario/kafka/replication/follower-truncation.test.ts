import assert from 'node:assert/strict';
import { describe, it, mock } from 'node:test';
import type { UnifiedLog } from '../../../../src/kafka/log/unified-log.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { type ClusterOptions, PARTITION, ReplicaCluster } from '../../../support/kafka/replica-cluster.ts';

const fileOf = (log: UnifiedLog) => log.cleanable.segments.active.records;

/**
 * Broker 2 leads with 'ab'. Broker 1 has 'a' and `more`, and learns of the new leader when the link is
 * restored.
 */
async function diverged(more: string, options: ClusterOptions = {}) {
  const cluster = await ReplicaCluster.start(2, { logDirs: ['/a', '/b'], ...options });
  const node = cluster.node(1);
  const first = node.append('a');
  await cluster.until('the first is committed', () => first.error === ErrorCode.NONE);
  cluster.cut(1, 2);
  for (const value of more) node.append(value, 1);
  await cluster.run(200);
  cluster.elect(2, { isr: [2] });
  cluster.node(2).append('b');
  return { cluster, node, log: node.log };
}

/** Broker 1 waits for the first read of its truncation. `release` completes or fails that read. */
async function preparing() {
  const { cluster, node, log } = await diverged('xy');
  const file = fileOf(log);
  const read = file.readAsync.bind(file);
  let goOn: ((code?: string) => void) | undefined;
  file.readAsync = async (target, position) => {
    file.readAsync = read;
    const code = await new Promise<string | undefined>((resolve) => {
      goOn = resolve;
    });
    if (code !== undefined) throw Object.assign(new Error(code), { code });
    return read(target, position);
  };
  cluster.heal();
  await cluster.until('it reads', () => goOn !== undefined);
  const release = (code?: string) => {
    goOn?.(code);
    return cluster.run(1000);
  };
  return { cluster, node, log, release };
}

describe('a follower that prepares a truncation', () => {
  it('keeps its log and stays out of sync until the disk read completes', async () => {
    const { cluster, node, release } = await preparing();
    await cluster.run(1000);
    assert.deepEqual([node.records.join(''), cluster.state.isr], ['axy', [2]]);
    await release();
    assert.deepEqual([node.records.join(''), cluster.state.isr.length], ['ab', 2]);
    await cluster.close();
  });

  for (const role of ['leads', 'follows again']) {
    it(`keeps what it has acknowledged as the leader meanwhile, when it ${role}`, async () => {
      const { cluster, node, release } = await preparing();
      cluster.elect(1, { isr: [1] });
      node.append('z');
      await cluster.until('both are in sync', () => cluster.state.isr.length === 2);
      cluster.cut(1, 2);
      if (role !== 'leads') cluster.elect(2);
      await release();
      assert.equal(node.records.join(''), 'axyz');
      await cluster.close();
    });
  }

  it('leaves a log alone that is deleted meanwhile', async () => {
    const { cluster, node, log, release } = await preparing();
    const header = { controllerId: 9, controllerEpoch: 1, brokerEpoch: node.epoch };
    const partitions = [{ ...PARTITION, leaderEpoch: 9, deletePartition: true }];
    void node.replicas?.applyStopReplica({ kind: 'stopReplica', ...header, partitions });
    await cluster.until('it is deleted', () => node.logManager.get(PARTITION) === undefined);
    await release();
    assert.deepEqual([log.logEndOffset, node.logManager.offlineLogDirs], [3, []]);
    await cluster.close();
  });

  it('gives up the log directory whose disk fails', async () => {
    const { cluster, node, log, release } = await preparing();
    await release('EIO');
    assert.deepEqual([log.logEndOffset, node.logManager.offlineLogDirs], [3, [log.logDir]]);
    await cluster.close();
  });

  it('retries after running out of file descriptors', async () => {
    const { cluster, node, release } = await preparing();
    await release('EMFILE');
    assert.equal(node.records.join(''), 'ab');
    await cluster.close();
  });

  it('truncates its log although the copy in progress has failed', async () => {
    const { cluster, node, log, release } = await preparing();
    await node.replicas?.moves.move(PARTITION, log.logDir === '/a' ? '/b' : '/a');
    const copy = node.logManager.getFuture(PARTITION);
    assert.ok(copy !== undefined);
    copy.flush = () => new Promise(() => undefined);
    await cluster.run(500);
    fileOf(copy).readAsync = () => Promise.reject(Object.assign(new Error('EIO'), { code: 'EIO' }));
    await release();
    assert.deepEqual([node.records.join(''), node.logManager.offlineLogDirs], ['ab', [copy.logDir]]);
    await cluster.close();
  });

  for (const isMoved of [true, false]) {
    it(`prepares it also in a copy that ${isMoved ? 'has taken the place of the log' : 'is in progress'}`, async () => {
      const { cluster, node, log, release } = await preparing();
      await node.replicas?.moves.move(PARTITION, log.logDir === '/a' ? '/b' : '/a');
      const copy = node.logManager.getFuture(PARTITION);
      assert.ok(copy !== undefined);
      if (!isMoved) copy.flush = () => new Promise(() => undefined);
      await cluster.run(500);
      assert.deepEqual([copy.logEndOffset, node.log === copy], [3, isMoved]);
      const reads = mock.method(fileOf(copy), 'read').mock;
      await release();
      assert.deepEqual([copy.logEndOffset, reads.callCount()], [isMoved ? 2 : 1, 0]);
      assert.equal(node.records.join(''), 'ab');
      await cluster.close();
    });
  }
});

describe('a follower with many segments', () => {
  const options = { log: { segmentBytes: 100, retentionMs: -1 } };

  async function countsUntil(cluster: ReplicaCluster, id: number, records: string): Promise<number[]> {
    const node = cluster.node(id);
    const counts = new Set<number>();
    cluster.heal();
    await cluster.until('it has what its leader has', () => {
      counts.add(node.log.segmentCount);
      return node.records.join('') === records;
    });
    await cluster.close();
    return [...counts];
  }

  it('truncates 20 at a time', async () => {
    const { cluster } = await diverged('x'.repeat(50), options);
    assert.deepEqual(await countsUntil(cluster, 1, 'ab'), [51, 31, 11, 2]);
  });

  it('drops 50 at a time when the log of its leader starts behind them', async () => {
    const cluster = await ReplicaCluster.start(2, options);
    for (let index = 0; index < 120; index++) cluster.node(1).append('x');
    await cluster.until('all are committed', () => cluster.node(2).log.highWatermark === 120);
    cluster.cut(1, 2);
    cluster.elect(1, { isr: [1] });
    for (const value of 'yz') cluster.node(1).append(value);
    await cluster.run(200);
    cluster.node(1).log.maybeIncrementLogStartOffset(121, 'the test');
    assert.deepEqual(await countsUntil(cluster, 2, 'z'), [120, 70, 20, 1]);
  });
});

it('a follower records one event for a truncation, with its offsets and cause', async () => {
  const { cluster, node, release } = await preparing();
  assert.deepEqual(node.events, []);
  await release();
  assert.deepEqual(node.events, [
    { type: 'log-truncated', cause: 'diverged', ...PARTITION, leader: 2, fromOffset: 3, toOffset: 1 },
  ]);
  await cluster.close();
});
