import type * as NodeHttp from 'node:http';
import { createRequire } from 'node:module';
import type { Duplex } from 'node:stream';
import {
  IncompleteResponseError,
  ResponseTimeoutError,
  ResponseTooLargeError,
} from '../../base/http-response-errors.ts';
import { MalformedError } from '../../base/malformed-error.ts';
import { isError } from '../../base/realm.ts';
import {
  addressOfUrl,
  type Http,
  type HttpAgent,
  type HttpSettings,
  type HttpTransport,
  type IncomingResponse,
  type OutgoingRequest,
} from '../http.ts';
import type { Connection } from '../net.ts';
import type { Timer, Timers } from '../timers.ts';
import { tlsContext } from '../tls.ts';
import { connectForeignSocket } from './foreign-socket.ts';
import { type HttpProxy, proxyFor, proxyNoteOf } from './http-proxy.ts';
import { ConnectionStream } from './tls-transport.ts';

/** Below the 5 s after which many servers close an idle connection. */
const MAX_IDLE_MS = 4000;

/**
 * Node's HTTP client. Its connections come from `net` and `tls` instead of `node:https` or a proxy agent
 * package, so that certificates are validated, and failures reported, as for every other connection.
 */
export const nodeHttp: Http = { agent: (transport, settings) => new NodeHttpAgent(transport, settings) };

type RequestOptions = NodeHttp.RequestOptions & { readonly connect: () => Promise<Duplex> };

class NodeHttpAgent implements HttpAgent {
  /** Loaded on demand, because importing it would slow the startup of every program. */
  private readonly http = createRequire(import.meta.url)('node:http') as typeof NodeHttp;
  private readonly pool = new this.http.Agent({ keepAlive: true });
  private readonly env: HttpTransport;
  private readonly settings: HttpSettings;

  constructor(env: HttpTransport, settings: HttpSettings) {
    this.env = env;
    this.settings = settings;
    Object.assign(this.pool, {
      createConnection({ connect }: RequestOptions, done: (error: unknown, socket?: Duplex) => void): void {
        connect().then((socket) => done(null, socket), done);
      },
    });
  }

  async send(
    { method, url, headers, body }: OutgoingRequest,
    signal: AbortSignal,
  ): Promise<IncomingResponse> {
    const proxy = proxyFor(url, process.env);
    // In a tunnel, the request goes to the server, which must not see the proxy's credentials.
    const forwarder = this.settings.tls === undefined ? proxy : undefined;
    const options: RequestOptions = {
      ...addressOfUrl(url),
      method,
      path: `${forwarder === undefined ? '' : url.origin}${url.pathname}${url.search}`,
      headers: { Host: url.host, 'User-Agent': 'streamkeeper', ...forwarder?.headers, ...headers },
      agent: this.pool,
      maxHeaderSize: this.settings.maxResponseBytes,
      connect: () => this.connect(url, proxy, signal),
    };
    for (;;) {
      signal.throwIfAborted();
      const response = await this.exchange(this.http.request(options), body, signal);
      if (response === undefined) continue;
      return forwarder === undefined ? response : { proxyNote: proxyNoteOf(forwarder, url), ...response };
    }
  }

  close(): void {
    this.pool.destroy();
  }

  /** Resolves to undefined if the server has closed a reused connection without sending a byte. */
  private exchange(
    request: NodeHttp.ClientRequest,
    body: string | undefined,
    signal: AbortSignal,
  ): Promise<IncomingResponse | undefined> {
    const { readTimeoutMs } = this.settings;
    let socket: HttpSocket | undefined;
    let timer: Timer | undefined;
    const abort = (): void => void request.destroy(signal.reason);
    signal.addEventListener('abort', abort);
    return new Promise<IncomingResponse | undefined>((resolve, reject) => {
      const fail = (error: Error): void => {
        if (request.reusedSocket && socket?.responseBytes === 0) resolve(undefined);
        else reject(translate(error));
        request.destroy();
      };
      request.on('error', fail);
      request.on('upgrade', () => fail(new MalformedError('the response is not HTTP')));
      request.on('socket', (assigned: Duplex) => {
        socket = assigned as HttpSocket;
        timer = this.env.timers.after(readTimeoutMs, () => {
          reject(new ResponseTimeoutError(readTimeoutMs));
          request.destroy();
        });
      });
      request.on('response', (response) => {
        const chunks: Buffer[] = [];
        const headers = new Map<string, string>();
        for (const [name, value] of Object.entries(response.headers)) headers.set(name, String(value));
        response.on('error', fail).on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('end', () =>
          resolve({ status: response.statusCode ?? 0, headers, body: Buffer.concat(chunks) }),
        );
      });
      request.end(body === undefined ? undefined : Buffer.from(body));
    }).finally(() => {
      timer?.cancel();
      signal.removeEventListener('abort', abort);
    });
  }

  private async connect(url: URL, proxy: HttpProxy | undefined, signal: AbortSignal): Promise<Duplex> {
    const { tls, connectTimeoutMs: timeoutMs, maxResponseBytes } = this.settings;
    const first = addressOfUrl(proxy?.url ?? url);
    const tcp = await this.env.net.connect({ timeoutMs, ...first }).catch((error: unknown) => {
      if (proxy === undefined || !isError(error)) throw error;
      throw new Error(`${error.message}${proxyNoteOf(proxy, url)}`, { cause: error });
    });
    const destroy = (): void => tcp.destroy();
    signal.addEventListener('abort', destroy);
    try {
      signal.throwIfAborted();
      let connection = tcp;
      if (proxy?.url.protocol === 'https:')
        connection = await tlsContext(this.env, {}).connect(tcp, {
          host: first.host,
          verifies: 'host',
          timeoutMs,
        });
      if (tls !== undefined) {
        if (proxy !== undefined) connection = await this.tunnel(connection, proxy, url);
        connection = await tls.connect(connection, {
          host: addressOfUrl(url).host,
          verifies: 'host',
          timeoutMs,
        });
      }
      return new HttpSocket(connection, tcp, this.env.timers, maxResponseBytes);
    } catch (error) {
      destroy();
      throw error;
    } finally {
      signal.removeEventListener('abort', destroy);
    }
  }

  private async tunnel(connection: Connection, proxy: HttpProxy, url: URL): Promise<Connection> {
    const { connectTimeoutMs } = this.settings;
    const path = `${url.hostname}:${addressOfUrl(url).port}`;
    const stream = new ConnectionStream(connection);
    let timer: Timer | undefined;
    await new Promise<void>((resolve, reject) => {
      const fail = (reason: string): void =>
        reject(new Error(`the proxy ${proxy.url.host} did not connect to ${path}: ${reason}`));
      timer = this.env.timers.after(connectTimeoutMs, () =>
        fail(`no response within ${connectTimeoutMs} ms`),
      );
      const headers = { Host: path, Connection: 'keep-alive', ...proxy.headers };
      this.http
        .request({ method: 'CONNECT', path, headers, createConnection: () => stream })
        .on('error', (error) => fail(error.message))
        .on('connect', ({ statusCode = 0 }) => {
          if (statusCode >= 200 && statusCode < 300) resolve();
          else fail(`status ${statusCode}; check HTTPS_PROXY, its credentials and NO_PROXY`);
        })
        .end();
    }).finally(() => timer?.cancel());
    return connectForeignSocket((onConnect) => {
      onConnect();
      return stream;
    }, addressOfUrl(url));
  }
}

/** Converts the errors of Node's HTTP parser, and its errors for a connection that closed early. */
function translate(error: NodeJS.ErrnoException): Error {
  if (/^(?:socket hang up|aborted)$/.test(error.message) || error.code === 'HPE_INVALID_EOF_STATE')
    return new IncompleteResponseError();
  return String(error.code).startsWith('HPE_')
    ? new MalformedError(`the response is not HTTP (${error.message})`)
    : error;
}

/**
 * A connection with the socket methods that Node's agent calls. The agent calls `unref` when the connection
 * becomes idle, and `ref` when it is reused.
 */
class HttpSocket extends ConnectionStream {
  /** Bytes received for the current request. */
  responseBytes = 0;
  private idleTimer: Timer | undefined;
  private readonly tcp: Connection;
  private readonly timers: Timers;
  private readonly maxBytes: number;

  constructor(connection: Connection, tcp: Connection, timers: Timers, maxBytes: number) {
    super(connection);
    this.tcp = tcp;
    this.timers = timers;
    this.maxBytes = maxBytes;
  }

  override push(bytes: Buffer | null): boolean {
    this.responseBytes += bytes?.length ?? 0;
    // Bytes on an idle connection, such as a 408, must not be read as the response to the next request.
    if (this.idleTimer !== undefined) this.destroy();
    else if (this.responseBytes > this.maxBytes) this.destroy(new ResponseTooLargeError(this.maxBytes));
    return !this.destroyed && super.push(bytes);
  }

  unref(): void {
    this.tcp.holdProcess?.(false);
    this.idleTimer = this.timers.after(MAX_IDLE_MS, () => this.destroy(), { inBackground: true });
  }

  ref(): void {
    this.tcp.holdProcess?.(true);
    this.idleTimer?.cancel();
    this.idleTimer = undefined;
    this.responseBytes = 0;
  }

  /** The idle timer replaces TCP keep-alive and the socket timeout. */
  setKeepAlive(): void {}

  setTimeout(): void {}

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.idleTimer?.cancel();
    this.connection.destroy();
    this.tcp.destroy();
    done(error);
  }
}
