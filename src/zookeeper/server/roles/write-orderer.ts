import { ByteWriter } from '../../../base/byte-writer.ts';
import { hex } from '../../../base/hex.ts';
import type { Env } from '../../../env/env.ts';
import type { EventBody, EventRecorder } from '../../../events/event.ts';
import { storedLimitBytes } from '../../../wire/jute/limits.ts';
import { ustring } from '../../../wire/jute/types.ts';
import type { Id } from '../../../wire/zookeeper/data.ts';
import type { ErrorCode } from '../../../wire/zookeeper/errors.ts';
import { OpCode } from '../../../wire/zookeeper/op-codes.ts';
import type { EncodedTxn } from '../../../wire/zookeeper/txn-entry.ts';
import type { AccessControl } from '../../pipeline/access-control.ts';
import type { EnsembleView } from '../../pipeline/check-reconfig.ts';
import { ENDING_TIMEOUT_MS, Preparer } from '../../pipeline/prepare.ts';
import type { QuotaExcess } from '../../pipeline/quota-check.ts';
import type { Request } from '../../pipeline/request.ts';
import type { ZxidSource } from '../../pipeline/zxid.ts';
import { SessionExpiry } from '../../session/session-expiry.ts';
import { firstSessionId, SessionTracker } from '../../session/session-tracker.ts';
import type { DataTree } from '../../tree/data-tree.ts';
import type { ZooKeeperServerConfig } from '../config/config.ts';
import type { SessionOverview } from '../core/server-role.ts';
import type { ServerStats } from '../core/server-stats.ts';
import { ContainerReaper } from './container-reaper.ts';
import { expiryEvent } from './expiry-event.ts';

/** The parts of the server that a WriteOrderer uses. */
export interface WriteOrdererHost {
  readonly env: Env;
  readonly config: ZooKeeperServerConfig;
  readonly tree: DataTree;
  readonly access: AccessControl;
  readonly stats: ServerStats;
  readonly events: EventRecorder;
  /** Identifies this server as a session owner. */
  readonly owner: unknown;
  /** Open sessions with their timeouts in milliseconds. */
  readonly sessionTimeouts: ReadonlyMap<bigint, number>;
  turn(action: () => void): void;
  /** Called when a write would exceed a quota limit. */
  quotaExceeded(excess: QuotaExcess): void;
}

export interface WriteOrdererOptions {
  host: WriteOrdererHost;
  zxids: ZxidSource;
  /** The top byte of session ids. */
  sessionServerId: number;
  /** See {@link SessionTracker}. */
  unknownSession: ((sessionId: bigint) => ErrorCode) | undefined;
  /** Undefined on a standalone server. */
  ensemble?: EnsembleView | undefined;
  /** Submits a write that the server itself generated. It goes through `prepare` like any other. */
  submitOwn(request: Request): void;
}

const NO_IDENTITIES: readonly Id[] = [];

/**
 * The duties of the leader or standalone server: it prepares transactions, expires sessions, and removes
 * empty containers and expired TTL nodes.
 */
export class WriteOrderer implements SessionOverview {
  readonly preparer: Preparer;
  readonly tracker: SessionTracker;
  private readonly host: WriteOrdererHost;
  private readonly options: WriteOrdererOptions;
  private readonly expiry: SessionExpiry;
  private readonly reaper: ContainerReaper;
  private isStopped = false;
  /** Sessions that an earlier leader or run had started to close. */
  private readonly ending: bigint[] = [];
  /** Expiries that are not committed yet. A leader that has lost its quorum never commits them. */
  private readonly expiring = new Map<bigint, EventBody>();

  constructor(options: WriteOrdererOptions) {
    const { host, zxids } = options;
    const { env, config, tree, access } = host;
    this.host = host;
    this.options = options;
    const nowMs = env.clock.monotonicMs();
    this.tracker = new SessionTracker({
      tickMs: config.tickTimeMs,
      nowMs,
      firstSessionId: firstSessionId(options.sessionServerId, env.clock.nowMs()),
      unknownSession: options.unknownSession,
    });
    // Every open session gets a full timeout to reconnect.
    for (const [id, timeoutMs] of host.sessionTimeouts) {
      this.tracker.track(id, timeoutMs, nowMs);
      if (timeoutMs !== ENDING_TIMEOUT_MS) continue;
      this.tracker.setClosing(id);
      this.ending.push(id);
    }
    this.expiry = new SessionExpiry({
      clock: env.clock,
      timers: env.timers,
      tracker: this.tracker,
      tickMs: config.tickTimeMs,
      expired: (sessionIds) => host.turn(() => this.timedOut(sessionIds)),
    });
    const { enforceQuota, reconfigEnabled } = config;
    const sessions = this.tracker;
    this.preparer = new Preparer({
      tree,
      sessions,
      access,
      zxids,
      maxTxnBytes: storedLimitBytes(config.maxBufferBytes, config.maxBufferExtraBytes),
      enforceQuota,
      reconfigEnabled,
      ensemble: options.ensemble,
      quotaExceeded: (excess) => host.quotaExceeded(excess),
    });
    this.reaper = new ContainerReaper({
      tree,
      timers: env.timers,
      wallMs: () => env.clock.nowMs(),
      intervalMs: config.containerCheckIntervalMs,
      maxPerMinute: config.containerMaxPerMinute,
      maxNeverUsedMs: config.containerMaxNeverUsedMs,
      upcoming: (path) => this.preparer.changes.get(path),
      remove: (path) => host.turn(() => this.removeContainer(path)),
    });
  }

  start(): void {
    this.expiry.start();
    this.reaper.start();
    const { env } = this.host;
    if (this.ending.length > 0)
      env.timers.soon(() => this.host.turn(() => this.expire(this.ending.splice(0))));
  }

  stop(): void {
    this.isStopped = true;
    this.expiry.stop();
    this.reaper.stop();
  }

  /** See {@link Preparer.prepare}. */
  prepare(request: Request): EncodedTxn | undefined {
    const { clock } = this.host.env;
    const { pipeline } = this.host.stats;
    const startMs = clock.monotonicMs();
    const changesBefore = this.preparer.changes.size;
    const txn = this.preparer.prepare(request, { wallMs: clock.nowMs(), monotonicMs: request.receivedMs });
    const tookMs = Math.round(clock.monotonicMs() - startMs);
    pipeline.prepRequests++;
    pipeline.prepQueueMs.add(Math.round(startMs - request.receivedMs));
    pipeline.changesQueued += this.preparer.changes.size - changesBefore;
    pipeline.prepMs.add(tookMs);
    if (request.type === OpCode.closeSession) pipeline.closeSessionPrepMs.add(tookMs);
    return txn;
  }

  /** See {@link Preparer.prepareRemoval}. */
  prepareRemoval(request: Request): EncodedTxn | undefined {
    const changesBefore = this.preparer.changes.size;
    const txn = this.preparer.prepareRemoval(request, this.host.env.clock.nowMs());
    this.host.stats.pipeline.changesQueued += this.preparer.changes.size - changesBefore;
    return txn;
  }

  /** Drops the outstanding changes up to `zxid`, which are now in the tree. */
  applied(zxid: number): void {
    const { changes } = this.preparer;
    const before = changes.size;
    changes.applied(zxid);
    this.host.stats.pipeline.changesRemoved += before - changes.size;
  }

  /** Creates an error transaction for a request that could not be prepared. */
  refuse(request: Request, error: ErrorCode): EncodedTxn {
    return this.preparer.refuse(request, error, this.host.env.clock.nowMs());
  }

  get size(): number {
    return this.tracker.size;
  }

  expiresAtMs(sessionId: bigint): number | undefined {
    return this.tracker.get(sessionId)?.expiresAtMs;
  }

  dump(date: (monotonicMs: number) => string): string[] {
    const buckets = this.tracker.expiryBuckets();
    const text = ['SessionTracker dump:', `Session Sets (${buckets.length})/(${this.tracker.size}):`];
    for (const [expiresAtMs, bucket] of buckets) {
      text.push(`${bucket.size} expire at ${date(expiresAtMs)}:`);
      for (const session of bucket) text.push(`\t${hex(session.id)}`);
    }
    return text;
  }

  /** Called when the end of a session is committed. */
  sessionEnded(sessionId: bigint): void {
    this.tracker.remove(sessionId);
    const event = this.expiring.get(sessionId);
    if (event === undefined) return;
    this.expiring.delete(sessionId);
    this.host.events.record(event);
  }

  private timedOut(sessionIds: readonly bigint[]): void {
    for (const id of sessionIds) {
      const timeoutMs = this.tracker.get(id)?.timeoutMs ?? 0;
      this.expiring.set(id, expiryEvent(id, timeoutMs, this.host.tree.ephemeralsOf(id)));
    }
    this.expire(sessionIds);
  }

  private expire(sessionIds: readonly bigint[]): void {
    const { env, stats } = this.host;
    for (const sessionId of sessionIds) {
      stats.staleSessionsExpired++;
      env.log.info('session expired', { sessionId: hex(sessionId) });
      this.submitOwn(sessionId, OpCode.closeSession, Buffer.alloc(0));
    }
  }

  private removeContainer(path: string): void {
    const writer = new ByteWriter();
    ustring.write(writer, path);
    this.submitOwn(0n, OpCode.deleteContainer, writer.toBuffer());
  }

  /** Submits a request that the server itself generated. */
  private submitOwn(sessionId: bigint, type: number, body: Buffer): void {
    if (this.isStopped) return;
    const { env, owner } = this.host;
    const receivedMs = env.clock.monotonicMs();
    this.options.submitOwn({
      sessionId,
      cxid: 0,
      type,
      body,
      client: undefined,
      identities: NO_IDENTITIES,
      owner,
      receivedMs,
    });
  }
}
