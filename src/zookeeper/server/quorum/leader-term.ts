import type { Connection, Listener } from '../../../env/net.ts';
import { type Timer, together } from '../../../env/timers.ts';
import { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { OpCode } from '../../../wire/zookeeper/op-codes.ts';
import { PacketType } from '../../../wire/zookeeper/quorum.ts';
import type { QuorumVerifier } from '../../election/quorum-verifier.ts';
import type { EnsembleView } from '../../pipeline/check-reconfig.ts';
import type { GroupCommit } from '../../pipeline/group-commit.ts';
import { isWrite } from '../../pipeline/request.ts';
import { makeZxid, ZxidSource } from '../../pipeline/zxid.ts';
import { Leader } from '../../zab/leader.ts';
import type { LeaderPeer } from '../../zab/leader-ports.ts';
import type { LearnerHandler, LearnerLink } from '../../zab/learner-handler.ts';
import { type ForwardedRequest, plainPacket } from '../../zab/packets.ts';
import type { LocalSessionServer } from '../roles/local-session-server.ts';
import { PrimaryServer } from '../roles/primary-server.ts';
import { unresolvedNameRemedy } from './election-listener.ts';
import {
  localSessionsOf,
  maxPacketBytes,
  memberGroupCommit,
  type ObserverView,
  type PeerTerm,
  type TermHost,
} from './peer-term.ts';
import { QuorumConnection } from './quorum-connection.ts';

/** The id of a learner that has not identified itself. */
const UNIDENTIFIED = -1;
/** Maximum number of unidentified connections. Each has initLimit ticks to identify itself. */
const MAX_UNIDENTIFIED = 64;

/**
 * One term as leader. Listens on the quorum port and, once a quorum follows, orders the ensemble's writes.
 *
 *     starting --port bound--> leading --the leader steps down, or stop--> stopped
 *     starting --port in use--> stopped
 */
export class LeaderTerm implements PeerTerm, LeaderPeer {
  private readonly host: TermHost;
  private readonly leader: Leader;
  private readonly groupCommit: GroupCommit;
  private readonly listeners: Listener[] = [];
  /** The open connections and their learners. */
  private readonly connections = new Map<QuorumConnection, LearnerHandler>();
  private readonly views = new Map<LearnerHandler, ObserverView>();
  private server: PrimaryServer | undefined;
  private local: LocalSessionServer | undefined;
  private timer: Timer | undefined;
  private isStopped = false;

  constructor(host: TermHost) {
    this.host = host;
    const { env, core, database, ensemble } = host;
    this.groupCommit = memberGroupCommit(host, (group) => {
      for (const { entry } of group) this.leader.logged(entry.header.zxid);
    });
    this.leader = new Leader({
      peer: this,
      log: env.log,
      metrics: core.stats.zab,
      tickMs: core.config.tickTimeMs,
      initLimit: ensemble.initLimit,
      syncLimit: ensemble.syncLimit,
      ports: {
        history: database,
        readLogged: (zxid, use) => void database.readLogged(zxid, (txns) => this.later(() => use(txns))),
        monotonicMs: () => env.clock.monotonicMs(),
        acceptEpoch: (epoch, done) => this.after(host.epochs.accept(epoch), done),
        enterEpoch: (epoch, done) => this.after(host.epochs.enter(epoch), done),
        whenConfigRemembered: (done) => this.after(host.configRemembered(), done),
        serve: (epoch) => this.serve(epoch),
        append: (txn) => this.groupCommit.append(txn),
        proposeConfig: (config) => host.proposeConfig(config),
        activateConfig: (config, leader, zxid) => this.activateConfig(config, leader, zxid),
        commit: (txn) => {
          core.commit(txn.entry);
          database.remember(txn);
          database.checkDigest(txn);
        },
        touch: (sessionId, timeoutMs) => this.server?.touch(sessionId, timeoutMs),
        revalidate: (learner, sessionId, timeoutMs) =>
          this.server?.revalidate(learner, sessionId, timeoutMs) ?? false,
        forwarded: (learner, request) => this.forwarded(learner, request),
        takeVotedEpoch: (id) => host.takeVotedEpoch(id),
        ended: (reason, hasLostQuorum) => host.over(reason, hasLostQuorum ? 'quorum-lost' : 'stepped-down'),
      },
    });
  }

  get id(): number {
    return this.host.ensemble.serverId;
  }

  get acceptedEpoch(): number {
    return this.host.epochs.accepted;
  }

  get currentEpoch(): number {
    return this.host.epochs.current;
  }

  get config(): LeaderPeer['config'] {
    return this.host.config;
  }

  get lastSeenConfig(): LeaderPeer['lastSeenConfig'] {
    return this.host.lastSeenConfig;
  }

  get uncommitted(): PeerTerm['uncommitted'] {
    return [...this.leader.outstanding()].map(({ txn, acks }) => ({ txn, acks: acks.newestAgreed }));
  }

  get phase(): PeerTerm['phase'] {
    if (this.leader.isServing) return 'broadcast';
    return this.leader.isElectionFinished ? 'synchronization' : 'discovery';
  }

  start(): void {
    const { env, core } = this.host;
    this.timer = together(
      env.timers.every(Math.ceil(core.config.tickTimeMs / 2), () => core.turn(() => this.leader.halfTick())),
      env.timers.onLeap?.('relays', () => core.turn(() => this.leader.ping())),
    );
    this.listen().then(
      () => {
        this.later(() => this.leader.start());
      },
      (error: unknown) => {
        const remedy =
          unresolvedNameRemedy(error, 'Or set') ?? 'Free the quorum port of this server, or give it another';
        env.log.error(`cannot listen for learners. ${remedy}`, {
          error: String(error),
        });
        this.leader.end('the quorum port cannot be bound');
      },
    );
  }

  /** Runs `action` as a turn after asynchronous work, unless the term has ended. */
  private later(action: () => void): void {
    if (this.isStopped) return;
    try {
      this.host.core.turn(action);
    } catch (error) {
      this.host.failed(error);
    }
  }

  private after(written: Promise<void>, done: () => void): void {
    written.then(
      () => this.later(done),
      (error: unknown) => this.host.failed(error),
    );
  }

  private async listen(): Promise<void> {
    const { core, ensemble, config } = this.host;
    const { quorumNet } = core.security.peers;
    const { serverId, quorumListenOnAllIPs } = ensemble;
    for (const { host, quorumPort: port } of config.members.get(serverId)?.addresses ?? []) {
      const listener = await quorumNet.listen(
        quorumListenOnAllIPs ? { port } : { host, port },
        (connection) => this.accept(connection),
      );
      if (this.isStopped) await listener.close();
      else this.listeners.push(listener);
    }
  }

  private accept(socket: Connection): void {
    const { env, core, database } = this.host;
    const unidentified = this.leader.learners.filter((learner) => learner.id === UNIDENTIFIED).length;
    if (this.isStopped || unidentified >= MAX_UNIDENTIFIED) {
      env.log.warn('refusing a connection to the quorum port', {
        remote: socket.remoteHost,
        strangers: unidentified,
      });
      socket.destroy();
      return;
    }
    let handler: LearnerHandler | undefined;
    const connection = new QuorumConnection(socket, {
      env,
      host: core,
      maxDataBytes: maxPacketBytes(core.config),
      packet: (packet) => handler?.receive(packet),
      isReady: () => true,
      // The learner handler tracks its own timeouts.
      readTimeoutMs: () => undefined,
      failed: (error) => this.host.failed(error),
      closed: (reason) => {
        this.connections.delete(connection);
        env.log.info('a learner disconnected', { id: handler?.id, remote: connection.remote, reason });
        if (handler !== undefined) this.views.delete(handler);
        handler?.disconnected();
      },
    });
    let packetsSent = 0;
    const link: LearnerLink = {
      remote: connection.remote,
      remoteHost: socket.remoteHost,
      send: (bytes) => {
        packetsSent++;
        connection.send(bytes);
      },
      sendStream: (chunks, taken) => connection.sendStream(chunks, taken),
      sendTree: (taken) => {
        connection.send(plainPacket(PacketType.SNAP, database.lastProcessedZxid));
        connection.sendStream(database.treeStream(), taken, database.store.pace);
      },
      close: () => {
        this.connections.delete(connection);
        if (handler !== undefined) this.views.delete(handler);
        connection.destroy();
      },
    };
    const learner = this.leader.accept(link);
    handler = learner;
    this.connections.set(connection, learner);
    this.views.set(learner, {
      get id() {
        return learner.id;
      },
      remote: connection.remote,
      establishedMs: env.clock.nowMs(),
      get queued() {
        return connection.queued;
      },
      get packetsSent() {
        return packetsSent;
      },
      received: learner.traffic,
      reset: () => {
        packetsSent = 0;
        Object.assign(learner.traffic, { packets: 0, requests: 0, lastZxid: -1 });
      },
    });
    connection.start();
  }

  get observers(): readonly ObserverView[] {
    return [...this.views]
      .filter(([learner]) => learner.isObserver && learner.isSynced)
      .map(([, view]) => view);
  }

  private activateConfig(config: QuorumVerifier, leader: number, zxid: number): void {
    const { host } = this;
    host.activateConfig(config, leader, zxid);
    // Delay output to removed servers until the configuration is durable here, because a client that sees the
    // commit may shut them down.
    for (const [connection, learner] of this.connections) {
      if (learner.isSynced && !config.members.has(learner.id)) connection.holdBack(host.core.configWritten());
    }
  }

  private serve(epoch: number): void {
    const { core, database, ensemble } = this.host;
    // First, so that a snapshot is named after a transaction that is in the log.
    database.storage.serving();
    database.tree.lastProcessedZxid = makeZxid(epoch, 0);
    const server = new PrimaryServer({
      core,
      mode: 'leader',
      zxids: new ZxidSource(makeZxid(epoch, 0)),
      sessionServerId: ensemble.serverId,
      ensemble: this.ensembleView(),
      ...(ensemble.localSessions === undefined ? {} : { unknownSession: (id) => this.unknownSession(id) }),
      propose: (txn) => this.leader.propose(txn),
      sync: (done) => this.leader.sync(done),
      monitorValues: () => this.monitorValues(),
      statusLines: () => this.statusLines(),
    });
    this.server = server;
    this.local = localSessionsOf(core, ensemble, server);
    this.local?.start();
    server.start(ensemble.leaderServes, this.local);
    this.host.serving(epoch);
  }

  private ensembleView(): EnsembleView {
    const { host, leader } = this;
    return {
      get config() {
        return host.config;
      },
      get lastSeenConfig() {
        return host.lastSeenConfig;
      },
      standaloneEnabled: host.ensemble.standaloneEnabled ?? true,
      isQuorumSynced: (config) => leader.isQuorumSynced(config),
    };
  }

  /** An unknown session may be local, either here or on the server whose id is in its top byte. */
  private unknownSession(sessionId: bigint): ErrorCode {
    const isOwn = Number(BigInt.asUintN(64, sessionId) >> 56n) === this.id;
    return !isOwn || this.local?.has(sessionId) === true ? ErrorCode.OK : ErrorCode.SESSIONEXPIRED;
  }

  private forwarded(learner: LearnerHandler, request: ForwardedRequest): void {
    const { env } = this.host;
    const { sessionId, cxid, type, body, identities } = request;
    if (type === OpCode.sync) {
      this.leader.sync(() => learner.link.send(plainPacket(PacketType.SYNC, 0)));
    } else if (isWrite(type)) {
      const receivedMs = env.clock.monotonicMs();
      const own = { sessionId, cxid, type, body, identities, client: undefined, owner: learner, receivedMs };
      this.server?.submitForwarded(own);
    } else {
      env.log.warn('a learner forwarded a request that is not a write', { id: learner.id, type });
    }
  }

  private monitorValues(): [string, string | number][] {
    const { learners, proposalBytes } = this.leader;
    const { config } = this.host;
    const synced = learners.filter((learner) => learner.isSynced);
    const followers = synced.filter((learner) => !learner.isObserver);
    const voting = followers.filter((learner) => config.participants.has(learner.id));
    return [
      ['peer_state', `leading - ${this.phase}`],
      ['quorum_size', config.participants.size],
      ['learners', learners.length],
      ['followers', voting.length],
      ['synced_followers', voting.length],
      ['synced_non_voting_followers', followers.length - voting.length],
      ['synced_observers', synced.length - followers.length],
      ['pending_syncs', this.leader.pendingSyncCount],
      ['leader_uptime', Math.floor(this.leader.uptimeMs)],
      ['last_proposal_size', proposalBytes.last],
      ['min_proposal_size', proposalBytes.min],
      ['max_proposal_size', proposalBytes.max],
    ];
  }

  private statusLines(): string[] {
    const { last, min, max } = this.leader.proposalBytes;
    return [`Proposal sizes last/min/max: ${last}/${min}/${max}`];
  }

  async stop(): Promise<void> {
    if (this.isStopped) return;
    this.isStopped = true;
    const { core, database } = this.host;
    this.timer?.cancel();
    this.local?.stop();
    this.server?.stop();
    core.retire();
    const unapplied = this.leader.outstandingTxns();
    this.leader.end('this server stops leading');
    for (const connection of [...this.connections.keys()]) connection.destroy();
    await Promise.all(this.listeners.map((listener) => listener.close()));
    await this.groupCommit.stop();
    // A snapshot in progress must not include uncommitted transactions.
    await database.storage.quiesce();
    // Apply all transactions before counting any, so that a snapshot triggered by the count sees no later
    // changes.
    for (const txn of unapplied) core.commit(txn.entry);
    for (const txn of unapplied) database.remember(txn, 'uncommitted');
  }
}
