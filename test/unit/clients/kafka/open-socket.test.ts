import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openSocket } from '../../../../src/clients/kafka/network/open-socket.ts';
import { LookupTimeoutError } from '../../../../src/env/net.ts';
import type { TlsContext } from '../../../../src/env/tls.ts';

const TO = { host: 'broker', port: 9092, timeoutMs: 1000 };
const envWith = (connect: () => Promise<unknown>) => ({ net: { connect } }) as never;

describe('opening a socket to a broker', () => {
  for (const [cause, message] of [
    [new LookupTimeoutError(TO), /^cannot connect to broker:9092: ETIMEDOUT during the DNS lookup/],
    [
      Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }),
      'cannot connect to broker:9092: ECONNREFUSED',
    ],
  ] as const) {
    it(`names the address and the cause ${cause.code}`, () =>
      assert.rejects(
        openSocket(
          envWith(() => Promise.reject(cause)),
          TO,
          undefined,
        ),
        { code: 'UNREACHABLE', message },
      ));
  }

  it('gives a repeated TLS handshake a new connection', async () => {
    const sockets = ['first', 'second'];
    const context: TlsContext = {
      accept: () => assert.fail(),
      connect: (_, { reconnect }) => reconnect?.() as never,
    };
    assert.equal(
      await openSocket(
        envWith(async () => sockets.shift()),
        TO,
        { context, verifies: 'host' },
      ),
      'second',
    );
  });
});
