/** Detects a server on a data directory without relying on a lock, which Apache's ZooKeeper does not take. */
import { errorMessage } from '../../base/error-message.ts';
import { parseConnectString } from '../../clients/zookeeper/core/connect-string.ts';
import type { Env } from '../../env/env.ts';
import { isDiskError } from '../../kafka/log/common/log-error.ts';
import { ZooKeeperError } from '../../kafka/zk/port.ts';
import { blocker, type Finding, warning } from '../model/finding.ts';
import { type DataDirectory, isUnreadableDirectory, loadTree } from './data-directory.ts';
import { type EnsembleSource, withClient } from './source.ts';

const CONNECT_TIMEOUT_MS = 2000;

/**
 * A server logs each new session, so the directory changes if `server` runs on it. The cluster id would not
 * tell a directory from its copy.
 */
export async function checkStopped(
  env: Env,
  directory: DataDirectory,
  server: EnsembleSource,
): Promise<Finding[]> {
  if (!(await isListening(env, server))) return [];
  const subject = `directory ${directory.dataDir}`;
  const before = await lastZxidIn(env, directory);
  try {
    await withClient(env, server, async () => {});
  } catch (error) {
    if (!(error instanceof ZooKeeperError)) throw error;
    const message = `may be in use by the server at ${server.connectString}, which cannot be checked: ${errorMessage(error)}`;
    return [warning(subject, message, 'make sure that no ZooKeeper runs on this directory')];
  }
  if ((await lastZxidIn(env, directory)) === before) return [];
  const remedy = 'stop it, or replace --zookeeper-data with --zookeeper to convert through it';
  return [blocker(subject, `is in use by the ZooKeeper at ${server.connectString}`, remedy)];
}

/** Faster than a ZooKeeper client, which retries a refused connection until its timeout. */
async function isListening({ net }: Env, { connectString }: EnsembleSource): Promise<boolean> {
  const attempts = await Promise.allSettled(
    parseConnectString(connectString).servers.map(async ({ host, port }) =>
      (await net.connect({ host, port, timeoutMs: CONNECT_TIMEOUT_MS })).destroy(),
    ),
  );
  return attempts.some(({ status }) => status === 'fulfilled');
}

/** Undefined for a directory that cannot be loaded, which reading the metadata reports. */
async function lastZxidIn(env: Env, directory: DataDirectory): Promise<number | undefined> {
  try {
    return (await loadTree(env, directory, { mayBeRunning: true })).tree.lastProcessedZxid;
  } catch (error) {
    if (isUnreadableDirectory(error) || isDiskError(error)) return undefined;
    throw error;
  }
}
