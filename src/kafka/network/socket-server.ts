import { ConfigError } from '../../base/config-keys/config-error.ts';
import { RefusalLog } from '../../base/refusal-log.ts';
import type { Env } from '../../env/env.ts';
import type { Connection, Listener, Net } from '../../env/net.ts';
import type { Timer } from '../../env/timers.ts';
import type { ConnectionInfo } from '../api/common/handler.ts';
import type { Endpoint } from '../config/listeners.ts';
import { type ConnectionLimits, ConnectionQuotas } from '../quota/connection-quotas.ts';
import type { AcceptGate } from './accept-gate.ts';
import { type Client, ClientConnection, type ClientConnectionOptions } from './client-connection.ts';
import { PipelineBudget } from './pipeline-budget.ts';
import { ProduceBudget } from './produce-budget.ts';
import { RequestBudget } from './request-budget.ts';
import type { RequestCounts } from './request-counts.ts';
import type { RequestDispatcher } from './request-dispatcher.ts';
import { ResponseMemoryPool } from './response-memory-pool.ts';

/** Handles the TLS handshake and authentication on listeners other than PLAINTEXT. */
export interface SecureAcceptor {
  isReadyFor(endpoint: Endpoint): boolean;
  receive(client: ClientConnectionOptions, onLogin: () => void): Client;
}

export interface SocketServerOptions {
  /** `socket.request.max.bytes` */
  readonly requestMaxBytes: number;
  /** `socket.listen.backlog.size`. Also the number of connections per listener that may wait for a slot. */
  readonly backlog: number;
  /** `connections.max.idle.ms`; negative disables the timeout. */
  readonly connectionsMaxIdleMs: number;
  /** `queued.max.request.bytes`; unlimited if not positive. */
  readonly queuedMaxRequestBytes: number;
  /** `streamkeeper.queued.max.produce.bytes`; unlimited if not positive. */
  readonly queuedMaxProduceBytes: number;
  /** `streamkeeper.queued.max.response.bytes` */
  readonly queuedMaxResponseBytes: number;
  /** Enforces connection creation rates. Without it, connections are accepted immediately. */
  readonly gate?: Pick<AcceptGate, 'pass' | 'close'>;
  /** Without it, only PLAINTEXT listeners are supported. */
  readonly entrance?: SecureAcceptor;
  readonly counts?: RequestCounts;
  /** Replaces `env.net.listen`. */
  readonly listen?: Net['listen'] | undefined;
}

export interface BoundListener extends Endpoint {
  /** The port actually bound. */
  readonly port: number;
}

interface OpenListener {
  readonly listener: Listener;
  readonly bound: BoundListener;
}

interface Refusal {
  readonly text: string;
  readonly limit: Readonly<Record<string, number>>;
}

/** Number of idle checks per `connections.max.idle.ms`. */
const IDLE_CHECKS_PER_LIMIT = 4;

/** Listens, accepts, limits and closes the connections of one broker. */
export class SocketServer {
  private readonly env: Env;
  private readonly options: SocketServerOptions;
  private readonly dispatcher: RequestDispatcher;
  private readonly quotas: ConnectionQuotas;
  private readonly requests: RequestBudget;
  private readonly produces: ProduceBudget;
  private readonly pipelines = new PipelineBudget();
  private readonly responses: ResponseMemoryPool;
  /** By the name of the listener. */
  private readonly listeners = new Map<string, OpenListener>();
  private readonly connections = new Set<Client>();
  /** Connections waiting for a slot. Apache's broker leaves these in the socket backlog. */
  private waiting: Client[] = [];
  private readonly refusals: RefusalLog;
  private nextConnectionId = 0;
  private idleTimer: Timer | undefined;
  private stopped = false;

  constructor(
    env: Env,
    options: SocketServerOptions,
    limits: ConnectionLimits,
    dispatcher: RequestDispatcher,
  ) {
    this.env = env;
    this.options = options;
    this.quotas = new ConnectionQuotas(limits);
    this.dispatcher = dispatcher;
    this.requests = new RequestBudget(options.queuedMaxRequestBytes);
    this.produces = new ProduceBudget(env.timers, options.queuedMaxProduceBytes);
    this.responses = new ResponseMemoryPool(options.queuedMaxResponseBytes);
    this.refusals = new RefusalLog(env);
  }

  /** Binds every listener. If one fails, those already bound are closed. */
  async start(endpoints: readonly Endpoint[]): Promise<BoundListener[]> {
    const bound = await this.setListeners(endpoints);
    const { connectionsMaxIdleMs } = this.options;
    if (connectionsMaxIdleMs >= 0) {
      const intervalMs = Math.max(1, connectionsMaxIdleMs / IDLE_CHECKS_PER_LIMIT);
      this.idleTimer = this.env.timers.every(intervalMs, () => this.closeIdle());
    }
    return bound;
  }

  /**
   * Closes listeners that were removed or changed protocol, with their connections, and binds new ones.
   * Remaining listeners are untouched even if their address changed (`DynamicListenerConfig`, 3.9). If a bind
   * fails, closes all new listeners and rejects.
   */
  async setListeners(endpoints: readonly Endpoint[]): Promise<BoundListener[]> {
    const protocols = new Map(endpoints.map((each) => [each.listenerName, each.securityProtocol]));
    const gone = [...this.listeners].filter(
      ([name, { bound }]) => protocols.get(name) !== bound.securityProtocol,
    );
    await Promise.all(gone.map(([name]) => this.closeListener(name)));
    const added: string[] = [];
    try {
      for (const endpoint of endpoints) {
        if (this.listeners.has(endpoint.listenerName)) continue;
        await this.openListener(endpoint);
        added.push(endpoint.listenerName);
      }
    } catch (error) {
      await Promise.all(added.map((name) => this.closeListener(name)));
      throw error;
    }
    return endpoints.flatMap(({ listenerName }) => this.listeners.get(listenerName)?.bound ?? []);
  }

  /** Applies new limits. Existing connections stay open unless they exceed a lowered `max.connections`. */
  setLimits(limits: ConnectionLimits): void {
    this.quotas.limits = limits;
    while (this.quotas.isExceeded && this.closeLongestIdle()) {
      // Each iteration closes one connection.
    }
    this.serveWaiting();
  }

  get connectionCount(): number {
    return this.connections.size;
  }

  /** Stops listening and closes every connection. */
  async stop(): Promise<void> {
    this.stopped = true;
    this.idleTimer?.cancel();
    await Promise.all([...this.listeners.keys()].map((name) => this.closeListener(name)));
  }

  private async openListener(address: Endpoint): Promise<void> {
    if (!this.canServe(address)) {
      throw new ConfigError(`the settings of listener ${address.listenerName} cannot be used`, 'listeners');
    }
    const { listen = this.env.net.listen.bind(this.env.net) } = this.options;
    const listener = await listen(
      {
        port: address.port,
        backlog: this.options.backlog,
        ...(address.host === '' ? {} : { host: address.host }),
      },
      (connection) => {
        const accept = () => this.accept(connection, address);
        if (this.options.gate === undefined || this.stopped) accept();
        else this.options.gate.pass(connection, address.listenerName, accept);
      },
    );
    this.listeners.set(address.listenerName, { listener, bound: { ...address, port: listener.port } });
    // The server was stopped while binding.
    if (this.stopped) await this.closeListener(address.listenerName);
  }

  private async closeListener(name: string): Promise<void> {
    const open = this.listeners.get(name);
    this.listeners.delete(name);
    const closing = open?.listener.close();
    this.options.gate?.close(name);
    for (const client of [...this.waiting, ...this.connections]) {
      if (client.info.listenerName === name) client.destroy();
    }
    await closing;
  }

  private canServe(endpoint: Endpoint): boolean {
    return endpoint.securityProtocol === 'PLAINTEXT' || this.options.entrance?.isReadyFor(endpoint) === true;
  }

  private accept(connection: Connection, endpoint: Endpoint): void {
    const { listenerName, securityProtocol } = endpoint;
    const { remoteHost: clientHost, remotePort: clientPort } = connection;
    const refusal = this.stopped ? undefined : this.refusalOf(clientHost, listenerName);
    if (refusal !== undefined) {
      this.refusals.warn(refusal.text, { client: clientHost, listener: listenerName, ...refusal.limit });
    }
    if (this.stopped || refusal !== undefined || !this.canServe(endpoint)) {
      connection.destroy();
      return;
    }
    this.quotas.admit(clientHost);
    const info: ConnectionInfo = {
      id: this.nextConnectionId++,
      listenerName,
      securityProtocol,
      clientHost,
      clientPort,
      principal: 'User:ANONYMOUS',
      closeListeners: new Set<() => void>(),
      clientSoftware: { name: 'unknown', version: 'unknown' },
    };
    const options: ClientConnectionOptions = {
      env: this.env,
      connection,
      info,
      dispatcher: this.dispatcher,
      maxRequestBytes: this.options.requestMaxBytes,
      requests: this.requests,
      produces: this.produces,
      pipelines: this.pipelines,
      answers: this.responses,
      refusals: this.refusals,
      counts: this.options.counts,
      onClose: () => this.closed(client),
    };
    const entrance = securityProtocol === 'PLAINTEXT' ? undefined : this.options.entrance;
    const client = entrance?.receive(options, () => this.makeRoom()) ?? new ClientConnection(options);
    client.start();
    if (this.quotas.hasSlot(listenerName)) this.serve(client);
    else this.waiting.push(client);
  }

  /** Returns the reason for refusing a connection and the limit that applies, or undefined. */
  private refusalOf(host: string, listenerName: string): Refusal | undefined {
    if (!this.quotas.hasCapacityFor(host)) {
      const limit = { 'max.connections.per.ip': this.quotas.limitOf(host) };
      return { text: 'refused a connection: there are too many from its address', limit };
    }
    if (this.quotas.hasSlot(listenerName)) return undefined;
    const waiting = this.waiting.filter(({ info }) => info.listenerName === listenerName).length;
    if (waiting < Math.max(1, this.options.backlog)) return undefined;
    const limit = { 'max.connections': this.quotas.limitOfListener(listenerName), waiting };
    return { text: 'refused a connection: the connection limit is reached and the backlog is full', limit };
  }

  private serve(client: Client): void {
    this.connections.add(client);
    this.quotas.served(client.info.listenerName);
    // Unlike in Apache, a connection to the inter-broker listener evicts no other connection until it has
    // authenticated.
    if (client.info.securityProtocol === 'PLAINTEXT') this.makeRoom();
    client.admit();
  }

  private makeRoom(): void {
    if (this.quotas.isExceeded) this.closeLongestIdle();
  }

  private closed(client: Client): void {
    this.quotas.dismiss(client.info.clientHost);
    if (this.connections.delete(client)) this.quotas.closed(client.info.listenerName);
    else this.waiting = this.waiting.filter((each) => each !== client);
    this.serveWaiting();
  }

  private serveWaiting(): void {
    while (!this.stopped) {
      const next = this.waiting.find(({ info }) => this.quotas.hasSlot(info.listenerName));
      if (next === undefined) return;
      this.waiting = this.waiting.filter((each) => each !== next);
      this.serve(next);
    }
  }

  /**
   * Frees a slot for a connection to the protected listener. Returns false if no connection can be closed.
   */
  private closeLongestIdle(): boolean {
    const nowMs = this.env.clock.monotonicMs();
    let longest: Client | undefined;
    for (const client of this.connections) {
      if (client.info.listenerName === this.quotas.limits.protectedListener) continue;
      if (longest === undefined || client.idleMs(nowMs) > longest.idleMs(nowMs)) longest = client;
    }
    if (longest === undefined) return false;
    this.refusals.warn('closing the connection that was idle longest: the connection limit is reached', {
      client: longest.info.clientHost,
      'max.connections': this.quotas.limits.maxConnections,
    });
    longest.destroy();
    return true;
  }

  private closeIdle(): void {
    const nowMs = this.env.clock.monotonicMs();
    for (const client of [...this.connections, ...this.waiting]) {
      const idleMs = client.idleMs(nowMs);
      if (idleMs < this.options.connectionsMaxIdleMs) continue;
      this.env.log.debug('closing an idle connection', { client: client.info.clientHost, idleMs });
      client.destroy();
    }
  }
}
