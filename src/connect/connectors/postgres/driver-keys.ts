import { type ConfigValues, int, password, string } from '../../../base/config-keys/config-def.ts';
import { between, oneOf } from '../../../base/config-keys/validators.ts';
import type { PluginContext } from '../../core/plugin.ts';
import { CHANNEL_BINDINGS, type PostgresSettings, SSL_MODES } from './connection.ts';

/** The properties of the JDBC driver that Debezium passes through. They override the connector's other settings. */
export const DRIVER_KEYS = {
  'driver.sslmode': string(null, {
    valid: oneOf(...SSL_MODES, 'allow'),
    doc: 'The TLS mode. allow acts as prefer.',
  }),
  'driver.sslrootcert': string(null, { doc: 'A file with the trusted certificates.' }),
  'driver.sslcert': string(null, { doc: 'A file with the client certificate.' }),
  'driver.sslkey': string(null, { doc: 'A file with the client key.' }),
  'driver.sslpassword': password({ doc: 'The password of the client key.' }),
  'driver.channelBinding': string(null, {
    valid: oneOf(...CHANNEL_BINDINGS),
    doc: 'Whether SCRAM authentication is bound to the TLS connection.',
  }),
  'driver.connectTimeout': int(null, { valid: between(0, 99_999), doc: 'In seconds. 0: no limit.' }),
};

export function withDriverKeys<S extends PostgresSettings>(
  settings: S,
  config: ConfigValues<typeof DRIVER_KEYS>,
  context: Pick<PluginContext, 'resolvePath'>,
): S {
  const path = (file: string | null): string | undefined => (file ? context.resolvePath(file) : undefined);
  const { driverConnectTimeout: seconds } = config;
  const given = Object.entries({
    sslMode: config.driverSslmode === 'allow' ? 'prefer' : config.driverSslmode,
    sslRootCert: path(config.driverSslrootcert),
    sslCert: path(config.driverSslcert),
    sslKey: path(config.driverSslkey),
    sslPassword: config.driverSslpassword,
    channelBinding: config.driverChannelBinding,
    connectTimeoutMs: seconds === null ? null : seconds * 1000,
  }).filter(([, value]) => value !== null && value !== undefined);
  return { ...settings, ...Object.fromEntries(given) };
}
