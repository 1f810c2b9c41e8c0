/** How every command learns to secure its way to ZooKeeper. */
import { splitFlags, systemProperties } from '../base/system-properties.ts';
import {
  KAFKA_TLS_KEYS,
  type LoadedSecurity,
  loadZooKeeperSecurity,
} from '../clients/zookeeper/security-properties.ts';
import type { Env } from '../env/env.ts';
import { parsePropertiesFile } from '../storage/properties.ts';
import { CliError } from './failure.ts';
import type { Environment } from './java-flags.ts';

/** The variables whose `-Dname=value` the scripts hand to Java; later ones win. */
export const FLAGS_OF_ZOOKEEPER = ['CLIENT_JVMFLAGS', 'JVMFLAGS'];
export const FLAGS_OF_KAFKA = ['KAFKA_OPTS'];

export interface PropertySources {
  readonly variables: readonly string[];
  /** By default that of the process. */
  readonly environment?: Environment;
  /** Any properties of the client, as `zkCli.sh -client-configuration` takes them. */
  readonly file?: string | undefined;
  /** `--zk-tls-config-file`, of which only Kafka's settings of TLS count: it may be a server.properties. */
  readonly tlsFile?: string | undefined;
}

/** Files win over flags. */
export function zooKeeperProperties(env: Env, sources: PropertySources): Map<string, string> {
  const { variables, environment = process.env, file, tlsFile } = sources;
  return new Map([
    ...systemProperties(variables.flatMap((name) => splitFlags(environment[name]))),
    ...propertiesIn(env, file),
    ...propertiesIn(env, tlsFile).filter(([key]) => Object.hasOwn(KAFKA_TLS_KEYS, key)),
  ]);
}

/** For Kafka's commands. */
export function securityOfTool(env: Env, tlsFile?: string): Promise<LoadedSecurity> {
  return loadZooKeeperSecurity(env, zooKeeperProperties(env, { variables: FLAGS_OF_KAFKA, tlsFile }));
}

/** For the verbs of `streamkeeper`; `file` is their `--zookeeper-config`. */
export function securityOfVerb(env: Env, file: string | undefined): Promise<LoadedSecurity> {
  const variables = [...FLAGS_OF_KAFKA, ...FLAGS_OF_ZOOKEEPER];
  return loadZooKeeperSecurity(env, zooKeeperProperties(env, { variables, file }));
}

function propertiesIn({ disk }: Env, path: string | undefined): [string, string][] {
  if (path === undefined) return [];
  if (disk.stat(path)?.kind !== 'file') {
    throw new CliError(`${path}: no such file: name a file of client properties`);
  }
  return parsePropertiesFile(disk.readFile(path), path).map(({ key, value }) => [key, value.trim()]);
}
