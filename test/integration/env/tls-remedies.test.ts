import assert from 'node:assert/strict';
import { sign, X509Certificate } from 'node:crypto';
import { describe, it } from 'node:test';
import { MemoryDisk } from '../../../src/env/memory/memory-disk.ts';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import type { TlsIdentity } from '../../../src/env/tls.ts';
import { Der, element, octets, oid, sequence, TAG } from '../../../src/security/tls/der.ts';
import { makeCertificate } from '../../../src/security/tls/make-certificates.ts';
import { completeConfig } from '../../../src/zookeeper/server/config.ts';
import { loadSecurity } from '../../../src/zookeeper/server/security/load-security.ts';
import { derOf, Pki } from '../../support/security/pki.ts';
import { REAL_WORLDS } from '../../support/tls-worlds.ts';

const KEY_IDS = ['2.5.29.14', '2.5.29.35'];
const USAGES = '2.5.29.37';
const SIGNATURES = { sha1: '1.2.840.10045.4.1', sha256: '1.2.840.10045.4.3.2' };

const node = createNodeEnv({ logLevel: 'silent' });
const env = { ...node, disk: new MemoryDisk(node.clock) };
const [pki, renewed] = [new Pki(env), new Pki(env)];

interface Changes {
  readonly without?: readonly string[];
  readonly added?: readonly Buffer[];
  readonly hash?: keyof typeof SIGNATURES;
}

/** The identity with a changed certificate, signed again by `issuer` and presented without its chain. */
function reissued(identity: TlsIdentity, issuer: Pki, changes: Changes): TlsIdentity {
  const { without = [], added = [], hash = 'sha256' } = changes;
  const fields = Der.parse(derOf(identity)).at(0).items;
  const kept = (fields.pop()?.at(0).items ?? []).filter((each) => !without.includes(each.at(0).oid));
  const algorithm = sequence(oid(SIGNATURES[hash]));
  const signed = sequence(
    ...fields.map(({ bytes }) => bytes).with(2, algorithm),
    element(TAG.explicit + 3, sequence(...kept.map(({ bytes }) => bytes), ...added)),
  );
  const signature = element(TAG.bits, Buffer.of(0), sign(hash, signed, issuer.authority.key));
  return { key: identity.key, chain: [String(new X509Certificate(sequence(signed, algorithm, signature)))] };
}

/** Resolves if a server that trusts `trusted` accepts the client. */
function present({ key, chain }: TlsIdentity, trusted = pki.trusted): Promise<void> {
  const nodeOptions = {
    key,
    cert: chain.join(''),
    rejectUnauthorized: false,
    ciphers: 'DEFAULT:@SECLEVEL=0',
  };
  return REAL_WORLDS.real(async (world) => {
    await world.securePair({ server: { trusted }, client: { nodeOptions }, accept: { clientAuth: 'need' } });
  });
}

describe('a certificate that only Java accepts is rejected with its remedy', () => {
  it('from one of two CAs with the same subject, unless it has an authority key identifier', async () => {
    const both = [...pki.trusted, ...renewed.trusted];
    for (const issuer of [pki, renewed]) await present(issuer.client(), both);
    await assert.rejects(async () => {
      for (const issuer of [pki, renewed])
        await present(reissued(issuer.client(), issuer, { without: KEY_IDS }), both);
    }, /several CAs have the subject of its issuer.*authority key identifier/);
  });

  it('with the extended key usage "any"', async () => {
    const added = [sequence(oid(USAGES), octets(sequence(oid('2.5.29.37.0'))))];
    const client = reissued(pki.client(), pki, { without: [USAGES], added });
    await assert.rejects(present(client), /extended key usage clientAuth/);
  });

  it('from a CA that is limited to serverAuth', async () => {
    const issuer = pki.constrained(USAGES, sequence(oid('1.3.6.1.5.5.7.3.1')));
    const client = makeCertificate(env, { subject: 'CN=client' }, issuer);
    await assert.rejects(present(client), /CAs that allow clientAuth/);
  });

  it('with the subject of its CA', async () => {
    const client = reissued(pki.client('CN=Test CA'), pki, { without: KEY_IDS });
    await assert.rejects(present(client), /same subject as its CA/);
  });

  it("signed with SHA-1, from a peer or in a server's key store", async () => {
    const weak = reissued(pki.server(), pki, { hash: 'sha1' });
    await assert.rejects(present(weak), /SHA-1.*reissue it with SHA-256/);
    const sslProperties = new Map([['ssl.keyStore.location', pki.writeKeyStore('/weak.pem', weak)]]);
    await assert.rejects(
      loadSecurity(env, completeConfig({ dataDir: '/data', secureClientPort: 0, sslProperties })),
      /reissue it with SHA-256 \(ssl.keyStore.location=\/weak.pem\)/,
    );
  });
});
