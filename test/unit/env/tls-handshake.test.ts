import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { it } from 'node:test';
import type { TLSSocket } from 'node:tls';
import type { Connection } from '../../../src/env/net.ts';
import { NodeConnection } from '../../../src/env/node/node-connection.ts';
import { faultOfTrust } from '../../../src/env/node/tls-handshake.ts';
import { transportOf } from '../../../src/env/node/tls-transport.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import { derOf, Pki } from '../../support/security/pki.ts';

const newPki = (subject?: string) => new Pki(new Simulation({ seed: 1 }).host('ca').env, subject);

/** Why a certificate of `issuer` is rejected. Without `trusted`, Node's CAs apply. */
function rejection(ssl: object, issuer: Pki, trusted: readonly string[] = []): string {
  const chain = [issuer.server(), issuer.authority].map(derOf);
  const settings = { trusted: trusted.map((pem) => new X509Certificate(pem)) };
  return faultOfTrust({ ssl } as unknown as TLSSocket, 'server', chain, settings)?.message ?? 'accepted';
}

it("a valid certificate is rejected if the runtime does not expose OpenSSL's result", () => {
  const pki = newPki();
  assert.equal(rejection({ verifyError: () => null }, pki, pki.trusted), 'accepted');
  assert.match(rejection({}, pki, pki.trusted), /cannot be verified by this runtime/);
});

it('a rejected certificate is called untrusted only if its chain reaches no trusted CA', () => {
  const pki = newPki();
  for (const [reason, trusted, expected] of [
    ['certificate revoked', [], /is rejected \(certificate revoked\)/],
    ['unable to get local issuer certificate', [], /not signed by a trusted CA/],
    ['certificate revoked', newPki('CN=Other CA').trusted, /not signed by a trusted CA/],
  ] as const)
    assert.match(rejection({ verifyError: () => new Error(reason) }, pki, trusted), expected);
});

it('a socket is shut down after the last TLS record if that is possible at once, or else destroyed', (t) => {
  t.mock.method(NodeConnection, 'canSurrender', () => true);
  for (const [writableLength, hasFinal, ending] of [
    [0, true, 'shutdown'],
    [7, true, 'destroy'],
    [0, false, 'destroy'],
  ] as const) {
    const calls: string[] = [];
    const socket = {
      writableLength,
      write: (record: Buffer) => calls.push(String(record)),
      destroy: () => calls.push('destroy'),
      _final: hasFinal ? () => calls.push('shutdown') : undefined,
    };
    transportOf({ surrender: () => socket } as unknown as Connection).endWith(Buffer.from('alert'));
    assert.deepEqual(calls, ['alert', ending]);
  }
});
