/** Finds the volume. One image replaces those of all vendors, and each vendor has its own path. */
import { posix } from 'node:path';
import { ConfigError } from '../base/config-keys/config-error.ts';
import type { Container } from './container.ts';

export interface DataDirectory {
  readonly path: string;
  /** One line for the log, with the reason for the choice. */
  readonly note: string;
}

interface Candidate {
  readonly path: string;
  /** A volume at this directory, or between it and `path`, is meant for the data. */
  readonly top: string;
}

const CONFLUENT_ZOOKEEPER = '/var/lib/zookeeper/data';
const ZOOKEEPER_CANDIDATES: readonly Candidate[] = [
  { path: CONFLUENT_ZOOKEEPER, top: '/var/lib/zookeeper' },
  { path: '/data', top: '/data' },
  { path: '/bitnami/zookeeper/data', top: '/bitnami' },
  { path: '/opt/zookeeper-3.4.13/data', top: '/opt/zookeeper-3.4.13/data' },
  { path: '/opt/zookeeper-3.4.6/data', top: '/opt/zookeeper-3.4.6/data' },
];
/** The vendors that keep the transaction log in a second volume. */
const TRANSACTION_LOGS: Readonly<Record<string, Candidate>> = {
  [CONFLUENT_ZOOKEEPER]: { path: '/var/lib/zookeeper/log', top: '/var/lib/zookeeper' },
  '/data': { path: '/datalog', top: '/datalog' },
};

function hasData(container: Container, { path }: Candidate): boolean {
  return container.list(path).some((name) => name !== 'lost+found' && !name.startsWith('.'));
}

function isMounted({ mountPoints }: Container, { path, top }: Candidate): boolean {
  return [...mountPoints].some((point) => `${path}/`.startsWith(`${point}/`) && point.length >= top.length);
}

/** The first candidate is the default. */
function choose(container: Container, candidates: readonly Candidate[], variable: string): DataDirectory {
  const rules = [
    [hasData, 'it has data', 'have data'],
    [isMounted, 'a volume is mounted there', 'are on volumes'],
  ] as const;
  for (const [applies, reason, conflict] of rules) {
    const paths = candidates.filter((candidate) => applies(container, candidate)).map(({ path }) => path);
    const [path] = paths;
    if (paths.length > 1)
      throw new ConfigError(`${paths.join(' and ')} ${conflict}: choose the data directory with ${variable}`);
    if (path !== undefined) return { path, note: `The data directory is ${path}, because ${reason}` };
  }
  const path = candidates[0]?.path ?? '';
  return { path, note: `The data directory is ${path}, the default. Mount a volume there to keep the data` };
}

/** wurstmeister's directory is named after the host, whose name changes when the container is recreated. */
function wurstmeisterCandidates(container: Container): Candidate[] {
  const own = { path: `/kafka/kafka-logs-${container.hostname}`, top: '/kafka' };
  const earlier = container
    .list('/kafka')
    .filter((name) => name.startsWith('kafka-logs'))
    .map((name) => ({ path: `/kafka/${name}`, top: '/kafka' }))
    .filter((candidate) => hasData(container, candidate));
  return hasData(container, own) || earlier.length === 0 ? [own] : earlier;
}

/** `own` is a further candidate, and then the default. Throws ConfigError if several directories qualify. */
export function brokerDataDirectory(container: Container, own?: string): DataDirectory {
  const candidates = [
    ...(own === undefined ? [] : [{ path: own, top: posix.dirname(own) }]),
    { path: '/var/lib/kafka/data', top: '/var/lib/kafka' },
    { path: '/bitnami/kafka/data', top: '/bitnami' },
    ...wurstmeisterCandidates(container),
    ...['/tmp/kraft-combined-logs', '/tmp/kafka-logs'].map((path) => ({ path, top: path })),
  ];
  return choose(container, candidates, 'KAFKA_LOG_DIRS');
}

/** Throws ConfigError if several directories qualify. */
export function zooKeeperDataDirectory(container: Container): DataDirectory {
  return choose(container, ZOOKEEPER_CANDIDATES, 'ZOO_DATA_DIR');
}

/**
 * The vendor's directory for the transaction log, if it is in use or on a volume. Otherwise the log belongs in
 * the data directory, where it lasts as long as the snapshots.
 */
export function transactionLogDirectory(
  container: Container,
  dataDir: string,
  warn: (message: string) => void,
): string | undefined {
  const candidate = TRANSACTION_LOGS[dataDir];
  const stored = container.list(`${dataDir}/version-2`);
  if (candidate === undefined || stored.some((name) => name.startsWith('log.'))) return undefined;
  if (hasData(container, candidate)) return candidate.path;
  if (stored.some((name) => name.startsWith('snapshot.')))
    warn(
      `${dataDir} has snapshots but no transaction log. If an earlier container wrote one to ${candidate.path}, mount that volume too, or the changes in it are missing`,
    );
  return isMounted(container, candidate) ? candidate.path : undefined;
}
