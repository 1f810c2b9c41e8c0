import type { Command } from 'commander';
import type { Output } from './output.ts';

const VARIABLE = 'STREAMKEEPER_COMMAND_CONFIG';

interface AddressFlags {
  readonly commandConfig?: string;
  readonly bootstrapServer?: string;
  readonly schemaRegistry?: string;
  readonly set?: Readonly<Record<string, string>>;
}

/** Sets `--command-config` from the environment, unless its credentials could reach other servers than the environment's. */
export function applyDefaultCommandConfig(
  command: Command,
  environment: NodeJS.ProcessEnv,
  output: Pick<Output, 'warn'>,
): void {
  const file = environment[VARIABLE];
  const flags = command.optsWithGlobals<AddressFlags>();
  if (!file || flags.commandConfig !== undefined) return;
  if (!command.options.some(({ long }) => long === '--command-config')) return;
  const reason =
    command.name() === 'connect'
      ? "it would replace the worker's own credentials"
      : otherServers(flags, environment);
  if (reason === undefined) command.setOptionValue('commandConfig', file);
  else output.warn(`${VARIABLE} is ignored, because ${reason}. To use the file, pass --command-config`);
}

function otherServers(flags: AddressFlags, environment: NodeJS.ProcessEnv): string | undefined {
  const known = addressesOf(environment['KAFKA_BOOTSTRAP_SERVERS']);
  if (known.length === 0) return 'KAFKA_BOOTSTRAP_SERVERS is not set';
  const named = addressesOf(flags.bootstrapServer ?? flags.set?.['bootstrap.servers']);
  const other = named.find((address) => !known.includes(address));
  if (other !== undefined) return `${other} is not in KAFKA_BOOTSTRAP_SERVERS`;
  const registry = flags.schemaRegistry ?? flags.set?.['schema.registry.url'] ?? flags.set?.['url'];
  if (registry === undefined || registry === environment['SCHEMA_REGISTRY_URL']) return undefined;
  return 'the registry is not that of SCHEMA_REGISTRY_URL';
}

function addressesOf(list = ''): string[] {
  return list.match(/[^\s,]+/g) ?? [];
}
