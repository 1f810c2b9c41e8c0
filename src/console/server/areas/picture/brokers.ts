import { addressOf } from '../../../../base/address.ts';
import { byText } from '../../../../base/text.ts';
import { describeClusterWithTopics } from '../../../../clients/kafka/admin/cluster-topics.ts';
import type { TopicDescription } from '../../../../clients/kafka/admin/topic-description.ts';
import type { Failure } from '../../../api/call.ts';
import type { Overview } from '../../../api/overview.ts';
import type { Picture, PictureBroker } from '../../../api/picture.ts';
import { REACHABLE_WITHIN_MS } from '../../common/broker-monitor.ts';
import { failureOf, toFailure } from '../../common/console-error.ts';
import type { AreaDependencies } from '../../common/handlers.ts';
import { Probe } from '../../common/probe.ts';
import { controllerOf, raftOf } from '../overview-raft.ts';
import { FIGURES_WITHIN_MS } from '../topics-facts.ts';

/** The metadata of 10,000 partitions is read every 2 s at most, however many pages are open. */
const REUSE_MS_PER_PARTITION = 0.2;
/** How long a broker without replicas is shown after it has gone. */
const FORGET_MS = 600_000;

interface Metadata {
  readonly controllerId: number;
  readonly registered: readonly number[];
  /** Sorted by name. */
  readonly topics: readonly TopicDescription[];
  readonly loads: ReadonlyMap<number, Pick<PictureBroker, 'leaders' | 'replicas'>>;
}

export interface BrokersState
  extends Pick<Picture, 'brokers' | 'controllerId' | 'raft' | 'ageMs' | 'failures'> {
  readonly topics: readonly TopicDescription[];
}

/** Reads the metadata, and checks which of its brokers respond. */
export class Brokers {
  private readonly deps: AreaDependencies;
  private readonly metadata: Probe<Metadata>;
  private readonly raft: Probe<Overview['raft']>;
  private readonly seen = new Map<number, { address: string; rack: string | null; atMs: number }>();
  private registered: readonly number[] = [];
  private reuseMs = 0;

  constructor(deps: AreaDependencies) {
    this.deps = deps;
    this.metadata = new Probe(deps.env, () => this.readMetadata());
    this.raft = new Probe(deps.env, () => raftOf(deps.clusters.monitor().admin, deps.closing));
  }

  async read(): Promise<BrokersState> {
    const monitor = this.deps.clusters.monitor();
    // Check the known brokers while the metadata is read, so that the two waits overlap.
    const checks = new Map(this.registered.map((id) => [id, monitor.check(id)]));
    const [metadata, quorum] = await Promise.all([
      this.metadata.sample(FIGURES_WITHIN_MS, this.reuseMs),
      this.raft.sample(REACHABLE_WITHIN_MS),
    ]);
    const failures = metadata.isCurrent ? [] : [metadataFailure(metadata.error)];
    if (metadata.value === undefined) return { brokers: [], controllerId: null, topics: [], failures };
    const { registered, loads, topics, controllerId } = metadata.value;
    const ids = [...new Set([...registered, ...this.seen.keys(), ...loads.keys()])].sort((a, b) => a - b);
    const brokers = ids.map(async (id): Promise<PictureBroker> => {
      const { address = null, rack = null, atMs } = this.seen.get(id) ?? {};
      const facts = { id, address, rack, leaders: 0, replicas: 0, ...loads.get(id) };
      if (!registered.includes(id)) {
        const ageMs = atMs === undefined ? undefined : Math.round(this.deps.env.clock.monotonicMs() - atMs);
        return { state: 'offline', ageMs, ...facts };
      }
      const { isCurrent, ageMs } = await (checks.get(id) ?? monitor.check(id));
      const seen = this.seen.get(id);
      if (isCurrent && seen !== undefined) seen.atMs = this.deps.env.clock.monotonicMs();
      return { state: isCurrent ? 'up' : 'unreachable', ageMs, ...facts };
    });
    // A cluster in ZooKeeper mode stays in it while its brokers do not respond.
    const raft = quorum.isCurrent || quorum.value === null ? (quorum.value ?? null) : QUORUM_SILENT;
    if (raft !== null && 'code' in raft && metadata.isCurrent) failures.push(raft);
    return {
      brokers: await Promise.all(brokers),
      controllerId: controllerOf(controllerId, raft),
      raft: raft === null || 'code' in raft ? undefined : raft,
      ageMs: metadata.ageMs,
      topics,
      failures,
    };
  }

  private async readMetadata(): Promise<Metadata> {
    const { env, clusters } = this.deps;
    const { admin } = clusters.monitor();
    const cluster = await describeClusterWithTopics(admin, { includeInternal: true });
    const { brokers, controllerId } = cluster;
    const topics = [...cluster.topics.values()].sort((a, b) => byText(a.name, b.name));
    const partitions = topics.flatMap((topic) => topic.partitions);
    const loads = new Map<number, { leaders: number; replicas: number }>();
    for (const { leader, replicas } of partitions)
      for (const id of replicas) {
        const load = loads.get(id) ?? { leaders: 0, replicas: 0 };
        loads.set(id, { leaders: load.leaders + Number(id === leader), replicas: load.replicas + 1 });
      }
    const nowMs = env.clock.monotonicMs();
    for (const [id, { atMs }] of this.seen)
      if (!loads.has(id) && nowMs - atMs > FORGET_MS) this.seen.delete(id);
    for (const broker of brokers) {
      const atMs = this.seen.get(broker.id)?.atMs ?? nowMs;
      this.seen.set(broker.id, { address: addressOf(broker), rack: broker.rack ?? null, atMs });
    }
    this.registered = brokers.map(({ id }) => id);
    this.reuseMs = partitions.length < 1000 ? 0 : partitions.length * REUSE_MS_PER_PARTITION;
    return { controllerId, registered: this.registered, topics, loads };
  }
}

const QUORUM_SILENT: Failure = {
  code: 'TIMED_OUT',
  message: 'the controller is unknown: no response within 1 s',
};

function metadataFailure(error: unknown): Failure {
  if (error === undefined)
    return { code: 'TIMED_OUT', message: 'no broker has returned metadata within 3 s' };
  const failure = failureOf(error);
  if (failure === undefined) throw error;
  return toFailure(failure);
}
