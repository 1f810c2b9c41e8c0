import type { EncodedTxn } from '../../wire/zookeeper/txn-entry.ts';
import type { QuorumVerifier } from '../election/quorum-verifier.ts';
import type { HistoryTxn } from './committed-log.ts';
import type { LearnerHandler } from './learner-handler.ts';
import type { ForwardedRequest } from './packets.ts';
import type { History } from './synchronisation.ts';

/** The state of the leading server. It changes, so it is read on every use. */
export interface LeaderPeer {
  readonly id: number;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** The last committed configuration. */
  readonly config: QuorumVerifier;
  /** The last proposed configuration. Equal to `config` when no reconfiguration is pending. */
  readonly lastSeenConfig: QuorumVerifier;
}

/**
 * The leader's side effects. All calls return immediately. `done` is called once the write is durable,
 * possibly synchronously.
 */
export interface LeaderPorts {
  readonly history: History;
  /** See {@link LearnerMaster.readLogged}. */
  readLogged(zxid: number, use: (txns: readonly HistoryTxn[]) => void): void;
  monotonicMs(): number;
  /** Persists the accepted epoch. This server will follow no leader of this or an earlier epoch. */
  acceptEpoch(epoch: number, done: () => void): void;
  /** Persists the current epoch. The server's history is already durable. */
  enterEpoch(epoch: number, done: () => void): void;
  /** Calls `done` when the last proposed configuration is durable. */
  whenConfigRemembered(done: () => void): void;
  /** A quorum is in sync with the leader, so the server can start serving in this epoch. */
  serve(epoch: number): void;
  /** Logs a proposal. {@link Leader.logged} is called when it is durable. */
  append(txn: EncodedTxn): void;
  /** Records a proposed configuration as `lastSeenConfig`, if reconfiguration is enabled. */
  proposeConfig(config: QuorumVerifier): void;
  /** Commits the last proposed configuration as of `zxid`, with `leader` as the new leader. */
  activateConfig(config: QuorumVerifier, leader: number, zxid: number): void;
  /** Applies a committed transaction and responds to its request, if that is local. */
  commit(txn: EncodedTxn): void;
  touch(sessionId: bigint, timeoutMs: number): void;
  /** Returns whether the session is alive, and makes the learner its owner. */
  revalidate(learner: LearnerHandler, sessionId: bigint, timeoutMs: number): boolean;
  /** Handles a write or sync forwarded by a learner. */
  forwarded(learner: LearnerHandler, request: ForwardedRequest): void;
  /** A server's current epoch, from its vote for itself in the election. Undefined if unknown. */
  takeVotedEpoch(id: number): number | undefined;
  /** The leader has stepped down. The server stops serving and starts a new election. */
  ended(reason: string, hasLostQuorum: boolean): void;
}
