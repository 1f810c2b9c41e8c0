import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Confinement } from '../../../src/connect/plugins/confinement.ts';

it('refuses ".." in the path of a client file', () => {
  const confinement = new Confinement({
    workerSettings: {},
    allowedPaths: ['/data'],
    sources: {} as never,
    realPath: (path) => path,
  });
  const key = 'producer.override.ssl.truststore.location';
  assert.equal(confinement.resolve({ [key]: '/data/ca.pem' }).values.get(key), '/data/ca.pem');
  assert.throws(() => confinement.resolve({ [key]: '/data/link/../ca.pem' }), /contains "\.\."/);
});

it('confines a reloaded file by the absolute path of its first load', () => {
  const confinement = new Confinement({
    workerSettings: {},
    allowedPaths: ['/data'],
    sources: {} as never,
    realPath: (path) => path,
  });
  confinement.checkReloadedFile('ca.pem', '/data/ca.pem');
  assert.throws(() => confinement.checkReloadedFile('ca.pem', '/other/ca.pem'), /outside the allowed/);
});
