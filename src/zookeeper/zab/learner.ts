import { MalformedError } from '../../base/malformed-error.ts';
import type { Log } from '../../env/log.ts';
import { OpCode } from '../../wire/zookeeper/op-codes.ts';
import { PacketType, type QuorumPacket } from '../../wire/zookeeper/quorum.ts';
import type { EncodedTxn } from '../../wire/zookeeper/txn-entry.ts';
import { follows } from '../../wire/zookeeper/zxid.ts';
import { parseQuorumConfig } from '../election/quorum-config.ts';
import { QuorumConfigError, type QuorumVerifier } from '../election/quorum-verifier.ts';
import { epochOf, makeZxid } from '../pipeline/zxid.ts';
import { ProtocolError } from './learner-handler.ts';
import {
  ackEpochPacket,
  type ForwardedRequest,
  helloPacket,
  packetName,
  pingReplyPacket,
  plainPacket,
  readDesignatedLeader,
  readInformedTxn,
  readRevalidated,
  readTxn,
  requestPacket,
  revalidatePacket,
} from './packets.ts';
import type { ZabMetrics } from './zab-metrics.ts';

/** The state of the following or observing server. It changes, so it is read on every use. */
export interface LearnerPeer {
  readonly id: number;
  readonly acceptedEpoch: number;
  readonly currentEpoch: number;
  /** The version of the last committed configuration. */
  readonly configVersion: number;
  /**
   * The last transaction in its history, committed or not. All are applied to the tree before a term starts.
   */
  readonly lastZxid: number;
  /** Whether truncation failed for the leader of the accepted epoch, so that only a SNAP sync can help. */
  readonly needsTree: boolean;
}

/** The learner's side effects. For calls that take `done`, packet processing waits until it is called. */
export interface LearnerPorts {
  send(bytes: Buffer): void;
  /** Persists the accepted epoch. This server will follow no leader of an earlier epoch. */
  acceptEpoch(epoch: number, done: () => void): void;
  /** Persists the current epoch. The server's history is already durable. */
  enterEpoch(epoch: number, done: () => void): void;
  /** Truncates everything after `zxid`, on disk and in the tree. */
  truncate(zxid: number, done: () => void): void;
  /**
   * Loads the tree that follows on the connection, and replaces all files on disk with a snapshot at `zxid`.
   */
  loadTree(zxid: number, done: () => void): void;
  /** Logs a transaction. {@link Learner.logged} is called when it is durable. */
  append(txn: EncodedTxn): void;
  /** Calls `done`, possibly synchronously, when all appended transactions are durable. */
  whenDurable(done: () => void): void;
  /** Applies a committed transaction and responds to its request, if that is local. */
  commit(txn: EncodedTxn): void;
  /** A configuration is being proposed, with NEWLEADER or as a transaction. */
  proposeConfig(config: QuorumVerifier): void;
  /**
   * Commits a configuration as of `zxid`. `leader` is the new leader, or undefined to keep the current one.
   * Returns true if this server's role or leader has changed, so that it must disconnect.
   */
  activateConfig(config: QuorumVerifier, leader: number | undefined, zxid: number): boolean;
  /** This server and a quorum are in sync with the leader, so it can start serving. */
  serve(epoch: number): void;
  /** Returns the sessions that were active since the last call. */
  takeTouched(): Iterable<readonly [id: bigint, timeoutMs: number]>;
  revalidated(sessionId: bigint, isAlive: boolean): void;
  /** Completes the oldest pending sync request. */
  synced(): void;
}

export interface LearnerOptions {
  peer: LearnerPeer;
  ports: LearnerPorts;
  log: Log;
  metrics: ZabMetrics;
  /** Observers receive only committed transactions, while followers also acknowledge proposals. */
  isObserver: boolean;
  initTimeoutMs: number;
  syncTimeoutMs: number;
}

/**
 * A follower or an observer (Learner, Follower and Observer of 3.9, ZAB 1.0) as a pure state machine:
 *
 *     new       --send FOLLOWERINFO or OBSERVERINFO--> discovery
 *     discovery --LEADERINFO: accept the epoch, send ACKEPOCH--> choosing
 *     choosing  --DIFF--> syncing
 *     choosing  --TRUNC: truncate--> syncing
 *     choosing  --SNAP: load and save the tree--> syncing
 *     syncing   --PROPOSAL and COMMIT, INFORM: log and apply--> syncing
 *     syncing   --NEWLEADER: sync the log, then persist the epoch, then send ACK--> synced
 *     synced    --PROPOSAL, COMMIT, INFORM: as in serving--> synced
 *     synced    --UPTODATE: send ACK--> serving
 *     serving   --PROPOSAL: log, ACK when durable; COMMIT: apply--> serving
 *     any       --unexpected or out-of-order packet--> ProtocolError, which closes the connection
 *
 * The order at NEWLEADER protects acknowledged writes: the history is durable before the epoch that covers
 * it, and the ACK follows both (ZOOKEEPER-3023, 3911, 4643, 4646, 4685, 4785). Proposals still uncommitted at
 * that point are logged and acknowledged afterward, so that a COMMIT before UPTODATE finds them
 * (ZOOKEEPER-4394).
 */
export class Learner {
  private readonly peer: LearnerPeer;
  private readonly ports: LearnerPorts;
  private readonly options: LearnerOptions;
  private state: 'new' | 'discovery' | 'choosing' | 'syncing' | 'synced' | 'serving' = 'new';
  private busy = false;
  private epoch = 0;
  private syncSinceMs = 0;
  private asksForTree = false;
  /** The last transaction received; everything up to it is in the history or in `pending`. */
  private lastQueuedZxid = 0;
  /** The configuration that came with NEWLEADER, which UPTODATE commits. */
  private leaderConfig: QuorumVerifier | undefined;
  /** Uncommitted proposals, in order. They are not logged until NEWLEADER. */
  private pending: EncodedTxn[] = [];

  constructor(options: LearnerOptions) {
    this.options = options;
    this.peer = options.peer;
    this.ports = options.ports;
  }

  /** True while a packet is being processed asynchronously. No other packet may be passed in meanwhile. */
  get isBusy(): boolean {
    return this.busy;
  }

  get isServing(): boolean {
    return this.state === 'serving';
  }

  get isSynced(): boolean {
    return this.state === 'synced' || this.state === 'serving';
  }

  /** The current timeout for packets from the leader. */
  get readTimeoutMs(): number {
    return this.isSynced ? this.options.syncTimeoutMs : this.options.initTimeoutMs;
  }

  /** Called when the connection is established. */
  start(): void {
    const { id, acceptedEpoch, configVersion, lastZxid } = this.peer;
    const { isObserver } = this.options;
    this.lastQueuedZxid = lastZxid;
    const hello = { id, isObserver, acceptedEpoch, configVersion };
    this.ports.send(helloPacket(hello, makeZxid(acceptedEpoch, 0)));
    this.state = 'discovery';
  }

  /**
   * Logged but uncommitted transactions. They are part of the history, and the next leader decides whether
   * they are committed or truncated.
   */
  uncommitted(): readonly EncodedTxn[] {
    return this.isSynced ? this.pending : [];
  }

  /** Throws ProtocolError or MalformedError, after which the connection must be closed. */
  receive(packet: QuorumPacket): void {
    switch (this.state) {
      case 'new':
        throw new ProtocolError(`received ${packetName(packet.type)} before the handshake started`);
      case 'discovery':
        this.discover(packet);
        return;
      case 'choosing':
        this.choose(packet);
        return;
      default:
        this.follow(packet);
    }
  }

  private discover({ type, zxid }: QuorumPacket): void {
    if (type !== PacketType.LEADERINFO) throw unexpected(type, 'LEADERINFO');
    const epoch = epochOf(zxid);
    const { acceptedEpoch, currentEpoch, lastZxid, needsTree } = this.peer;
    if (epoch < acceptedEpoch) {
      throw new ProtocolError(
        `the leader's epoch ${epoch} is below ${acceptedEpoch}, which was accepted before: wait for a newer leader, ` +
          'or check whether the data directory belongs to another ensemble',
      );
    }
    // If this epoch was already accepted, it may have come from another leader, so the ACKEPOCH does not
    // count as a vote.
    const isNew = epoch > acceptedEpoch;
    this.epoch = epoch;
    this.syncSinceMs = this.options.metrics.monotonicMs();
    // Reporting zxid 0 forces a SNAP sync. A vote for a new epoch must report the real history instead.
    this.asksForTree = !isNew && needsTree;
    const sendAckEpoch = (): void => {
      this.ports.send(ackEpochPacket(isNew ? currentEpoch : -1, this.asksForTree ? 0 : lastZxid));
      this.state = 'choosing';
    };
    if (!isNew) sendAckEpoch();
    else {
      this.work((done) =>
        this.ports.acceptEpoch(epoch, () => {
          sendAckEpoch();
          done();
        }),
      );
    }
  }

  private choose({ type, zxid }: QuorumPacket): void {
    const { log } = this.options;
    if (this.asksForTree && type !== PacketType.SNAP) throw unexpected(type, 'SNAP');
    log.info('synchronising with the leader', { type: packetName(type), zxid: `0x${zxid.toString(16)}` });
    switch (type) {
      case PacketType.DIFF:
        this.state = 'syncing';
        return;
      case PacketType.TRUNC:
        this.work((done) => this.ports.truncate(zxid, done));
        break;
      case PacketType.SNAP:
        this.work((done) => this.ports.loadTree(zxid, done));
        break;
      default:
        throw unexpected(type, 'DIFF, TRUNC or SNAP');
    }
    this.lastQueuedZxid = zxid;
    this.state = 'syncing';
  }

  /** Runs asynchronous work and stays busy until it is done. */
  private work(action: (done: () => void) => void): void {
    this.busy = true;
    action(() => {
      this.busy = false;
    });
  }

  private follow(packet: QuorumPacket): void {
    const { type, zxid, data } = packet;
    switch (type) {
      case PacketType.PROPOSAL:
        this.propose(readTxn(data));
        return;
      case PacketType.COMMIT:
        this.commit(zxid);
        return;
      case PacketType.COMMITANDACTIVATE:
        this.activate(this.pending[0], readDesignatedLeader(data), () => this.commit(zxid));
        return;
      case PacketType.INFORM:
        this.inform(readTxn(data));
        return;
      case PacketType.INFORMANDACTIVATE: {
        const txn = readInformedTxn(data);
        this.activate(txn, readDesignatedLeader(data), () => this.inform(txn));
        return;
      }
      case PacketType.NEWLEADER:
        this.newLeader(packet);
        return;
      case PacketType.UPTODATE:
        this.upToDate();
        return;
      case PacketType.PING:
        // Before UPTODATE, the leader would misinterpret a reply.
        if (this.isServing) this.ports.send(pingReplyPacket(zxid, this.ports.takeTouched()));
        return;
      case PacketType.REVALIDATE: {
        const { sessionId, lives } = readRevalidated(data);
        this.ports.revalidated(sessionId, lives);
        return;
      }
      case PacketType.SYNC:
        this.ports.synced();
        return;
      default:
        throw unexpected(type, 'PROPOSAL, COMMIT, INFORM, NEWLEADER, UPTODATE, PING, REVALIDATE or SYNC');
    }
  }

  private propose(txn: EncodedTxn): void {
    if (!this.isNext(txn)) return;
    const { metrics } = this.options;
    if (this.isServing) {
      metrics.proposalsReceived++;
      metrics.age(metrics.proposalMs, txn.entry.header);
    }
    const config = configOf(txn);
    if (config !== undefined) this.ports.proposeConfig(config);
    this.pending.push(txn);
    if (this.isSynced) this.ports.append(txn);
  }

  /**
   * Whether a transaction is new. After SNAP, the leader may resend transactions that the tree already
   * contains. A gap throws, because it would lose transactions permanently (ZOOKEEPER-4925).
   */
  private isNext({ entry }: EncodedTxn): boolean {
    const { zxid } = entry.header;
    if (zxid <= this.lastQueuedZxid) return false;
    if (!follows(this.lastQueuedZxid, zxid)) {
      throw new ProtocolError(
        `zxid 0x${zxid.toString(16)} does not follow 0x${this.lastQueuedZxid.toString(16)}: transactions are missing`,
      );
    }
    this.lastQueuedZxid = zxid;
    return true;
  }

  private commit(zxid: number): void {
    const first = this.pending[0];
    const firstZxid = first?.entry.header.zxid ?? Number.POSITIVE_INFINITY;
    // The received tree already contained this transaction.
    if (zxid < firstZxid && zxid <= this.lastQueuedZxid) return;
    if (first === undefined || zxid < firstZxid) {
      throw new ProtocolError(`received a commit of 0x${zxid.toString(16)}, which was not proposed`);
    }
    if (firstZxid !== zxid) {
      throw new ProtocolError(
        `received a commit of 0x${zxid.toString(16)}, but expected 0x${firstZxid.toString(16)}: commits are out of order`,
      );
    }
    this.pending.shift();
    if (!this.isSynced) this.ports.append(first);
    this.countCommit(first);
    this.ports.commit(first);
  }

  private inform(txn: EncodedTxn): void {
    if (!this.isNext(txn)) return;
    this.countCommit(txn);
    this.ports.append(txn);
    this.ports.commit(txn);
  }

  private countCommit({ entry }: EncodedTxn): void {
    if (!this.isServing) return;
    const { metrics } = this.options;
    metrics.commitsReceived++;
    metrics.age(metrics.commitMs, entry.header);
  }

  /** Activates a committed reconfiguration before applying its transaction. This may end the term. */
  private activate(txn: EncodedTxn | undefined, leader: number, apply: () => void): void {
    const config = txn === undefined ? undefined : configOf(txn);
    if (txn === undefined || config === undefined) {
      throw new ProtocolError('the leader committed a configuration that it did not propose');
    }
    const mustLeave = this.ports.activateConfig(config, leader, txn.entry.header.zxid);
    apply();
    if (mustLeave) throw new ReconfiguredError();
  }

  private newLeader({ zxid, data }: QuorumPacket): void {
    if (this.state !== 'syncing') throw new ProtocolError('received a second NEWLEADER');
    if (zxid !== makeZxid(this.epoch, 0)) {
      throw new ProtocolError(
        `received NEWLEADER with the unexpected zxid 0x${zxid.toString(16)} in epoch ${this.epoch}`,
      );
    }
    if (data !== null && data.length > 1) {
      this.leaderConfig = readConfig(data, 'NEWLEADER');
      this.ports.proposeConfig(this.leaderConfig);
    }
    // The history is durable before the epoch is stored (ZOOKEEPER-3911, 4643), and both before the ACK
    // (ZOOKEEPER-3023, 4646, 4785).
    this.work((done) =>
      this.ports.whenDurable(() =>
        this.ports.enterEpoch(this.epoch, () => {
          this.ports.send(plainPacket(PacketType.ACK, zxid));
          this.state = 'synced';
          // Uncommitted proposals stay pending until their COMMIT (ZOOKEEPER-4394).
          if (!this.options.isObserver) for (const txn of this.pending) this.ports.append(txn);
          done();
        }),
      ),
    );
  }

  /** Acknowledges durable transactions, except those covered by the ACK of NEWLEADER. */
  logged(txns: readonly EncodedTxn[]): void {
    // The leader expects the ACK of NEWLEADER first (ZOOKEEPER-4685).
    if (!this.isSynced || this.options.isObserver) return;
    for (const { entry } of txns) {
      const { zxid } = entry.header;
      // Transactions that were committed before NEWLEADER are covered by its ACK.
      if (epochOf(zxid) !== this.epoch) continue;
      const { metrics } = this.options;
      metrics.age(metrics.ackCreationMs, entry.header);
      this.ports.send(plainPacket(PacketType.ACK, zxid));
    }
  }

  private upToDate(): void {
    if (this.state !== 'synced') throw new ProtocolError('received UPTODATE before NEWLEADER, or twice');
    const { leaderConfig, epoch } = this;
    if (
      leaderConfig !== undefined &&
      this.ports.activateConfig(leaderConfig, undefined, makeZxid(epoch, 0))
    ) {
      throw new ReconfiguredError();
    }
    this.ports.send(plainPacket(PacketType.ACK, makeZxid(epoch, 0)));
    this.state = 'serving';
    this.countSync();
    this.ports.serve(this.epoch);
  }

  private countSync(): void {
    const { metrics, isObserver } = this.options;
    const tookMs = Math.round(metrics.monotonicMs() - this.syncSinceMs);
    (isObserver ? metrics.observerSyncMs : metrics.followerSyncMs).add(tookMs);
  }

  // Requests from this server's clients

  forward(request: ForwardedRequest): void {
    this.ports.send(requestPacket(request));
  }

  revalidate(sessionId: bigint, timeoutMs: number): void {
    this.ports.send(revalidatePacket(sessionId, timeoutMs));
  }
}

/**
 * A reconfiguration has changed this server's role or leader, so it must disconnect from the current leader.
 */
export class ReconfiguredError extends ProtocolError {
  override name = 'ReconfiguredError';

  constructor() {
    super('a reconfiguration has changed the role or the leader of this server');
  }
}

/** The configuration that a transaction proposes. Throws ProtocolError. */
function configOf({ entry }: EncodedTxn): QuorumVerifier | undefined {
  const { body } = entry;
  if (body.type !== OpCode.reconfig) return undefined;
  return readConfig(body.txn.data ?? Buffer.alloc(0), `0x${entry.header.zxid.toString(16)}`);
}

function readConfig(text: Buffer, name: string): QuorumVerifier {
  try {
    return parseQuorumConfig(text.toString('utf8'), name);
  } catch (error) {
    if (error instanceof QuorumConfigError) throw new ProtocolError(error.message, { cause: error });
    throw error;
  }
}

/** Whether an error is a protocol violation by the peer rather than a local failure. */
export function isProtocolError(error: unknown): error is Error {
  return error instanceof ProtocolError || error instanceof MalformedError;
}

function unexpected(type: number, wanted: string): ProtocolError {
  return new ProtocolError(`received ${packetName(type)} where ${wanted} was expected`);
}
