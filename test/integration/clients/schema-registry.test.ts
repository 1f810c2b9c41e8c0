import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { createSchemaRegistry } from '../../../src/clients/schema-registry/index.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { MockSchemaRegistry } from '../../support/mock-schema-registry.ts';
import { certificates, identity } from '../../support/security/tls-fixtures.ts';

test('a registry behind a path and a password is reached over a real socket', async (t) => {
  const authorization = `Basic ${Buffer.from('ann:p/ä').toString('base64')}`;
  const mock = await MockSchemaRegistry.start(createNodeEnv({ logLevel: 'warn' }), {
    prefix: '/apis/v7',
    authorization,
  });
  t.after(() => mock.close());
  const registry = createSchemaRegistry({ url: `${mock.url.replace('//', '//ann:p%2F%C3%A4@')}/` });
  const id = await registry.register('a/b ü', { type: 'JSON', schema: { title: 'Größe' } });
  assert.deepEqual(await registry.subjects(), ['a/b ü']);
  const bytes = await registry.encode({ subject: 'a/b ü' }, [1], { validate: false });
  assert.deepEqual(await registry.decode(bytes), { schemaId: id, type: 'JSON', name: 'Größe', value: [1] });
  assert.equal(registry.url, mock.url);
});

test('over https the registry has to be trusted, and gets the certificate that it asks for', async (t) => {
  const pem = (name: string) => ({ key: identity(name).key, cert: identity(name).chain.join('') });
  const ca = certificates('ca');
  const server = createServer({ ca, requestCert: true, ...pem('server') }, (_, response) =>
    response.end('["a"]'),
  );
  t.after(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const ssl = { ca, servername: 'localhost', ...pem('client') };
  assert.deepEqual(await createSchemaRegistry({ url, ssl }).subjects(), ['a']);
  await assert.rejects(createSchemaRegistry({ url }).subjects(), { code: 'REFUSED', message: /certificate/ });
});
