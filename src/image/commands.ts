/** wurstmeister's and Bitnami's variables whose value is a shell command that prints a setting. */
import { ConfigError } from '../base/config-keys/config-error.ts';
import type { Environment } from './variables.ts';

/** The variable that each command sets, unless it is set already. */
const TARGETS: Readonly<Record<string, string>> = {
  HOSTNAME_COMMAND: 'ADVERTISED_HOST_NAME',
  PORT_COMMAND: 'ADVERTISED_PORT',
  RACK_COMMAND: 'BROKER_RACK',
  BROKER_ID_COMMAND: 'BROKER_ID',
  KAFKA_BROKER_ID_COMMAND: 'BROKER_ID',
  KAFKA_NODE_ID_COMMAND: 'NODE_ID',
  KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND: 'CONTROLLER_QUORUM_VOTERS',
};

/** The commands to run, each with the name of its variable. */
export function commandsOf(environment: Environment): [variable: string, command: string][] {
  return Object.keys(TARGETS).flatMap((name) => {
    const command = environment[name];
    return command ? [[name, command]] : [];
  });
}

/** Replaces the commands with their output, also where a value has a placeholder such as `_{HOSTNAME_COMMAND}`. */
export function withCommandOutputs(
  environment: Environment,
  outputs: ReadonlyMap<string, string>,
): Environment {
  const result: Record<string, string | undefined> = {};
  const placed = new Set<string>();
  for (const [name, value] of Object.entries(environment)) {
    if (Object.hasOwn(TARGETS, name)) continue;
    result[name] = !name.startsWith('KAFKA_')
      ? value
      : value?.replace(/_\{(\w+_COMMAND)\}/g, (_, command: string) => {
          const output = outputs.get(command);
          if (output === undefined)
            throw new ConfigError(
              `${name} refers to ${command}, which is not set: set it, or write the value`,
            );
          placed.add(command);
          return output;
        });
  }
  for (const [command, output] of outputs) {
    const target = TARGETS[command];
    if (!placed.has(command) && !result[`KAFKA_CFG_${target}`]) result[`KAFKA_${target}`] ||= output;
  }
  return result;
}
