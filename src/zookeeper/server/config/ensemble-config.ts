import type { PeerRole } from '../../election/peer-spec.ts';
import type { QuorumVerifier } from '../../election/quorum-verifier.ts';

/** The settings of an ensemble member. */
export interface EnsembleConfig {
  /** The number in `myid`. */
  readonly serverId: number;
  readonly quorum: QuorumVerifier;
  /** The configuration that was being proposed when the server stopped. */
  readonly nextQuorum?: QuorumVerifier | undefined;
  /**
   * The zoo.cfg that reconfigurations update, and whether it lists the servers itself. If undefined, no files
   * are written.
   */
  readonly configFile?: { readonly path: string; readonly hasServers: boolean } | undefined;
  /** Whether one participant alone would be a standalone server; true by default. */
  readonly standaloneEnabled?: boolean | undefined;
  /** Ticks allowed for learners to connect to the leader and sync. */
  readonly initLimit: number;
  /** Ticks allowed without a message between the leader and a learner. */
  readonly syncLimit: number;
  /** Ticks allowed for connecting to the leader; 0 uses initLimit. */
  readonly connectToLearnerMasterLimit: number;
  /** Whether the quorum and election ports listen on every interface. */
  readonly quorumListenOnAllIPs: boolean;
  /** Whether servers announce all of their addresses to each other (multiAddress.enabled). */
  readonly multiAddressEnabled?: boolean | undefined;
  /** cnxTimeout: timeout for connecting to an election port. */
  readonly electionConnectTimeoutMs?: number | undefined;
  /** electionPortBindRetry: attempts to bind the election port; 0 for no limit. */
  readonly electionBindAttempts?: number | undefined;
  /** fastleader.minNotificationInterval */
  readonly minNotificationMs?: number | undefined;
  /** fastleader.maxNotificationInterval */
  readonly maxNotificationMs?: number | undefined;
  /** 'enabled' for localSessionsEnabled, and 'upgrading' if localSessionsUpgradingEnabled is also set. */
  readonly localSessions?: 'enabled' | 'upgrading' | undefined;
  /** readonlymode.enabled: whether to serve reads without a leader, to clients that allow it. */
  readonly readOnlyMode?: boolean | undefined;
  /** zookeeper.leaderServes: whether the leader accepts client connections. */
  readonly leaderServes: boolean;
}

/** This server's role. A server that is not in the configuration waits to be added, and does not vote. */
export function roleOf(config: QuorumVerifier, serverId: number): PeerRole {
  return config.observers.has(serverId) ? 'observer' : 'participant';
}
