import { fileURLToPath } from 'node:url';
import { pause } from '../../../base/pause.ts';
import type { Env } from '../../../env/env.ts';
import { openAsync } from '../../../env/off-thread.ts';
import type { TlsContext } from '../../../env/tls.ts';
import { exchange, type OutgoingRequest } from '../../../http/http-client.ts';
import type { IncomingResponse } from '../../../http/http-response-reader.ts';
import { textOfFile } from '../../../storage/text-file.ts';

/** Where keys or tokens come from: a file, or an identity provider. */
export interface Endpoint {
  readonly url: URL;
  /** For https. Recreated for each of the infrequent fetches, so that renewed stores take effect. */
  readonly tls: (() => Promise<TlsContext>) | undefined;
  readonly connectTimeoutMs: number;
  /** Timeout for the whole response. */
  readonly readTimeoutMs: number;
  readonly backoffMs: number;
  /** Total time allowed for retries. */
  readonly backoffMaxMs: number;
}

type Target = Omit<Endpoint, 'tls'> & { readonly tls: TlsContext | undefined };

export interface Post {
  readonly authorization: string;
  readonly form: string;
}

const MAX_FILE_BYTES = 1 << 20;
const MAX_REDIRECTS = 5;
const REDIRECTS = [301, 302, 303, 307, 308];
/** HTTP statuses that Kafka does not retry. */
const FINAL = [400, 401, 402, 403, 404, 405, 406, 407, 409, 410, 411, 412, 413, 414, 415, 501, 505];

/** Formats a URL without the parts that may contain a secret. */
export const shownUrl = ({ protocol, host, pathname }: URL): string => `${protocol}//${host}${pathname}`;

class StatusError extends Error {
  readonly isFinal: boolean;

  constructor({ status, body }: IncomingResponse) {
    // Report only the RFC 6749 error code; descriptions may echo the request.
    const code = /"error"\s*:\s*"([a-z_]{1,40})"/.exec(body.toString('latin1', 0, 4096))?.[1];
    super(`the response has the status ${status}${code === undefined ? '' : ` (${code})`}`);
    this.isFinal = FINAL.includes(status);
  }
}

/**
 * Fetches an endpoint's text. Retries like Kafka's Retry: the backoff doubles, and the first failure is
 * reported.
 */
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
      await pause(env.timers, waitMs, signal).catch(() => Promise.reject(first));
    }
  }
}

async function readFile({ disk }: Env, path: string): Promise<string> {
  const file = await openAsync(disk, path, 'read');
  try {
    if (file.size() > MAX_FILE_BYTES) throw new Error(`the file has more than ${MAX_FILE_BYTES} bytes`);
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
    const response = await exchange(env, requestOf(url, post), endpoint, signal);
    if (response.status === 200 || response.status === 201) return textOfFile(response.body);
    const location = REDIRECTS.includes(response.status) ? response.headers.get('location') : undefined;
    // Never redirect a request that carries a secret, and never downgrade https to http.
    if (location === undefined || post !== undefined || redirects === MAX_REDIRECTS)
      throw new StatusError(response);
    url = new URL(location, url);
    if (url.protocol !== endpoint.url.protocol) throw new StatusError(response);
  }
}

function requestOf(url: URL, post: Post | undefined): OutgoingRequest {
  const headers = { Accept: 'application/json', 'Cache-Control': 'no-cache' };
  if (post === undefined) return { method: 'GET', url, headers };
  const ofForm = { Authorization: post.authorization, 'Content-Type': 'application/x-www-form-urlencoded' };
  return { method: 'POST', url, headers: { ...headers, ...ofForm }, body: post.form };
}
