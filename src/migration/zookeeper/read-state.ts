import { errorMessage } from '../../base/error-message.ts';
import { shortened } from '../../base/text.ts';
import type { Env } from '../../env/env.ts';
import { isDiskError, isUnreadableBlock } from '../../kafka/log/common/log-error.ts';
import { isZooKeeperError, ZooKeeperError } from '../../kafka/zk/port.ts';
import { reassignPartitionsPath } from '../../kafka/zk/znodes/admin.ts';
import { brokerIdsPath } from '../../kafka/zk/znodes/broker-id.ts';
import { brokerLogsPath, decodeBrokerLogs } from '../../kafka/zk/znodes/broker-logs.ts';
import { clusterIdPath } from '../../kafka/zk/znodes/cluster-id.ts';
import { consumersPath } from '../../kafka/zk/znodes/consumer-offset.ts';
import { controllerEpochPath, controllerPath, decodeController } from '../../kafka/zk/znodes/controller.ts';
import { decodeToken, tokenPath, tokensPath } from '../../kafka/zk/znodes/delegation-token.ts';
import { decodeProducerIdBlock, producerIdBlockPath } from '../../kafka/zk/znodes/producer-id-block.ts';
import { DAMAGED_DATA_REMEDY, PersistenceError } from '../../zookeeper/persistence/persistence-error.ts';
import type { ClusterState } from '../model/cluster-state.ts';
import { blocker, type Finding, note, warning } from '../model/finding.ts';
import { decodeIdentity } from './fence.ts';
import { applicationRoots, MIGRATION_PATH } from './kafka-znodes.ts';
import { readAcls, readConfigs, readQuotasAndCredentials } from './read-entities.ts';
import { type Progress, REASSIGNMENT_REMEDY, readTopics } from './read-topics.ts';
import { sourceName, withZnodes, type ZooKeeperSource } from './source.ts';
import { ZnodeReader } from './znode-reader.ts';

interface ZooKeeperReading {
  /** Undefined if no cluster could be read. Incomplete if there is a blocker. Broker passwords stay encoded. */
  readonly state: ClusterState | undefined;
  readonly findings: Finding[];
  readonly isFenced: boolean;
}

/** Reads a cluster's metadata without changing it. A fenced cluster is read like any other. */
export async function readZooKeeper(
  env: Env,
  source: ZooKeeperSource,
  progress?: Progress,
): Promise<ZooKeeperReading> {
  try {
    return await withZnodes(env, source, (znodes) => readCluster(new ZnodeReader(znodes), source, progress));
  } catch (error) {
    const remedy = remedyFor(error);
    if (remedy === undefined) throw error;
    const findings = [blocker(sourceName(source), `It cannot be read: ${errorMessage(error)}.`, remedy)];
    return { state: undefined, findings, isFenced: false };
  }
}

function remedyFor(error: unknown): string | undefined {
  if (error instanceof PersistenceError) {
    return 'Correct that, or start ZooKeeper without the brokers and give its address with --zookeeper.';
  }
  if (error instanceof ZooKeeperError) {
    return error.code === 'NOAUTH' || error.code === 'AUTHFAILED'
      ? "Use the brokers' ZooKeeper credentials: their JAAS file in KAFKA_OPTS, or their zookeeper.ssl settings."
      : 'Check the address and the TLS and SASL settings, and that ZooKeeper is running. If it is stopped, give its dataDir with --zookeeper-data.';
  }
  if (isUnreadableBlock(error))
    return `Check the disk. If the file stays unreadable: ${DAMAGED_DATA_REMEDY}.`;
  return isDiskError(error) ? 'Run the command as the user that runs ZooKeeper.' : undefined;
}

async function readCluster(
  reader: ZnodeReader,
  source: ZooKeeperSource,
  progress: Progress | undefined,
): Promise<ZooKeeperReading> {
  const { findings } = reader;
  const identity = await reader.read(clusterIdPath, (node) => {
    if (node !== undefined) return decodeIdentity(node.data);
    const remedy =
      "Check that the address or directory and the chroot are those of the brokers' zookeeper.connect.";
    findings.push(
      blocker(sourceName(source), `It has no Kafka cluster: ${clusterIdPath} is missing.`, remedy),
    );
    return undefined;
  });
  if (identity === undefined) return { state: undefined, findings, isFenced: false };
  const registered = await reader.children(brokerIdsPath);
  await checkOperations(reader);
  await checkLostLogs(reader);
  await checkApplications(reader, source);
  const topics = await readTopics(reader, progress);
  const entities = {
    brokerConfigs: await readConfigs(reader, 'brokers'),
    groupConfigs: await readConfigs(reader, 'groups'),
    acls: await readAcls(reader),
    ...(await readQuotasAndCredentials(reader)),
    delegationTokens: await reader.each(await reader.children(tokensPath), (id) =>
      reader.read(tokenPath(id), (node) => decodeToken(id, node?.data ?? null)),
    ),
  };
  const block = await reader.read(producerIdBlockPath, (node) =>
    node?.data?.length ? decodeProducerIdBlock(node.data) : undefined,
  );
  // A broker that ran at either end of the reading may have changed what was read.
  const ids = new Set([...registered, ...(await reader.children(brokerIdsPath))]);
  for (const id of ids) findings.push(registrationFinding(source, id));
  const brokers = new Set([
    ...[...ids].map(Number).filter(Number.isInteger),
    ...topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas)),
  ]);
  const state = {
    clusterId: identity.clusterId,
    brokers: [...brokers].sort((a, b) => a - b),
    topics,
    nextProducerId: block === undefined ? 0n : block.last + 1n,
    ...entities,
  };
  return { state, findings, isFenced: identity.isFenced };
}

/** Sessions do not expire while ZooKeeper is stopped, so a registration in its files proves nothing. */
function registrationFinding(source: ZooKeeperSource, id: string): Finding {
  const subject = `broker ${id}`;
  if (source.kind === 'directory') return note(subject, 'was still registered when ZooKeeper stopped');
  const remedy =
    'Stop the broker. If it was killed, wait for zookeeper.session.timeout.ms (18 s by default).';
  return blocker(subject, 'The broker is running: it is registered in ZooKeeper.', remedy);
}

/** KRaft would elect the empty replica, because it is still in the ISR. */
async function checkLostLogs(reader: ZnodeReader): Promise<void> {
  for (const name of await reader.children(controllerEpochPath)) {
    const id = Number(/^logs-(\d+)$/.exec(name)?.[1]);
    if (Number.isNaN(id)) continue;
    const lost = await reader.read(brokerLogsPath(id), (node) => {
      const logs = node && decodeBrokerLogs(id, node.data);
      return logs && [...logs.lost, ...logs.inDoubt];
    });
    if (!lost?.length) continue;
    const message = `It has lost the logs of partitions that wait for a leader: ${shortened(lost.join(', '))}.`;
    const remedy = 'Start the brokers, and run streamkeeper doctor, which says how to elect their leaders.';
    reader.findings.push(blocker(`broker ${id}`, message, remedy));
  }
}

async function checkApplications(reader: ZnodeReader, source: ZooKeeperSource): Promise<void> {
  const report = (message: string): void => {
    const remedy =
      'Apache Kafka 4 has no ZooKeeper. Keep this data, and a ZooKeeper on it, for those applications.';
    reader.findings.push(warning(sourceName(source), message, remedy));
  };
  try {
    const roots = await applicationRoots(reader);
    if (roots.length > 0) report(`The znodes of applications stay in it: ${shortened(roots.join(', '))}.`);
  } catch (error) {
    if (!isZooKeeperError(error, 'NOAUTH')) throw error;
    report('It may have znodes of applications, which these credentials cannot list.');
  }
}

async function checkOperations(reader: ZnodeReader): Promise<void> {
  const { findings } = reader;
  const exists = (path: string) => reader.read(path, (node) => node !== undefined);
  if (await exists(reassignPartitionsPath)) {
    const subject = `znode ${reassignPartitionsPath}`;
    findings.push(blocker(subject, 'A reassignment is in progress.', REASSIGNMENT_REMEDY));
  }
  const controller = await reader.read(controllerPath, (node) => node && decodeController(node.data));
  // Apache's zookeeper-security-migration leaves an empty znode (KAFKA-19480).
  const hasMigrationState = await reader.read(MIGRATION_PATH, (node) => Boolean(node?.data?.length));
  if ((controller?.kraftControllerEpoch ?? -1) > 0 || hasMigrationState) {
    const message = 'An online migration to KRaft has begun, so ZooKeeper may not have the latest metadata.';
    const remedy = `Finish that migration, or revert it as Apache documents, which deletes ${controllerPath} and ${MIGRATION_PATH}.`;
    findings.push(blocker(`znode ${MIGRATION_PATH}`, message, remedy));
  }
  for (const group of await reader.children(consumersPath)) {
    if (!(await exists(`${consumersPath}/${group}/offsets`))) continue;
    const message =
      'Its offsets in ZooKeeper are not migrated. Apache Kafka 4 does not serve such consumers.';
    const remedy = 'If the group is in use, commit its offsets with a client of version 0.9 or later first.';
    findings.push(warning(`group ${group}`, message, remedy));
  }
}
