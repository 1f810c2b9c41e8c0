import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { it, type TestContext } from 'node:test';
import { nodeThreads } from '../../../src/env/node/node-threads.ts';
import { nodeTimers } from '../../../src/env/node/node-timers.ts';
import { summarizeBatches, summaryAt } from '../../../src/kafka/replica/batch-summaries.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { until } from '../../../tools/until.ts';
import { builtUrl } from '../../support/built.ts';

const BATCHES = Buffer.concat(
  (['gzip', 'snappy', 'lz4', 'zstd'] as const).flatMap((compression) =>
    [100, 200_000].map((bytes) =>
      buildBatch([{ timestamp: bytes, key: null, value: Buffer.alloc(bytes, 'value') }], { compression }),
    ),
  ),
);

function open(t: TestContext, bundle = 'validation-worker') {
  const failures: unknown[] = [];
  const idleChecks = new Set<() => void>();
  const every = (_: number, action: () => void) => {
    idleChecks.add(action);
    return { cancel: () => void idleChecks.delete(action) };
  };
  const task = { bundle, run: summarizeBatches };
  const pool = nodeThreads(1, { ...nodeTimers, every }).pool(task, (error) => failures.push(error));
  t.after(() => pool.close());
  const started = () =>
    until('the thread has started or failed', () => pool.accepts(true) || failures.length > 0, {
      everyMs: 1,
    });
  return { pool, failures, idleChecks, started };
}

it('a thread gives the results of the main thread, and takes four jobs at a time', async (t) => {
  const { pool, failures, started } = open(t);
  await started();
  const jobs = [];
  while (pool.accepts(true)) jobs.push(pool.run(new Uint8Array(BATCHES)));
  const expected = summarizeBatches(BATCHES);
  assert.equal(summaryAt(expected, 7)?.maxTimestamp, 200_000);
  assert.deepEqual(await Promise.all(jobs), [expected, expected, expected, expected]);
  assert.deepEqual(failures, []);
});

it('a thread starts only when the main thread is busy, and ends when it is idle', async (t) => {
  const { pool, failures, idleChecks, started } = open(t);
  assert.equal(pool.accepts(false), false);
  assert.equal(idleChecks.size, 0);
  await started();
  for (const check of [...idleChecks, ...idleChecks]) check();
  assert.equal(idleChecks.size, 0);
  assert.equal(pool.accepts(true), false);
  await started();
  assert.notEqual(await pool.run(new Uint8Array(BATCHES)), undefined);
  assert.deepEqual(failures, []);
});

it('a thread that cannot start is reported once', async (t) => {
  const { pool, failures, idleChecks, started } = open(t, 'missing');
  await started();
  assert.equal(pool.accepts(true), false);
  assert.equal(idleChecks.size, 0);
  assert.equal(failures.length, 1);
});

it('a thread that dies is reported once, and its jobs get no result', async (t) => {
  const { pool, failures, started } = open(t);
  await started();
  // The broker never sends a batch of length 0, so the task does not catch its error.
  const jobs = [pool.run(new Uint8Array(100)), pool.run(new Uint8Array(100))];
  assert.deepEqual(await Promise.all(jobs), [undefined, undefined]);
  assert.equal(pool.accepts(true), false);
  assert.equal(failures.length, 1);
});

it('an idle thread does not keep the process alive', () => {
  const program = `
    import { nodeThreads } from '${builtUrl('src/env/node/node-threads.js')}';
    const pool = nodeThreads(1).pool({ bundle: 'validation-worker' }, console.error);
    while (!pool.accepts(true)) await new Promise((resolve) => setTimeout(resolve, 5));
    console.log((await pool.run(new Uint8Array(0))).length);`;
  const options = { encoding: 'utf8', timeout: 60_000 } as const;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ['--input-type=module', '-e', program],
    options,
  );
  assert.deepEqual({ status, stdout, stderr }, { status: 0, stdout: '0\n', stderr: '' });
});

it('no thread starts in a container of 256 MiB, or if the task allows none', (t) => {
  t.mock.method(os, 'availableParallelism', () => 16);
  const memory = t.mock.method(process, 'constrainedMemory');
  syncBuiltinESMExports();
  t.after(() => {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });
  const startsThread = (limitMib: number, maxThreads: number) => {
    memory.mock.mockImplementation(() => limitMib * 2 ** 20);
    // The idle check starts with the first thread.
    const every = t.mock.fn(() => ({ cancel: () => undefined }));
    const task = { bundle: 'validation-worker', maxThreads, run: summarizeBatches };
    const pool = nodeThreads(undefined, { ...nodeTimers, every }).pool(task, assert.ifError);
    pool.accepts(true);
    pool.close();
    return every.mock.callCount() > 0;
  };
  assert.deepEqual(
    [startsThread(256, 4), startsThread(384, 4), startsThread(0, 4), startsThread(0, 0)],
    [false, true, true, false],
  );
});
