/**
 * Until it has a metadata snapshot, a node of Apache Kafka 4.3 starts with its file alone. It then applies the
 * dynamic config of all brokers and its own, in either order, as live changes. If one setting breaks a rule, it
 * logs an error and runs without any of them (`DynamicBrokerConfig`, KAFKA-20890). The rules are:
 *
 * - `KafkaConfig.validateValues`, for the file and for the result.
 * - Thread counts at most halve or double (`DynamicThreadPool`, `LogCleaner`, `DataPlaneAcceptor`,
 *   `DynamicRemoteLogConfig`).
 * - Local retention is within retention, and cordoned directories exist (`DynamicLogConfig`).
 * - Connection limits are positive (`ListenerConnectionQuota`).
 * - Metric reporters can be loaded (`DynamicMetricsReporters`).
 * - A listener keeps its protocol, its settings and the names in its certificate (`DynamicListenerConfig`,
 *   `SslFactory`). `toKraftProperties` writes all per-broker settings into the file, so they do not change.
 *
 * `DynamicProducerStateManagerConfig` rejects only values that its key's own validator rejects.
 */

import { baseKey } from '../../kafka/config/dynamic-keys.ts';
import { listOf } from '../../kafka/config/listeners.ts';
import { THREAD_KEYS } from '../../kafka/config/reconfiguration.ts';
import type { ClusterState, Config } from '../model/cluster-state.ts';
import { blocker, type Finding, note, warning } from '../model/finding.ts';
import { REMOTE_THREAD_KEYS } from './apache-keys.ts';
import { hasRole } from './controller-settings.ts';
import { defaultOf, dynamicLayers, effectiveSettings, merged } from './effective-settings.ts';

/** The log cleaner starts before the dynamic configs apply, and what it removes in that time is lost. */
const CLEANER_KEYS = [
  'log.cleanup.policy',
  'log.cleaner.delete.retention.ms',
  'log.cleaner.max.compaction.lag.ms',
  'log.cleaner.min.compaction.lag.ms',
];
const DEDUPE_BUFFER = 'log.cleaner.dedupe.buffer.size';
const REPORTERS = 'metric.reporters';

/** A listener's setting falls back to the broker's. */
function numberOf(config: Config, key: string): number {
  return Number(config.get(key) ?? config.get(baseKey(key)) ?? defaultOf('kraft', baseKey(key)));
}

function canResize(from: number, to: number): boolean {
  return from === to || (to >= Math.max(1, Math.trunc(from / 2)) && to <= from * 2);
}

/** The thread counts that the file needs so that the dynamic ones are accepted. */
function neededThreadCounts(file: Config, all: Config, own: Config): Map<string, string> {
  const needed = new Map<string, string>();
  const listenerKeys = [...all.keys(), ...own.keys()].filter((key) => /\.num\.network\.threads$/.test(key));
  for (const key of [...THREAD_KEYS, ...REMOTE_THREAD_KEYS, ...listenerKeys]) {
    if (!all.has(key) && !own.has(key)) continue;
    const start = merged(file, needed);
    const [between, last] = [numberOf(merged(start, all), key), numberOf(merged(start, all, own), key)];
    // If the config of all brokers is rejected at first, it is applied together with the node's own.
    const works = (first: number): boolean =>
      canResize(first, last) && (!canResize(first, between) || canResize(between, last));
    if (!works(numberOf(start, key))) needed.set(key, String(works(last) ? last : last + 1));
  }
  return needed;
}

/** Changes a new file so that the node accepts its dynamic configs, and reports what a file cannot fix. */
export function fitToDynamicConfigs(id: number, file: Map<string, string>, state: ClusterState): Finding[] {
  const isBroker = hasRole(file, 'broker');
  const subject = `${isBroker ? 'broker' : 'controller'} ${id}`;
  const { all, own } = dynamicLayers('kraft', state, id);
  const dynamic = merged(all, own);
  const findings: Finding[] = [];
  const write = (key: string, value: string | undefined, reason: string): void => {
    if (value === undefined || value === (file.get(key) ?? defaultOf('kraft', key))) return;
    file.set(key, value);
    const remedy = 'If you delete the dynamic setting later, this value applies';
    findings.push(note(subject, `${key}=${value} is written to the file, ${reason}`, remedy));
  };
  const accepted = 'so that Apache Kafka accepts the dynamic configs';
  for (const [key, value] of neededThreadCounts(file, all, own)) write(key, value, accepted);
  if (!hasCleanerMemory(file)) write(DEDUPE_BUFFER, dynamic.get(DEDUPE_BUFFER), accepted);
  write(
    REPORTERS,
    dynamic.get(REPORTERS),
    'so that a missing class stops the node instead of disabling all dynamic configs',
  );
  for (const key of isBroker ? CLEANER_KEYS : [])
    write(key, dynamic.get(key), 'because the log cleaner starts before the dynamic configs apply');
  if (listOf(file.get(REPORTERS)).some((name) => name !== defaultOf('kraft', REPORTERS)))
    findings.push(
      warning(
        subject,
        `Apache Kafka does not start without the classes in ${REPORTERS}`,
        'Add them to its class path',
      ),
    );
  const result = merged(file, all, own);
  const problems = [
    ...startProblems(file),
    ...startProblems(result),
    ...(isBroker && dynamic.size > 0 ? changeProblems(id, file, dynamic, state) : []),
  ];
  const remedy = 'Correct it in server.properties, or with kafka-configs.sh if it is dynamic';
  for (const problem of new Set(problems))
    findings.push(blocker(subject, `Apache Kafka 4 requires that ${problem}`, remedy));
  return findings;
}

/** Warns if the old node may have run without the dynamic configs that the new broker applies. */
export function warnOfRejectedConfigs(id: number, file: Config, state: ClusterState): Finding[] {
  const { all, own } = dynamicLayers('kraft', state, id);
  const keys = [...neededThreadCounts(file, all, own).keys()];
  if (keys.length === 0) return [];
  const message = `Apache Kafka may have ignored all dynamic broker configs since its last start, because ${keys.join(', ')} is not within half and double of the value in the file. Streamkeeper applies them`;
  return [warning(`broker ${id}`, message, 'Check that you want them, above all those for retention')];
}

function hasCleanerMemory(config: Config): boolean {
  const bytesPerThread = Math.floor(
    numberOf(config, DEDUPE_BUFFER) / numberOf(config, 'log.cleaner.threads'),
  );
  return !(bytesPerThread <= 1024 * 1024);
}

/** The rules of `KafkaConfig` that Streamkeeper lacks. A reference to a config provider is NaN, and passes. */
function* startProblems(config: Config): Generator<string> {
  for (const key of ['log.cleaner.threads', 'num.replica.fetchers', ...REMOTE_THREAD_KEYS])
    if (numberOf(config, key) < 1) yield `${key} is at least 1`;
  if (!hasCleanerMemory(config)) yield `${DEDUPE_BUFFER} is more than 1 MiB for each of log.cleaner.threads`;
  if (numberOf(config, 'group.share.max.share.sessions') < numberOf(config, 'group.share.max.size'))
    yield 'group.share.max.share.sessions is at least group.share.max.size';
  if (numberOf(config, 'metadata.log.segment.bytes') < 8 * 1024 * 1024)
    yield 'metadata.log.segment.bytes is at least 8 MiB';
  const cordoned = listOf(config.get('cordoned.log.dirs'));
  if (cordoned.some((path) => path !== '*' && !listOf(config.get('log.dirs')).includes(path)))
    yield 'cordoned.log.dirs lists only directories of log.dirs';
}

/** The rules that only a live change has to meet. */
function* changeProblems(id: number, file: Config, dynamic: Config, state: ClusterState): Generator<string> {
  for (const [key, value] of dynamic) {
    if (/^max\.connection(?:s|\.creation\.rate)$/.test(baseKey(key)) && Number(value) < 1)
      yield `${key} is at least 1`;
  }
  const defaults = effectiveSettings('kraft', state, id, file).topic(new Map());
  for (const unit of ['ms', 'bytes']) {
    const [total, local] = [
      Number(defaults.get(`retention.${unit}`)),
      Number(defaults.get(`local.retention.${unit}`)),
    ];
    if (total >= 0 && (local === -1 || local > total))
      yield `log.local.retention.${unit} does not exceed log.retention.${unit}`;
  }
}
