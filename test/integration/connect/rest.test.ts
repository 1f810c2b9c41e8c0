import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { password, sinkConnector, startConnect, string } from '../../../src/connect/index.ts';
import { readConnectFiles } from '../../../src/connect/rest/connector-files.ts';
import { restServer } from '../../../src/connect/rest/rest-server.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { startCluster, type TestCluster } from '../../../src/testkit/index.ts';
import { callConnect } from '../../../tools/peers/connect.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { builtPath } from '../../support/built.ts';
import { differences, recordedSession, runRestSession } from '../../support/connect/rest-session.ts';
import { unlessSymbolicLinks } from '../../support/system-features.ts';

describe('the REST API of Connect', () => {
  // The path in a config provider's reference cannot have a colon, so on Windows it must be on the current drive.
  const workspace = new Workspace('connect-rest', process.platform === 'win32' ? builtPath('.') : undefined);
  let cluster: TestCluster;
  before(async () => {
    cluster = await startCluster();
  });
  after(async () => {
    await cluster.close();
    workspace.remove();
  });
  const worker = (group: string, options = {}, config = {}) =>
    startConnect({
      bootstrapServers: cluster.bootstrapServers,
      config: {
        'group.id': group,
        'offset.flush.interval.ms': 100,
        'offset.storage.partitions': 1,
        ...config,
      },
      logLevel: 'silent',
      ...options,
    });

  it("responds as Apache's worker did", async () => {
    await using connect = await worker('session', { allowedPaths: [workspace.path] });
    assert.deepEqual(differences(await runRestSession(connect.url, workspace), recordedSession()), []);
  });

  it('serves metrics, refuses the name .. and routes its escaped form to the connector', async () => {
    await using connect = await worker('dots', { allowedPaths: [workspace.path] });
    assert.match(
      await (await fetch(`${connect.url}/metrics`)).text(),
      /^streamkeeper_connect_worker_healthy \d$/m,
    );
    const config = { 'connector.class': 'FileStreamSink', topics: 't', file: join(workspace.path, 'dots') };
    const { body } = await callConnect(connect.url, 'POST', '/connectors', { name: '..', config });
    assert.match(JSON.stringify(body), /cannot be part of a URL/);
    const deletion = await new Promise<string>((resolve, reject) => {
      request(connect.url, { method: 'DELETE', path: '/connectors/%2E%2E' }, (response) =>
        resolve(textOf(response)),
      )
        .on('error', reject)
        .end();
    });
    assert.match(deletion, /Connector \.\. not found/);
  });

  it('hides secrets, keeps those that are sent back masked, and confines files', async (t) => {
    const leaky = sinkConnector({
      name: 'Leaky',
      config: { pin: password(), url: string('') },
      open({ pin, url }) {
        throw new Error(`cannot use ${pin} at ${url}`);
      },
    });
    const [files, secrets] = [workspace.dir('files'), workspace.dir('secrets').replace(/^\w:/, '')];
    const pinIn = (name: string) => `\${file:${secrets}/${name}:pin}`;
    workspace.file('secrets/db', 'pin=from-the-file');
    const outside = workspace.file('files-outside', 'pin=outside');
    await using connect = await worker(
      'secrets',
      { plugins: [leaky], allowedPaths: [files] },
      {
        'config.providers': 'file',
        'config.providers.file.class': 'org.apache.kafka.common.config.provider.FileConfigProvider',
        'config.providers.file.param.allowed.paths': secrets,
      },
    );
    const text = async (method: string, path: string, body?: object) =>
      JSON.stringify((await callConnect(connect.url, method, path, body)).body);
    const failed = (name: string) =>
      until(
        'the failure',
        async () => /"FAILED".*/.exec(await text('GET', `/connectors/${name}/status`))?.[0],
        { everyMs: 10 },
      );
    const config = {
      name: 'a',
      'connector.class': 'Leaky',
      topics: 't',
      pin: 'hunter2',
      url: 'db://me:hunter3@host',
    };
    const responses = [await text('PUT', '/connectors/a/config', config), await failed('a')];
    for (const path of ['/a', '/a/config', '/a/tasks', '/a/tasks-config', '?expand=info&expand=status'])
      responses.push(await text('GET', `/connectors${path}`));
    responses.push(await text('PUT', '/connector-plugins/Leaky/config/validate', config));
    for (const response of responses) assert.match(response, /^(?!.*hunter).*db:\/\/me:\[hidden\]@host/);

    const shown = JSON.parse(await text('GET', '/connectors/a/config'));
    await text('PUT', '/connectors/a/config', { ...shown, topics: 'u' });
    assert.deepEqual((await connect.worker.connector('a')).config, { ...config, topics: 'u' });
    const put = (changes: object) =>
      text('PUT', '/connectors/b/config', { ...config, name: 'b', ...changes });
    assert.match(await put({ pin: shown.pin }), /400.*pin has the placeholder/);

    assert.match(await put({ pin: pinIn('db') }), /"pin":"\$\{file:/);
    assert.match(await failed('b'), /cannot use \[hidden\]/);
    assert.match(await put({ 'consumer.override.config.providers': 'file' }), /400.*worker's properties/);
    assert.match(await put({ 'consumer.override.ssl.truststore.location': outside }), /400.*--allow-path/);
    for (const file of [outside, `${files}/../files-outside`, `${secrets}/db`])
      assert.match(await put({ 'connector.class': 'FileStreamSink', file }), /400.*file: .*--allow-path/);
    await t.test(
      'refuses symbolic links that leave the allowed paths',
      { skip: unlessSymbolicLinks() },
      async () => {
        for (const directory of [files, secrets]) symlinkSync(outside, join(directory, 'link'));
        symlinkSync(`${outside}.new`, join(files, 'dangling'));
        assert.match(await put({ pin: pinIn('link') }), /400.*pin: .*outside the allowed/);
        for (const file of [`${files}/link`, `${files}/dangling`])
          assert.match(await put({ 'connector.class': 'FileStreamSink', file }), /400.*file: .*--allow-path/);
      },
    );
    assert.match(await put({ 'connector.class': outside }), /500.*no plugin .*--plugin/);
    assert.match(await put({ 'errors.deadletterqueue.topic.name': 't' }), /400.*own dead letters/);

    for (const headers of [
      { origin: 'http://page.example' },
      { host: 'page.example', 'user-agent': 'Mozilla/5.0' },
    ]) {
      const status = await new Promise((resolve, reject) => {
        request(connect.url, { headers }, (response) => resolve(response.resume().statusCode))
          .on('error', reject)
          .end();
      });
      assert.equal(status, 403);
    }
  });

  it('refuses a worker that would be open to the network, or less secure than its properties', async () => {
    await assert.rejects(worker('x', {}, { listeners: 'http://:0' }), /anyone on the network.*--users-file/);
    await assert.rejects(worker('x', {}, { listeners: 'https://127.0.0.1:0' }), /--tls-cert/);
    await assert.rejects(worker('x', {}, { 'rest.extension.classes': 'Auth' }), /rest.extension.classes/);
    await assert.rejects(
      worker('x', {}, { 'value.converter': 'JsonConvertor' }),
      /value.converter: .*use JsonConverter/,
    );
  });

  it('reads connector files with a byte order mark and CRLF', () => {
    const read = (...texts: string[]) =>
      readConnectFiles(
        createNodeEnv().disk,
        texts.map((text, at) => workspace.file(`file${at}`, `\ufeff${text}\r\n`)),
      );
    const connector = { name: 'ü', config: { n: '1', name: 'ü' }, initial_state: 'RUNNING' };
    assert.deepEqual(
      read('group.id=g', 'name=ü\r\nn=1', '{"name":"ü","config":{"n":1}}', '[{"name":"ü","n":1}]'),
      {
        config: { 'group.id': 'g' },
        connectors: [connector, connector, connector],
      },
    );
    assert.throws(() => read('{"password":hunter2}'), /file0: The JSON is malformed(?!.*hunter)/);
    assert.throws(() => read('a=b', 'topic=t'), /file1: name and connector.class are missing/);
  });

  it('requires a password of its users, and refuses changes by read-only ones', async () => {
    const users = [
      { name: 'admin', password: 'a' },
      { name: 'app', password: 'b', readOnly: true },
    ];
    const server = restServer(createNodeEnv(), {
      host: '127.0.0.1',
      port: 0,
      users,
      listen: undefined,
      backend: () => undefined,
    });
    await server.start();
    const statusOf = async (call: string) => {
      const [method = '', login = ''] = call.split(' ');
      const headers = { authorization: `Basic ${btoa(login)}` };
      return (await fetch(`http://127.0.0.1:${server.port}/connectors/a`, { method, headers })).status;
    };
    const calls = ['GET', 'GET admin:b', 'GET app:b', 'DELETE app:b', 'DELETE admin:a'];
    const statuses = await Promise.all(calls.map(statusOf)).finally(() => server.close());
    // An accepted request finds that the worker is still starting.
    assert.deepEqual(statuses, [401, 401, 503, 403, 503]);
  });
});
