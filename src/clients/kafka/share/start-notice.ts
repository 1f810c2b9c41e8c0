import type { Env } from '../../../env/env.ts';
import { AdminCall } from '../admin/admin-call.ts';
import { describeConfigs } from '../admin/configs.ts';
import { listOffsets } from '../admin/list-offsets.ts';
import { listShareGroupOffsets } from '../admin/share-group-offsets.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { ClusterOptions } from '../cluster/cluster-options.ts';
import { KafkaError } from '../common/kafka-error.ts';
import type { ShareMember } from './share-member.ts';
import { START_SETTING } from './share-options.ts';

const START_REMEDY = `set the group configuration ${START_SETTING} to earliest before the group first reads a topic (kafka-configs.sh --alter --group), or stop its members and reset its offsets (streamkeeper group reset GROUP --to earliest), which also repeats the records that it has acknowledged`;

/**
 * Warns once when a group starts at the end of a topic that has records, which is the default of Apache's brokers. A topic that is new to the group is
 * missing from the first assignment while the coordinator initializes its state. The brokers are queried only
 * in that case.
 */
export class StartNotice {
  private readonly env: Env;
  private readonly options: ClusterOptions & { readonly groupId: string };
  private readonly seen = new Set<string>();
  /**
   * Uses separate connections, because these requests would queue behind fetches on the share sessions'
   * connections.
   */
  private readonly clusters = new Set<Cluster>();
  private isClosed = false;

  constructor(env: Env, options: ClusterOptions & { readonly groupId: string }) {
    this.env = env;
    this.options = options;
  }

  /** Called after each heartbeat. */
  check(member: ShareMember, topics: readonly string[]): void {
    if (!member.isMember || member.isUrgent || this.isClosed) return;
    const added = topics.filter((topic) => !this.seen.has(topic));
    for (const topic of added) this.seen.add(topic);
    if (added.length > 0 && member.assignment.size < topics.length) void this.request(added);
  }

  close(): void {
    this.isClosed = true;
    for (const cluster of this.clusters) cluster.close();
  }

  private async request(topics: readonly string[]): Promise<void> {
    const { env, options } = this;
    const { groupId } = options;
    const cluster = new Cluster(env, { ...options, onConnectionProblem: () => undefined });
    this.clusters.add(cluster);
    try {
      for (const topic of await skippedTopics(new AdminCall(cluster, {}), groupId, topics)) {
        env.log.warn(
          `share group ${groupId} starts at the end of topic ${topic} and skips its existing records: ${START_REMEDY}`,
        );
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error;
      env.log.debug('could not determine where a share group starts', { groupId, error: error.message });
    } finally {
      this.clusters.delete(cluster);
      cluster.close();
    }
  }
}

/** The topics that have records and that the group has never read, if it starts at the end. */
async function skippedTopics(call: AdminCall, groupId: string, topics: readonly string[]): Promise<string[]> {
  const started = [...((await listShareGroupOffsets(call, [groupId], {})).get(groupId)?.values() ?? [])];
  const unread = topics.filter((topic) => !started.some((offset) => offset.topic === topic));
  if (unread.length === 0) return [];
  const [config] = (await describeConfigs(call, [{ type: 'GROUP', name: groupId }], {})).values();
  if (config?.entries.find(({ name }) => name === START_SETTING)?.value !== 'latest') return [];
  const metadata = await call.cluster.askMetadata(unread, false);
  const partitions = unread.flatMap((topic) =>
    [...(metadata.topics.get(topic)?.partitions.keys() ?? [])].map((partition) => ({ topic, partition })),
  );
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      call,
      partitions.map((each) => ({ at, ...each })),
      {},
    );
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')]);
  const filled = [...ends].filter(([key, { offset }]) => offset > (starts.get(key)?.offset ?? offset));
  return [...new Set(filled.map(([, { topic }]) => topic))];
}
