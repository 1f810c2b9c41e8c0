import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { checkSecurity } from '../../../src/cli/doctor/security.ts';
import { refusalOfTls } from '../../../src/clients/kafka/network/authentication-error.ts';
import { planOf } from '../../../src/embedded/security/plan.ts';
import { secretsFor } from '../../../src/embedded/security/secrets.ts';
import type { Env } from '../../../src/env/env.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { TlsError, type TlsIdentity, tlsContext } from '../../../src/env/tls.ts';
import { checkOwnHandshake, checkStoreReplacement } from '../../../src/kafka/authentication/listener-tls.ts';
import { derOf, Pki } from '../../support/security/pki.ts';

const DAY_MS = 86_400_000;

describe('messages about certificate renewal', () => {
  const sim = new Simulation({ seed: 1 });
  const { env } = sim.host('client');
  const pki = new Pki(env);

  for (const [days, expected] of [
    [15, /^$/],
    [13, /^warning this client's certificate CN=ann expires on \d/],
    [-1, /^warning .* expired on \d/],
  ] as const) {
    it(`doctor checks a client certificate with ${days} days left`, async () => {
      const identity = pki.issue({ subject: 'CN=ann', validForMs: env.clock.nowMs() + days * DAY_MS });
      const tls = async (given: Env) =>
        ({ context: tlsContext(given, { identity }), verifies: 'host' }) as const;
      const findings = await sim.run(() =>
        checkSecurity(env, { bootstrapServers: 'client:9092', securityConfig: { protocol: 'SSL', tls } }),
      );
      assert.match(findings.map(({ verdict, message }) => `${verdict} ${message}`).join(), expected);
    });
  }

  it('a rejected client is told that its certificate may have expired', () => {
    assert.match(String(refusalOfTls('broker:9092', new TlsError('refused', 'alert'))), /has not expired/);
  });

  it('a broker advises to add a CA for an unknown CA, but not for a missing clientAuth', () =>
    sim.run(async () => {
      const listener = (identity: TlsIdentity) => {
        const context = tlsContext(env, { identity, trusted: pki.trusted });
        const source = { listenerName: 'SSL', setting: () => undefined };
        return {
          source,
          client: context,
          server: context,
          clientAuth: 'need',
          certificate: derOf(identity),
        } as never;
      };
      const old = listener(pki.issue({ subject: 'CN=broker' }));
      const serverOnly = listener(pki.issue({ subject: 'CN=broker', uses: ['server'] }));
      const foreign = listener(pki.foreign('CN=broker'));
      await assert.rejects(
        checkStoreReplacement(env, old, serverOnly),
        /clientAuth\): brokers use .* as clients$/,
      );
      await assert.rejects(checkOwnHandshake(env, serverOnly), /clientAuth\): brokers use .* as clients$/);
      await assert.rejects(
        checkStoreReplacement(env, old, foreign),
        /\): add the new CA .* with the previous key store/,
      );
      await assert.rejects(checkOwnHandshake(env, foreign), /\): add the CA of its key store/);
    }));

  for (const [protocol, days, users] of [
    ['SSL', 1, []],
    ['SSL', 800, ['admin', 'app']],
    ['SASL_SSL', 800, []],
  ] as const) {
    it(`a start with ${protocol} after ${days} days names ${users.length} users who need new files`, () => {
      const { length } = sim.logLines;
      const plan = planOf({ protocol });
      const clock = { ...env.clock, nowMs: () => env.clock.nowMs() + days * DAY_MS };
      secretsFor({ ...env, clock }, plan, secretsFor(env, plan, undefined));
      assert.deepEqual(
        sim.logLines.slice(length).map(({ text }) => /user (\w+) has been renewed/.exec(text)?.[1]),
        users,
      );
    });
  }
});
