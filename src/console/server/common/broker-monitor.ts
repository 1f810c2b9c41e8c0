import { getOrPut } from '../../../base/collections.ts';
import { Admin } from '../../../clients/kafka/admin/admin.ts';
import { Cluster } from '../../../clients/kafka/cluster/cluster.ts';
import type { ClusterOptions } from '../../../clients/kafka/cluster/cluster-options.ts';
import { KafkaError, throwIfError } from '../../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../../env/env.ts';
import { MetadataRequest, MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
import { ListGroupsRequest, ListGroupsResponse } from '../../../wire/kafka/messages/16-list-groups.ts';
import { Probe, type Sample } from './probe.ts';

/** A server that takes longer to respond is shown as unreachable. */
export const REACHABLE_WITHIN_MS = 1000;
const PING_TIMEOUT_MS = 3000;
/** How long a broker's list of brokers counts as evidence against those that it omits. */
const LISTING_EXPIRES_MS = 10_000;

/**
 * Finds out which brokers respond. It has its own connections, because a request that times out closes its
 * connection, and must not fail a user's change.
 */
export class BrokerMonitor {
  /** For reads with short timeouts. */
  readonly admin: Admin;
  private readonly env: Env;
  private readonly cluster: Cluster;
  private readonly probes = new Map<number, Probe<void>>();
  private readonly listings = new Map<number, { readonly ids: ReadonlySet<number>; readonly atMs: number }>();
  private readonly shared: Admin;

  /** `shared` is the client of the other calls, whose metadata is corrected too. */
  constructor(env: Env, options: ClusterOptions, shared: Admin) {
    this.shared = shared;
    this.env = env;
    this.admin = new Admin(env, options);
    this.cluster = new Cluster(env, options);
    this.cluster.track([]);
  }

  check(id: number, waitMs = REACHABLE_WITHIN_MS): Promise<Sample<void>> {
    return getOrPut(this.probes, id, () => new Probe(this.env, () => this.ping(id))).sample(waitMs);
  }

  async unreachable(ids: Iterable<number>, waitMs?: number): Promise<number[]> {
    const checks = Array.from(new Set(ids), async (id) =>
      (await this.check(id, waitMs)).isCurrent ? [] : [id],
    );
    return (await Promise.all(checks)).flat();
  }

  /** Whether the last completed check of the broker failed. */
  hasFailed(id: number): boolean {
    return this.probes.get(id)?.hasFailed === true;
  }

  /** Lists the groups of one coordinator. `Admin.listGroups` would wait for every broker. */
  async groupsOf(id: number): Promise<readonly { readonly groupId: string; readonly groupState: string }[]> {
    const messages = { request: ListGroupsRequest, response: ListGroupsResponse };
    const response = await this.cluster.request(id, messages, {}, { timeoutMs: PING_TIMEOUT_MS });
    throwIfError(response.errorCode, `groups of broker ${id}`);
    return response.groups;
  }

  async close(): Promise<void> {
    this.cluster.close();
    await this.admin.close();
  }

  /** Requests the metadata of no topic, which needs no permission. */
  private async ping(id: number): Promise<void> {
    // The broker may have restarted with another address.
    if (this.hasFailed(id)) await this.cluster.refresh();
    const messages = { request: MetadataRequest, response: MetadataResponse };
    const { brokers } = await this.cluster.request(
      id,
      messages,
      { topics: [] },
      { timeoutMs: PING_TIMEOUT_MS },
    );
    await this.avoidUnregistered(id, new Set(brokers.map(({ nodeId }) => nodeId)));
  }

  /**
   * A broker that is cut off from ZooKeeper keeps serving its last metadata, in which it is registered and leads.
   * The other brokers omit it. A client asks only brokers that it knows, so it takes the list of one that no other omits.
   */
  private async avoidUnregistered(id: number, listed: ReadonlySet<number>): Promise<void> {
    // A broker that has just started has no metadata.
    if (!listed.has(id)) return;
    const nowMs = this.env.clock.monotonicMs();
    this.listings.set(id, { ids: listed, atMs: nowMs });
    for (const { ids, atMs } of this.listings.values())
      if (nowMs - atMs < LISTING_EXPIRES_MS && !ids.has(id)) return;
    const corrections = [this.admin, this.shared].map(async ({ cluster }) => {
      const known = [...cluster.metadata.brokers.keys()];
      if (known.length > 0 && known.every((each) => listed.has(each))) return;
      await cluster.askMetadata([], false, id).catch((error: unknown) => {
        // The broker has responded to the check, and the next check tries again.
        if (!(error instanceof KafkaError)) throw error;
      });
    });
    await Promise.all(corrections);
  }
}
