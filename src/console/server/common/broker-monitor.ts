import { getOrPut } from '../../../base/collections.ts';
import { Admin } from '../../../clients/kafka/admin/admin.ts';
import { Cluster } from '../../../clients/kafka/cluster/cluster.ts';
import type { ClusterOptions } from '../../../clients/kafka/cluster/cluster-options.ts';
import { throwIfError } from '../../../clients/kafka/common/kafka-error.ts';
import type { Env } from '../../../env/env.ts';
import { MetadataRequest, MetadataResponse } from '../../../wire/kafka/messages/03-metadata.ts';
import { ListGroupsRequest, ListGroupsResponse } from '../../../wire/kafka/messages/16-list-groups.ts';
import { Probe, type Sample } from './probe.ts';

/** A server that takes longer to respond is shown as unreachable. */
export const REACHABLE_WITHIN_MS = 1000;
const PING_TIMEOUT_MS = 3000;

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

  constructor(env: Env, options: ClusterOptions) {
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
    await this.cluster.request(id, messages, { topics: [] }, { timeoutMs: PING_TIMEOUT_MS });
  }
}
