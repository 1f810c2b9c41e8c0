// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the variables of the configuration have this syntax
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { httpSink } from '../../../src/connect/connectors/http/index.ts';
import { parseConfig } from '../../../src/connect/core/config.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { HttpServer } from '../../../src/http/http-server.ts';
import { setVariable } from '../../support/variables.ts';

type Request = { method: string; path: string; body: string; auth: string | undefined; atMs: number };
type Reply = { status: number; headers?: Record<string, string>; body?: string };
type Bed = { put(): Promise<void>; requests: Request[]; rejected: string[] };

/** `put` always passes the same records, as a retry does. */
async function withSink(
  own: Record<string, string>,
  pairs: [unknown, unknown][],
  respond: (request: Request, count: number) => Reply | Promise<Reply>,
  story: (bed: Bed) => Promise<void>,
) {
  const sim = new Simulation({ seed: 1 });
  const { env } = sim.host('worker');
  const requests: Request[] = [];
  const rejected: string[] = [];
  const server = new HttpServer({
    env: sim.host('api').env,
    host: '0.0.0.0',
    port: 80,
    idleTimeoutMs: 600_000,
    async answer({ method, url, headers, readBody }) {
      const body = method === 'DELETE' ? '' : `${await readBody(1000)}`;
      const request = {
        method,
        path: url.pathname,
        body,
        auth: headers.get('authorization'),
        atMs: env.clock.monotonicMs(),
      };
      return { body: '', ...(await respond(request, requests.push(request))) };
    },
  });
  const settings = { 'http.api.url': 'http://api/secret-path', ...own };
  const records = pairs.map(([key, value], offset) => ({
    topic: 't',
    key,
    value,
    original: { topic: 't', partition: 0, offset },
  }));
  await sim.run(async () => {
    await server.start();
    const reject = ({ key }: { key: unknown }, error: unknown) => rejected.push(`${key}: ${error}`);
    const task = await httpSink.open(parseConfig(httpSink.config, settings), {
      env,
      log: env.log,
      settings,
      reject,
      retained: new Set(),
      written: () => undefined,
    } as never);
    await story({ put: async () => task.put(records, new AbortController().signal), requests, rejected });
    await task.close?.();
    await server.close();
  });
}

const numbers = [1, 2, 3, 4].map((n): [unknown, unknown] => [n, { n }]);
const json = { 'request.body.format': 'json', 'batch.max.size': '2' };
const ok = () => ({ status: 200 });

describe('the HTTP sink', () => {
  it('waits for Retry-After and repeats only the failed batch', async () => {
    const respond = (_: Request, count: number) =>
      count === 2 ? { status: 429, headers: { 'Retry-After': '7' } } : ok();
    await withSink(json, numbers, respond, async ({ put, requests }) => {
      await assert.rejects(put(), {
        name: 'RetriableError',
        message: 'http://api responded to POST with status 429',
      });
      await put();
      assert.deepEqual(
        requests.map(({ body }) => body),
        ['[{"n":1},{"n":2}]', '[{"n":3},{"n":4}]', '[{"n":3},{"n":4}]'],
      );
      assert.ok((requests[2]?.atMs ?? 0) - (requests[1]?.atMs ?? 0) >= 7000);
    });
  });

  it('reads a Retry-After date without a time zone as GMT', async (t) => {
    setVariable(t, 'TZ', 'Asia/Shanghai');
    const time = new Date(new Simulation({ seed: 1 }).host('api').env.clock.nowMs() + 8000);
    const asctime = time.toUTCString().replace(/(\w+), (\d+) (\w+) (\d+) (\S+) GMT/, '$1 $3 $2 $5 $4');
    const respond = (_: Request, count: number) =>
      count === 1 ? { status: 503, headers: { 'Retry-After': asctime } } : ok();
    await withSink(json, numbers, respond, async ({ put, requests }) => {
      await assert.rejects(put(), { name: 'RetriableError' });
      await put();
      const waitedMs = (requests[1]?.atMs ?? 0) - (requests[0]?.atMs ?? 0);
      assert.ok(waitedMs > 6000 && waitedMs < 9000, `${waitedMs} ms`);
    });
  });

  it('isolates a refused record from its batch', async () => {
    const respond = ({ body }: Request) => (body.includes('3') ? { status: 422, body: 'secret' } : ok());
    await withSink(
      { ...json, 'batch.max.size': '4' },
      numbers,
      respond,
      async ({ put, requests, rejected }) => {
        await put();
        assert.deepEqual(rejected, ['3: DataError: http://api responded to POST with status 422']);
        assert.deepEqual(
          requests.map(({ body }) => body).filter((body) => !body.includes('3')),
          ['[{"n":1},{"n":2}]', '[{"n":4}]'],
        );
      },
    );
  });

  it('counts timeouts and statuses with max.retries.count.timeouts', async () => {
    const respond = (_: Request, count: number) =>
      count === 2 ? { status: 500 } : new Promise<Reply>(() => {});
    const settings = { 'max.retries': '2', 'max.retries.count.timeouts': 'true' };
    await withSink(settings, [['a', 'x']], respond, async ({ put, rejected }) => {
      for (const message of [/30000 ms/, /500/])
        await assert.rejects(put(), { name: 'RetriableError', message });
      await put();
      assert.match(rejected.join(), /^a: DataError: .*30000 ms$/);
    });
  });

  it('retries timeouts and statuses without limit if max.retries is not set', async () => {
    const respond = (_: Request, count: number) =>
      count % 2 ? { status: 503 } : new Promise<Reply>(() => {});
    await withSink({}, [['a', 'x']], respond, async ({ put, rejected }) => {
      for (let attempt = 0; attempt < 30; attempt++) await assert.rejects(put(), { name: 'RetriableError' });
      assert.deepEqual(rejected, []);
    });
  });

  it('counts only statuses by default', async () => {
    const respond = (_: Request, count: number) =>
      count === 2 ? { status: 500 } : new Promise<Reply>(() => {});
    const settings = { 'max.retries': '0' };
    await withSink(settings, [['a', 'x']], respond, async ({ put, rejected }) => {
      await assert.rejects(put(), { name: 'RetriableError' });
      await put();
      assert.match(rejected.join(), /status 500$/);
    });
  });

  it('rejects no record while it cannot connect', async () => {
    const settings = { 'max.retries': '0', 'http.api.url': 'http://api:81/' };
    await withSink(settings, [['a', 'x']], ok, async ({ put, rejected }) => {
      await assert.rejects(put(), { name: 'RetriableError' });
      assert.deepEqual(rejected, []);
    });
  });

  it('fails on a status that would refuse every record, and follows no redirect', async () => {
    const auth = { 'auth.type': 'BASIC', 'connection.user': 'a', 'connection.password': 'secret' };
    for (const status of [307, 401, 404])
      await withSink(
        auth,
        numbers,
        () => ({ status, headers: { Location: '/other' } }),
        async ({ put, requests, rejected }) => {
          await assert.rejects(
            put(),
            (error: Error) => error.name === 'Error' && !/secret/.test(error.message),
          );
          assert.deepEqual([requests.map(({ auth }) => auth), rejected], [['Basic YTpzZWNyZXQ='], []]);
        },
      );
  });

  it('escapes keys in the URL and deletes for tombstones', async () => {
    const settings = {
      'http.api.url': 'http://api/${topic}/${key}',
      'behavior.on.null.values': 'delete',
      'batch.max.size': '9',
      'batch.separator': '\n',
    };
    const pairs: [unknown, unknown][] = [
      ['a/?', 'x'],
      ['a/?', 'y'],
      ['..', null],
      ['b', null],
    ];
    await withSink(
      settings,
      pairs,
      ({ method }) => ({ status: method === 'DELETE' ? 404 : 204 }),
      async ({ put, requests, rejected }) => {
        await put();
        assert.deepEqual(
          requests.map(({ method, path, body }) => `${method} ${path} ${body}`),
          ['POST /t/a%2F%3F x\ny', 'DELETE /t/b '],
        );
        assert.equal(rejected.length, 1);
      },
    );
  });

  it('fails instead of retrying after a response that is too large', async () => {
    const respond = () => ({ status: 200, body: 'x'.repeat(16 * 1024 * 1024) });
    await withSink(json, numbers, respond, ({ put }) =>
      assert.rejects(put(), { name: 'Error', message: /exceeds 16777216 bytes: lower batch.max.size/ }),
    );
  });

  it('sends sensitive.headers', async () => {
    const settings = { ...json, 'sensitive.headers': 'Authorization:Key abc' };
    await withSink(
      settings,
      numbers,
      () => ({ status: 200 }),
      async ({ put, requests }) => {
        await put();
        assert.equal(requests[0]?.auth, 'Key abc');
      },
    );
  });

  it('replaces an OAuth token that has expired', async () => {
    const settings = {
      ...json,
      'auth.type': 'OAUTH2',
      'oauth2.token.url': 'http://api/token',
      'oauth2.client.id': 'a',
      'oauth2.client.secret': 'secret',
    };
    const respond = ({ path }: Request, count: number) =>
      path === '/token'
        ? { status: 200, body: `{"access_token":"t${count}"}` }
        : { status: count === 3 ? 401 : 200 };
    await withSink(settings, numbers, respond, async ({ put, requests }) => {
      await put();
      const basic = 'Basic YTpzZWNyZXQ=';
      assert.deepEqual(
        requests.map(({ auth }) => auth),
        [basic, 'Bearer t1', 'Bearer t1', basic, 'Bearer t4'],
      );
    });
  });
});
