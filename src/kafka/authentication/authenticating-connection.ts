import { MalformedError } from '../../base/malformed-error.ts';
import { isError } from '../../base/realm.ts';
import type { LogFields } from '../../env/log.ts';
import type { Connection } from '../../env/net.ts';
import type { Timer } from '../../env/timers.ts';
import { TlsError } from '../../env/tls.ts';
import type { PreAuthLimiter, UnauthenticatedConnection } from '../../security/pre-auth/pre-auth-limiter.ts';
import type { ApiVersionsResponder } from '../api/18-api-versions.ts';
import { type ConnectionInfo, closeConnection } from '../api/common/handler.ts';
import { type Client, ClientConnection, type ClientConnectionOptions } from '../network/client-connection.ts';
import { FrameByFrame } from './frame-by-frame.ts';
import type { ListenerAuthenticator } from './listener-authenticator.ts';
import type { ListenerSasl } from './listener-sasl.ts';
import { type LoginFailure, oversized, SaslSession } from './sasl-session.ts';

/** Time for a rejected client to read the error and disconnect. */
const CLOSE_GRACE_MS = 2000;

export interface AuthenticatingConnectionOptions {
  /** Options for the connection once it has authenticated. */
  readonly client: ClientConnectionOptions;
  readonly authenticator: Pick<ListenerAuthenticator, 'tls' | 'sasl' | 'userOf'>;
  readonly limiter: PreAuthLimiter;
  readonly apiVersions: ApiVersionsResponder;
  /** `streamkeeper.login.timeout.ms` */
  readonly loginTimeoutMs: number;
  /** `connection.failed.authentication.delay.ms` */
  readonly failureDelayMs: number;
  readonly onLogin: () => void;
  readonly onRefusal?: ((description: string) => void) | undefined;
}

/** State of the initial SASL authentication. */
interface Login {
  readonly sasl: ListenerSasl;
  readonly session: SaslSession;
  readonly frames: FrameByFrame;
  /** Whether a frame is waiting to be scheduled. */
  isBusy: boolean;
}

/**
 * A connection to a listener other than PLAINTEXT. Its {@link ClientConnection} is created only after
 * authentication, so no request can reach a handler earlier. Later requests pass through the SASL session
 * first.
 *
 *   new -> (slot is free) TLS handshake -> SASL authentication -> served;  any -> refused -> closed
 */
export class AuthenticatingConnection implements Client, UnauthenticatedConnection {
  readonly info: ConnectionInfo;
  /** Set once a SASL authentication is complete. */
  account: SaslSession['account'];
  private readonly options: AuthenticatingConnectionOptions;
  /** The TLS connection, once the handshake is complete. */
  private connection: Connection;
  private login: Login | undefined;
  private served: ClientConnection | undefined;
  private timer: Timer | undefined;
  private readonly sinceMs: number;
  private isRefused = false;
  private isClosed = false;

  constructor(options: AuthenticatingConnectionOptions) {
    this.options = options;
    this.info = options.client.info;
    this.connection = options.client.connection;
    this.sinceMs = options.client.env.clock.monotonicMs();
  }

  get host(): string {
    return this.info.clientHost;
  }

  start(): void {
    const { limiter, loginTimeoutMs } = this.options;
    limiter.enter(this);
    this.after(loginTimeoutMs, () => {
      this.warn('closing a connection: it did not authenticate in time', {
        'streamkeeper.login.timeout.ms': loginTimeoutMs,
      });
      this.destroy();
    });
  }

  admit(): void {
    const { authenticator, limiter, loginTimeoutMs: timeoutMs } = this.options;
    if (authenticator.tls === undefined) {
      this.secured(this.connection);
      return;
    }
    const turn = () => limiter.turnForHandshake(this);
    authenticator.tls.server
      .accept(this.connection, { clientAuth: authenticator.tls.clientAuth, timeoutMs, turn })
      .then((connection) => this.secured(connection))
      .catch((error: unknown) => this.fail(error));
  }

  idleMs(nowMs: number): number {
    return this.served?.idleMs(nowMs) ?? nowMs - this.sinceMs;
  }

  destroy(): void {
    if (this.served !== undefined) this.served.destroy();
    else this.connection.destroy();
    this.handleClosed();
  }

  revoke(): void {
    this.warn('closing a connection: its SCRAM credential was deleted', { principal: this.info.principal });
    this.destroy();
  }

  evict(reason: string): void {
    this.warn('closing an unauthenticated connection to admit a new one', { reason });
    this.destroy();
  }

  private secured(connection: Connection): void {
    const { authenticator, client, apiVersions } = this.options;
    const { sasl } = authenticator;
    this.connection = connection;
    if (this.isClosed) {
      connection.destroy();
    } else if (sasl === undefined) {
      this.serveByCertificate();
    } else {
      const session = new SaslSession({ clock: client.env.clock, sasl, apiVersions, info: this.info });
      this.login = { sasl, session, frames: new FrameByFrame(sasl.maxFrameBytes), isBusy: false };
      connection.start({
        copies: true,
        data: (bytes) => (this.served === undefined ? this.receive(bytes) : this.served.data(bytes)),
        drain: () => this.served?.drain(),
        close: () => (this.served === undefined ? this.handleClosed() : this.served.close()),
      });
    }
  }

  private serveByCertificate(): void {
    const user = this.options.authenticator.userOf(this.connection.tls);
    if (user === undefined) {
      this.reportFailure('no rule in ssl.principal.mapping.rules matches the client certificate');
      this.destroy();
      return;
    }
    this.info.principal = `User:${user}`;
    this.serve(this.options.client.dispatcher, (served) => served.start());
  }

  private receive(bytes: Buffer): void {
    if (this.isRefused) return;
    this.options.limiter.received(this, bytes.length);
    const { login } = this;
    login?.frames.push(bytes);
    if (login?.isBusy) this.connection.pause();
    else if (login !== undefined) this.takeFrame(login);
  }

  private takeFrame(login: Login): void {
    const frame = login.frames.next();
    if (frame === undefined) {
      this.connection.resume();
    } else if (frame === 'too long') {
      this.refuse(oversized(login.frames.rest, login.sasl));
    } else {
      login.isBusy = true;
      this.options.limiter.inTurn(this, frame.length, () => {
        login.isBusy = false;
        try {
          if (!this.isClosed) this.step(login, frame);
        } catch (error) {
          this.fail(error);
        }
      });
    }
  }

  private step(login: Login, frame: Buffer): void {
    const step = login.session.step(frame);
    if (step.kind === 'failed') {
      this.refuse(step);
      return;
    }
    // No backpressure is needed: authentication has few responses, none much larger than its request.
    this.connection.write(step.answer);
    if (!login.session.isLoggedIn) {
      this.takeFrame(login);
      return;
    }
    this.login = undefined;
    this.account = login.session.account;
    this.connection.resume();
    this.serve(this.dispatcherOf(login.session), (served) => served.data(login.frames.rest));
  }

  private serve(
    dispatcher: ClientConnectionOptions['dispatcher'],
    feed: (served: ClientConnection) => void,
  ): void {
    const { client, limiter, onLogin } = this.options;
    this.timer?.cancel();
    this.timer = undefined;
    limiter.loggedIn(this);
    client.env.log.debug('a client authenticated', { principal: this.info.principal, ...this.where() });
    const { connection } = this;
    const served = new ClientConnection({
      ...client,
      connection,
      dispatcher,
      onClose: () => this.handleClosed(),
    });
    this.served = served;
    feed(served);
    served.admit();
    if (!this.isClosed) onLogin();
  }

  /**
   * The session is checked when a request is dispatched, as in Apache, which reads no request while it
   * handles another.
   */
  private dispatcherOf(session: SaslSession): ClientConnectionOptions['dispatcher'] {
    const { dispatcher } = this.options.client;
    let closing: Promise<typeof closeConnection> | undefined;
    return {
      dispatch: (bytes, info, capacity, trace) => {
        const route = session.route(bytes);
        if (route === 'serve') return dispatcher.dispatch(bytes, info, capacity, trace);
        if (closing !== undefined) return closing;
        if (route === 'expired') {
          this.warn('closing a connection: its session expired and the client did not re-authenticate', {
            principal: info.principal,
          });
          return closeConnection;
        }
        const step = session.step(bytes);
        if (step.kind === 'answer') return step.answer;
        closing = new Promise((resolve) => info.closeListeners.add(() => resolve(closeConnection)));
        this.refuse(step);
        return closing;
      },
    };
  }

  private refuse({ reason, answer, isDelayed }: LoginFailure): void {
    this.reportFailure(reason);
    this.isRefused = true;
    this.login = undefined;
    this.after(isDelayed ? this.options.failureDelayMs : 0, () => {
      if (answer !== undefined) this.connection.write(answer);
      this.connection.end();
      this.after(CLOSE_GRACE_MS, () => this.destroy());
    });
  }

  private fail(error: unknown): void {
    if (this.isClosed) return;
    const { log } = this.options.client.env;
    if (error instanceof TlsError) {
      // Port probes and health checks simply disconnect.
      if (error.kind === 'closed') log.debug(error.message, this.where());
      else this.reportFailure(error.message, 'a TLS handshake has failed');
      // The connection is already closed, or will be once the TLS alert is sent.
      this.handleClosed();
      return;
    }
    if (error instanceof MalformedError) {
      this.reportFailure(`cannot parse the client certificate: ${error.message}`);
    } else {
      this.warn('closing a connection: unexpected error during authentication', {
        error: isError(error) ? error.stack : String(error),
      });
    }
    this.destroy();
  }

  private handleClosed(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.login = undefined;
    this.timer?.cancel();
    this.options.limiter.leave(this);
    this.options.client.onClose();
  }

  private after(delayMs: number, action: () => void): void {
    this.timer?.cancel();
    this.timer = this.options.client.env.timers.after(delayMs, action);
  }

  private reportFailure(reason: string, logText = 'refused a login'): void {
    this.warn(logText, { reason });
    this.options.onRefusal?.(`A login failed: ${reason}`);
  }

  private warn(text: string, fields: LogFields): void {
    this.options.client.refusals.warn(text, { ...this.where(), ...fields });
  }

  private where(): LogFields {
    const { listenerName, clientHost, clientPort } = this.info;
    return { listener: listenerName, client: `${clientHost}:${clientPort}` };
  }
}
