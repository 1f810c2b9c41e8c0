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

export interface PropertySources {
  /** The values of the variables whose `-Dname=value` a script hands to Java; later ones win. */
  readonly flags: readonly (string | undefined)[];
  /** Any properties of the client, as `zkCli.sh -client-configuration` takes them. */
  readonly file?: string | undefined;
  /** `--zk-tls-config-file`, of which only Kafka's settings of TLS count: it may be a server.properties. */
  readonly tlsFile?: string | undefined;
}

/** Files win over flags. */
export function zooKeeperProperties(env: Env, sources: PropertySources): Map<string, string> {
  const { flags, file, tlsFile } = sources;
  return new Map([
    ...systemProperties(flags.flatMap(splitFlags)),
    ...propertiesIn(env, file),
    ...propertiesIn(env, tlsFile).filter(([key]) => Object.hasOwn(KAFKA_TLS_KEYS, key)),
  ]);
}

/** For Kafka's commands. */
export function securityOfTool(env: Env, tlsFile?: string): Promise<LoadedSecurity> {
  return loadZooKeeperSecurity(
    env,
    zooKeeperProperties(env, { flags: [process.env['KAFKA_OPTS']], tlsFile }),
  );
}

/** For the verbs of `streamkeeper`; `file` is their `--zookeeper-config`. */
export function securityOfVerb(env: Env, file: string | undefined): Promise<LoadedSecurity> {
  const flags = ['KAFKA_OPTS', 'CLIENT_JVMFLAGS', 'JVMFLAGS'].map((name) => process.env[name]);
  return loadZooKeeperSecurity(env, zooKeeperProperties(env, { flags, file }));
}

function propertiesIn({ disk }: Env, path: string | undefined): [string, string][] {
  if (path === undefined) return [];
  if (disk.stat(path)?.kind !== 'file') {
    throw new CliError(`${path}: no such file: name a file of client properties`);
  }
  return parsePropertiesFile(disk.readFile(path), path).map(({ key, value }) => [key, value.trim()]);
}
