import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientProperties } from '../../../../src/cli/verbs/connection.ts';
import { takeRegistry } from '../../../../src/cli/verbs/console-registry.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';

test("a registry's keys are taken out of a client's properties, and the flag counts before them", () => {
  const properties = new Map([
    ['client.id', 'mine'],
    ['schema.registry.url', 'http://127.0.0.1:1'],
    ['basic.auth.credentials.source', 'USER_INFO'],
    ['basic.auth.user.info', 'user:pass:word'],
  ]);
  assert.deepEqual(takeRegistry('http://127.0.0.1:2', properties), {
    url: 'http://127.0.0.1:2',
    auth: { username: 'user', password: 'pass:word' },
  });
  assert.deepEqual([...properties.keys()], ['client.id']);
  assert.equal(takeRegistry(undefined), undefined);
});

test('a password on the command line is refused, and not repeated', () => {
  assert.throws(
    () => takeRegistry('http://user:secret@127.0.0.1:1'),
    ({ message }: Error) => message.includes('list of processes') && !message.includes('secret'),
  );
});

test('so is a login of the registry given by -X, also where the brokers are plain', () => {
  const set = { 'basic.auth.user.info': 'user:secret' };
  assert.throws(() => clientProperties(createNodeEnv({ logLevel: 'silent' }), { set }), /list of processes/);
});
