import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import type { LogManager } from '../../../../src/kafka/log/log-manager.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { ClusterSimulation } from '../../../support/kafka/cluster-simulation.ts';
import { testBatch } from '../../../support/kafka/log-batches.ts';
import { loadedManager, refused } from '../../../support/kafka/log-env.ts';
import { CreateTopics } from '../../../support/kafka/pairs.ts';

const LOWER = { topic: 'orders', partition: 0 };
const UPPER = { topic: 'Orders', partition: 0 };
const NEW = { isNew: true, topicId: undefined };

/** Runs `action` beside a log of `orders`, which must have its records after a restart. */
function besideOrders(
  logDirs: string[],
  topicId: string | undefined,
  action: (manager: LogManager) => Promise<void>,
) {
  const sim = new Simulation({ seed: 1 });
  const host = sim.host('broker');
  host.disk.isCaseInsensitive = true;
  return sim.run(async () => {
    const manager = await loadedManager(host.env, { logDirs });
    manager.getOrCreate(LOWER, { isNew: true, topicId }).appendAsLeader(testBatch({ count: 3 }), 0);
    await manager.get(LOWER)?.flush();
    await action(manager);
    await manager.shutdown();
    assert.equal((await loadedManager(host.env, { logDirs })).get(LOWER)?.logEndOffset, 3);
  });
}

describe('topics whose names differ only in case, on a case-insensitive disk', () => {
  for (const [first, second] of [['AAAAAAAAAAAAAAAAAAAAAQ', 'AAAAAAAAAAAAAAAAAAAAAg'], []]) {
    it(`refuses the second, whose deletion leaves the first alone, ${first ? 'with' : 'without'} topic ids`, () =>
      besideOrders(['/a'], first, async (manager) => {
        refused('INCONSISTENT_TOPIC_ID', () => manager.getOrCreate(UPPER, { isNew: true, topicId: second }));
        assert.equal(manager.get(UPPER), undefined);
        await manager.delete(UPPER);
      }));
  }

  it('stores the second in another log directory, and refuses to move it beside the first', () =>
    besideOrders(['/a', '/b'], undefined, async (manager) => {
      manager.getOrCreate({ topic: 'other', partition: 0 }, NEW);
      const log = manager.getOrCreate(UPPER, NEW);
      assert.equal(log.logDir, '/b');
      refused('INCONSISTENT_TOPIC_ID', () => manager.createFuture(log, '/a'));
    }));

  it('keeps the log directory online when the name is taken during a move', () =>
    besideOrders(['/a', '/b'], undefined, async (manager) => {
      const moved = manager.getOrCreate({ ...LOWER, partition: 1 }, NEW);
      const future = manager.createFuture(moved, '/a');
      assert.equal(manager.getOrCreate({ ...UPPER, partition: 1 }, NEW).logDir, '/a');
      await assert.rejects(manager.nameFuture(future), { error: 'INCONSISTENT_TOPIC_ID' });
      assert.deepEqual(manager.offlineLogDirs, []);
    }));
});

for (const isCaseInsensitive of [true, false])
  it(`${isCaseInsensitive ? 'refuses' : 'creates'} a topic that differs only in case, as the disk requires`, () => {
    const cluster = new ClusterSimulation(1);
    cluster.host(1).disk.isCaseInsensitive = isCaseInsensitive;
    return cluster.run(1, async () => {
      const topics = ['orders', 'Orders'].map((name) => ({
        name,
        numPartitions: 1,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      }));
      const results = (await cluster.askController(CreateTopics, 5, { topics, timeoutMs: 5000 })).topics;
      const second = isCaseInsensitive ? ErrorCode.INVALID_TOPIC_EXCEPTION : ErrorCode.NONE;
      assert.deepEqual(
        results.map(({ errorCode }) => errorCode),
        [ErrorCode.NONE, second],
      );
      if (isCaseInsensitive) assert.match(results[1]?.errorMessage ?? '', /orders. .* ignores case/);
    });
  });
