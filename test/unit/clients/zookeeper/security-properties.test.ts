import assert from 'node:assert/strict';
import { it } from 'node:test';
import { loadZooKeeperSecurity } from '../../../../src/clients/zookeeper/security-properties.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { importStoreReaders } from '../../../../src/security/tls/store-settings.ts';
import { Pki } from '../../../support/security/pki.ts';

it('a ZooKeeper client with TLS is identified only if it has a key', async () => {
  await importStoreReaders();
  const sim = new Simulation({ seed: 1 });
  const { env } = sim.host('client');
  const pki = new Pki(env);
  await sim.run(async () => {
    for (const identity of [undefined, pki.client()]) {
      const stores = pki.zooKeeperProperties('/c', identity, 'PEM', 'zookeeper.ssl.');
      const properties = new Map(Object.entries({ 'zookeeper.client.secure': 'true', ...stores }));
      assert.equal((await loadZooKeeperSecurity(env, properties)).isIdentified, identity !== undefined);
    }
  });
});
