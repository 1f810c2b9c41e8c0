import { LONG_MIN_VALUE } from '../../wire/zookeeper/election.ts';

/** A server's election state (QuorumPeer.ServerState). */
export type PeerState = 'LOOKING' | 'FOLLOWING' | 'LEADING' | 'OBSERVING';

/** In the order of their codes on the wire. */
export const PEER_STATES: readonly PeerState[] = ['LOOKING', 'FOLLOWING', 'LEADING', 'OBSERVING'];

/** The placeholder that non-voters send for leader, zxid and epoch. */
export const NOTHING = LONG_MIN_VALUE;

/** A proposed leader, with the values that rank it. */
export interface Candidate {
  readonly leader: number;
  /** The last transaction in the candidate's log. */
  readonly zxid: number;
  /** The candidate's current epoch. */
  readonly peerEpoch: number;
}

export interface Vote extends Candidate {
  /** The election round, a logical clock. */
  readonly electionEpoch: number;
  /** The voting server's state. */
  readonly state: PeerState;
  /** The notification format version; 0 for votes counted within a round. */
  readonly version: number;
}

/** A vote as sent between servers. */
export interface Notification extends Vote {
  /** The sender's configuration, from QuorumVerifier.toText. Undefined in format versions below 2. */
  readonly config: string | undefined;
}

/**
 * Whether two votes are for the same leader of the same term (Vote.equals). Among servers that have ended
 * their election, the zxid and round may differ for the same leader (ZOOKEEPER-1805). Across format versions,
 * the epoch may differ too (ZOOKEEPER-1732).
 */
export function sameVote(a: Vote, b: Vote): boolean {
  if (a.leader !== b.leader) return false;
  if (a.state === 'LOOKING' || b.state === 'LOOKING') {
    return a.zxid === b.zxid && a.electionEpoch === b.electionEpoch && a.peerEpoch === b.peerEpoch;
  }
  return a.version > 0 !== b.version > 0 || a.peerEpoch === b.peerEpoch;
}

/** Whether `a` ranks higher than `b`: by epoch, then zxid, then server id. */
export function isAhead(a: Candidate, b: Candidate): boolean {
  if (a.peerEpoch !== b.peerEpoch) return a.peerEpoch > b.peerEpoch;
  if (a.zxid !== b.zxid) return a.zxid > b.zxid;
  return a.leader > b.leader;
}

/** Why a server votes for a candidate. */
export type VoteCause = 'own-vote' | 'newer-round' | 'higher-epoch' | 'higher-zxid' | 'higher-id';

/** The value that puts `a` ahead of `b`. */
export function advantageOf(a: Candidate, b: Candidate): VoteCause {
  if (a.peerEpoch !== b.peerEpoch) return 'higher-epoch';
  return a.zxid === b.zxid ? 'higher-id' : 'higher-zxid';
}
