import assert from 'node:assert/strict';
import { it } from 'node:test';
import { INCOMPLETE_LOGS_KEY, STRAY_LOGS_KEY } from '../../../../src/base/log-directory-status.ts';
import { statusEntries } from '../../../../src/kafka/server/handlers/status-entries.ts';
import { logEnv } from '../../../support/kafka/log-env.ts';
import { fake } from '../../../support/kafka/rule-tables.ts';

it("a broker's status lists its incomplete and stray logs, but not KRaft's metadata log", async () => {
  const env = logEnv();
  for (const name of ['t-0', 't-1', 't-2.1-stray', '__cluster_metadata-0.1-stray'])
    env.disk.makeDirectory(`/a/${name}`);
  const allLogs = () => [
    { directory: '/a/t-0', missingRanges: [] },
    { directory: '/a/t-1', missingRanges: [{ from: 0, to: 1 }] },
  ];
  const entries = await statusEntries(fake({ env, logs: { liveLogDirs: ['/a'], allLogs } }), [
    INCOMPLETE_LOGS_KEY,
    STRAY_LOGS_KEY,
  ]);
  assert.deepEqual(
    entries.map(({ name, value }) => [name, JSON.parse(value ?? '')]),
    [
      [INCOMPLETE_LOGS_KEY, { count: 1, paths: ['/a/t-1'] }],
      [STRAY_LOGS_KEY, { count: 1, paths: ['/a/t-2.1-stray'] }],
    ],
  );
});
