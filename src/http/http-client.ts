import type { Env } from '../env/env.ts';
import type { Connection } from '../env/net.ts';
import type { Timer } from '../env/timers.ts';
import type { TlsContext } from '../env/tls.ts';
import { HttpResponseReader, type IncomingResponse } from './http-response-reader.ts';

export interface OutgoingRequest {
  readonly method: string;
  readonly url: URL;
  /** Written verbatim. The caller must ensure that they contain no line breaks. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
}

/** Connection settings and limits for a request. */
export interface Route {
  /** For https. */
  readonly tls: TlsContext | undefined;
  readonly connectTimeoutMs: number;
  /** Timeout for the whole response. */
  readonly readTimeoutMs: number;
  readonly mostAnswerBytes?: number;
}

/** Sends one HTTP/1.1 request on a new connection. Resolves to the response, whatever its status. */
export async function exchange(
  env: Env,
  request: OutgoingRequest,
  route: Route,
  signal: AbortSignal,
): Promise<IncomingResponse> {
  const { url } = request;
  const { tls, connectTimeoutMs: timeoutMs } = route;
  const host = url.hostname.replace(/^\[|\]$/g, '');
  signal.throwIfAborted();
  let connection = await env.net.connect({ host, port: Number(url.port || (tls ? 443 : 80)), timeoutMs });
  const destroy = () => connection.destroy();
  signal.addEventListener('abort', destroy);
  try {
    signal.throwIfAborted();
    if (tls !== undefined) connection = await tls.connect(connection, { host, verifies: 'host', timeoutMs });
    return await sendAndReceive(env, connection, requestText(request), route);
  } finally {
    signal.removeEventListener('abort', destroy);
    destroy();
  }
}

function requestText({ method, url, headers, body }: OutgoingRequest): string {
  return [
    `${method} ${url.pathname}${url.search} HTTP/1.1`,
    `Host: ${url.host}`,
    'User-Agent: streamkeeper',
    'Connection: close',
    ...Object.entries(headers).map(([name, value]) => `${name}: ${value}`),
    ...(body === undefined ? [] : [`Content-Length: ${Buffer.byteLength(body)}`]),
    '',
    body ?? '',
  ].join('\r\n');
}

function sendAndReceive(
  { timers }: Env,
  connection: Connection,
  request: string,
  { readTimeoutMs: timeoutMs, mostAnswerBytes }: Route,
): Promise<IncomingResponse> {
  const reader = new HttpResponseReader(mostAnswerBytes);
  let timer: Timer | undefined;
  return new Promise<IncomingResponse>((resolve, reject) => {
    timer = timers.after(timeoutMs, () => reject(new Error(`no complete response within ${timeoutMs} ms`)));
    const read = (step: () => IncomingResponse | undefined): void => {
      try {
        const response = step();
        if (response !== undefined) resolve(response);
      } catch (error) {
        reject(error);
      }
    };
    connection.start({
      data: (bytes) => read(() => reader.take(bytes)),
      close: (error) => (error === undefined ? read(() => reader.end()) : reject(error)),
    });
    connection.write([Buffer.from(request)]);
  }).finally(() => timer?.cancel());
}
