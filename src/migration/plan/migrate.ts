/** Runs a conversion as a dry run, applies it, or reverts it. */

import { join } from 'node:path';
import { errorCodeText, errorMessage } from '../../base/error-message.ts';
import type { Env } from '../../env/env.ts';
import { METADATA_LOG } from '../../kafka/log/common/directory-names.ts';
import type { ClusterState } from '../model/cluster-state.ts';
import { blocker, type Finding, note, warning } from '../model/finding.ts';
import type { SettingsReport } from '../settings/compare-settings.ts';
import { fenceZooKeeper, unfenceZooKeeper } from '../zookeeper/fence.ts';
import { readZooKeeper } from '../zookeeper/read-state.ts';
import { checkStopped } from '../zookeeper/running-server.ts';
import type { EnsembleSource, ZooKeeperSource } from '../zookeeper/source.ts';
import { clearEnsemble, writeEnsemble } from '../zookeeper/write-ensemble.ts';
import { writeZooKeeperDirectory } from '../zookeeper/write-state.ts';
import {
  checkOwners,
  checkSpace,
  checkZooKeeperLock,
  DirectoryLocks,
  directoriesOf,
} from './check-directories.ts';
import { checkedFile, digestOf } from './checked-file.ts';
import { planFromKraft } from './from-kraft.ts';
import {
  type Journal,
  journalPath,
  makeSteps,
  PRIVATE_DIRECTORY,
  readJournal,
  removeJournal,
  revertSteps,
  syncParent,
  writeJournal,
} from './journal.ts';
import { MigrationError } from './migration-error.ts';
import { dataDigest, isSuperseded } from './new-writes.ts';
import { type Conversion, hasBlocker, type MigrationRequest, setsAcls } from './request.ts';
import { planToKraft } from './to-kraft.ts';

export interface MigrationResult {
  readonly outcome: 'refused' | 'ready' | 'interrupted' | 'applied' | 'undone';
  readonly findings: readonly Finding[];
  /** The metadata that moves, if this run has read it. */
  readonly state?: ClusterState | undefined;
  readonly settings?: SettingsReport | undefined;
  readonly journal?: Journal | undefined;
}

/** An upper bound for the size of one partition's znodes in a snapshot. */
const ZNODE_BYTES = 1024;

const refused = (...findings: Finding[]): MigrationResult => ({ outcome: 'refused', findings });

export async function migrate(env: Env, request: MigrationRequest): Promise<MigrationResult> {
  const { source, configuredServer } = request;
  const findings =
    source?.kind === 'directory' && configuredServer !== undefined
      ? await checkStopped(env, source, configuredServer)
      : [];
  if (hasBlocker(findings)) return refused(...findings);
  const result = await run(env, request);
  return { ...result, findings: [...findings, ...result.findings] };
}

async function run(env: Env, request: MigrationRequest): Promise<MigrationResult> {
  const { out, mode, direction, nodes } = request;
  using locks = new DirectoryLocks(env);
  const found = readJournal(env.disk, out);
  const journal = found && !isSuperseded(env.disk, found) ? found : undefined;
  if (journal === undefined) {
    if (mode !== 'undo') return await convert(env, request, locks);
    if (found !== undefined)
      return refused(
        blocker(journalPath(out), 'the directories were converted again since', 'undo the later conversion'),
      );
    const converted = checkOwners(env.disk, nodes, direction);
    if (converted.length > 0) return refused(...converted);
    return {
      outcome: 'undone',
      findings: [note(journalPath(out), 'does not exist, so there is nothing to undo', 'check --out')],
    };
  }
  const given = nodes.flatMap(directoriesOf);
  if (journal.direction !== direction || given.some((path) => !journal.directories.includes(path))) {
    const message = `belongs to migrate ${journal.direction} of ${journal.directories.join(', ')}`;
    return refused(blocker(journalPath(out), message, 'choose another --out, or repeat that command'));
  }
  const repeated = warning(
    journalPath(out),
    'an earlier run planned this conversion, so changed options and settings have no effect',
    'to change them, run --undo and then --apply, or edit the new configuration files',
  );
  if (mode !== 'undo' && journal.phase === 'applied')
    return { outcome: 'applied', findings: [repeated], journal };
  if (mode === 'dry-run') return { outcome: 'interrupted', findings: [], journal };
  const busy = locks.take(journal.directories, 'all');
  if (busy.length > 0) return refused(...busy);
  if (mode === 'undo') return await undo(env, request, journal);
  if (journal.phase === 'activating')
    return {
      outcome: 'applied',
      findings: [repeated],
      journal: await guarded(() => activate(env, request, journal)),
    };
  // The old servers may have run since the interruption, so the plan is made again.
  await guarded(() => unfence(env, request, journal));
  return await convert(env, request, locks);
}

async function guarded<T>(change: () => Promise<T>): Promise<T> {
  try {
    return await change();
  } catch (cause) {
    const remedy =
      'The conversion is incomplete: fix the cause, and repeat the command with --apply or --undo';
    throw new MigrationError(`${errorMessage(cause)}. ${remedy}`, { cause });
  }
}

async function convert(env: Env, request: MigrationRequest, locks: DirectoryLocks): Promise<MigrationResult> {
  const { disk } = env;
  const { out, source } = request;
  const directories = request.nodes.flatMap(directoriesOf);
  const unavailable = locks.take(directories, 'existing');
  if (unavailable.length > 0) return refused(...unavailable);
  const conversion = await (request.direction === 'to-kraft' ? planToKraft : planFromKraft)(env, request);
  const { state, settings, journal, findings } = conversion;
  if (journal === undefined || state === undefined) return { outcome: 'refused', findings, state, settings };
  const partitions = state.topics.reduce((sum, topic) => sum + topic.partitions.length, 0);
  // The journal, its temporary file, and the files in it.
  const bytes = 3 * checkedFile('journal', journal).length + partitions * ZNODE_BYTES;
  const zookeeper = source?.kind === 'directory' ? [source.dataLogDir ?? source.dataDir] : [];
  findings.push(...checkSpace(disk, [...directories, ...zookeeper, out], bytes));
  if (directories.some((path) => join(out, '/').startsWith(join(path, '/'))))
    findings.push(blocker(`directory ${out}`, 'is inside a log directory', 'choose another --out'));
  if (request.mode === 'apply' && !hasBlocker(findings)) findings.push(...locks.take(directories, 'all'));
  if (hasBlocker(findings)) return { outcome: 'refused', findings, state, settings };
  if (request.mode !== 'apply') return { outcome: 'ready', findings, state, settings, journal };

  disk.makeDirectory(out, PRIVATE_DIRECTORY);
  for (let path = out; join(path, '..') !== path; path = join(path, '..')) syncIfReadable(env, path);
  writeJournal(disk, out, journal);
  return guarded(async () => {
    const fenced = await fence(env, request, { ...conversion, state, journal });
    if (fenced !== undefined)
      return { outcome: 'applied', findings, state, settings, journal: await activate(env, request, fenced) };
    await unfence(env, request, journal);
    return refused(
      blocker(
        'ZooKeeper',
        'the cluster changed during the conversion',
        'stop all brokers and tools, and repeat the command',
      ),
    );
  });
}

/** A parent that this user cannot read was not created by this run, so it needs no sync. */
function syncIfReadable({ disk }: Env, path: string): void {
  try {
    syncParent(disk, path);
  } catch (error) {
    if (errorCodeText(error) !== 'EACCES') throw error;
  }
}

/** The journal names the ZooKeeper, and the command line provides the credentials. */
function oldZooKeeperOf(
  { source }: MigrationRequest,
  { oldZooKeeper }: Journal,
): ZooKeeperSource | undefined {
  return oldZooKeeper?.kind === 'ensemble' && source?.kind === 'ensemble'
    ? { ...source, ...oldZooKeeper }
    : oldZooKeeper;
}

function ensembleOf(request: MigrationRequest, { ensemble }: Journal): EnsembleSource | undefined {
  return ensemble && { ...request.ensemble, ...ensemble };
}

/** Throws if the metadata cannot be read whole, or a broker is running. */
async function digestOfEnsemble(env: Env, ensemble: EnsembleSource): Promise<string> {
  const { state, findings } = await readZooKeeper(env, ensemble);
  const found = findings.find(({ severity }) => severity === 'blocker');
  if (found !== undefined) throw new MigrationError(`${found.subject}: ${found.message} ${found.remedy}`);
  return digestOf(state);
}

/** Prevents the old servers from starting. Returns undefined if the metadata has changed since it was read. */
async function fence(
  env: Env,
  request: MigrationRequest,
  { journal, state, sourceDigest }: Conversion & { journal: Journal; state: ClusterState },
): Promise<Journal | undefined> {
  const { disk } = env;
  request.progress('fencing the old metadata');
  const source = oldZooKeeperOf(request, journal);
  if (source !== undefined) {
    await fenceZooKeeper(env, source, journal.clusterId);
    // A broker on another host is not excluded by the directory locks.
    const read = await readZooKeeper(env, source, (done, total) =>
      request.progress(`reading ZooKeeper again: ${done} of ${total}`),
    );
    if (read.state === undefined || hasBlocker(read.findings) || digestOf(read.state) !== sourceDigest)
      return undefined;
  }
  makeSteps(disk, journal.fence);
  if (journal.newZooKeeper !== undefined) {
    request.progress("writing ZooKeeper's data directory");
    disk.makeDirectory(journal.newZooKeeper.staging, PRIVATE_DIRECTORY);
    await writeZooKeeperDirectory(env, journal.newZooKeeper.staging, state, {
      base: journal.newZooKeeper.base,
    });
    syncParent(disk, journal.newZooKeeper.staging);
  }
  const ensemble = ensembleOf(request, journal);
  if (ensemble !== undefined) {
    request.progress('writing the znodes');
    await writeEnsemble(env, ensemble, state, setsAcls(request.nodes));
  }
  return writeJournal(disk, request.out, {
    ...journal,
    ...(ensemble && { ensembleDigest: await digestOfEnsemble(env, ensemble) }),
    phase: 'activating',
    dataDigest: dataDigest(disk, journal, request.progress),
  });
}

async function activate(env: Env, request: MigrationRequest, journal: Journal): Promise<Journal> {
  const { disk } = env;
  const { out, progress } = request;
  progress('writing the new files');
  // After an interruption, the journal's phase may not be durable yet.
  disk.syncDirectory(out);
  makeSteps(disk, journal.activate);
  const ensemble = ensembleOf(request, journal);
  if (ensemble !== undefined) await unfenceZooKeeper(env, ensemble, journal.clusterId);
  return writeJournal(disk, out, { ...journal, phase: 'applied' });
}

async function unfence(env: Env, request: MigrationRequest, journal: Journal): Promise<void> {
  const { disk } = env;
  request.progress('restoring the old metadata');
  disk.syncDirectory(request.out);
  if (journal.newZooKeeper !== undefined) {
    disk.removeDirectory(journal.newZooKeeper.staging);
    syncParent(disk, journal.newZooKeeper.staging);
  }
  const ensemble = ensembleOf(request, journal);
  if (ensemble !== undefined) await clearEnsemble(env, ensemble, journal.clusterId);
  revertSteps(disk, journal.fence, 'keep');
  const source = oldZooKeeperOf(request, journal);
  if (source !== undefined) await unfenceZooKeeper(env, source, journal.clusterId);
  removeJournal(disk, request.out);
}

async function checkUndo(env: Env, request: MigrationRequest, journal: Journal): Promise<Finding[]> {
  const { direction, otherBrokers, newZooKeeper, controllerDirs = [] } = journal;
  using locks = new DirectoryLocks(env);
  const busy = [
    ...(newZooKeeper ? checkZooKeeperLock(env, newZooKeeper.path) : []),
    ...locks.take(
      controllerDirs.filter((path) => env.disk.stat(path) !== undefined),
      'existing',
    ),
  ];
  if (busy.length > 0) return busy;
  const ensemble = ensembleOf(request, journal);
  if (
    dataDigest(env.disk, journal, request.progress) !== journal.dataDigest ||
    (ensemble !== undefined && (await digestOfEnsemble(env, ensemble)) !== journal.ensembleDigest)
  ) {
    const remedy = `convert the cluster back with migrate ${direction === 'to-kraft' ? 'from-kraft' : 'to-kraft'}`;
    return [
      blocker(
        '--undo',
        'the new servers have written to the data, and the old metadata does not have their changes',
        remedy,
      ),
    ];
  }
  if (request.otherHostsUndone === true) return [];
  if (controllerDirs.length > 0) {
    const message = `copies of ${controllerDirs.join(', ')} would start with outdated metadata`;
    const remedy =
      'stop the controllers, delete the copies, undo any other hosts, and add --other-hosts-undone';
    return [blocker('--undo', message, remedy)];
  }
  if (otherBrokers.length === 0) return [];
  const remedy =
    'run --undo on each host where you applied the plan; if it succeeds on all, add --other-hosts-undone here';
  return [blocker('--undo', `nodes ${otherBrokers.join(', ')} on other hosts may have written`, remedy)];
}

async function undo(env: Env, request: MigrationRequest, journal: Journal): Promise<MigrationResult> {
  const { disk } = env;
  const findings = journal.phase === 'fencing' ? [] : await checkUndo(env, request, journal);
  if (findings.length > 0) return refused(...findings);
  await guarded(async () => {
    if (journal.phase !== 'fencing') {
      writeJournal(disk, request.out, { ...journal, phase: 'activating' });
      const ensemble = ensembleOf(request, journal);
      if (ensemble !== undefined) await fenceZooKeeper(env, ensemble, journal.clusterId);
      for (const path of journal.direction === 'to-kraft' ? journal.logDirs : []) {
        // A node that failed to start leaves a metadata log without records.
        if (disk.stat(join(path, METADATA_LOG))?.kind === 'directory')
          disk.removeDirectory(join(path, METADATA_LOG));
      }
      revertSteps(disk, journal.activate, 'restore');
      writeJournal(disk, request.out, { ...journal, phase: 'fencing' });
    }
    await unfence(env, request, journal);
  });
  return { outcome: 'undone', findings: [] };
}
