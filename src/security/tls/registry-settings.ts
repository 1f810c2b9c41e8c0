/** The `schema.registry.ssl.*` properties of Confluent's schema registry client. */
import { invalidValue } from '../../base/config-keys/config-error.ts';
import type { Env } from '../../env/env.ts';
import { checkSettings } from '../../env/handshake/checked-settings.ts';
import { tlsContext } from '../../env/tls.ts';
import { checkValidity } from './certificate-validity.ts';
import { kafkaTlsSettings } from './kafka-settings.ts';
import { reloadingContext, withStorePaths } from './reloading.ts';
import { reloadingContexts, type SslOptions } from './ssl-options.ts';

type Properties = ReadonlyMap<string, string>;

const nameOf = (name: string): string => `schema.registry.${name}`;
const IDENTIFICATION = nameOf('ssl.endpoint.identification.algorithm');

export const SSL_WITHOUT_HTTPS =
  'schema.registry.ssl.* has no effect, and nothing is encrypted: use an https URL';

export const isSslProperty = (key: string): boolean => key.startsWith(nameOf('ssl.'));

/** Reads and reloads the stores as a Kafka client does. Throws ConfigError or TlsError. */
export async function sslOptionsOf(env: Env, given: Properties, defaults?: SslOptions): Promise<SslOptions> {
  // Connect confines the trimmed path.
  const properties = withStorePaths(given, (path) => path.trim());
  const initial = { ...defaults };
  const context = await reloadingContext(env, {
    owner: 'TLS to the schema registry',
    paths: ['keystore', 'truststore'].flatMap(
      (store) => properties.get(nameOf(`ssl.${store}.location`)) || [],
    ),
    load: async () =>
      tlsContext(env, { nodeOptions: Object.assign(initial, await readOptions(env, properties)) }),
    async reload(absolute) {
      const renewed = await readOptions(env, withStorePaths(properties, absolute));
      if (renewed.cert !== undefined) checkValidity([renewed.cert.toString()], env.clock.nowMs());
      return tlsContext(env, { nodeOptions: { ...defaults, ...renewed } });
    },
  });
  reloadingContexts.set(initial, context);
  return initial;
}

async function readOptions(env: Env, properties: Properties): Promise<SslOptions> {
  const algorithm = properties.get(IDENTIFICATION)?.trim() ?? 'https';
  if (!/^(?:https|none|)$/i.test(algorithm))
    throw invalidValue(
      IDENTIFICATION,
      algorithm,
      'use https, or an empty value to disable host name verification',
    );
  const settings = await kafkaTlsSettings(env, (name) => properties.get(nameOf(name)), {
    side: 'client',
    nameOf,
  });
  const { trusted, identity } = settings;
  const { versions, ciphers } = checkSettings(settings);
  return {
    // As in Java, a certificate in the trust store need not be a root.
    ...(trusted && { ca: [...trusted], allowPartialTrustChain: true }),
    ...(identity && { key: identity.key, cert: identity.chain.join('\n') }),
    ...(ciphers && { ciphers: ciphers.map(({ openSslName }) => openSslName).join(':') }),
    ...(algorithm.toLowerCase() !== 'https' && { checkServerIdentity: () => undefined }),
    minVersion: versions.at(-1),
    maxVersion: versions[0],
  };
}
