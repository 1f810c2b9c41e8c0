import type { Draft, Infer, Message } from '../../../wire/kafka/schema/index.ts';

/** A dedicated connection to a leader, opened on demand. */
export interface LeaderPort {
  /**
   * Sends a request in exactly this version. Rejects, in a later turn, if no response arrives; the leader may
   * still have processed the request.
   */
  request<Q extends Message, R extends Message>(
    messages: { readonly request: Q; readonly response: R },
    version: number,
    body: Draft<Q>,
  ): Promise<Infer<R>>;
  /** Closes permanently. Requests in flight reject. */
  close(): void;
}

/** The API versions and behavior that `inter.broker.protocol.version` implies (Apache's MetadataVersion). */
export interface ReplicationProtocol {
  readonly fetchVersion: number;
  readonly listOffsetsVersion: number;
  readonly offsetForLeaderEpochVersion: number;
  /** Fetch responses report where a follower's log diverges (KIP-595, since 2.7). */
  readonly truncatesOnFetch: boolean;
  /**
   * Leaders support OffsetForLeaderEpoch (KIP-101, since 0.11). Otherwise followers truncate to their high
   * watermark.
   */
  readonly knowsLeaderEpochs: boolean;
}
