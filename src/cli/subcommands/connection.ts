import { ConfigError } from '../../base/config-keys/config-error.ts';
import { Admin } from '../../clients/kafka/admin/admin.ts';
import type { ClusterOptions } from '../../clients/kafka/cluster/cluster-options.ts';
import type { ConfigNote } from '../../clients/kafka/config/client-config.ts';
import { parseAdminConfig } from '../../clients/kafka/node-config.ts';
import type { Env } from '../../env/env.ts';
import { isSecretKey } from '../../security/secret-settings.ts';
import { CliError } from '../common/failure.ts';
import { reportingUnreachable } from '../common/unreachable.ts';
import { unreachableText } from '../doctor/addresses.ts';
import { kafkaOpts, loadProperties } from '../tool/client-settings.ts';
import type { Output } from './output.ts';
import type { CommonFlags, SubcommandContext } from './subcommand.ts';

const DEFAULT_BOOTSTRAP_SERVERS = '127.0.0.1:9092';
const REGISTRY_SECRET = /(?:basic\.auth\.user\.info|bearer\.auth\.token)$/;

/** Connection options. Flags take precedence over the environment, and the environment over a file. */
export interface ConnectionFlags extends CommonFlags {
  readonly bootstrapServer?: string;
  readonly commandConfig?: string;
  readonly set?: Readonly<Record<string, string>>;
  readonly timeout?: number;
}

/** Merges client properties from a file, the environment and flags. */
export function clientProperties(
  env: Env,
  flags: ConnectionFlags,
  otherwise = DEFAULT_BOOTSTRAP_SERVERS,
): Map<string, string> {
  const properties = new Map([['bootstrap.servers', otherwise]]);
  const { commandConfig } = flags;
  if (commandConfig !== undefined) {
    if (env.disk.stat(commandConfig)?.kind !== 'file') {
      throw new CliError(`${commandConfig}: no such file: specify a file of client properties`);
    }
    for (const [key, value] of loadProperties(env, commandConfig)) properties.set(key, value);
  }
  const servers = process.env['KAFKA_BOOTSTRAP_SERVERS'];
  if (servers !== undefined && servers !== '') properties.set('bootstrap.servers', servers);
  for (const [key, value] of Object.entries(flags.set ?? {})) properties.set(key, value);
  if (flags.bootstrapServer !== undefined) properties.set('bootstrap.servers', flags.bootstrapServer);
  refuseShownSecrets(properties, Object.keys(flags.set ?? {}));
  return properties;
}

/**
 * Rejects secrets on the command line, which any local user can read. With PLAINTEXT, Kafka secrets are
 * unused and only cause a warning.
 */
function refuseShownSecrets(properties: ReadonlyMap<string, string>, shown: readonly string[]): void {
  const isSecured = /SSL|SASL/i.test(properties.get('security.protocol') ?? '');
  const secret = shown.find((key) => REGISTRY_SECRET.test(key) || (isSecured && isSecretKey(key)));
  if (secret === undefined) return;
  throw new ConfigError(
    `${secret} would be visible in the process list: put it in a file and pass that with --command-config`,
    secret,
  );
}

/** Prints warnings about ignored or adjusted settings. */
export function printConfigNotes(output: Output, notes: readonly ConfigNote[]): void {
  for (const { text } of notes) output.warn(text);
}

/** Returns a client environment that warns about unreachable servers and other waits while the client retries. */
export function clientEnv({ env, output }: Pick<SubcommandContext<unknown>, 'env' | 'output'>): Env {
  return reportingUnreachable({ ...env, waitLog: output }, (address, error) => {
    output.warn(`${unreachableText(address, error)}. Retrying`);
  });
}

/**
 * Returns client options that warn about a security protocol mismatch. An authentication failure ends the
 * subcommand instead.
 */
export function connectionWarnings(
  output: Pick<Output, 'warn'>,
  { commandConfig }: Pick<ConnectionFlags, 'commandConfig'>,
): Pick<ClusterOptions, 'onConnectionProblem'> {
  const remedy = commandConfig === undefined ? ': pass a file with these settings to --command-config' : '';
  return {
    onConnectionProblem: (error) =>
      error.retriable ? output.warn(`${error.message}${remedy}. Retrying`) : undefined,
  };
}

/**
 * Creates an admin client from the flags. `isSecond` suppresses config warnings that another client has
 * already printed.
 */
export function connectAdmin<Flags extends ConnectionFlags>(
  context: SubcommandContext<Flags>,
  { isSecond = false } = {},
): Admin {
  return new Admin(clientEnv(context), adminOptions(context, { isSecond }));
}

/** The options of {@link connectAdmin}, for other clients of the same cluster. */
export function adminOptions<Flags extends ConnectionFlags>(
  { env, flags, output }: SubcommandContext<Flags>,
  { isSecond = false } = {},
): ClusterOptions {
  const { options, notes } = parseAdminConfig(clientProperties(env, flags), kafkaOpts());
  if (!isSecond) printConfigNotes(output, notes);
  return {
    ...options,
    ...connectionWarnings(output, flags),
    ...(flags.timeout === undefined ? {} : { apiTimeoutMs: flags.timeout }),
  };
}
