import type { DiskFile } from './disk.ts';

/** An idle outgoing connection sends keepalive probes after this time, so that gateways do not forget it. */
export const KEEP_ALIVE_MS = 60_000;

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';

/** The negotiated parameters of a TLS connection. */
export interface TlsSession {
  readonly version: TlsVersion;
  /** The IANA name of the cipher suite. */
  readonly cipher: string;
  /** The peer's chain in DER, leaf first. Empty if the peer presented none or none was requested. */
  readonly certificates: readonly Buffer[];
}

/**
 * Receives the events of a connection. Set once by {@link Connection.start}, before any event is delivered.
 */
export interface ConnectionHandler {
  /** Bytes arrived. The buffer belongs to the receiver, unless it {@link ConnectionHandler.copies}. */
  data(bytes: Buffer): void;
  /**
   * Set if the handler copies any bytes that it keeps, so the buffer passed to `data` may be reused after the
   * call.
   */
  readonly copies?: true;
  /**
   * The OS has accepted all written bytes. Called once after a `write` that returned false, always in a later
   * turn. Not called after `end` or `destroy`, when only `close` follows.
   */
  drain?(): void;
  /** The connection has closed. Always the last event. `error` is absent after a graceful close. */
  close(error?: Error): void;
}

/** Supports zero-copy transfer from a file. */
export interface FileSink {
  /**
   * Sends as much of a file range as the socket buffer accepts, off the main thread, and resolves to the byte
   * count. Resolves to 0 after a failure, which a later read or `write` reports. Returns undefined if it is
   * unavailable, for example while bytes are queued. Do not write until it resolves. The OS keeps referring
   * to the file, so bytes overwritten before the peer reads them may arrive changed.
   */
  sendFile?(file: DiskFile, position: number, length: number): Promise<number> | undefined;
}

/** One byte stream between two addresses. */
export interface Connection extends FileSink {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly localHost: string;
  readonly localPort: number;
  /** Absent for plaintext connections. */
  readonly tls?: TlsSession | undefined;
  /** Attaches the handler and starts reading. */
  start(handler: ConnectionHandler): void;
  /**
   * Queues chunks in order. The chunks of one turn are sent as one vectored write, and must not change until
   * sent.
   *
   * Returns false from when more than a socket buffer is pending until `drain`, which is guaranteed to
   * follow. Also returns false, and drops the bytes, if the connection has ended or failed; `close` is then
   * called instead. `waits` forces false, so that `drain` reports completion. `isLast` promises no further
   * write in this turn, which allows sending immediately.
   */
  write(chunks: readonly Buffer[], waits?: boolean, isLast?: boolean): boolean;
  /** Bytes queued and not yet accepted by the OS. */
  readonly pendingBytes: number;
  /**
   * Sets whether this connection keeps the process alive, as it does by default. Absent if processes never
   * exit on idle.
   */
  holdProcess?(isHeld: boolean): void;
  /** Stops `data` events until `resume`, so that a slow receiver applies backpressure. */
  pause(): void;
  resume(): void;
  /**
   * Sends the queued bytes, then closes when the peer does, or after a short delay. The peer may still send
   * data. A paused connection is resumed so that the peer's close is noticed.
   */
  end(): void;
  /** Closes immediately and drops queued bytes. */
  destroy(): void;
}

export interface Listener {
  readonly host: string;
  /** The port actually bound; never 0. */
  readonly port: number;
  /** Stops accepting, and resolves when the port is free. Accepted connections stay open. */
  close(): Promise<void>;
}

export interface ConnectOptions {
  host: string;
  port: number;
  /** Connection timeout. */
  timeoutMs?: number;
  /** Local address to connect from. */
  localHost?: string;
  /** Starts at a random address of the name, because each address is a server of its own. */
  isAnyAddress?: boolean;
  /** How long a lookup may take before the name's last addresses are used. Default 250. */
  lookupWaitMs?: number;
}

/** The connection timeout ended before the host's name was resolved. */
export class LookupTimeoutError extends Error {
  readonly code: string = 'ETIMEDOUT';

  constructor({ host, port }: ConnectOptions) {
    super(
      `cannot connect to ${host}:${port}: ETIMEDOUT during the DNS lookup: check this machine's name servers`,
    );
  }
}

/** TCP. Failures carry Node's error codes (`EADDRINUSE`, `ECONNREFUSED`, `ETIMEDOUT`, ...) in `code`. */
export interface Net {
  /** `host` undefined binds every interface; `port` 0 picks a free one. With `ipv6Only`, `::` excludes IPv4. */
  listen(
    options: { host?: string; port: number; backlog?: number; ipv6Only?: boolean },
    accept: (connection: Connection) => void,
  ): Promise<Listener>;
  connect(options: ConnectOptions): Promise<Connection>;
  /** Addresses of a host name, for ensembles and advertised listeners. */
  resolve(host: string): Promise<string[]>;
  /** Reverse DNS lookup; undefined if the address has no name. */
  reverse?(address: string): Promise<string | undefined>;
  /** This machine's host name. */
  hostname(): string;
  /** This machine's canonical host name, or the result of `hostname` if the lookup fails. */
  canonicalHostname?(): Promise<string>;
}
