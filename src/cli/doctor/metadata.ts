import { addressOf } from '../../base/address.ts';
import { pause } from '../../base/pause.ts';
import { Cluster } from '../../clients/kafka/cluster/cluster.ts';
import type { ClusterMetadata } from '../../clients/kafka/cluster/cluster-metadata.ts';
import { type ClusterOptions, clusterSettings } from '../../clients/kafka/cluster/cluster-options.ts';
import { KafkaError } from '../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../env/env.ts';
import { type Finding, shortList } from './finding.ts';

/** A difference that lasts this long is not caused by a broker that starts or stops. */
export const RECHECK_MS = 3000;
/** Summed over all brokers. Reading every partition from every broker of a large cluster would exceed the timeouts. */
const MAX_COMPARED_PARTITIONS = 100_000;

/** What both rounds of a comparison share. */
interface Scope {
  /** The addresses that did not respond, which are not asked again. */
  readonly failures: Map<string, KafkaError>;
  /** The topics to compare, or null for all. */
  topics: readonly string[] | null;
}

/** The metadata that one address returns. */
interface View {
  readonly address: string;
  /** The broker that advertises the address, if any does. */
  readonly id: number | undefined;
  readonly metadata: ClusterMetadata;
  /** The brokers and the partitions' leaders, in a form that can be compared. */
  readonly entries: ReadonlyMap<string, string>;
}

/** The newest metadata, an address that returns it, and the brokers that disagree with it. */
export interface ComparedMetadata extends Pick<View, 'address' | 'metadata'> {
  readonly stale: readonly { readonly id: number | undefined; readonly finding: Finding }[];
}

export async function metadataAt(
  env: Env,
  options: ClusterOptions,
  address: string,
  topics: readonly string[] | null = [],
): Promise<ClusterMetadata | KafkaError> {
  const cluster = new Cluster(env, { ...options, bootstrapServers: address });
  try {
    return await cluster.retry(() => cluster.askMetadata(topics, false));
  } catch (error) {
    if (error instanceof KafkaError) return error;
    throw error;
  } finally {
    cluster.close();
  }
}

/** Compares the metadata of the bootstrap servers and of every broker that they list. Returns an error if none responds. */
export async function compareMetadata(
  env: Env,
  options: ClusterOptions,
): Promise<ComparedMetadata | KafkaError> {
  const failures = new Map<string, KafkaError>();
  const scope: Scope = { failures, topics: null };
  const first = await readViews(env, options, scope);
  const before = newestOf(first);
  const isSettled = ({ metadata }: View): boolean =>
    metadata.brokers.has(metadata.controllerId) && failures.size === 0;
  if (before !== undefined) {
    if (isSettled(before) && first.every((view) => differences(view, before).length === 0))
      return { ...(first[0] ?? before), stale: [] };
    await pause(env.timers, RECHECK_MS);
  }
  const second = await readViews(env, options, scope, first);
  const newest = newestOf(second);
  if (before === undefined || newest === undefined)
    return new KafkaError('UNREACHABLE', [...failures.values()].map(({ message }) => message).join('; '));
  const stale = second.flatMap((view) => {
    const earlier = first.find(({ address }) => address === view.address);
    if (earlier === undefined) return [];
    const old = new Set(differences(earlier, before));
    const lasting = differences(view, newest).filter(
      (key) => old.has(key) && view.entries.get(key) === earlier.entries.get(key),
    );
    // A bootstrap address that nobody advertises is another name of a broker that is compared too.
    const isStale = view.metadata.brokers.size === 0 || (lasting.length > 0 && view.id !== undefined);
    return isStale ? [{ id: view.id, finding: staleFinding(view, newest, lasting) }] : [];
  });
  return { ...newest, stale };
}

/** The topics that fit into a comparison, or null if all do. */
export function comparedTopics({ brokers, topics }: ClusterMetadata): string[] | null {
  const names: string[] = [];
  let room = MAX_COMPARED_PARTITIONS / brokers.size;
  for (const { name, partitions } of topics.values()) {
    if (partitions.length > room) continue;
    room -= partitions.length;
    names.push(name);
  }
  return names.length < topics.size ? names : null;
}

async function readViews(
  env: Env,
  options: ClusterOptions,
  scope: Scope,
  known: readonly View[] = [],
): Promise<View[]> {
  const { failures } = scope;
  const responses = new Map<string, ClusterMetadata | undefined>();
  const read = async (address: string): Promise<void> => {
    if (responses.has(address) || failures.has(address)) return;
    responses.set(address, undefined);
    const response = await metadataAt(env, options, address, scope.topics);
    if (response instanceof KafkaError) return void failures.set(address, response);
    responses.set(address, response);
    scope.topics ??= comparedTopics(response);
    await Promise.all([...response.brokers.values()].map(addressOf).map(read));
  };
  const bootstrap = clusterSettings(options).bootstrap.map(addressOf);
  await Promise.all([...bootstrap, ...known.map(({ address }) => address)].map(read));
  const all = [...responses].flatMap(([address, metadata]) => (metadata ? [{ address, metadata }] : []));
  // An address that leads to another cluster is reported by the check of the brokers.
  const own = all.filter(({ metadata }) => metadata.clusterId === all[0]?.metadata.clusterId);
  const brokers = own.flatMap(({ metadata }) => [...metadata.brokers.values()]);
  return own.map(({ address, metadata }) => {
    const id = brokers.find((broker) => addressOf(broker) === address)?.id;
    return { address, id, metadata, entries: entriesOf(metadata, scope.topics) };
  });
}

/** Omits the controller, because a KRaft broker reports a random one. */
function entriesOf(
  { brokers, topics }: ClusterMetadata,
  names: readonly string[] | null,
): Map<string, string> {
  const entries = new Map([...brokers.keys()].map((id) => [`broker ${id}`, 'listed']));
  for (const name of names ?? topics.keys())
    for (const { partition, leader } of topics.get(name)?.partitions ?? [])
      entries.set(`${name}-${partition}`, `leader ${leader}`);
  return entries;
}

function differences({ entries: left }: View, { entries: right }: View): string[] {
  return [...new Set([...left.keys(), ...right.keys()])].filter((key) => left.get(key) !== right.get(key));
}

/**
 * Prefers the highest leader epochs, and then the controller's view. A controller that has lost its session still
 * lists itself, so of two controllers the one with fewer brokers is the newer.
 */
function newestOf(views: readonly View[]): View | undefined {
  const isController = ({ id, metadata }: View): number => Number(id === metadata.controllerId);
  const informed = views.filter(({ metadata }) => metadata.brokers.size > 0);
  const [newest = views[0]] = informed.sort(
    (a, b) =>
      epochsAhead(b.metadata, a.metadata) ||
      isController(b) - isController(a) ||
      a.metadata.brokers.size - b.metadata.brokers.size,
  );
  return newest;
}

function epochsAhead(one: ClusterMetadata, other: ClusterMetadata): number {
  let sum = 0;
  for (const { name, topicId, partitions } of one.topics.values()) {
    if (other.topics.get(name)?.topicId !== topicId) continue;
    for (const { partition, leaderEpoch } of partitions)
      sum += leaderEpoch - (other.partition(name, partition)?.leaderEpoch ?? leaderEpoch);
  }
  return sum;
}

function staleFinding({ id, address, metadata }: View, newest: View, keys: readonly string[]): Finding {
  const name = id === undefined ? `the broker at ${address}` : `broker ${id}`;
  if (id !== undefined && !newest.metadata.brokers.has(id)) {
    const message = `${name} has left the cluster, but still gives clients stale metadata at ${address}`;
    const remedy = 'restore its connection to ZooKeeper (with KRaft, to the controllers), or stop it';
    return { check: 'brokers', verdict: 'problem', message, remedy };
  }
  const state =
    metadata.brokers.size === 0 ? 'has no metadata' : `has stale metadata about ${shortList(keys)}`;
  return {
    check: 'brokers',
    verdict: 'problem',
    message: `${name} gets no updates from a controller, and ${state}`,
    remedy:
      "the controller's log has the reason: check firewalls, advertised.listeners, and the certificates and ACLs between brokers",
  };
}
