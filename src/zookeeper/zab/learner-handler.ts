import { MalformedError } from '../../base/malformed-error.ts';
import type { Log } from '../../env/log.ts';
import { PacketType, type QuorumPacket } from '../../wire/zookeeper/quorum.ts';
import { epochOf, makeZxid } from '../pipeline/zxid.ts';
import type { HistoryTxn } from './committed-log.ts';
import {
  committedPackets,
  type ForwardedRequest,
  leaderInfoPacket,
  newLeaderPacket,
  packetName,
  plainPacket,
  readAckEpoch,
  readLearnerInfo,
  readPingReply,
  readRequest,
  readRevalidate,
  revalidatedPacket,
} from './packets.ts';
import { type History, planSync } from './synchronisation.ts';
import type { ZabMetrics } from './zab-metrics.ts';

/** The connection to a learner. */
export interface LearnerLink {
  readonly remote: string;
  /** The host part of `remote`, which stays the same across reconnects. */
  readonly remoteHost: string;
  /** Sends at the end of the turn, after all earlier packets and any stream in progress. */
  send(bytes: Buffer): void;
  /** Streams chunks over several turns. `taken` is called for each chunk that the network accepts. */
  sendStream(chunks: Iterator<Buffer>, taken: () => void): void;
  /** Streams SNAP with the current zxid, then the tree and its signature. */
  sendTree(taken: () => void): void;
  /** Closes immediately. */
  close(): void;
}

/** Traffic received from a learner since the last reset. */
export interface LearnerTraffic {
  packets: number;
  requests: number;
  /** -1 for none. */
  lastZxid: number;
}

/** The leader's interface to its learner handlers. */
export interface LearnerMaster {
  readonly log: Log;
  readonly history: History;
  readonly metrics: ZabMetrics;
  /** The version of the committed configuration. */
  readonly configVersion: number;
  /** The newest configuration that the leader has seen, as text. */
  readonly newestConfig: string;
  /** Undefined until a quorum has sent its accepted epochs. */
  readonly epoch: number | undefined;
  readonly isElectionFinished: boolean;
  readonly isServing: boolean;
  readonly initTimeoutMs: number;
  readonly syncTimeoutMs: number;
  monotonicMs(): number;
  learnerJoined(handler: LearnerHandler, acceptedEpoch: number): void;
  /** `currentEpoch` is undefined if the learner had already accepted the epoch. Throws ProtocolError. */
  epochAcked(handler: LearnerHandler, currentEpoch: number | undefined, lastZxid: number): void;
  newLeaderAcked(handler: LearnerHandler): void;
  /**
   * Reads the logged transactions for {@link planSync}. `use` is called in a later turn, unless it is no
   * longer needed.
   */
  readLogged(zxid: number, use: (txns: readonly HistoryTxn[]) => void): void;
  /** The proposals that are not committed yet, oldest first. */
  outstanding(): Iterable<{ readonly zxid: number; readonly packet: Buffer }>;
  acked(id: number, zxid: number): void;
  /** Discards a learner's acknowledgments after `zxid`, because it is about to log those proposals again. */
  takeBackAcks(id: number, zxid: number): void;
  /** Called while a learner's sync makes progress. */
  syncProgressed(): void;
  touch(sessionId: bigint, timeoutMs: number): void;
  /** Returns whether the session is alive. */
  revalidate(handler: LearnerHandler, sessionId: bigint, timeoutMs: number): boolean;
  forwarded(handler: LearnerHandler, request: ForwardedRequest): void;
  left(handler: LearnerHandler): void;
  pingAcked(): void;
}

/** A peer violated the protocol or cannot be served. Its connection is closed. */
export class ProtocolError extends Error {
  override name = 'ProtocolError';
}

/**
 * The leader's state for one learner (LearnerHandler of 3.9):
 *
 *     connected --FOLLOWERINFO, OBSERVERINFO--> discovery
 *     discovery --a quorum sent its epochs: send LEADERINFO--> election
 *     election  --ACKEPOCH--> waiting (for a quorum of ACKEPOCHs)
 *     waiting   --quorum, and the log must be read from disk--> planning
 *     waiting   --quorum: send DIFF, TRUNC or SNAP, NEWLEADER, outstanding proposals--> syncing
 *     planning  --log read: send the same--> syncing
 *     syncing   --ACK of NEWLEADER--> synced
 *     synced    --the leader is serving: send UPTODATE--> serving
 *     serving   --ACK, PING, REVALIDATE, REQUEST--> serving
 *     any       --timeout, unexpected packet, unacknowledged proposal--> closed
 *
 * From `syncing` on, the learner receives all proposals and commits.
 */
export class LearnerHandler {
  /** -1 until the learner has identified itself. */
  id = -1;
  isObserver = false;
  configVersion = 0;
  readonly link: LearnerLink;
  readonly traffic: LearnerTraffic = { packets: 0, requests: 0, lastZxid: -1 };
  private readonly master: LearnerMaster;
  private state:
    | 'connected'
    | 'discovery'
    | 'election'
    | 'waiting'
    | 'planning'
    | 'syncing'
    | 'synced'
    | 'serving'
    | 'closed' = 'connected';
  private lastZxid = 0;
  private lastReceivedMs: number;
  /** When the learner acknowledged NEWLEADER. */
  private syncedMs = 0;
  /** Unacknowledged proposals with their send times, starting at index `unackedHead`. */
  private unacked: { readonly zxid: number; readonly sentMs: number }[] = [];
  private unackedHead = 0;
  private pingCount = 0;
  private pingAckCount = 0;
  private syncEnded: (() => void) | undefined;

  constructor(master: LearnerMaster, link: LearnerLink) {
    this.master = master;
    this.link = link;
    this.lastReceivedMs = master.monotonicMs();
  }

  /** Whether proposals and commits go to this learner. */
  get isForwarding(): boolean {
    return this.state === 'syncing' || this.state === 'synced' || this.state === 'serving';
  }

  /** Whether the learner has the leader's history. */
  get isSynced(): boolean {
    return this.state === 'synced' || this.state === 'serving';
  }

  /** Whether the learner has been sent UPTODATE. */
  get isServing(): boolean {
    return this.state === 'serving';
  }

  /** Number of pings sent that the learner will reply to. */
  get pingsSent(): number {
    return this.pingCount;
  }

  get pingsAcked(): number {
    return this.pingAckCount;
  }

  get isClosed(): boolean {
    return this.state === 'closed';
  }

  receive(packet: QuorumPacket): void {
    if (this.state === 'closed') return;
    this.lastReceivedMs = this.master.monotonicMs();
    this.traffic.packets++;
    try {
      this.handle(packet);
    } catch (error) {
      if (!(error instanceof MalformedError) && !(error instanceof ProtocolError)) throw error;
      this.close(error.message);
    }
  }

  private handle(packet: QuorumPacket): void {
    const { type, zxid, data } = packet;
    switch (this.state) {
      case 'connected':
        this.hello(packet);
        return;
      case 'election': {
        if (type !== PacketType.ACKEPOCH) throw unexpected(type, 'ACKEPOCH');
        const currentEpoch = readAckEpoch(data);
        this.lastZxid = zxid;
        this.state = 'waiting';
        this.master.epochAcked(this, currentEpoch === -1 ? undefined : currentEpoch, zxid);
        return;
      }
      case 'syncing':
        if (type !== PacketType.ACK) throw unexpected(type, 'the acknowledgement of NEWLEADER');
        if (epochOf(zxid) !== this.master.epoch)
          throw new ProtocolError(`it acknowledged 0x${zxid.toString(16)} instead of NEWLEADER`);
        this.state = 'synced';
        this.syncedMs = this.lastReceivedMs;
        this.endSync();
        this.master.newLeaderAcked(this);
        return;
      case 'synced':
      case 'serving':
        this.serve(packet);
        return;
      default:
        throw unexpected(type, "no packet before the leader's response");
    }
  }

  private hello({ type, zxid, data }: QuorumPacket): void {
    if (type !== PacketType.FOLLOWERINFO && type !== PacketType.OBSERVERINFO) {
      throw unexpected(type, 'FOLLOWERINFO or OBSERVERINFO');
    }
    const info = readLearnerInfo(data);
    if (info.configVersion > this.master.configVersion) {
      throw new ProtocolError('it has a later configuration than its leader');
    }
    this.id = info.serverid;
    this.configVersion = info.configVersion;
    this.isObserver = type === PacketType.OBSERVERINFO;
    this.state = 'discovery';
    this.master.learnerJoined(this, epochOf(zxid));
  }

  private serve(packet: QuorumPacket): void {
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.ACK:
        this.traffic.lastZxid = zxid;
        this.forgetAcked(zxid);
        this.master.acked(this.id, zxid);
        return;
      case PacketType.PING:
        this.pingAckCount++;
        for (const { sessionId, timeoutMs } of readPingReply(data)) this.master.touch(sessionId, timeoutMs);
        this.master.pingAcked();
        return;
      case PacketType.REVALIDATE: {
        const { sessionId, timeoutMs } = readRevalidate(data);
        this.master.metrics.revalidations++;
        const isAlive = this.master.revalidate(this, sessionId, timeoutMs);
        this.link.send(revalidatedPacket(sessionId, isAlive));
        return;
      }
      case PacketType.REQUEST:
        this.traffic.requests++;
        this.master.forwarded(this, readRequest(packet));
        return;
      default:
        throw unexpected(type, 'ACK, PING, REVALIDATE or REQUEST');
    }
  }

  /** Advances this learner after the leader's phase has changed. */
  proceed(): void {
    const { epoch, isElectionFinished, isServing } = this.master;
    if (this.state === 'discovery' && epoch !== undefined) {
      this.state = 'election';
      this.link.send(leaderInfoPacket(makeZxid(epoch, 0)));
    }
    if (this.state === 'waiting' && isElectionFinished && epoch !== undefined) this.synchronise(epoch);
    if (this.state === 'synced' && isServing) {
      this.state = 'serving';
      this.lastReceivedMs = this.master.monotonicMs();
      this.link.send(plainPacket(PacketType.UPTODATE, -1));
    }
  }

  private synchronise(epoch: number, logged?: readonly HistoryTxn[]): void {
    const { master, lastZxid, link } = this;
    const plan = planSync(lastZxid, master.history, logged);
    if (plan === undefined) {
      this.state = 'planning';
      master.readLogged(lastZxid, (txns) => {
        if (this.state === 'planning') this.synchronise(epoch, txns);
      });
      return;
    }
    let sentZxid = master.history.lastProcessedZxid;
    master.log.info('bringing a learner up to date', {
      id: this.id,
      type: plan.type,
      learnerZxid: `0x${lastZxid.toString(16)}`,
      zxid: `0x${sentZxid.toString(16)}`,
      txns: plan.type === 'SNAP' ? 0 : plan.txns.length,
    });
    this.syncEnded = master.metrics.syncBegins(plan.type);
    // The learner sends nothing until it has everything, which may take longer than initLimit.
    const taken = (): void => {
      this.lastReceivedMs = master.monotonicMs();
      master.syncProgressed();
    };
    if (plan.type === 'SNAP') {
      link.sendTree(taken);
    } else {
      link.send(plainPacket(plan.type === 'DIFF' ? PacketType.DIFF : PacketType.TRUNC, plan.zxid));
      if (plan.txns.length > 0) link.sendStream(committedPackets(plan.txns), taken);
      sentZxid = Math.max(plan.zxid, plan.txns.at(-1)?.zxid ?? 0);
    }
    master.takeBackAcks(this.id, sentZxid);
    // 3.9 sends NEWLEADER last, but followers of 3.5.10 to 3.8 then drop the uncommitted proposals.
    link.send(newLeaderPacket(makeZxid(epoch, 0), master.newestConfig));
    this.sendOutstanding(sentZxid);
    this.state = 'syncing';
  }

  private sendOutstanding(sentZxid: number): void {
    // Observers receive transactions only after they are committed.
    if (this.isObserver) return;
    for (const { zxid, packet } of this.master.outstanding()) {
      if (zxid > sentZxid) this.propose(zxid, packet);
    }
  }

  private endSync(): void {
    this.syncEnded?.();
    this.syncEnded = undefined;
  }

  /** Sends a proposal and starts its acknowledgment timeout. */
  propose(zxid: number, packet: Buffer): void {
    this.unacked.push({ zxid, sentMs: this.master.monotonicMs() });
    this.link.send(packet);
  }

  ping(zxid: number): void {
    if (!this.isForwarding) return;
    // A learner replies, in order, only to pings that it receives while serving.
    if (this.state === 'serving') this.pingCount++;
    this.link.send(plainPacket(PacketType.PING, zxid));
  }

  private forgetAcked(zxid: number): void {
    for (let next = this.unacked[this.unackedHead]; next !== undefined && next.zxid <= zxid; ) {
      this.unackedHead++;
      next = this.unacked[this.unackedHead];
    }
    if (this.unackedHead * 2 < this.unacked.length) return;
    this.unacked = this.unacked.slice(this.unackedHead);
    this.unackedHead = 0;
  }

  /** Milliseconds since the last packet from the learner. */
  get silentMs(): number {
    return this.master.monotonicMs() - this.lastReceivedMs;
  }

  /**
   * Closes the connection if the learner has sent nothing, or has not acknowledged a proposal, for too long.
   */
  checkTimeout(): void {
    // A synced learner sends nothing until the leader is serving.
    if (this.state === 'closed' || this.state === 'synced') return;
    const { master } = this;
    const nowMs = master.monotonicMs();
    const limitMs = this.isServing ? master.syncTimeoutMs : master.initTimeoutMs;
    const oldest = this.isServing ? this.unacked[this.unackedHead] : undefined;
    if (this.silentMs > limitMs) this.close(`nothing received for ${limitMs} ms`);
    else if (oldest !== undefined && nowMs - Math.max(oldest.sentMs, this.syncedMs) > limitMs) {
      this.close(`proposal 0x${oldest.zxid.toString(16)} not acknowledged for ${limitMs} ms`);
    }
  }

  /** Closes the connection from this side. */
  close(reason: string): void {
    if (this.state === 'closed') return;
    this.master.log.info('closing the connection of a learner', {
      id: this.id,
      remote: this.link.remote,
      reason,
    });
    this.disconnected();
    this.link.close();
  }

  /** Called when the connection has closed. */
  disconnected(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    this.endSync();
    this.master.left(this);
  }
}

function unexpected(type: number, wanted: string): ProtocolError {
  return new ProtocolError(`it sent ${packetName(type)} where ${wanted} was expected`);
}
