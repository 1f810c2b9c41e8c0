import type { DiskFile } from './disk.ts';

export type TlsVersion = 'TLSv1' | 'TLSv1.1' | 'TLSv1.2' | 'TLSv1.3';

/** What a handshake has settled. */
export interface TlsSession {
  readonly version: TlsVersion;
  /** By the name of IANA. */
  readonly cipher: string;
  /** Of the other side, DER, its own first. Empty where it has shown none, or none was asked for. */
  readonly certificates: readonly Buffer[];
}

/** What a connection tells its owner. Set once by {@link Connection.start}, before any event is delivered. */
export interface ConnectionHandler {
  /** Bytes arrived. The buffer belongs to the receiver, unless it {@link ConnectionHandler.copies}. */
  data(bytes: Buffer): void;
  /** The receiver copies what it keeps: the memory that `data` is given may be used anew after the call. */
  readonly copies?: true;
  /**
   * The system has taken everything that was handed to `write`. Comes once after a `write` that returned false, in a
   * turn of its own, however quickly it was taken; not after `end` or `destroy`, where `close` is all that follows.
   */
  drain?(): void;
  /** The connection is gone, for whatever reason; the last event. `error` is absent after an orderly end. */
  close(error?: Error): void;
}

/** Takes bytes from a file without their passing through this process. */
export interface FileSink {
  /**
   * Off the main thread, hands the system as much of a stretch of a file as it has room for at once, and resolves to how much
   * that was: 0 after any failure too, of which a read or a `write` will tell. Undefined where it cannot be done, as while
   * bytes are queued. Nothing may be written until it has resolved. The system goes on referring to the file: what is
   * overwritten there before the other side has read it may arrive changed.
   */
  sendFile?(file: DiskFile, position: number, length: number): Promise<number> | undefined;
}

/** One byte stream between two addresses. */
export interface Connection extends FileSink {
  readonly remoteHost: string;
  readonly remotePort: number;
  readonly localHost: string;
  readonly localPort: number;
  /** Absent where the bytes travel as they are. */
  readonly tls?: TlsSession | undefined;
  /** Attaches the handler and lets data flow. */
  start(handler: ConnectionHandler): void;
  /**
   * Queues chunks in order; the chunks of one turn leave as one vectored write. The memory must not change
   * until it has been sent. Returns false when more than a socket buffer is waiting, and until `drain` has told that
   * nothing is: a caller that stops is always told to go on. Also false, and the bytes are dropped, when the connection
   * has ended or broken: then `close` comes, or has come. With `waits` it returns false however little it is, for who wants
   * to hear of its end. `isLast` says that this turn will write nothing more here, so that the chunks may leave within the call.
   */
  write(chunks: readonly Buffer[], waits?: boolean, isLast?: boolean): boolean;
  /** Bytes queued and not yet taken by the system. */
  readonly pendingBytes: number;
  /** Whether the process stays for this connection, as it does at first; absent where processes do not end by themselves. */
  holdProcess?(isHeld: boolean): void;
  /** Stops (and lets go on) the flow of `data` events, so that a slow receiver holds its sender back. */
  pause(): void;
  resume(): void;
  /**
   * Sends what is queued, then closes: when the other side does so, which may still send something, or soon after. A
   * connection that was paused is read again, for its end to be heard.
   */
  end(): void;
  /** Closes at once, dropping what is queued. */
  destroy(): void;
}

export interface Listener {
  readonly host: string;
  /** The port in fact bound: never 0. */
  readonly port: number;
  /** Stops accepting; resolves when the port is free again. Accepted connections live on. */
  close(): Promise<void>;
}

export interface ConnectOptions {
  host: string;
  port: number;
  /** Gives up after this long. */
  timeoutMs?: number;
  /** Local address to connect from. */
  localHost?: string;
}

/** TCP. Failures carry Node's error codes (`EADDRINUSE`, `ECONNREFUSED`, `ETIMEDOUT`, ...) in `code`. */
export interface Net {
  /** `host` undefined binds every interface; `port` 0 picks a free one. */
  listen(
    options: { host?: string; port: number; backlog?: number },
    accept: (connection: Connection) => void,
  ): Promise<Listener>;
  connect(options: ConnectOptions): Promise<Connection>;
  /** Addresses of a host name, for ensembles and advertised listeners. */
  resolve(host: string): Promise<string[]>;
  /** The name that the system has for an address; undefined where it has none. */
  reverse?(address: string): Promise<string | undefined>;
  /** The name that this machine gives itself. */
  hostname(): string;
  /** The name by which others know this machine, as far as the system can tell; else that of `hostname`. */
  canonicalHostname?(): Promise<string>;
}
