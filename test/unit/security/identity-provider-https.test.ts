import { strict as assert } from 'node:assert';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { OAUTH_MODULE } from '../../../src/security/sasl/jaas/login-modules.ts';
import { makeAuthority, makeCertificate } from '../../../src/security/tls/make-certificates.ts';
import { replaceFile } from '../../../src/storage/replace-file.ts';
import { memoryEnv } from '../../support/memory-env.ts';
import { listenerWith, saslGolden, withJwks } from '../../support/security/sasl.ts';

test('keys come by https from a provider that the options of the login module trust, under its name', async (t) => {
  const env = memoryEnv();
  const authority = makeAuthority(env, { subject: 'CN=ca' });
  replaceFile(env.disk, '/ca.pem', Buffer.from(authority.chain.join('')));
  const jwks = saslGolden().listeners.at(-1)?.jwks;
  const trusting = 'ssl.truststore.type=PEM ssl.truststore.location="/ca.pem"';
  for (const [host, options, message] of [
    ['127.0.0.1', trusting, undefined],
    ['127.0.0.1', '', /certificate/],
    ['idp.example', trusting, /certificate/],
    ['127.0.0.1', 'ssl.truststore.location="/none"', /JAAS option ssl.truststore.location names \/none/],
  ] as const) {
    const { key, chain } = makeCertificate(env, { subject: 'CN=idp', hosts: [host] }, authority);
    const server = createServer({ key, cert: chain.join('') }, (_, response) => response.end(jwks));
    t.after(() => void server.close());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const listener = listenerWith(env, 'OAUTHBEARER', `${OAUTH_MODULE} required ${options};`, {
      ...withJwks(`https://127.0.0.1:${(server.address() as AddressInfo).port}/keys`),
      'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': 0,
    });
    const prepared = listener.prepare?.() ?? assert.fail();
    await (message === undefined ? assert.doesNotReject(prepared) : assert.rejects(prepared, { message }));
    listener.close?.();
  }
});
