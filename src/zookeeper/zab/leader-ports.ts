import type { EncodedTxn } from '../../wire/zookeeper/txn-entry.ts';
import type { QuorumVerifier } from '../election/quorum-verifier.ts';
import type { HistoryTxn } from './committed-log.ts';
import type { LearnerHandler } from './learner-handler.ts';
import type { ForwardedRequest } from './packets.ts';
import type { History } from './synchronisation.ts';

/** The peer that leads; read anew each time. */
export interface LeaderPeer {
  readonly id: number;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** The last committed configuration. */
  readonly config: QuorumVerifier;
  /** The last proposed one; that of `config` when none is under way. */
  readonly lastSeenConfig: QuorumVerifier;
}

/** What a leader does to its server. All calls return at once; `done` comes when the disk has it, perhaps at once. */
export interface LeaderPorts {
  readonly history: History;
  /** See {@link LearnerMaster.readLogged}. */
  readLogged(zxid: number, use: (txns: readonly HistoryTxn[]) => void): void;
  monotonicMs(): number;
  /** Writes the epoch down for good: no leader of an earlier one, or of this one, will be followed. */
  acceptEpoch(epoch: number, done: () => void): void;
  /** Writes down that this server's history is that of the epoch. All of it is durable already. */
  enterEpoch(epoch: number, done: () => void): void;
  /** Calls `done` when this server cannot forget the last proposed configuration any more. */
  whenConfigRemembered(done: () => void): void;
  /** A quorum has the leader's history: the server may serve, with zxids of this epoch. */
  serve(epoch: number): void;
  /** Logs a proposal; {@link Leader.logged} tells when it is durable. */
  append(txn: EncodedTxn): void;
  /** A configuration is being proposed: it is `lastSeenConfig` from now on, if reconfiguration is on. */
  proposeConfig(config: QuorumVerifier): void;
  /** The last proposed configuration is committed, as of `zxid`, and `leader` leads from now on. */
  activateConfig(config: QuorumVerifier, leader: number, zxid: number): void;
  /** Applies a committed transaction and answers its request, if that came from here. */
  commit(txn: EncodedTxn): void;
  touch(sessionId: bigint, timeoutMs: number): void;
  /** Whether a session lives, which from now on belongs to that learner. */
  revalidate(learner: LearnerHandler, sessionId: bigint, timeoutMs: number): boolean;
  /** A learner's client wants a write or a sync. */
  forwarded(learner: LearnerHandler, request: ForwardedRequest): void;
  /** The epoch of a server's history, by its vote for itself before it came; undefined when that is not known. */
  takeVotedEpoch(id: number): number | undefined;
  /** The leader has given up: its server stops serving and elects anew. */
  ended(reason: string): void;
}
