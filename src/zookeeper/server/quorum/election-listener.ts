import { addressOf } from '../../../base/address.ts';
import { errorMessage } from '../../../base/error-message.ts';
import { MalformedError } from '../../../base/malformed-error.ts';
import { pause } from '../../../base/pause.ts';
import { RefusalLog } from '../../../base/refusal-log.ts';
import type { Env } from '../../../env/env.ts';
import type { Connection, ConnectionHandler, Listener } from '../../../env/net.ts';
import { decodeInitialMessage, type InitialMessage } from '../../../wire/zookeeper/election.ts';
import type { PeerSecurity } from '../security/peer-security.ts';

/** Where to listen; `host` undefined for every interface. */
export interface BindAddress {
  readonly host: string | undefined;
  readonly port: number;
}

/** A connection whose peer has sent its server id. */
export interface IdentifiedConnection {
  readonly connection: Connection;
  readonly message: InitialMessage;
  /** Passes all further events to a handler, starting with the bytes already received. */
  passTo(handler: ConnectionHandler): void;
  /** Closes the connection, after flushing the last authentication message. */
  hangUp(): void;
}

export interface ElectionListenerOptions {
  readonly env: Pick<Env, 'clock' | 'net' | 'timers' | 'log'>;
  readonly security?: PeerSecurity | undefined;
  readonly addresses: readonly BindAddress[];
  /** electionPortBindRetry: attempts per address; 0 for no limit. */
  readonly bindAttempts: number;
  /** A peer that has not identified itself within this time is disconnected. */
  readonly identifyTimeoutMs: number;
  identified(incoming: IdentifiedConnection): void;
}

const BIND_PAUSE_MS = 1000;
/** Maximum number of unidentified connections. Beyond it, the oldest is closed. */
const MAX_UNIDENTIFIED = 64;

/** The remedy if a port cannot be bound because the server's own name does not resolve. */
export function unresolvedNameRemedy(error: unknown, alternative: string): string | undefined {
  if (!/ENOTFOUND|EAI_/.test(errorMessage(error))) return undefined;
  return `The name does not resolve: correct it, or add it to DNS or the hosts file. ${alternative} quorumListenOnAllIPs=true to listen on every address`;
}

/** The election port cannot be bound. */
export class ElectionPortError extends Error {
  override name = 'ElectionPortError';

  constructor({ host, port }: BindAddress, cause: unknown) {
    const reason = errorMessage(cause);
    const remedy =
      unresolvedNameRemedy(
        cause,
        'If it resolves only after the start, set electionPortBindRetry=0 to keep trying, or',
      ) ?? 'Check that the number in myid is correct, and that no other server uses it';
    super(
      `cannot listen for elections on ${host ?? '*'}:${port}, the address in this server's server.N line: ${reason}. ${remedy}`,
      { cause },
    );
  }
}

/** Listens on the election port and identifies connecting servers (QuorumCnxManager.Listener). */
export class ElectionListener {
  private readonly options: ElectionListenerOptions;
  private readonly refusals: RefusalLog;
  private readonly listeners: Listener[] = [];
  /** Oldest first. */
  private readonly unidentified = new Set<Connection>();
  private isClosed = false;

  constructor(options: ElectionListenerOptions) {
    this.options = options;
    this.refusals = new RefusalLog(options.env);
  }

  /** The ports actually bound, in the order of the addresses. */
  get ports(): number[] {
    return this.listeners.map((listener) => listener.port);
  }

  /** The addresses actually bound, with names resolved. */
  get bound(): readonly Pick<Listener, 'host' | 'port'>[] {
    return this.listeners;
  }

  /** Resolves once all addresses are bound. Rejects with ElectionPortError if one cannot be. */
  async start(): Promise<void> {
    try {
      for (const address of this.options.addresses) await this.bind(address);
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    this.isClosed = true;
    for (const connection of this.unidentified) connection.destroy();
    this.unidentified.clear();
    await Promise.all(this.listeners.splice(0).map((listener) => listener.close()));
  }

  private async bind(address: BindAddress): Promise<void> {
    const { env, security, bindAttempts } = this.options;
    const net = security?.electionNet ?? env.net;
    const { host, port } = address;
    for (let attempt = 1; !this.isClosed; attempt++) {
      try {
        const where = host === undefined ? { port } : { host, port };
        const listener = await net.listen(where, (connection) => this.accept(connection));
        this.listeners.push(listener);
        env.log.info('listening for elections', { address: addressOf(listener) });
        // The listener was closed during the bind.
        if (this.isClosed) await this.close();
        return;
      } catch (error) {
        env.log.error('cannot listen for elections', {
          host: host ?? '*',
          port,
          attempt,
          error: String(error),
        });
        if (attempt === bindAttempts) throw new ElectionPortError(address, error);
      }
      await pause(env.timers, BIND_PAUSE_MS);
    }
  }

  private accept(connection: Connection): void {
    if (this.isClosed) {
      connection.destroy();
      return;
    }
    const { env, security, identifyTimeoutMs } = this.options;
    this.unidentified.add(connection);
    const [oldest] = this.unidentified;
    if (this.unidentified.size > MAX_UNIDENTIFIED && oldest !== undefined) {
      this.refuse(oldest, `more than ${MAX_UNIDENTIFIED} connections have not sent a server id`);
    }
    const login = security?.acceptLogin?.(connection);
    let received = Buffer.alloc(0);
    let message: InitialMessage | undefined;
    let next: ConnectionHandler | undefined;
    const identified = (message: InitialMessage, rest: Buffer): void => {
      timer.cancel();
      this.unidentified.delete(connection);
      const passTo = (handler: ConnectionHandler): void => {
        next = handler;
        if (rest.length > 0) handler.data(rest);
      };
      const hangUp = (): void => (login === undefined ? connection.destroy() : connection.end());
      this.options.identified({ connection, message, passTo, hangUp });
    };
    const identify = (bytes: Buffer): void => {
      let rest: Buffer | undefined = bytes;
      if (message === undefined) {
        received = Buffer.concat([received, bytes]);
        const decoded = decodeInitialMessage(received);
        if (decoded === undefined) return;
        message = decoded.message;
        rest = received.subarray(decoded.byteLength);
      }
      if (login !== undefined) rest = login.data(rest);
      if (rest !== undefined) identified(message, rest);
    };
    // A server without SASL may send nothing after its id, or close the connection and wait to be connected
    // to.
    const takeAsItIs = (): boolean => {
      const known = message;
      if (known === undefined || login?.isDispensable !== true || !this.unidentified.has(connection))
        return false;
      this.guard(connection, () => identified(known, Buffer.alloc(0)));
      return true;
    };
    const timer = env.timers.after(identifyTimeoutMs, () => {
      if (takeAsItIs()) return;
      this.refuse(
        connection,
        `no ${message === undefined ? 'server id' : 'login'} within ${identifyTimeoutMs} ms`,
      );
    });
    connection.start({
      data: (bytes) => {
        if (next !== undefined) next.data(bytes);
        else if (this.unidentified.has(connection)) this.guard(connection, () => identify(bytes));
      },
      drain: () => next?.drain?.(),
      close: (error) => {
        timer.cancel();
        takeAsItIs();
        this.unidentified.delete(connection);
        next?.close(error);
      },
    });
  }

  private guard(connection: Connection, action: () => void): void {
    try {
      action();
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error;
      this.refuse(connection, error.message);
    }
  }

  private refuse(connection: Connection, reason: string): void {
    const { remoteHost, remotePort } = connection;
    this.refusals.warn('an election connection is refused', { remoteHost, remotePort, reason });
    this.unidentified.delete(connection);
    connection.destroy();
  }
}
