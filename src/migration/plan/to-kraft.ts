/** Plans the conversion of a ZooKeeper-mode cluster. Changes nothing. */

import { dirname, join } from 'node:path';
import type { Env } from '../../env/env.ts';
import { BROKER_EPOCH_FILE } from '../../kafka/log/broker-epoch-file.ts';
import { METADATA_LOG } from '../../kafka/log/common/directory-names.ts';
import { encodeBootstrap } from '../kraft/bootstrap.ts';
import { chooseVoters, toKraftConfigs, toKraftProperties } from '../kraft/to-kraft-configs.ts';
import { checkUncleanElection } from '../kraft/unclean-election.ts';
import type { ClusterState } from '../model/cluster-state.ts';
import { blocker, type Finding, note, warning } from '../model/finding.ts';
import { withoutListenerLists } from '../settings/apache-keys.ts';
import { compareSettings } from '../settings/compare-settings.ts';
import { controllerSettings } from '../settings/controller-settings.ts';
import { readZooKeeper } from '../zookeeper/read-state.ts';
import { withoutCredentials } from '../zookeeper/source.ts';
import { checkOwners, directoriesOf } from './check-directories.ts';
import { checkLogs } from './check-logs.ts';
import { digestOf } from './checked-file.ts';
import { controllerSteps, planController } from './dedicated-controllers.ts';
import { fileStep, type Journal, type Step } from './journal.ts';
import { BOOTSTRAP, configPath, metaPath, oldMetadataPath, propertiesFile } from './node-files.ts';
import { otherBrokersOf, planForOtherHosts, readHostPlan } from './other-hosts.ts';
import { type Conversion, hasBlocker, type MigrationRequest } from './request.ts';

/** Not Apache's 9093, which is the second broker's port in `streamkeeper start`. */
const FIRST_CONTROLLER_PORT = 19_093;

async function readSource(
  env: Env,
  { source, progress }: MigrationRequest,
): Promise<{ state: ClusterState | undefined; findings: Finding[] }> {
  if (source === undefined)
    return {
      state: undefined,
      findings: [blocker('ZooKeeper', 'its address is unknown', 'specify --zookeeper or --zookeeper-data')],
    };
  const read = await readZooKeeper(env, source, (done, total) =>
    progress(`reading ZooKeeper: ${done} of ${total}`),
  );
  if (!read.isFenced) return read;
  const remedy =
    "on another host, specify that run's plan.json with --plan; to repeat or undo it, specify its --out directory";
  return { state: undefined, findings: [blocker('ZooKeeper', 'its metadata was already converted', remedy)] };
}

function findingsOfStart({ start }: MigrationRequest): Finding[] {
  if (start === undefined) return [];
  const subject = 'streamkeeper start';
  const certificate = note(
    subject,
    'the brokers get a certificate that Apache Kafka does not renew',
    'replace it within two years',
  );
  return [
    warning(
      subject,
      'its options are not stored, and the default retention deletes records after 7 days',
      'give this command the same --override, --host and --kafka-port options',
    ),
    note(
      subject,
      'Apache Kafka does not run its schema registry, Connect worker or console',
      'run streamkeeper schema-registry, connect or console',
    ),
    ...(start.isSecured ? [certificate] : []),
  ];
}

export async function planToKraft(env: Env, request: MigrationRequest): Promise<Conversion> {
  const { disk } = env;
  const { nodes, out, source } = request;
  const plan = readHostPlan(disk, request);
  const read = plan === undefined ? await readSource(env, request) : { state: plan.state, findings: [] };
  const owners = checkOwners(disk, nodes, 'to-kraft', read.state?.clusterId);
  const findings = [...read.findings, ...owners];
  if (read.state === undefined || hasBlocker(owners)) return { findings };

  const brokers = nodes.map(({ id, properties, metadataDir }) => ({
    id,
    properties,
    metadataLogDir: metadataDir,
  }));
  // The first host has not seen the files of this one.
  const files = new Map(nodes.map(({ id, properties }) => [id, properties]));
  // ZooKeeper does not know a stopped broker without replicas.
  const ids = new Set([...read.state.brokers, ...nodes.map(({ id }) => id)]);
  const known = { ...read.state, brokers: [...ids].sort((a, b) => a - b) };
  const { state, findings: ofConfigs } =
    plan === undefined
      ? toKraftConfigs(known, brokers)
      : { state: known, findings: checkUncleanElection(plan.state, files) };
  const { clusterId } = state;
  const inner = nodes[0]?.inner;
  const firstPort = inner?.controllerPort ?? FIRST_CONTROLLER_PORT;
  const voters = plan?.voters ?? request.voters ?? chooseVoters(brokers, firstPort, state.brokers.length);
  const otherBrokers = otherBrokersOf(request, state);
  const configs = brokers.map((broker) => ({
    id: broker.id,
    path: configPath(out, broker.id),
    ...toKraftProperties(broker, voters, state),
  }));
  const template = configs.find((config) => !hasBlocker(config.findings))?.properties;
  // Metadata with a blocker is incomplete, so brokers would look unknown and partitions unassigned.
  const isComplete = !hasBlocker(read.findings);
  const controllers =
    plan === undefined && template !== undefined && isComplete
      ? voters
          .filter(({ id }) => !ids.has(id))
          .map((voter) => planController(disk, out, voter, template, state))
      : [];
  const newFiles = new Map([...configs, ...controllers].map(({ id, properties }) => [id, properties]));
  const ofControllers = controllerSettings(newFiles) ?? plan?.settings?.ofControllers;
  const { settings, findings: ofSettings } = compareSettings(
    { mode: 'zookeeper', state: read.state, files },
    { mode: 'kraft', state: withoutListenerLists(state), files: newFiles, ofControllers },
  );
  const others = planForOtherHosts(disk, request, otherBrokers, {
    direction: 'to-kraft',
    state,
    voters,
    settings: { ofControllers, secrets: new Map() },
    zookeeperConnect: '',
  });
  const all = findings.concat(
    findingsOfStart(request),
    inner === undefined
      ? []
      : note(
          inner.file,
          'is replaced by a file with a static quorum',
          'start Apache Kafka with the new file',
        ),
    ofConfigs,
    configs.flatMap((config) => config.findings),
    ofSettings,
    controllers.flatMap((controller) => controller.findings),
    others.findings,
    isComplete ? checkLogs(disk, request, state) : [],
  );
  if (hasBlocker(all)) return { findings: all, state, settings };

  request.progress('encoding the metadata');
  const bootstrap = encodeBootstrap(state);
  // The bootstrap files come first: a controller that starts without one creates an empty cluster.
  const activate: Step[] = [
    ...controllers.flatMap((controller) => controllerSteps(disk, controller, clusterId, bootstrap)),
    ...nodes
      .filter(({ id }) => voters.some((voter) => voter.id === id))
      .map(({ metadataDir }) => fileStep(disk, join(metadataDir, BOOTSTRAP), bootstrap)),
    // Apache Kafka does not start with a directory that is not named like a partition.
    ...(inner === undefined
      ? []
      : [{ path: inner.zookeeperDir, renameTo: oldMetadataPath(env.random, dirname(inner.zookeeperDir)) }]),
    ...nodes.flatMap((node) =>
      directoriesOf(node).flatMap((logDir) => [
        fileStep(
          disk,
          metaPath(logDir),
          propertiesFile({ version: 1, 'cluster.id': clusterId, 'node.id': node.id }),
        ),
        // The fence of an earlier from-kraft, and an epoch that only ZooKeeper mode keeps up to date.
        ...[METADATA_LOG, BROKER_EPOCH_FILE]
          .map((name) => join(logDir, name))
          .filter((path) => disk.stat(path) !== undefined)
          .map((path) => fileStep(disk, path, null)),
      ]),
    ),
    ...configs.map(({ path, properties }) => fileStep(disk, path, propertiesFile(properties))),
    ...others.steps,
  ];
  const logDirs = nodes.flatMap(directoriesOf);
  const journal: Journal = {
    ...{ phase: 'fencing', direction: 'to-kraft', clusterId, logDirs, directories: logDirs, otherBrokers },
    ...(plan === undefined &&
      source !== undefined && {
        oldZooKeeper: source.kind === 'ensemble' ? withoutCredentials(source) : source,
      }),
    ...(controllers.length > 0 && { controllerDirs: controllers.map(({ directory }) => directory) }),
    fence: [],
    activate,
    configs: [...configs.map(({ path }) => path), ...controllers.map((controller) => controller.configPath)],
    next: [
      ...others.next,
      ...controllers.map(({ next }) => next),
      ...nodes.map(({ id }) => ({
        host: 'this host',
        purpose: `start node ${id} from the directory of Apache Kafka 4`,
        command: ['bin/kafka-server-start.sh', configPath(out, id)],
      })),
    ],
  };
  return { findings: all, state, settings, journal, sourceDigest: digestOf(read.state) };
}
