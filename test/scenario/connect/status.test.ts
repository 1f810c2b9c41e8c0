import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { pause } from '../../../src/base/pause.ts';
import { sinkConnector, sourceConnector } from '../../../src/connect/core/connector.ts';
import type { TaskProgress } from '../../../src/connect/core/progress.ts';
import { unitKey } from '../../../src/connect/worker/units.ts';
import { workerMetrics } from '../../../src/connect/worker/worker-metrics.ts';
import { renderMetrics } from '../../../src/metrics/exposition.ts';
import { withTasks } from '../../support/connect/task-bench.ts';
import { startWorker } from '../../support/connect/worker-bed.ts';
import { repositoryPath } from '../../support/paths.ts';
import { CONNECTION, withBroker } from '../../support/streams/one-broker.ts';

withBroker(
  'every worker shows the progress of a task, with few and small status records',
  async ({ cluster, env, admin }) => {
    let progress: TaskProgress | undefined;
    const outside = {
      stored: [],
      onOpen: (context: { progress: TaskProgress }) => (progress = context.progress),
    };
    const settings = { 'bootstrap.servers': CONNECTION.bootstrapServers };
    const start = (name: string) => startWorker(cluster.sim.host(name).env, name, settings, outside);
    const workers = [await start('a'), await start('b')];
    await pause(env.timers, 15_000);
    await workers[0]?.createConnector('out', { 'connector.class': 'store', topics: 'absent' });
    await cluster.until('the task is open', async () => progress !== undefined);
    assert.ok(progress);
    for (let table = 0; table < 50; table++) progress.of(`t${table}`).setLag(2);
    progress.of('t7').succeeded();
    progress.of('t8').skipped(3, 'too large');
    progress.of('t49').failed(new Error('permission denied'));
    progress.setWarnings?.(['no trigger']);
    await pause(env.timers, 6000);
    for (const worker of workers) assert.deepEqual((await worker.status('out')).warnings, ['no trigger']);

    const statuses = await Promise.all(workers.map((worker) => worker.taskStatus('out', 0)));
    // The worker adds the sink's own topic.
    assert.deepEqual(statuses.map((status) => status.progress?.resources.length).sort(), [20, 51]);
    for (const { progress: shown } of statuses) {
      assert.deepEqual([shown?.error, shown?.skipped, shown?.failing_resource_count], [null, 3, 1]);
      assert.deepEqual(
        shown?.resources
          .slice(0, 2)
          .map(({ name, error, retries, skip_reason }) => [name, error, retries, skip_reason]),
        [
          ['t49', 'permission denied', 1, null],
          ['t8', null, 0, 'too large'],
        ],
      );
    }

    const text = Buffer.concat(await renderMetrics(env.timers, workers)).toString();
    assert.match(text, /^streamkeeper_connect_resource_error\{connector="out",task="0",resource="t49"\} 1$/m);
    assert.match(text, /^streamkeeper_connect_task_skipped_records_total\{connector="out",task="0"\} 3$/m);
    const rules = readFileSync(repositoryPath('config/prometheus/connect-alerts.yml'), 'utf8');
    // Only a source with a replication slot has the metrics of retained WAL.
    const ofSink = statuses[0]?.progress;
    assert.ok(ofSink);
    const withWal = { ...ofSink, retained_wal_bytes: 7, safe_wal_bytes: 9 };
    const metrics = () =>
      workerMetrics(true, [{ key: unitKey('in', 0), state: 'FAILED', progress: withWal }]);
    const ofSource = Buffer.concat(await renderMetrics(env.timers, [{ metrics }])).toString();
    assert.match(ofSource, /^streamkeeper_connect_task_retained_wal_bytes\{connector="in",task="0"\} 7$/m);
    for (const [name] of rules.matchAll(/streamkeeper_connect_\w+/g))
      assert.ok((text + ofSource).includes(`# TYPE ${name} `), name);

    const statusRecords = async () => {
      const ends = await admin.listOffsets([{ topic: 'connect-status', partition: 0, at: 'latest' }]);
      return [...ends.values()][0]?.offset ?? Number.NaN;
    };
    const before = await statusRecords();
    for (let second = 0; second < 70; second++) {
      progress.of('t49').failed(`attempt ${second}`);
      await pause(env.timers, 1000);
    }
    assert.equal((await statusRecords()) - before, 1);

    progress.of('t49').succeeded();
    await pause(env.timers, 6000);
    for (const worker of workers) {
      const { progress: shown } = await worker.taskStatus('out', 0);
      assert.deepEqual([shown?.failing_resource_count, shown?.retries], [0, 71]);
    }
    await Promise.all(workers.map((one) => one.close()));
  },
);

withTasks(
  'a sink shows that it waits for the group of a killed worker, and an idle one does not',
  async (bench) => {
    const plugins = [sinkConnector({ name: 'own', config: {}, open: () => ({ put: () => undefined }) })];
    const settings = { 'connector.class': 'own', topics: 'data' };
    const killed = bench.cluster.sim.host('killed');
    const first = bench.start(bench.host(plugins, {}, killed.env), settings);
    await bench.until(() => first.progressReport().lag === 0);
    killed.kill();
    const tasks = [
      bench.start(bench.host(plugins), settings),
      bench.start(bench.host(plugins), settings, { taskId: 1 }),
      bench.start(
        bench.host(plugins),
        { 'connector.class': 'own', 'topics.regex': 'none' },
        { name: 'idle' },
      ),
    ];
    const errors = () => tasks.map((task) => task.progressReport().error);
    await bench.wait(16_000);
    const waiting = 'Waiting to join the consumer group for more than 10 s';
    assert.deepEqual(errors(), [waiting, waiting, null]);
    await bench.until(() => errors().every((error) => error === null));
  },
);

withTasks(
  'the monitor of a source reports retained WAL after the task has failed, until it stops',
  async (bench) => {
    const closes: boolean[] = [];
    const source = sourceConnector({
      name: 'own',
      config: {},
      open: () => Promise.reject(new Error('broken')),
      monitor(_config, { env, setRetainedWal }) {
        env.timers.after(30_000, () => setRetainedWal({ retained_wal_bytes: 7, safe_wal_bytes: null }));
        return { close: (isDeleted) => void closes.push(isDeleted) };
      },
    });
    const task = bench.start(bench.host([source]), { 'connector.class': 'own' });
    await bench.until(() => task.progressReport().retained_wal_bytes === 7);
    assert.deepEqual([bench.status, closes], ['FAILED: Error: broken', []]);
    await task.stop({ isDeleted: true });
    assert.deepEqual(closes, [true]);
  },
);

withBroker(
  'the monitor of a paused source reports retained WAL and no lag, until it is deleted',
  async ({ cluster, env }) => {
    const closes: boolean[] = [];
    const source = sourceConnector({
      name: 'own',
      config: {},
      open: () => ({ poll: (signal) => pause(env.timers, 1000, signal).then(() => []) }),
      monitor(_config, { progress, setRetainedWal }) {
        progress.setLag(5);
        setRetainedWal({ retained_wal_bytes: 7, safe_wal_bytes: null });
        return { close: (isDeleted) => void closes.push(isDeleted) };
      },
    });
    const settings = { 'bootstrap.servers': CONNECTION.bootstrapServers };
    const worker = await startWorker(cluster.sim.host('a').env, 'a', settings, {
      stored: [],
      connectors: [source],
    });
    await worker.putConnector('in', { 'connector.class': 'own' });
    await pause(env.timers, 15_000);
    await worker.pause('in');
    await pause(env.timers, 15_000);
    const [task] = (await worker.status('in')).tasks;
    assert.deepEqual(
      [task?.state, task?.progress?.retained_wal_bytes, task?.progress?.lag],
      ['PAUSED', 7, null],
    );
    await worker.deleteConnector('in');
    await pause(env.timers, 15_000);
    assert.deepEqual(closes, [false, true]);
    await worker.close();
  },
);

withTasks('an empty poll is a success only while the source has no lag', async (bench) => {
  let lag = 5;
  const source = sourceConnector({
    name: 'own',
    config: {},
    open: (_config, { progress }) => ({
      poll() {
        progress.setLag(lag);
        return [];
      },
    }),
  });
  const task = bench.start(bench.host([source]), { 'connector.class': 'own' });
  await bench.until(() => task.progressReport().lag === 5);
  await bench.wait(1000);
  assert.equal(task.progressReport().last_success, null);
  lag = 0;
  await bench.until(() => task.progressReport().last_success !== null);
});
