import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { start } from '../../../src/embedded/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { openMetricsEndpoint } from '../../../src/metrics/endpoint.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { builtUrl } from '../../support/built.ts';

function statusOf(url: string | URL, headers: Record<string, string> = {}): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(url, { headers, agent: false }, (response) => resolve(response.resume().statusCode)).on(
      'error',
      reject,
    );
  });
}

test('a metrics port on loopback rejects the host names of web sites; on another address it accepts any', async (t) => {
  const env = createNodeEnv({ logLevel: 'silent' });
  // The socket is on loopback whatever address the endpoint asks for.
  const net = Object.assign(Object.create(env.net), {
    listen: (...[options, ...rest]: Parameters<typeof env.net.listen>) =>
      env.net.listen({ ...options, host: '127.0.0.1' }, ...rest),
  });
  for (const [host, byName] of [
    ['127.0.0.1', 403],
    ['0.0.0.0', 200],
  ] as const) {
    const options = { host, port: 0, sources: () => [], whyNotReady: () => undefined };
    const { url, close } = await openMetricsEndpoint({ ...env, net }, options);
    t.after(close);
    for (const name of ['site.example:9404', '127.0.0.1.example'])
      assert.equal(await statusOf(url, { host: name }), byName);
    for (const name of ['localhost:9404', '127.0.0.1', '[::1]:9404', 'host.docker.internal:9404'])
      assert.equal(await statusOf(url, { host: name }), 200);
  }
});

test('the metrics of secured servers need the token, and the probes do not', async (t) => {
  const workspace = new Workspace('metrics');
  t.after(() => workspace.remove());
  const directory = workspace.dir('security');
  await using servers = await start({
    ...{ zookeeper: { port: 0 }, kafka: { port: 0 }, metrics: { port: 0 } },
    ...({ storage: 'memory', logLevel: 'silent', security: { directory } } as const),
  });
  const url = servers.metricsUrl ?? '';
  const token = readFileSync(join(directory, 'metrics.token'), 'utf8');
  assert.equal(servers.metricsToken?.(), token);
  assert.equal(await statusOf(url), 401);
  assert.equal(await statusOf(url, { authorization: 'Bearer wrong' }), 401);
  assert.equal(await statusOf(url, { authorization: `Bearer ${token}`, host: 'broker.example' }), 200);
  for (const path of ['/health', '/ready']) assert.equal(await statusOf(new URL(path, url)), 200);
});

test('secured servers warn of each metrics port that needs no token', async (t) => {
  const workspace = new Workspace('metrics');
  t.after(() => workspace.remove());
  const script = `
    const { start } = await import(${JSON.stringify(builtUrl('src/embedded/index.js'))});
    const servers = await start(JSON.parse(process.argv[1]));
    await servers.close();`;
  const provider = {
    'metricsProvider.className': 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
    'metricsProvider.httpHost': '127.0.0.1',
    'metricsProvider.httpPort': 0,
  };
  const options = JSON.stringify({
    zookeeper: { port: 0, config: provider },
    kafka: { port: 0, config: { 'streamkeeper.metrics.listener': '127.0.0.1:0' } },
    storage: 'memory',
    security: { directory: workspace.dir('security') },
  });
  const { stdout, stderr } = await promisify(execFile)(process.execPath, [
    '--input-type=module',
    '-e',
    script,
    options,
  ]);
  assert.match(stdout + stderr, /streamkeeper.metrics.listener opens a port .* without a token/);
  assert.match(stdout + stderr, /metricsProvider.className opens a port .* without a token/);
});
