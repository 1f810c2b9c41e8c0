/** A broker's connection limits. */
export interface ConnectionLimits {
  /** `max.connections`. Further connections wait, unserved, until one closes. */
  readonly maxConnections: number;
  /**
   * `listener.name.NAME.max.connections`, by listener; defaults to `max.connections`. Further connections
   * wait until one on that listener closes.
   */
  readonly maxConnectionsPerListener: ReadonlyMap<string, number>;
  /** `max.connections.per.ip`. Further connections are closed immediately. */
  readonly maxConnectionsPerIp: number;
  /** `max.connections.per.ip.overrides`, by address. */
  readonly maxConnectionsPerIpOverrides: ReadonlyMap<string, number>;
  /**
   * The inter-broker listener, unless clients use it too. Its connections do not wait for `max.connections`;
   * another connection is closed instead.
   */
  readonly protectedListener: string | undefined;
}

/** Counts connections against the current limits (`ConnectionQuotas` in Apache's SocketServer). */
export class ConnectionQuotas {
  limits: ConnectionLimits;
  private total = 0;
  private readonly perHost = new Map<string, number>();
  private readonly perListener = new Map<string, number>();

  constructor(limits: ConnectionLimits) {
    this.limits = limits;
  }

  /** How many connections an address may have. */
  limitOf(host: string): number {
    return this.limits.maxConnectionsPerIpOverrides.get(host) ?? this.limits.maxConnectionsPerIp;
  }

  /** How many connections a listener may have. */
  limitOfListener(listenerName: string): number {
    return this.limits.maxConnectionsPerListener.get(listenerName) ?? this.limits.maxConnections;
  }

  /** Whether an address may have one more connection. */
  hasCapacityFor(host: string): boolean {
    return (this.perHost.get(host) ?? 0) < this.limitOf(host);
  }

  /** Counts a connection of an address. */
  admit(host: string): void {
    this.perHost.set(host, (this.perHost.get(host) ?? 0) + 1);
  }

  /** Undoes {@link ConnectionQuotas.admit}. */
  dismiss(host: string): void {
    const left = (this.perHost.get(host) ?? 1) - 1;
    if (left > 0) this.perHost.set(host, left);
    else this.perHost.delete(host);
  }

  /** Whether one more connection of a listener can be served now. */
  hasSlot(listenerName: string): boolean {
    const { maxConnections, protectedListener } = this.limits;
    if ((this.perListener.get(listenerName) ?? 0) >= this.limitOfListener(listenerName)) return false;
    return listenerName === protectedListener || this.total < maxConnections;
  }

  /** Whether `max.connections` is exceeded, because of the protected listener or a lowered limit. */
  get isExceeded(): boolean {
    return this.total > this.limits.maxConnections;
  }

  served(listenerName: string): void {
    this.total += 1;
    this.perListener.set(listenerName, (this.perListener.get(listenerName) ?? 0) + 1);
  }

  closed(listenerName: string): void {
    this.total -= 1;
    this.perListener.set(listenerName, (this.perListener.get(listenerName) ?? 1) - 1);
  }
}
