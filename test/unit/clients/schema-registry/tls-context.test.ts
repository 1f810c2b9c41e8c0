import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SchemaRegistry } from '../../../../src/clients/schema-registry/schema-registry.ts';
import type { TlsContext, TlsSettings } from '../../../../src/env/tls.ts';
import { reloadingContexts } from '../../../../src/security/tls/ssl-options.ts';
import { ManualBrokers } from '../../../support/kafka/manual/manual-brokers.ts';

const failingContext = (name: string): TlsContext => ({
  accept: () => assert.fail(),
  connect: () => Promise.reject(new Error(`handshake with ${name}`)),
});

describe('a schema registry client with an https URL', () => {
  const fromFiles = { servername: 'registry' };
  reloadingContexts.set(fromFiles, failingContext('reloaded files'));

  for (const [options, context] of [
    [{}, 'default settings'],
    [{ ssl: { servername: 'registry' } }, 'the ssl option'],
    [{ ssl: fromFiles }, 'reloaded files'],
  ] as const) {
    it(`can connect with ${context}`, async () => {
      const env = {
        ...new ManualBrokers().env,
        net: { connect: async () => ({ destroy() {} }) },
        tls: {
          context: (settings: TlsSettings) =>
            failingContext('nodeOptions' in settings ? 'the ssl option' : 'default settings'),
        },
      };
      const registry = new SchemaRegistry(env as never, { url: 'https://registry', retries: 0, ...options });
      await assert.rejects(registry.subjects(), new RegExp(`handshake with ${context}`));
    });
  }
});
