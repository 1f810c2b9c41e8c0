import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { request as secureRequest } from 'node:https';
import { createAdmin } from '../../../src/clients/index.ts';
import { start } from '../../../src/embedded/index.ts';
import { startApacheConnect, startOurConnect } from '../../../tools/peers/connect.ts';
import { startOurs } from '../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../tools/workspace.ts';
import {
  differences,
  recordedSession,
  runRestSession,
  SESSION_FILE,
  type Session,
} from '../../support/connect/rest-session.ts';
import type { Scenario } from '../scenario.ts';

async function sessionOn(toolbox: Toolbox, startWorker: typeof startOurConnect): Promise<Session> {
  const workspace = new Workspace('connect-rest');
  const kafka = await startOurs(toolbox, { data: workspace.dir('data') });
  try {
    const config = { 'offset.flush.interval.ms': '100' };
    const worker = await startWorker(toolbox, { bootstrap: kafka.bootstrap, workspace, config });
    const isApache = startWorker === startApacheConnect;
    return await runRestSession(worker.url, workspace, { isApache }).finally(() => worker.stop());
  } finally {
    await kafka.stop();
    workspace.remove();
  }
}

/** With RECORD_CONNECT_SESSION set, it rewrites the golden file that `npm test` replays. */
export const connectRestScenario: Scenario = {
  name: 'connect, REST session',
  shows: "a session with every route gets the same statuses and response shapes from our worker and Apache's",
  fullOnly: true,
  async run({ toolbox }) {
    const apache = await sessionOn(toolbox, startApacheConnect);
    if (process.env['RECORD_CONNECT_SESSION'] !== undefined) {
      const lines = Object.entries(apache).map((entry) =>
        entry.map((part) => JSON.stringify(part)).join(': '),
      );
      writeFileSync(SESSION_FILE, `{\n${lines.join(',\n')}\n}\n`);
    }
    assert.deepEqual(apache, recordedSession());
    assert.deepEqual(differences(await sessionOn(toolbox, startOurConnect), apache), []);
    return `${Object.keys(apache).length} requests`;
  },
};

export const connectSecuredScenario: Scenario = {
  name: 'connect, secured start',
  shows: "only admin changes connectors, through the REST API or the worker's topics",
  fullOnly: true,
  async run() {
    await using servers = await start({
      storage: 'memory',
      kafka: { port: 0 },
      zookeeper: { port: 0 },
      security: true,
      connect: { config: { 'offset.storage.partitions': 1 } },
      logLevel: 'silent',
    });
    const { security } = servers;
    const statusOf = (method: string, auth?: string) =>
      new Promise((resolve, reject) => {
        const options = { method, auth, ca: security.ca };
        secureRequest(`${servers.connect?.url}/connectors/a`, options, (response) =>
          resolve(response.resume().statusCode),
        )
          .on('error', reject)
          .end();
      });
    const login = (name: string) => `${name}:${security.user(name).password}`;
    const calls = [
      ['GET'],
      ['GET', 'admin:wrong'],
      ['GET', login('app')],
      ['DELETE', login('app')],
      ['DELETE', login('admin')],
    ];
    assert.deepEqual(
      await Promise.all(calls.map(([method = '', auth]) => statusOf(method, auth))),
      [401, 401, 404, 403, 404],
    );
    await using app = createAdmin({
      bootstrapServers: servers.bootstrapServers,
      ...security.user('app').options,
    });
    await assert.rejects(app.deleteTopics(['connect-configs']), /TOPIC_AUTHORIZATION_FAILED/);
    return 'HTTPS, Basic authentication and ACLs';
  },
};
