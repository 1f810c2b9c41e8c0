import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { after, before, beforeEach, describe, it } from 'node:test';
import { startCluster, type TestCluster } from '../../../src/testkit/index.ts';

const record = (name: string, ...fields: object[]) => JSON.stringify({ type: 'record', name, fields });
const ID = { name: 'id', type: 'int' };
const NOTE = { name: 'note', type: 'string' };
const V1 = record('Order', ID);
const OPTIONAL = record('Order', ID, { ...NOTE, default: '' });
const REQUIRED = record('Order', ID, NOTE);

/** GUIDs have their own tests. */
const withoutGuid = (key: string, value: unknown) => (key === 'guid' ? undefined : value);

describe("the schema registry's REST API", () => {
  let cluster: TestCluster;
  before(async () => {
    cluster = await startCluster();
  });
  beforeEach(() => cluster.reset());
  after(() => cluster.close());

  /** Resolves to the response body, or to the error code. */
  async function call(line: string, body?: object | string, headers = {}) {
    const [method = '', path] = line.split(' ');
    const response = await fetch(`${cluster.schemaRegistryUrl}${path}`, {
      method,
      headers: { 'content-type': 'application/vnd.schemaregistry.v1+json', ...headers },
      body: typeof body === 'object' ? JSON.stringify(body) : (body ?? null),
    });
    const json = JSON.parse(await response.text(), withoutGuid);
    if (response.ok) return json;
    assert.equal(String(json.error_code).slice(0, 3), String(response.status));
    lastMessage = json.message;
    return json.error_code;
  }
  let lastMessage = '';
  const register = async (subject: string, schema: string, more = {}) => {
    const result = await call(`POST /subjects/${subject}/versions`, { schema, ...more });
    return result.id ?? result;
  };
  const expect = async (rows: [line: string, expected: unknown, body?: object | string][]) => {
    for (const [line, expected, body] of rows) assert.deepEqual(await call(line, body), expected, line);
  };

  it('gives equal schemas one id, and finds them by id, version and text', async () => {
    assert.equal(await register('a', V1), 1);
    assert.equal(await register('a', JSON.stringify(JSON.parse(V1), null, 2)), 1);
    assert.equal(await register('a', OPTIONAL), 2);
    assert.equal(await register('x%2Fy.proto', V1), 1);
    const first = { subject: 'a', version: 1, id: 1, schema: V1 };
    await expect([
      ['GET /subjects', ['a', 'x/y.proto']],
      ['GET /subjects?subjectPrefix=x', ['x/y.proto']],
      ['GET /subjects/?offset=1&limit=5', ['x/y.proto']],
      ['GET /subjects/a/versions', [1, 2]],
      ['GET /subjects/a/versions/1', first],
      ['GET /subjects/a/versions/latest', { subject: 'a', version: 2, id: 2, schema: OPTIONAL }],
      ['GET /subjects/a/versions/-1/schema', JSON.parse(OPTIONAL)],
      ['GET /schemas/ids/1?fetchMaxId=true', { schema: V1, maxId: 2 }],
      ['GET /schemas/ids/1/subjects', ['a', 'x/y.proto']],
      ['GET /schemas/ids/2/versions', [{ subject: 'a', version: 2 }]],
      ['GET /schemas?subjectPrefix=a&limit=1', [first]],
      ['POST /subjects/a', first, { schema: V1 }],
      ['POST /subjects/a', 40403, { schema: REQUIRED }],
      ['POST /subjects/none', 40401, { schema: V1 }],
      ['GET /subjects/a/versions/3', 40402],
      ['GET /subjects/a/versions/0', 42202],
      ['GET /schemas/ids/3', 40403],
      ['GET /nothing', 404],
      ['PUT /subjects', 405],
    ]);
  });

  it('checks each of the seven levels against the right versions, in the right direction', async () => {
    // Version 1 has a note that is a string, and version 2 has none.
    const candidates = {
      addsRequired: record('Order', ID, { name: 'total', type: 'int' }),
      dropsRequired: record('Order'),
      reusesName: record('Order', ID, { name: 'note', type: 'int', default: 0 }),
      same: V1,
    };
    await register('a', OPTIONAL);
    await register('a', V1);
    for (const [compatibility, accepted] of Object.entries({
      NONE: 'addsRequired dropsRequired reusesName same',
      BACKWARD: 'dropsRequired reusesName same',
      BACKWARD_TRANSITIVE: 'dropsRequired same',
      FORWARD: 'addsRequired reusesName same',
      FORWARD_TRANSITIVE: 'addsRequired same',
      FULL: 'reusesName same',
      FULL_TRANSITIVE: 'same',
    })) {
      assert.deepEqual(await call('PUT /config/a', { compatibility }), { compatibility });
      for (const [name, schema] of Object.entries(candidates)) {
        const is_compatible = accepted.includes(name);
        const verdict = await call('POST /compatibility/subjects/a/versions', { schema });
        assert.deepEqual(verdict, { is_compatible }, `${compatibility} ${name}`);
        if (!is_compatible) assert.equal(await register('a', schema), 409);
      }
    }
    assert.match(lastMessage, /note.*oldSchemaVersion: 1.*FULL_TRANSITIVE/);
    assert.equal(await register('a', '{}', { schemaType: 'JSON' }), 409);
    await expect([
      [
        'POST /compatibility/subjects/a/versions/2',
        { is_compatible: true },
        { schema: candidates.reusesName },
      ],
      ['POST /compatibility/subjects/new/versions/latest', { is_compatible: true }, { schema: V1 }],
      ['POST /compatibility/subjects/new/versions/1', 40401, { schema: V1 }],
    ]);
  });

  it('inherits, changes and deletes settings', async () => {
    await register('a', V1);
    await expect([
      ['GET /config', { compatibilityLevel: 'BACKWARD' }],
      ['GET /config/a', 40408],
      ['PUT /config', { compatibility: 'FULL' }, { compatibility: 'full' }],
      ['GET /config/a?defaultToGlobal=true', { compatibilityLevel: 'FULL' }],
      ['PUT /config/a', 42203, { compatibility: 'SIDEWAYS' }],
      ['PUT /config/a', 42205, { defaultRuleSet: {} }],
      ['PUT /config/b', { alias: 'a' }, { alias: 'a' }],
      ['GET /subjects/b/versions', [1]],
      ['DELETE /config', { compatibilityLevel: 'FULL' }],
      ['GET /config', { compatibilityLevel: 'BACKWARD' }],
      ['DELETE /config/a', 40408],
    ]);
  });

  it('keeps the level of a subject until its last version is deleted permanently', async () => {
    await call('PUT /config/a', { compatibility: 'FULL' });
    await register('a', V1);
    await expect([
      ['DELETE /subjects/a/versions/1', 1],
      ['GET /config/a', { compatibilityLevel: 'FULL' }],
      ['DELETE /subjects/a/versions/1?permanent=true', 1],
      ['GET /config/a', 40408],
    ]);
  });

  it('keeps inheriting the level after another setting was changed', async () => {
    await call('PUT /config/a', { normalize: true });
    await call('PUT /config', { compatibility: 'FULL' });
    assert.deepEqual(await call('GET /config/a'), { compatibilityLevel: 'FULL', normalize: true });
    await call('PUT /config/a', { compatibility: 'FULL' });
    await call('PUT /config', { compatibility: 'NONE' });
    assert.equal((await call('GET /config/a')).compatibilityLevel, 'FULL');
  });

  it('refuses or reports settings that have no effect', async () => {
    const warnings = ['The setting validateFields is not supported and was ignored'];
    await expect([
      ['PUT /config', { validateFields: false }, { validateFields: false }],
      ['PUT /config', { compatibility: 'FULL', warnings }, { compatibility: 'FULL', validateFields: true }],
      ['PUT /mode', { mode: 'READWRITE', warnings }, { mode: 'READWRITE', validateFields: true }],
      ['PUT /config', 42203, { validateFields: true }],
    ]);
    assert.match(lastMessage, /Not supported: validateFields/);
  });

  it('serves a context below its path, and finds its ids by an unqualified subject', async () => {
    const cart = record('Cart', { name: 'order', type: 'Order' });
    const reference = { name: 'Order', subject: 'order', version: 1 };
    await register('other', REQUIRED);
    await call('POST /contexts/.eu/subjects/order/versions', { schema: V1 });
    assert.equal(await register(':.eu:cart', cart, { references: [{ ...reference, version: '1' }] }), 3);
    await expect([
      ['GET //contexts', ['.', '.eu']],
      ['GET /contexts/eu//subjects', [':.eu:cart', ':.eu:order']],
      ['GET /subjects?subjectPrefix=:.:', ['other']],
      ['GET /contexts/.eu/schemas/ids/3', { schema: cart, references: [reference] }],
      ['GET /contexts/.eu/schemas/ids/1', 40403],
      ['GET /schemas/ids/3', 40403],
      ['GET /schemas/ids/3?subject=order', 40403],
      [
        'GET /schemas/ids/3?subject=cart',
        { schema: cart, references: [{ ...reference, subject: ':.eu:order' }] },
      ],
      ['PUT /contexts/.eu/config', { compatibility: 'NONE' }, { compatibility: 'NONE' }],
      ['GET /config/:.eu:cart?defaultToGlobal=true', { compatibilityLevel: 'NONE' }],
      ['GET /config', { compatibilityLevel: 'BACKWARD' }],
      ['PUT /config/:.eu:basket', { alias: 'cart' }, { alias: 'cart' }],
      ['GET /contexts/.eu/subjects/basket/versions', [1]],
      ['PUT /contexts/.eu/mode/cart', { mode: 'READONLY' }, { mode: 'READONLY' }],
      ['DELETE /contexts/.eu/mode?recursive=true', { mode: 'READWRITE' }],
      ['GET /mode/:.eu:cart', 40409],
    ]);
  });

  it('finds a schema by the MD5 of its text, and gives the text another GUID as another type', async () => {
    const schema = '{"type":"array","items":{"type":"array","items":{"type":"string","title":"t"}}}';
    const guidOfId = async (id: number) => {
      const response = await fetch(`${cluster.schemaRegistryUrl}/schemas/ids/${id}`);
      return JSON.parse(await response.text()).guid;
    };
    const [avro, json] = [await register('a', schema), await register('b', schema, { schemaType: 'JSON' })];
    assert.equal((await guidOfId(avro)).replaceAll('-', ''), createHash('md5').update(schema).digest('hex'));
    await expect([
      [`GET /schemas/guids/${await guidOfId(avro)}`, { schema }],
      [`GET /schemas/guids/${await guidOfId(json)}`, { schema, schemaType: 'JSON' }],
      [`GET /schemas/guids/${await guidOfId(json)}/ids`, [{ context: '.', id: json }]],
      ['GET /schemas/guids/none', 40403],
    ]);
  });

  it('adds a version that changes only the metadata', async () => {
    const metadata = { properties: { owner: 'shop' } };
    assert.equal(await call('POST /subjects/a/versions', { metadata }), 42201);
    await register('a', V1);
    await call('POST /subjects/a/versions', { metadata });
    assert.deepEqual(await call('GET /subjects/a/versions/2'), {
      subject: 'a',
      version: 2,
      id: 2,
      metadata,
      schema: V1,
    });
  });

  it('normalizes on request', async () => {
    const schema = (props: object) => record('Order', { ...ID, ...props });
    const [ab, ba] = [schema({ a: 1, b: 2 }), schema({ b: 2, a: 1 })];
    assert.equal(await register('a', ba), 1);
    assert.equal((await call('POST /subjects/a', { schema: ab })).id, 1);
    assert.equal((await call('POST /subjects/a/versions?normalize=true', { schema: ab })).id, 1);
    assert.equal((await call('POST /subjects/b/versions?normalize=true', { schema: ba })).id, 2);
    assert.equal((await call('GET /schemas/ids/2')).schema, ab);
  });

  it('deletes in two steps, and never reuses an id', async () => {
    await register('a', V1);
    await register('a', OPTIONAL);
    await expect([
      ['DELETE /subjects/a/versions/2?permanent=true', 40407],
      ['DELETE /subjects/a/versions/latest', 2],
      ['DELETE /subjects/a/versions/2', 40406],
      ['GET /subjects/a/versions', [1]],
      ['GET /subjects/a/versions?deleted=true', [1, 2]],
      ['GET /schemas/ids/2', { schema: OPTIONAL }],
      ['DELETE /subjects/a?permanent=true', 40405],
      ['DELETE /subjects/a', [1]],
      ['DELETE /subjects/a', 40404],
      ['GET /subjects', []],
      ['GET /subjects?deletedOnly=true', ['a']],
      ['POST /subjects/a/versions', { subject: 'a', version: 3, id: 1 }, { schema: V1 }],
      ['DELETE /subjects/a', [3]],
      ['DELETE /subjects/a?permanent=true', [1, 2, 3]],
      ['GET /schemas/ids/2', 40403],
      ['DELETE /subjects/a', 40401],
      ['POST /subjects/a/versions', { subject: 'a', version: 1, id: 3 }, { schema: REQUIRED }],
    ]);
  });

  it('resolves references, and protects their targets', async () => {
    const cart = record('Cart', { name: 'order', type: 'Order' });
    const references = [{ name: 'Order', subject: 'order', version: 1 }];
    assert.equal(await register('cart', cart, { references }), 42201);
    assert.match(lastMessage, /version 1 of subject 'order'/);
    await register('order', V1);
    assert.equal(await register('cart', cart), 42201);
    assert.equal(await register('cart', cart, { references: [{ ...references[0], version: -1 }] }), 2);
    await expect([
      ['GET /schemas/ids/2', { references, schema: cart }],
      ['GET /subjects/order/versions/1/referencedby', [2]],
      ['DELETE /subjects/order', 42206],
      ['DELETE /subjects/order/versions/1', 42206],
      ['DELETE /subjects/cart', [1]],
      ['DELETE /subjects/order', [1]],
    ]);
  });

  it('imports ids in IMPORT mode, and refuses writes in READONLY mode', async () => {
    assert.equal(await register('a', V1, { id: 7 }), 42205);
    await register('a', V1);
    await expect([
      ['GET /mode', { mode: 'READWRITE' }],
      ['GET /mode/a', 40409],
      ['PUT /mode', 42204, { mode: 'WRITEONLY' }],
      ['PUT /mode', 42205, { mode: 'IMPORT' }],
      ['PUT /mode?force=true', { mode: 'IMPORT' }, { mode: 'IMPORT' }],
      ['GET /subjects/a/versions', [1]],
      ['PUT /mode', { mode: 'READWRITE' }, { mode: 'READWRITE' }],
      ['PUT /mode/b', { mode: 'IMPORT' }, { mode: 'IMPORT' }],
      ['POST /subjects/b/versions', 42205, { schema: V1 }],
      ['POST /subjects/b/versions', 42205, { schema: REQUIRED, id: 1 }],
      [
        'POST /subjects/b/versions',
        { subject: 'b', version: 5, id: 100 },
        { schema: REQUIRED, id: 100, version: 5 },
      ],
      ['POST /subjects/b/versions', 42205, { schema: V1, id: 1, version: 5 }],
      ['POST /subjects/b/versions', { subject: 'b', version: 2, id: 1 }, { schema: V1, id: 1, version: 2 }],
      ['GET /subjects/b/versions', [2, 5]],
      ['DELETE /mode/b', { mode: 'IMPORT' }],
    ]);
    assert.equal(await register('a', OPTIONAL), 101);
    await call('PUT /mode', { mode: 'READONLY' });
    assert.equal(await register('a', V1), 1);
    assert.equal(await register('c', V1), 42205);
    assert.equal(await call('DELETE /subjects/a'), 42205);
  });

  it('keeps metadata for later versions, and finds a version by it', async () => {
    const metadata = { properties: { owner: 'shop' } };
    await register('a', V1, { metadata });
    assert.equal(await register('a', V1), 1);
    await register('a', OPTIONAL);
    await expect([
      [
        'GET /subjects/a/metadata?key=owner&value=shop',
        { subject: 'a', version: 2, id: 2, metadata, schema: OPTIONAL },
      ],
      ['GET /subjects/a/metadata?key=owner&value=other', 40403],
    ]);
  });

  it('refuses bad and oversized requests without creating its topic', async () => {
    const nested = `${'{"type":"array","items":'.repeat(301)}"int"${'}'.repeat(301)}`;
    const line = 'POST /subjects/a/versions';
    await expect([
      [line, 400, '{"schema":'],
      [line, 422, '[]'],
      [line, 42201, {}],
      [line, 42201, { schema: '{"type":"nothing"}' }],
      [line, 42201, { schema: V1, schemaType: 'XML' }],
      [line, 42201, { schema: V1, references: [{}] }],
      [line, 42201, { schema: V1, id: 1.5 }],
      [line, 42201, { schema: nested }],
      [line, 42209, { schema: V1 + ' '.repeat(1024 * 1024) }],
      ['POST /subjects/a%00/versions', 42208, { schema: V1 }],
      ['GET /subjects?limit=x', 400],
    ]);
    assert.equal(await call(line, { schema: V1 }, { 'content-type': 'text/plain' }), 415);
    assert.equal((await cluster.admin().listTopics({ includeInternal: true })).has('_schemas'), false);
  });

  it('refuses references that are more than 50 levels deep', async () => {
    const results = [];
    for (let level = 0; level <= 51; level++) {
      const below = `R${level - 1}`;
      const references = level === 0 ? [] : [{ name: below, subject: below, version: 1 }];
      const schema = record(`R${level}`, { name: 'f', type: level === 0 ? 'int' : below });
      results.push(await register(`R${level}`, schema, { references }));
    }
    assert.deepEqual(results.slice(-2), [51, 42201]);
  });

  it('sends the list of all schemas in chunks', async () => {
    assert.deepEqual(await call('GET /schemas'), []);
    const schema = record('Order', { ...ID, doc: 'x'.repeat(300_000) });
    for (const subject of ['a', 'b']) await register(subject, schema);
    const response = await fetch(`${cluster.schemaRegistryUrl}/schemas`);
    assert.deepEqual(
      JSON.parse(await response.text(), withoutGuid),
      ['a', 'b'].map((subject) => ({ subject, version: 1, id: 1, schema })),
    );
    assert.equal(response.headers.get('transfer-encoding'), 'chunked');
  });

  it('registers a schema while other uploads are stalled', async () => {
    const options = { method: 'POST', headers: { 'content-length': 1_000_000, expect: '100-continue' } };
    const stalled = Array.from({ length: 32 }, () =>
      httpRequest(`${cluster.schemaRegistryUrl}/subjects/a`, options),
    );
    await Promise.all(stalled.map((request) => once(request, 'continue')));
    assert.equal(await register('a', V1), 1);
    await Promise.all(stalled.map((request) => once(request.destroy(), 'error')));
  });

  it('serves a known id while the broker is down', async () => {
    await register('a', V1);
    await cluster.brokers[0]?.kill();
    assert.deepEqual(await call('GET /schemas/ids/1'), { schema: V1 });
  });

  it('ignores a byte order mark, and points out a missing schemaType', async () => {
    const body = `\uFEFF${JSON.stringify({ schema: `\uFEFF${V1}` })}`;
    assert.equal((await call('POST /subjects/a/versions', body)).id, 1);
    assert.equal(await register('b', 'syntax = "proto3"; message Order {}'), 42201);
    assert.match(lastMessage, /"schemaType": "PROTOBUF"/);
  });

  it('reads a chunked request body, up to the same limit', async () => {
    const post = (chunks: string[]) =>
      new Promise((resolve, reject) => {
        const request = httpRequest(`${cluster.schemaRegistryUrl}/subjects/a/versions`, { method: 'POST' });
        request.on('response', (response) => resolve(response.resume().statusCode)).on('error', reject);
        for (const chunk of chunks) request.write(chunk);
        request.end();
      });
    const schema = record('Order', { ...ID, doc: 'größe' });
    assert.equal(await post([...JSON.stringify({ schema })]), 200);
    assert.deepEqual(await call('GET /schemas/ids/1'), { schema });
    assert.equal(await post([' '.repeat(4 * 1024 * 1024 + 1)]), 413);
  });

  it('refuses requests from web pages, but not other host names', async () => {
    const status = (headers: Record<string, string>) =>
      new Promise((resolve, reject) => {
        httpRequest(`${cluster.schemaRegistryUrl}/subjects`, { headers }, (response) =>
          resolve(response.resume().statusCode),
        )
          .on('error', reject)
          .end();
      });
    assert.equal(await status({ origin: 'https://example.org' }), 403);
    assert.equal(await status({ host: 'example.org', 'user-agent': 'Mozilla/5.0' }), 403);
    assert.equal(await status({ host: 'host.docker.internal:8081' }), 200);
    assert.equal(await status({ 'user-agent': 'Mozilla/5.0' }), 200);
  });
});
