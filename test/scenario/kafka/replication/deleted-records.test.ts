import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PartitionDeleted } from '../../../../src/kafka/replica/delayed-delete.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { PARTITION, ReplicaCluster, type ReplicaNode } from '../../../support/kafka/replica-cluster.ts';

async function filled(count: number, logDirs = ['/data']): Promise<ReplicaCluster> {
  const cluster = await ReplicaCluster.start(count, { logDirs });
  for (let number = 0; number < 5; number++) cluster.node(1).append(`record ${number}`);
  await cluster.until('all are committed', () => cluster.node(count).log.highWatermark === 5);
  return cluster;
}

/** The returned object receives the result later. */
function deleteRecords(cluster: ReplicaCluster, offset: number): { result?: PartitionDeleted | undefined } {
  const outcome: { result?: PartitionDeleted | undefined } = {};
  const answer = cluster.node(1).replicas?.deleteRecords(3000, [{ topicPartition: PARTITION, offset }]);
  Promise.resolve(answer).then((results) => {
    outcome.result = results?.[0];
  });
  return outcome;
}

function checkpointOf({ disk, log }: ReplicaNode): number {
  const path = `${log.logDir}/log-start-offset-checkpoint`;
  return disk.stat(path) === undefined
    ? 0
    : Number(/^t 0 (\d+)$/m.exec(String(disk.readFile(path)))?.[1] ?? 0);
}

describe('DeleteRecords', () => {
  for (const [role, id] of [
    ['leader', 1],
    ['follower', 2],
  ] as const) {
    it(`waits for the ${role}'s checkpoint, also when it is repeated`, async () => {
      const cluster = await filled(2);
      cluster.node(id).disks.isOutOfDescriptors = true;
      const first = deleteRecords(cluster, 3);
      await cluster.until('the request ends', () => first.result !== undefined);
      assert.equal(first.result?.error, ErrorCode.REQUEST_TIMED_OUT);
      const second = deleteRecords(cluster, 3);
      const appended = cluster.node(1).append('more');
      await cluster.run(100);
      assert.deepEqual([second.result, appended.error], [undefined, ErrorCode.NONE]);
      cluster.node(id).disks.isOutOfDescriptors = false;
      await cluster.until('the request ends', () => second.result !== undefined);
      assert.deepEqual(second.result, { error: ErrorCode.NONE, lowWatermark: 3 });
      assert.deepEqual(cluster.nodes.map(checkpointOf), [3, 3]);
      await cluster.close();
    });
  }

  it('fails if the checkpoint cannot be written', async () => {
    const cluster = await filled(1);
    cluster.node(1).disks.break('/data/log-start-offset-checkpoint.tmp');
    const outcome = deleteRecords(cluster, 3);
    await cluster.run(100);
    assert.equal(outcome.result?.error, ErrorCode.KAFKA_STORAGE_ERROR);
    await cluster.close();
  });

  it('is checkpointed in the new log directory before a move completes', async () => {
    const cluster = await filled(1, ['/a', '/b']);
    const node = cluster.node(1);
    const outcome = deleteRecords(cluster, 3);
    await cluster.until('the request ends', () => outcome.result !== undefined);
    const { log } = node;
    node.disks.break(`${log.logDir === '/a' ? '/b' : '/a'}/log-start-offset-checkpoint.tmp`);
    await node.replicas?.moves.move(PARTITION, log.logDir === '/a' ? '/b' : '/a');
    await cluster.run(1000);
    assert.equal(node.log, log);
    await cluster.close();
  });
});

describe("a follower's log start checkpoint", () => {
  it('is written at most twice a second while retention goes on', async () => {
    const cluster = await filled(2);
    const seen = new Set<number>();
    for (let offset = 1; offset <= 5; offset++) {
      cluster.node(1).log.maybeIncrementLogStartOffset(offset, 'retention');
      cluster.node(1).append('more');
      await cluster.run(50);
      seen.add(checkpointOf(cluster.node(2)));
    }
    assert.deepEqual([cluster.node(2).log.logStartOffset, [...seen]], [5, [1]]);
    await cluster.until('the last offset is written', () => checkpointOf(cluster.node(2)) === 5, 500);
    await cluster.close();
  });

  it('is lowered when the log is truncated below it', async () => {
    const cluster = await filled(2);
    const outcome = deleteRecords(cluster, 3);
    await cluster.until('the request ends', () => outcome.result !== undefined);
    cluster.cut(1, 2);
    const { partition } = cluster.node(2);
    partition.truncateTo(1);
    await partition.pendingTruncationCheckpoint;
    assert.equal(checkpointOf(cluster.node(2)), 1);
    await cluster.close();
  });
});
