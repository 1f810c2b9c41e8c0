import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ConnectApi } from '../../../src/clients/connect/connect-api.ts';
import {
  connectorOffsets,
  deleteConnector,
  describeConnector,
  listConnectors,
  resetConnectorOffsets,
  restartConnector,
  restartTask,
  setConnectorState,
} from '../../../src/clients/connect/connectors.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { HttpServer } from '../../../src/http/http-server.ts';

const CONFIG = { '/connectors/a/config': { 'database.password': 's3cret', name: 'a' } };
const RUNNING = { state: 'RUNNING' };
const COUNTS = { last_success: null, lag: null, retries: 0, skipped: 0 };
const PROGRESS = { ...COUNTS, resources: [], resource_count: 0, failing_resource_count: 0 };

/** The worker responds by path with JSON, a text or a status, and otherwise with 404. */
function withWorker(
  responses: Record<string, object | string | number>,
  test: (api: ConnectApi, requests: string[]) => Promise<void>,
): Promise<void> {
  const sim = new Simulation({ seed: 1 });
  return sim.run(async () => {
    const requests: string[] = [];
    const server = new HttpServer({
      env: sim.host('worker').env,
      host: 'worker',
      port: 0,
      idleTimeoutMs: 60_000,
      async answer({ method, path }) {
        requests.push(`${method} ${path}`);
        const found = responses[path] ?? 404;
        const body = typeof found === 'string' ? found : JSON.stringify(found);
        return { status: typeof found === 'number' ? found : 200, contentType: 'application/json', body };
      },
    });
    await server.start();
    const address = { connectUrl: `http://worker:${server.port}` };
    const api = new ConnectApi(sim.host('client').env, address, new AbortController().signal);
    await test(api, requests);
    api.close();
    await server.close();
  });
}

describe('the client of a Connect worker', () => {
  it('counts the running, failed and retrying tasks', () => {
    const tasks = [
      { ...RUNNING, progress: PROGRESS },
      { ...RUNNING, trace: 'refused' },
      { ...RUNNING, progress: { ...PROGRESS, error: 'refused' } },
      { ...RUNNING, progress: { ...PROGRESS, failing_resource_count: 1 } },
      { state: 'FAILED', trace: 'refused' },
    ].map((task, id) => ({ id, ...task }));
    return withWorker({ '/connectors': { a: { status: { connector: RUNNING, tasks } } } }, async (api) => {
      const [row] = await listConnectors(api);
      assert.deepEqual([row?.runningTasks, row?.failedTasks, row?.retryingTasks], [4, 1, 3]);
    });
  });

  it('hides secrets in the config, the traces and the progress', () => {
    const resources = [{ ...COUNTS, name: 'to s3cret', skip_reason: 'not s3cret', error: 'bad s3cret' }];
    const tasks = [
      { id: 0, ...RUNNING, progress: { ...PROGRESS, resources, resource_count: 3 } },
      { id: 1, state: 'FAILED', trace: 'at s3cret' },
    ];
    return withWorker({ ...CONFIG, '/connectors/a/status': { connector: RUNNING, tasks } }, async (api) => {
      const details = await describeConnector(api, 'a');
      assert.deepEqual(details.config, [
        ['database.password', null],
        ['name', 'a'],
      ]);
      assert.deepEqual(
        details.tasks.map(({ trace, omittedResources, progress }) => [
          trace,
          omittedResources,
          progress.flatMap(({ resource, skipReason, error }) => [resource, skipReason, error]),
        ]),
        [
          [null, 2, [null, null, null, 'to [hidden]', 'not [hidden]', 'bad [hidden]']],
          ['at [hidden]', 0, []],
        ],
      );
    });
  });

  it('takes only a missing status for that of an unassigned connector', async () => {
    await withWorker(CONFIG, async (api) =>
      assert.equal((await describeConnector(api, 'a')).state, 'UNASSIGNED'),
    );
    await withWorker({ ...CONFIG, '/connectors/a/status': 500 }, (api) =>
      assert.rejects(describeConnector(api, 'a'), { code: 'REFUSED' }),
    );
  });

  it('returns offsets with all their digits and without secrets, and refuses another response', async () => {
    const offsets = '{"offsets":[{"partition":{"url":"s3cret"},"offset":{"lsn":9007199254740993}}]}';
    await withWorker({ ...CONFIG, '/connectors/a/offsets': offsets }, async (api) =>
      assert.deepEqual(await connectorOffsets(api, 'a'), [
        { partition: '{"url":"[hidden]"}', offset: '{"lsn":9007199254740993}' },
      ]),
    );
    await withWorker({ ...CONFIG, '/connectors/a/offsets': {} }, (api) =>
      assert.rejects(connectorOffsets(api, 'a'), { code: 'BAD_RESPONSE' }),
    );
  });

  it('sends each change, and rejects if the worker refuses it', () =>
    withWorker({}, async (api, requests) => {
      for (const [change, request] of [
        [() => setConnectorState(api, 'a', 'pause'), 'PUT /connectors/a/pause'],
        [() => restartConnector(api, 'a', true), 'POST /connectors/a/restart'],
        [() => restartTask(api, 'a', 2), 'POST /connectors/a/tasks/2/restart'],
        [() => resetConnectorOffsets(api, 'a'), 'DELETE /connectors/a/offsets'],
        [() => deleteConnector(api, 'a'), 'DELETE /connectors/a'],
      ] as const) {
        await assert.rejects(change, { code: 'NOT_FOUND' });
        assert.equal(requests.at(-1), request);
      }
    }));
});
