import { ErrorCode } from '../../../wire/kafka/errors.ts';
import type { MetadataCache } from '../../metadata/metadata-cache.ts';

export interface NodeEndpoint {
  nodeId: number;
  host: string;
  port: number;
  rack: string | null;
}

/**
 * Adds the current leader to leadership errors, so that clients need not refresh metadata (KIP-951). Collects
 * the node endpoints for one response.
 */
export class LeaderHints {
  private readonly metadata: MetadataCache;
  private readonly listenerName: string;
  private readonly enabled: boolean;
  private nodes: Map<number, NodeEndpoint> | undefined;

  /** `enabled` is false for response versions without these fields. */
  constructor(metadata: MetadataCache, listenerName: string, enabled: boolean) {
    this.enabled = enabled;
    this.metadata = metadata;
    this.listenerName = listenerName;
  }

  /**
   * Returns the leader to report with an error, or undefined if it is not a leadership error or the partition
   * is unknown.
   */
  leaderOf(
    error: number,
    topic: string,
    partition: number,
  ): { leaderId: number; leaderEpoch: number } | undefined {
    if (!this.enabled) return undefined;
    if (error !== ErrorCode.NOT_LEADER_OR_FOLLOWER && error !== ErrorCode.FENCED_LEADER_EPOCH)
      return undefined;
    const { image } = this.metadata;
    const state = image.partition(topic, partition);
    if (state === undefined) return undefined;
    const broker = image.broker(state.leader);
    const endpoint = broker?.endpoints.find(({ listenerName }) => listenerName === this.listenerName);
    if (broker !== undefined && endpoint !== undefined) {
      const { host, port } = endpoint;
      this.nodes ??= new Map();
      this.nodes.set(broker.id, { nodeId: broker.id, host, port, rack: broker.rack });
    }
    return { leaderId: state.leader, leaderEpoch: state.leaderEpoch };
  }

  nodeEndpoints(): NodeEndpoint[] {
    return this.nodes === undefined ? [] : [...this.nodes.values()];
  }
}
