import { fileURLToPath } from 'node:url';
import type { Env } from '../../../env/env.ts';
import type { Connection } from '../../../env/net.ts';
import { openAsync } from '../../../env/off-thread.ts';
import type { Timer } from '../../../env/timers.ts';
import type { TlsContext } from '../../../env/tls.ts';
import { textOfFile } from '../../../storage/text-file.ts';
import { type HttpAnswer, HttpAnswerReader } from './http-answer.ts';

/** Where keys or tokens come from: a file, or an identity provider. */
export interface Endpoint {
  readonly url: URL;
  /** For https. Made anew for each fetch, which is seldom, so that renewed stores are seen. */
  readonly tls: (() => Promise<TlsContext>) | undefined;
  readonly connectTimeoutMs: number;
  /** For the whole answer. */
  readonly readTimeoutMs: number;
  readonly backoffMs: number;
  /** How long it is tried again. */
  readonly backoffMaxMs: number;
}

type Target = Omit<Endpoint, 'tls'> & { readonly tls: TlsContext | undefined };

export interface Post {
  readonly authorization: string;
  readonly form: string;
}

const MOST_FILE_BYTES = 1 << 20;
const MOST_REDIRECTS = 5;
const REDIRECTS = [301, 302, 303, 307, 308];
/** Statuses after which Kafka does not ask again. */
const FINAL = [400, 401, 402, 403, 404, 405, 406, 407, 409, 410, 411, 412, 413, 414, 415, 501, 505];

export const textOfError = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

/** Without what may hold a secret. */
export const shownUrl = ({ protocol, host, pathname }: URL): string => `${protocol}//${host}${pathname}`;

class StatusError extends Error {
  readonly isFinal: boolean;

  constructor({ status, body }: HttpAnswer) {
    // The code of RFC 6749 alone: descriptions repeat what was sent.
    const code = /"error"\s*:\s*"([a-z_]{1,40})"/.exec(body.toString('latin1', 0, 4096))?.[1];
    super(`the answer has the status ${status}${code === undefined ? '' : ` (${code})`}`);
    this.isFinal = FINAL.includes(status);
  }
}

/** The text at an endpoint. Failures are tried again as by Kafka's Retry: waits double, and the first failure is told. */
export async function fetchText(
  env: Env,
  endpoint: Endpoint,
  signal: AbortSignal,
  post?: Post,
): Promise<string> {
  if (endpoint.url.protocol === 'file:') return readFile(env, fileURLToPath(endpoint.url));
  const tls = await endpoint.tls?.();
  const endMs = env.clock.monotonicMs() + endpoint.backoffMaxMs;
  let first: unknown;
  for (let backoffMs = endpoint.backoffMs; ; backoffMs *= 2) {
    try {
      return await follow(env, { ...endpoint, tls }, signal, post);
    } catch (error) {
      if (error instanceof StatusError && error.isFinal) throw error;
      first ??= error;
      const waitMs = Math.min(backoffMs, endMs - env.clock.monotonicMs());
      if (waitMs <= 0 || signal.aborted) throw first;
      await pause(env, waitMs, signal);
    }
  }
}

function pause({ timers }: Env, ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      timer.cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = timers.after(ms, end);
    signal.addEventListener('abort', end);
  });
}

async function readFile({ disk }: Env, path: string): Promise<string> {
  const file = await openAsync(disk, path, 'read');
  try {
    if (file.size() > MOST_FILE_BYTES) throw new Error(`the file has more than ${MOST_FILE_BYTES} bytes`);
    const content = Buffer.alloc(file.size());
    return textOfFile(content.subarray(0, await file.readAsync(content, 0)));
  } finally {
    file.close();
  }
}

async function follow(
  env: Env,
  endpoint: Target,
  signal: AbortSignal,
  post: Post | undefined,
): Promise<string> {
  let { url } = endpoint;
  for (let redirects = 0; ; redirects++) {
    const answer = await ask(env, { ...endpoint, url }, signal, post);
    if (answer.status === 200 || answer.status === 201) return textOfFile(answer.body);
    const location = REDIRECTS.includes(answer.status) ? answer.headers.get('location') : undefined;
    // A secret goes to the address that was set and to no other, and https never becomes http.
    if (location === undefined || post !== undefined || redirects === MOST_REDIRECTS)
      throw new StatusError(answer);
    url = new URL(location, url);
    if (url.protocol !== endpoint.url.protocol) throw new StatusError(answer);
  }
}

function requestText(url: URL, post: Post | undefined): string {
  const lines = [
    `${post === undefined ? 'GET' : 'POST'} ${url.pathname}${url.search} HTTP/1.1`,
    `Host: ${url.host}`,
    'User-Agent: streamkeeper',
    'Accept: application/json',
    'Cache-Control: no-cache',
    'Connection: close',
  ];
  if (post !== undefined) {
    lines.push(`Authorization: ${post.authorization}`, 'Content-Type: application/x-www-form-urlencoded');
    lines.push(`Content-Length: ${post.form.length}`);
  }
  return [...lines, '', post?.form ?? ''].join('\r\n');
}

async function ask(
  env: Env,
  endpoint: Target,
  signal: AbortSignal,
  post: Post | undefined,
): Promise<HttpAnswer> {
  const { url, tls, connectTimeoutMs: timeoutMs } = endpoint;
  const host = url.hostname.replace(/^\[|\]$/g, '');
  signal.throwIfAborted();
  let connection = await env.net.connect({ host, port: Number(url.port || (tls ? 443 : 80)), timeoutMs });
  const destroy = () => connection.destroy();
  signal.addEventListener('abort', destroy);
  try {
    signal.throwIfAborted();
    if (tls !== undefined) connection = await tls.connect(connection, { host, verifies: 'host', timeoutMs });
    return await converse(env, connection, requestText(url, post), endpoint.readTimeoutMs);
  } finally {
    signal.removeEventListener('abort', destroy);
    destroy();
  }
}

function converse(
  { timers }: Env,
  connection: Connection,
  request: string,
  timeoutMs: number,
): Promise<HttpAnswer> {
  const reader = new HttpAnswerReader();
  let timer: Timer | undefined;
  return new Promise<HttpAnswer>((resolve, reject) => {
    timer = timers.after(timeoutMs, () =>
      reject(new Error(`no whole answer has come within ${timeoutMs} ms`)),
    );
    const read = (step: () => HttpAnswer | undefined): void => {
      try {
        const answer = step();
        if (answer !== undefined) resolve(answer);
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
