import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { reach } from '../../../../src/cli/doctor/addresses.ts';
import { runWithDeadline } from '../../../../src/cli/doctor/deadline.ts';
import { checkSecurity } from '../../../../src/cli/doctor/security.ts';
import { BrokerConnection } from '../../../../src/clients/kafka/network/broker-connection.ts';
import { NetworkError, OtherProtocolError } from '../../../../src/clients/kafka/network/network-error.ts';
import type { Env } from '../../../../src/env/env.ts';
import { LookupTimeoutError } from '../../../../src/env/net.ts';
import { Simulation } from '../../../../src/env/sim/simulation.ts';
import { tlsContext } from '../../../../src/env/tls.ts';
import { assertFindings } from '../../../support/doctor/fakes.ts';
import { Pki } from '../../../support/security/pki.ts';

const ADDRESS = { host: 'broker', port: 9092 };
const DAY_MS = 86_400_000;

function run(test: (env: Env, sim: Simulation) => Promise<void>) {
  const sim = new Simulation({ seed: 1 });
  return sim.run(() => test(sim.host('doctor').env, sim));
}

describe("doctor's check of an address", () => {
  const resolve = async () => ['10.0.0.7'];
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  for (const [rule, net, reason] of [
    [
      'reports a DNS lookup that hangs',
      { resolve: () => new Promise<never>(() => undefined) },
      'the DNS lookup of broker timed out',
    ],
    [
      'reports a DNS timeout while it connects',
      { resolve, connect: () => Promise.reject(new LookupTimeoutError(ADDRESS)) },
      'the DNS lookup of broker timed out',
    ],
    [
      'names the IP address that refuses',
      { resolve, connect: () => Promise.reject(refused) },
      'cannot connect (10.0.0.7): ECONNREFUSED',
    ],
  ] as const) {
    it(rule, () =>
      run(async (env) => {
        assert.equal((await reach({ ...env, net: { ...env.net, ...net } }, ADDRESS))?.reason, reason);
      }),
    );
  }
});

it("doctor's deadline cancels timers and closes connections, including later ones", (t) =>
  run(async (env, sim) => {
    const [tick, destroy] = [t.mock.fn(), t.mock.fn()];
    const net = { ...env.net, connect: async () => ({ destroy }) as never };
    const isComplete = await runWithDeadline({ ...env, net }, 1000, async (limited) => {
      limited.timers.every(400, tick);
      await limited.net.connect(ADDRESS);
      await sim.advance(2000);
      limited.timers.after(1, tick);
      await limited.net.connect(ADDRESS);
    });
    assert.equal(isComplete, false);
    assert.deepEqual([tick.mock.callCount(), destroy.mock.callCount()], [2, 1]);
    await sim.advance(2000);
    assert.deepEqual([tick.mock.callCount(), destroy.mock.callCount()], [2, 2]);
  }));

describe("doctor's check of security", () => {
  const bootstrapServers = 'doctor:9092';
  for (const [rule, error, attempts] of [
    ['tries no other protocol on an unreachable port', new NetworkError('unreachable', ''), 1],
    ['tries no other protocol after a timeout', new NetworkError('timed-out', ''), 1],
    ['tries the other protocol after a disconnection', new NetworkError('disconnected', ''), 2],
    ['tries the other protocol after a mismatch', new OtherProtocolError('unreachable', ''), 2],
  ] as const) {
    it(rule, (t) =>
      run(async (env) => {
        const connect = t.mock.method(BrokerConnection, 'connect', () => Promise.reject(error));
        assertFindings(await checkSecurity(env, { bootstrapServers }), []);
        assert.equal(connect.mock.callCount(), attempts);
      }),
    );
  }

  it('warns of a client certificate with less than 14 days left, which is valid through its last instant', () =>
    run(async (env) => {
      const expiresAtMs = env.clock.nowMs() + 30 * DAY_MS;
      const identity = new Pki(env).issue({ subject: 'CN=ann', validForMs: expiresAtMs });
      const tls = async (given: Env) =>
        ({ context: tlsContext(given, { identity }), verifies: 'host' }) as const;
      const withTimeLeft = (leftMs: number) => {
        const clock = { ...env.clock, nowMs: () => expiresAtMs - leftMs };
        return checkSecurity(
          { ...env, clock },
          { bootstrapServers, securityConfig: { protocol: 'SSL', tls } },
        );
      };
      assertFindings(await withTimeLeft(14 * DAY_MS), []);
      assertFindings(await withTimeLeft(14 * DAY_MS - 1), [/^warning .*CN=ann expires on/]);
      assertFindings(await withTimeLeft(0), [/^warning .*CN=ann expires on/]);
      assertFindings(await withTimeLeft(-1), [/^warning .*CN=ann expired on/]);
    }));
});
