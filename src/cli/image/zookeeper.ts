import type { Env } from '../../env/env.ts';
import { translateZooKeeper } from '../../image/zookeeper.ts';
import { expandHome } from '../common/home-paths.ts';
import { isOptionalFlag, javaProperties } from '../common/java-flags.ts';
import { loadZooCfg } from '../common/load-zoo-cfg.ts';
import { serveZooKeeper } from '../process/zookeeper-foreground.ts';
import { containerOf, report, useJaasFile, writePrivateFile, writeSettings } from './container.ts';
import { explainPermissionsOnFailure } from './permissions.ts';

/** Writes the configuration from the variables to `file`, and runs a ZooKeeper server. */
export function runZooKeeper(env: Env, file: string): Promise<number> {
  const plan = translateZooKeeper(process.env, containerOf(env));
  report(env, plan);
  explainPermissionsOnFailure(['dataDir', 'dataLogDir'].flatMap((key) => plan.settings.get(key) ?? []));
  if (plan.mountedFile === undefined) writeSettings(env, file, plan.settings);
  if (plan.jaas !== undefined) {
    writePrivateFile(env, `${file}.jaas`, Buffer.from(plan.jaas));
    useJaasFile(`${file}.jaas`);
  }
  if (plan.myId !== undefined)
    writePrivateFile(
      env,
      `${expandHome(env.disk, plan.settings.get('dataDir') ?? '')}/myid`,
      Buffer.from(`${plan.myId}\n`),
    );
  // Confluent's image starts the server with Kafka's script, and the others with ZooKeeper's.
  const flags = new Map([
    ...javaProperties(env.disk, 'zkServer'),
    ...javaProperties(env.disk, 'zookeeper-server-start'),
  ]);
  const direct = ['SERVER_JVMFLAGS', 'JVMFLAGS', 'KAFKA_OPTS']
    .map((name) => process.env[name] ?? '')
    .join(' ');
  return serveZooKeeper(env, loadZooCfg(env.disk, plan.mountedFile ?? file, flags, isOptionalFlag(direct)));
}
