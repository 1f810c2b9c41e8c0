import { getOrPut } from '../../../base/collections.ts';
import { FIRST_WARNING_MS } from '../../../base/outage-log.ts';
import { pause } from '../../../base/pause.ts';
import { type Pending, watchForStalls } from '../../../base/stall-watch.ts';
import type { Env } from '../../../env/env.ts';
import type { Timer } from '../../../env/timers.ts';
import { ApiVersionsRequest, ApiVersionsResponse } from '../../../wire/kafka/messages/18-api-versions.ts';
import { KafkaError } from '../common/kafka-error.ts';
import { apiVersionsRequestBody, type BrokerApiVersions } from '../network/api-versions.ts';
import { BrokerConnection } from '../network/broker-connection.ts';
import { NetworkError } from '../network/network-error.ts';
import type { SecuritySource } from '../security/security-source.ts';
import { backoffMs } from './backoff.ts';
import type { BrokerNode } from './cluster-metadata.ts';
import type { Address, ConnectionSettings } from './cluster-options.ts';
import type { ConnectionTroubles } from './connection-troubles.ts';

/**
 * Requests on one channel share a connection. Coordinator requests have their own, so that heartbeats do not
 * queue behind long-polling fetches. Fetches with a long wait have their own too, so that lookups do not.
 * Where fetches use `data`, a reset to the end uses `fetch` to avoid waiting for them.
 */
export type Channel = 'data' | 'coordinator' | 'fetch';

/** A connection and the API versions that its broker supports. */
export interface OpenConnection {
  readonly connection: BrokerConnection;
  readonly versions: BrokerApiVersions;
}

interface Slot {
  address: Address;
  /** The broker that advertises the address; undefined for a bootstrap address. */
  readonly nodeId: number | undefined;
  opening: Promise<OpenConnection> | undefined;
  open: OpenConnection | undefined;
  /** Consecutive failed connection attempts. */
  failures: number;
  /** The earliest time of the next attempt, on the monotonic clock. */
  nextAttemptMs: number;
  lastUsedMs: number;
}

interface PoolSecurity {
  /** Closed with the pool. */
  readonly security?: SecuritySource | undefined;
  readonly troubles?: ConnectionTroubles;
}

/** The connections of one client, opened when they are needed and closed when they are idle. */
export class BrokerPool {
  settings: ConnectionSettings;
  private readonly env: Env;
  private readonly securing: PoolSecurity;
  private readonly slots = new Map<string, Slot>();
  /** Connection attempts in progress. `close` aborts them, or a handshake would keep the process alive. */
  private readonly attempts = new Set<AbortController>();
  private readonly probes = new Map<OpenConnection, Promise<unknown>>();
  private readonly sweep: Timer;
  private readonly stalls: Timer | undefined;
  private closed = false;
  private hasConnected = false;
  /** The ApiVersions response with the highest feature epoch so far. */
  private newestFeatures: BrokerApiVersions | undefined;

  constructor(env: Env, settings: ConnectionSettings, securing: PoolSecurity = {}) {
    this.env = env;
    this.securing = securing;
    this.settings = settings;
    const intervalMs = Math.max(1, settings.connectionsMaxIdleMs / 4);
    this.sweep = env.timers.every(intervalMs, () => this.closeIdle(), { inBackground: true });
    this.stalls = watchForStalls(env, FIRST_WARNING_MS, () => this.pending());
  }

  /** Rejects with a {@link NetworkError}, or with CLOSED. */
  toBroker(node: BrokerNode, channel: Channel): Promise<OpenConnection> {
    return this.to(`${channel} ${node.id}`, node, node.id);
  }

  toBootstrap(address: Address): Promise<OpenConnection> {
    return this.to(bootstrapKey(address), address);
  }

  /** Makes the bootstrap connection to a broker's address its data connection, if it has none. */
  reuseBootstrapConnection(node: BrokerNode): void {
    const slot = this.slots.get(bootstrapKey(node));
    if (slot?.open === undefined || this.slots.has(`data ${node.id}`)) return;
    this.slots.delete(bootstrapKey(node));
    this.slots.set(`data ${node.id}`, slot);
  }

  /**
   * Resolves when the broker responds to a probe. An open connection is not enough: the broker may be frozen.
   */
  async ensureResponsive(open: OpenConnection): Promise<OpenConnection> {
    await getOrPut(this.probes, open, () => probe(open).finally(() => this.probes.delete(open)));
    return open;
  }

  /** The cluster's feature levels, as reported by the brokers connected so far. */
  get features(): ReadonlyMap<string, number> | undefined {
    return this.newestFeatures?.features;
  }

  /** The number of requests in flight to a broker; undefined if no connection is open. */
  loadOf(node: BrokerNode): number | undefined {
    const open = this.slots.get(`data ${node.id}`)?.open;
    return open?.connection.isOpen === true ? open.connection.requestsInFlight : undefined;
  }

  /** An open connection without requests in flight, if there is one. */
  idleConnection(): OpenConnection | undefined {
    for (const { open } of this.slots.values())
      if (open?.connection.isOpen === true && open.connection.requestsInFlight === 0) return open;
    return undefined;
  }

  /** Whether `open` is the data connection of a broker. */
  isConnectionTo(node: BrokerNode, open: OpenConnection): boolean {
    return this.slots.get(`data ${node.id}`)?.open === open;
  }

  /** Whether the last attempts to connect have failed and it is too early for another. */
  isBackingOff(node: BrokerNode): boolean {
    const slot = this.slots.get(`data ${node.id}`);
    return slot !== undefined && slot.failures > 0 && slot.nextAttemptMs > this.env.clock.monotonicMs();
  }

  disconnect(nodeId: number, channel: Channel): void {
    this.slots.get(`${channel} ${nodeId}`)?.open?.connection.close();
  }

  close(): void {
    this.closed = true;
    this.sweep.cancel();
    this.stalls?.cancel();
    this.securing.security?.close();
    for (const attempt of this.attempts) attempt.abort();
    for (const { open } of this.slots.values()) open?.connection.close();
    this.slots.clear();
  }

  private to(key: string, address: Address, nodeId?: number): Promise<OpenConnection> {
    if (this.closed) return Promise.reject(closedError());
    const slot = this.slotAt(key, address, nodeId);
    slot.lastUsedMs = this.env.clock.monotonicMs();
    if (slot.open?.connection.isOpen === true) return Promise.resolve(slot.open);
    slot.open = undefined;
    slot.opening ??= this.open(slot).finally(() => {
      slot.opening = undefined;
    });
    return slot.opening;
  }

  private slotAt(key: string, { host, port }: Address, nodeId: number | undefined): Slot {
    const known = this.slots.get(key);
    if (known !== undefined && known.address.host === host && known.address.port === port) return known;
    // The broker's address has changed.
    known?.open?.connection.close();
    const slot: Slot = {
      address: { host, port },
      nodeId,
      opening: undefined,
      open: undefined,
      failures: 0,
      nextAttemptMs: 0,
      lastUsedMs: 0,
    };
    this.slots.set(key, slot);
    return slot;
  }

  private async open(slot: Slot): Promise<OpenConnection> {
    const { clock, timers, random } = this.env;
    const waitMs = slot.nextAttemptMs - clock.monotonicMs();
    const attempt = new AbortController();
    this.attempts.add(attempt);
    try {
      if (waitMs > 0) await pause(timers, waitMs, attempt.signal);
      const open = await this.connect(slot.address, attempt.signal);
      slot.failures = 0;
      slot.open = open;
      this.securing.troubles?.connected(nameOf(slot.address), open.connection);
      return open;
    } catch (error) {
      if (this.closed) throw closedError();
      slot.failures++;
      const { reconnectBackoffMs: first, reconnectBackoffMaxMs: longest } = this.settings;
      slot.nextAttemptMs = clock.monotonicMs() + backoffMs(random, first, longest, slot.failures);
      if (!(error instanceof NetworkError)) throw error;
      throw (
        this.securing.troubles?.attemptFailed(nameOf(slot.address), slot.nodeId, error, slot.failures) ??
        error
      );
    } finally {
      this.attempts.delete(attempt);
    }
  }

  private async connect(address: Address, signal: AbortSignal): Promise<OpenConnection> {
    const { clientId, connectTimeoutMs, requestTimeoutMs, observer } = this.settings;
    const { security, troubles } = this.securing;
    let established: BrokerConnection | undefined;
    const connection = await BrokerConnection.connect(this.env, {
      ...address,
      clientId,
      connectTimeoutMs,
      requestTimeoutMs,
      observer,
      signal,
      isProtocolKnown: this.hasConnected,
      security: security && (await security.get()),
      onClose: (reason) => {
        if (!this.closed) troubles?.closed(nameOf(address), reason, established);
      },
    });
    try {
      const versions = await connection.apiVersions();
      if (this.closed) throw closedError();
      this.hasConnected = true;
      established = connection;
      if (versions.featuresEpoch >= (this.newestFeatures?.featuresEpoch ?? 0)) this.newestFeatures = versions;
      return { connection, versions };
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  private pending(): Pending[] {
    const { troubles } = this.securing;
    if (troubles === undefined) return [];
    return [...this.slots.values()].flatMap(({ address, opening, open }) => {
      if (opening !== undefined) return troubles.pendingAttempt(nameOf(address), opening);
      if (open === undefined) return [];
      return troubles.pendingRequest(nameOf(address), open.connection, this.settings.requestTimeoutMs) ?? [];
    });
  }

  private closeIdle(): void {
    const before = this.env.clock.monotonicMs() - this.settings.connectionsMaxIdleMs;
    for (const [key, { open, opening, lastUsedMs }] of this.slots) {
      const usedMs = Math.max(
        lastUsedMs,
        open?.connection.lastSentMs ?? 0,
        open?.connection.neededUntilMs ?? 0,
      );
      if (opening !== undefined || usedMs > before || (open?.connection.requestsInFlight ?? 0) > 0) continue;
      open?.connection.close();
      this.slots.delete(key);
    }
  }
}

function bootstrapKey({ host, port }: Address): string {
  return `${host} ${port}`;
}

function probe({ connection, versions }: OpenConnection): Promise<unknown> {
  const version = versions.highest(ApiVersionsRequest);
  const messages = { request: ApiVersionsRequest, response: ApiVersionsResponse };
  return connection.request(messages, version, apiVersionsRequestBody(version));
}

function nameOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

function closedError(): KafkaError {
  return new KafkaError('CLOSED', 'the client is closed');
}
