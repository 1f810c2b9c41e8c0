import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { after, before, describe, it } from 'node:test';
import { Validator } from '@cfworker/json-schema';
import { createConsumer } from '../../../src/clients/kafka/index.ts';
import { connectZooKeeper } from '../../../src/clients/zookeeper/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { describeApi, startTestKitServer, type TestKitServer } from '../../../src/testkit/http/server.ts';

describe("the test kit's HTTP API", { timeout: 120_000 }, () => {
  const { paths } = JSON.parse(JSON.stringify(describeApi()));
  const warnings: string[] = [];
  let server: TestKitServer;
  before(async () => {
    server = await startTestKitServer(createNodeEnv({ logLevel: 'silent' }), 0, (text) =>
      warnings.push(text),
    );
  });
  after(() => server.close());

  /** Also checks a successful exchange against the OpenAPI description. */
  async function call(method: string, path: string, body?: unknown, token = server.token) {
    const response = await fetch(server.url + path, {
      method,
      headers: { Authorization: `Bearer ${token}` },
      body: typeof body === 'string' ? body : JSON.stringify(body),
    });
    const result = JSON.parse(await response.text());
    if (!response.ok) throw new Error(`${response.status} ${result.error.code} ${result.error.message}`);
    const key = Object.keys(paths).find((each) =>
      new RegExp(`^${each.replace(/{\w+}/g, '[^/]+')}$`).test(path),
    );
    const { requestBody, responses } = paths[key ?? ''][method.toLowerCase()];
    for (const [part, value] of [
      [requestBody, body],
      [responses[200], result],
    ]) {
      if (typeof value !== 'object') continue;
      assert.deepEqual(
        new Validator(part.content['application/json'].schema, '2020-12').validate(value).errors,
        [],
      );
    }
    return result;
  }

  async function start(options: object = {}) {
    const defaults = { topics: ['orders'], logLevel: 'silent', assertionTimeout: '20 s' };
    const info = await call('POST', '/clusters', { ...defaults, ...options });
    const using = (method: string) => (path: string, body?: unknown) =>
      call(method, `/clusters/${info.id}${path}`, body);
    return { info, get: using('GET'), post: using('POST'), remove: using('DELETE') };
  }

  it('compares every digit of a 64-bit integer', async () => {
    const { post } = await start();
    const [id, neighbor] = ['9007199254740993', '9007199254740992'];
    await post('/topics/orders/produce', `{"records":[{"key":${id},"value":{"ids":[-${id}],"mass":6e24}}]}`);
    await post('/znodes/write', `{"path":"/last","data":${id}}`);
    for (const [path, fields] of [
      ['/topics/orders/should-have', '"expected":[{"value":{"mass":6e24,"ids":[-ID]}}]'],
      ['/topics/orders/should-contain', '"expected":{"key":ID}'],
      ['/znodes/should-have', '"path":"/last","expected":ID'],
    ] as const) {
      await post(path, `{${fields.replace('ID', id)}}`);
      await assert.rejects(
        post(path, `{${fields.replace('ID', neighbor)},"within":100}`),
        new RegExp(`422.*${neighbor}`, 's'),
      );
    }
  });

  it('needs the token', async () => {
    for (const token of ['', 'wrong'])
      await assert.rejects(call('POST', '/clusters', {}, token), /401 UNAUTHORIZED/);
  });

  it('gives each operation its own id in the OpenAPI description', async () => {
    const ids =
      JSON.stringify(await call('GET', '/openapi.json')).match(/"operationId":"\w+"/g) ?? assert.fail();
    assert.deepEqual([...new Set(ids)], [...ids]);
  });

  it('produces JSON numbers as they were written', async () => {
    const { post, remove } = await start();
    const json = String.raw`{ "n": [1.0, -0.0, 1E400, 9223372036854775807], "s": "\u003c \" ]" }`;
    await post(
      '/topics/orders/produce',
      ` { "records": ["a", {"key": 9007199254740993, "value": ${json}}, {"value": 1, "value": 2.50, "partition": 0.0}] }\n`,
    );
    const value = String.raw`{"n":[1.0,-0.0,1E400,9223372036854775807],"s":"< \" ]"}`;
    await post('/topics/orders/should-have', { expected: ['a', { key: '9007199254740993', value }, '2.50'] });
    await post('/topics/orders/should-contain', { expected: { value: 2.5 } });
    await remove('');
  });

  it('stores text, JSON, null and bytes, and reports a failed assertion with the events', async () => {
    const { post, get, remove } = await start({ topics: { constructor: 1 } });
    const bytes = { $base64: '/wA=' };
    const expected = ['é', { key: bytes, value: { a: 1, b: 2 }, headers: { h: bytes } }, { value: null }];
    await post('/topics/constructor/produce', { records: expected });
    const { records } = await post('/topics/constructor/should-have', { expected });
    assert.deepEqual(
      records.map(({ value }: { value: unknown }) => value),
      ['é', '{"a":1,"b":2}', null],
    );
    assert.deepEqual(await post('/topics/constructor/read', '{"isolationLevel":null}'), { records });
    const { record } = await post('/topics/constructor/should-contain', { expected: { value: { a: 1 } } });
    assert.deepEqual([record.raw.key, record.raw.headers], ['/wA=', [{ key: 'h', value: '/wA=' }]]);
    await assert.rejects(
      post('/topics/constructor/should-have', { expected: 4, within: 0 }),
      /422 ASSERTION_FAILED.*should have 4 records.*Recent cluster events/s,
    );
    await post('/topics/other/create', { partitions: 2 });
    await remove('/topics/constructor');
    assert.deepEqual(await get('/topics'), { topics: ['other'] });
  });

  it('deletes a released cluster', async () => {
    const { post } = await start();
    await post('/release');
    await assert.rejects(post('/reset'), /404 NOT_FOUND/);
  });

  it('gives each test class its own baseline on top of the enclosing one', async () => {
    const { post, get } = await start();
    await post('/topics/orders/produce', { records: ['shared'] });
    for (const name of ['prices', 'stock']) {
      await post('/begin-class');
      await post(`/topics/${name}/create`);
      await post('/topics/orders/produce', { records: [name] });
      for (const test of ['first', 'second']) {
        await post('/begin-test', { clean: true });
        assert.deepEqual(await get('/topics'), { topics: ['orders', name] });
        await post('/topics/orders/should-have', { expected: ['shared', name] });
        await post(`/topics/${name}/produce`, { records: [test] });
        await post(`/topics/${name}/should-have`, { expected: [test] });
      }
      await post('/end-class');
    }
    await assert.rejects(post('/end-class'), /409.*no class has begun/);
  });

  it('passes an explicit baseline on to classes that share their setup, and lets nested ones add to it', async () => {
    const { post } = await start();
    const begin = async (records: string[], expected: string[]) => {
      await post('/begin-class', { shareSetup: true });
      if (records.length > 0) await post('/topics/orders/produce', { records });
      await post('/begin-test', { clean: true });
      await post('/topics/orders/should-have', { expected });
    };
    await post('/topics/orders/produce', { records: ['startup'] });
    await begin(['first'], ['startup', 'first']);
    await post('/end-class');
    await begin(['second'], ['startup', 'second']);
    await post('/set-baseline');
    await begin(['nested'], ['startup', 'second', 'nested']);
    await post('/end-class');
    await post('/end-class');
    await begin([], ['startup', 'second']);
  });

  it('begins the first test when a consumer from the latest offset has its position', async (t) => {
    const { info, post } = await start();
    const fault = await post('/faults/kafka', {
      api: 'ListOffsets',
      effect: 'delay',
      duration: 300,
      times: 1,
    });
    const { values, close } = consume(info.bootstrapServers, 'latest');
    t.after(close);
    await post(`/faults/${fault.id}/hit`);
    await post('/begin-test', { clean: true });
    await post('/topics/orders/produce', { records: ['a'] });
    await post('/groups/a%2Fb/should-have-no-lag');
    assert.deepEqual(values, ['a']);
  });

  it("shows only the current test's events in a failure", async () => {
    const { post, get } = await start();
    await post('/reset');
    assert.doesNotMatch((await get('/events')).recent, /expire/);
    await post('/begin-test');
    const fail = () => post('/topics/orders/should-have', { expected: 1, within: 0 });
    await assert.rejects(fail(), /Recent cluster events: none during this test$/);
    await post('/topics/other/create');
    await assert.rejects(fail(), /Recent cluster events:(?:\n.*other.*)+$/);
  });

  for (const [notation, record, option] of [
    ['python', String.raw`{'key': b'\xffa', 'value': {'isPaid': [True, None, 'null']}}`, 'first_broker_id'],
    ['java', '{key=new byte[] {-1, 97}, value={isPaid=[true, null, "null"]}}', 'firstBrokerId'],
  ] as const)
    it(`writes values and options in ${notation} notation`, async () => {
      const { post } = await start({ notation });
      const expected = { key: { $base64: '/2E=' }, value: { isPaid: [true, null, 'null'] } };
      await assert.rejects(post('/topics/orders/should-contain', { expected, within: 0 }), (error) =>
        String(error).includes(record),
      );
      await assert.rejects(start({ notation, firstBrokerId: -1 }), new RegExp(`400.* ${option} is -1`));
    });

  it('reads, writes and asserts on the znodes of ZooKeeper alone', async () => {
    const { info, post } = await start({ brokers: 0, topics: {}, brokerProperties: [] });
    assert.deepEqual([info.bootstrapServers, info.brokers], ['', []]);
    const path = '/config/shop';
    await post('/znodes/write', `{"path": "${path}", "data": {"rate": 1.0, "tax": null}}`);
    assert.equal((await post('/znodes/read', { path })).data, '{"rate":1.0,"tax":null}');
    await post('/znodes/should-have', { path, expected: { rate: 1, tax: null } });
    await post('/znodes/write', { path, data: { $base64: '/wA=' } });
    assert.equal((await post('/znodes/read', { path })).raw, '/wA=');
    await assert.rejects(post('/znodes/should-be-gone', { path, within: 0 }), /422.*it exists/);
    await post('/znodes/should-have-children', { path: '/config', expected: ['shop'] });
    await post('/znodes/delete', { path: '/config' });
    assert.deepEqual(await post('/znodes/exists', { path }), { exists: false });
    assert.deepEqual(await post('/znodes/children', { path: '/' }), { children: ['zookeeper'] });
    await assert.rejects(post('/znodes/read', { path }), /409.*config.shop/);
    await assert.rejects(post('/znodes/read', { path: 'shop' }), /400/);
    await assert.rejects(post('/topics/orders/read'), /409.*only ZooKeeper/);
  });

  it("hands out a secured cluster's client settings, and changes its ACLs", async () => {
    const { info, get, post } = await start({
      security: { users: [{ name: 'shop', password: 'secret' }], acls: [] },
      containers: { bind: '127.0.0.1' },
      brokerProperties: ['listeners=SASL_SSL://localhost:0'],
    });
    assert.match(info.containers.bootstrapServers, /^host\.docker\.internal:\d+$/);
    const { python, tls } = await post('/client-settings', { mechanism: 'PLAIN', containers: true });
    assert.deepEqual(python, {
      bootstrap_servers: info.containers.bootstrapServers,
      security_protocol: 'SASL_SSL',
      sasl_mechanism: 'PLAIN',
      sasl_plain_username: 'shop',
      sasl_plain_password: 'secret',
    });
    assert.deepEqual(tls, { ca: info.security.ca, certificate: null, key: null });
    const acl = { principal: 'User:shop', operation: 'READ', resourceType: 'TOPIC', resourceName: 'orders' };
    await post('/acls/create', JSON.stringify({ acls: [{ ...acl, host: null }] }));
    assert.deepEqual((await get('/acls')).acls, [
      { ...acl, host: '*', patternType: 'LITERAL', permissionType: 'ALLOW' },
    ]);
    await post('/acls/delete', { acls: [acl] });
    await assert.rejects(post('/acls/delete', { acls: [acl] }), /400.*there is no ACL/);
  });

  it("accepts KRaft's listeners and broker ids from 0", async () => {
    const brokerProperties = ['listeners=EXTERNAL://localhost:0,CONTROLLER://localhost:0'];
    const { get, post } = await start({ brokers: 2, firstBrokerId: 0, brokerProperties });
    await post('/brokers/1/kill');
    assert.deepEqual((await get('/topics/orders')).leaders, [0]);
  });

  it('produces records as large as the topic allows', async () => {
    const { post } = await start({ topics: { large: { config: { 'max.message.bytes': 5e6 } }, small: 1 } });
    const records = ['a'.repeat(2e6)];
    await post('/topics/large/produce', { records });
    await post('/topics/large/should-have', { expected: records });
    await assert.rejects(post('/topics/small/produce', { records }), /409.*raise max\.message\.bytes/);
  });

  it("takes @EmbeddedKafka's attributes, and the port of a released cluster", async () => {
    const released = await start();
    const address = released.info.bootstrapServers;
    await released.post('/release');
    const brokerProperties = [`listeners=PLAINTEXT://${address}`, 'log.dir=out\nmessage.max.bytes=200'];
    const { info, get, post } = await start({ brokers: 2, ports: [0], partitions: 2, brokerProperties });
    assert.equal(info.brokers[0].address, address);
    assert.match(warnings.join(), /ignoring log\.dir/);
    await assert.rejects(post('/topics/orders/produce', { records: ['a'.repeat(300)] }), /409 FAILED/);
    await assert.rejects(start({ ports: [Number(address.split(':')[1])] }), /409 FAILED.*EADDRINUSE/);
    assert.equal((await post('/brokers/1/kill')).isRunning, false);
    assert.deepEqual(await get('/topics/orders'), { exists: true, leaders: [2, 2] });
    assert.ok((await post('/advance', { duration: 'PT1H' })).now >= info.now + 3_600_000);
    assert.match((await get('/events')).recent, /^Recent cluster events:\n/);
  });

  function consume(bootstrapServers: string, autoOffsetReset: 'earliest' | 'latest' = 'earliest') {
    const consumer = createConsumer({
      bootstrapServers,
      groupId: 'a/b',
      autoOffsetReset,
      autoCommitIntervalMs: 50,
    });
    consumer.subscribe(['orders']);
    const values: string[] = [];
    const running = (async () => {
      for await (const { value } of consumer) values.push(String(value));
    })();
    return {
      values,
      close: () => Promise.all([consumer.close({ timeoutMs: 0, commit: false, leaveGroup: false }), running]),
    };
  }

  it('injects faults and cleans under a connected consumer', async (t) => {
    const { info, get, post } = await start();
    const fault = await post('/faults/kafka', {
      api: 'JoinGroup',
      effect: 'error',
      error: 'NOT_COORDINATOR',
      times: 1,
    });
    const { values, close } = consume(info.bootstrapServers);
    t.after(close);
    assert.deepEqual(await post(`/faults/${fault.id}/hit`), { id: fault.id, hits: 1, isActive: false });
    for (const value of ['a', 'b']) {
      await post('/topics/orders/produce', { records: [value] });
      await post('/groups/a%2Fb/should-have-no-lag');
      await post('/topics/orders/should-have', { expected: [value] });
      assert.equal((await post('/brokers/1/pause')).isPaused, true);
      await post('/clean');
    }
    assert.deepEqual(values, ['a', 'b']);
    assert.equal((await get('/groups/a%2Fb')).members.length, 1);
    assert.deepEqual(await get('/groups/a%2Fb/offsets'), { offsets: { 'orders-0': 2 } });
    assert.deepEqual(await post('/groups/a%2Fb/lag'), { lag: { 'orders-0': 0 } });
  });

  it('ignores the broker property port with a warning, so that cached Spring contexts can share it', async () => {
    await start({ brokerProperties: [`port=${new URL(server.url).port}`] });
    assert.match(warnings.join(), /ignoring port/);
  });

  it("fails a ZooKeeper session's operations, and expires it", async (t) => {
    const { info, get, post, remove } = await start();
    const client = await connectZooKeeper({ connectString: info.zookeeperConnect });
    t.after(() => client.close());
    const fault = { sessionId: String(client.sessionId), effect: 'error', error: 'NOAUTH' };
    await assert.rejects(post('/faults/zookeeper', { ...fault, times: 0 }), /400.*times is 0/);
    const { id } = await post('/faults/zookeeper', { ...fault, after: 1 });
    await client.getData('/');
    await assert.rejects(client.getData('/'), { code: 'NOAUTH' });
    await remove(`/faults/${id}`);
    await client.getData('/');
    await post('/faults/expire-session', { sessionId: `0x${client.sessionId.toString(16)}` });
    assert.match((await get('/events')).recent, /expire/);
  });

  it('takes .. for a name, not for the parent path', async () => {
    const { info, get } = await start();
    const path = `/v1/clusters/${info.id}/topics/..`;
    const headers = { Authorization: `Bearer ${server.token}` };
    const [response] = await once(request(server.url, { method: 'DELETE', path, headers }).end(), 'response');
    assert.equal(response.resume().statusCode, 409);
    assert.deepEqual(await get('/topics'), { topics: ['orders'] });
  });

  it('refuses bad input with its cause', async () => {
    for (const [body, message] of [
      ['{', 'not valid JSON'],
      [[], 'must be a JSON object'],
      [{ broker: 2 }, 'did you mean brokers'],
      [{ brokers: 1e9 }, 'from 1 to 32'],
      [{ topics: { a: { partitions: '1' } } }, 'topics.a.partitions: .*Expected number'],
      [{ topics: ['a b'] }, 'a b'],
      [{ config: ['a=b'] }, 'config: .*Expected Object'],
      [{ config: { 'num.partitions': 'x' } }, 'num.partitions'],
      [{ zookeeperConfig: { tickTime: 'x' } }, 'tickTime'],
      [{ ports: [0, 70_000] }, 'one port for each broker'],
      [{ brokerProperties: ['listeners=SSL://:0'] }, 'PLAINTEXT.*the option security'],
      [{ security: { users: ['broker'] } }, 'is taken'],
    ])
      await assert.rejects(
        call('POST', '/clusters', body),
        new RegExp(`400 INVALID_REQUEST .*${message}`, 's'),
      );
    const { post } = await start();
    for (const [path, body, message] of [
      ['/advance', {}, /400.*duration is required/],
      ['/reset', { all: true }, /400.*all is not a known field/],
      ['/reset?all=true', {}, /400.*query string/],
      ['/brokers/0/kill', {}, /400.*no broker 0/],
      ['/topics/orders/produce', { records: [{ value: { $base64: '!' } }] }, /400.*base64/],
      ['/topics/orders/produce', { records: [[]] }, /400/],
      ['/topics/orders/should-contain', '{"expected":{"value":[1e999]}}', /400.*range of a double/],
      ['/write-certificates', { directory: 'tls' }, /400.*absolute path/],
      ['/topics/orders/should-contain', { expected: [] }, /400.*not a list/],
      ['/topics/absent/read', {}, /409.*no topic absent/],
      ['/faults/kafka', { effect: 'delay' }, /400.*needs the field duration/],
      ['/faults/kafka', { effect: 'blackHole', when: 'after' }, /400.*does not take the field when/],
      ['/faults/kafka', { effect: 'blackHole', api: 'produce' }, /400.*did you mean Produce/],
      ['/faults/expire-session', {}, /400.*one of sessionId/],
      ['/faults/7/hit', {}, /404.*no fault 7/],
      ['/events', {}, /405/],
    ] as const)
      await assert.rejects(post(path, body), message);
  });
});
