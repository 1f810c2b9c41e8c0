import { setMaxListeners } from 'node:events';
import * as v from 'valibot';
import { getOrPut } from '../../base/collections.ts';
import { ConcurrencyLimiter } from '../../base/concurrency-limiter.ts';
import type { Env } from '../../env/env.ts';
import type { HttpRequest, HttpResponse } from '../../http/http-server.ts';
import { allCalls } from '../api/all-calls.ts';
import type { Call } from '../api/call.ts';
import { allHandlers } from './all-handlers.ts';
import { Clusters } from './common/clusters.ts';
import { ConsoleError, failureOf, toFailure } from './common/console-error.ts';
import type { ConsoleOptions } from './common/console-options.ts';
import type { AreaDependencies, Download } from './common/handlers.ts';
import { parseInput } from './common/json-input.ts';
import { Downloads } from './downloads.ts';
import { json } from './json-response.ts';

/** Enough for a record or znode of several megabytes in Base64. */
const MAX_BODY_BYTES = 16 * 1024 * 1024;
const MAX_TOTAL_BODY_BYTES = 4 * MAX_BODY_BYTES;
const SMALL_BODY_BYTES = 64 * 1024;
/** Each stream may have its own consumer and buffers. */
const MAX_STREAMS = 32;
const WITH_SEEN = v.object({ seen: v.string() });

export type CallRequest = Pick<HttpRequest, 'method' | 'headers' | 'signal' | 'readBody'>;

type AnyHandler = (input: unknown, signal: AbortSignal) => unknown;

/** Validates a call, runs its handler and builds the response. */
export class Dispatcher {
  private readonly parts: AreaDependencies;
  private readonly calls: ReadonlyMap<string, Call>;
  private readonly handlers: ReadonlyMap<string, AnyHandler>;
  private readonly downloads: Downloads;
  private readonly closing = new AbortController();
  private readonly limiters = new Map<string, ConcurrencyLimiter>();
  private streams = 0;
  private bodyBytes = 0;

  constructor(env: Env, options: ConsoleOptions) {
    const parts = { env, options, clusters: new Clusters(env, options), closing: this.closing.signal };
    this.parts = parts;
    // A sample sends requests to all brokers at once, and each adds an abort listener.
    setMaxListeners(0, parts.closing);
    this.calls = new Map(Object.entries({ ...allCalls, ...options.lab?.calls }));
    const handlers = { ...allHandlers(parts), ...options.lab?.handlers };
    this.handlers = new Map(Object.entries(handlers) as [string, AnyHandler][]);
    this.downloads = new Downloads(parts.env);
  }

  async call(name: string, request: CallRequest): Promise<HttpResponse> {
    const [call, handler] = [this.calls.get(name), this.handlers.get(name)];
    if (call === undefined || handler === undefined)
      throw new ConsoleError('NO_SUCH_CALL', 'there is no such call', 404);
    if (call.kind === 'change' && this.parts.options.isReadOnly)
      throw new ConsoleError(
        'READ_ONLY',
        'this console is read-only: restart it without the read-only option to make changes',
        403,
      );
    this.countBody(request);
    const input = await inputOf(call, request);
    const { signal } = request;
    // One page of a list makes many concurrent requests, and each adds an abort listener.
    setMaxListeners(0, signal);
    if (call.kind === 'stream') {
      this.countStream(signal);
      const chunks = this.lines(handler(input, signal) as AsyncIterable<unknown>, signal);
      return { status: 200, contentType: 'application/x-ndjson', body: { chunks } };
    }
    const run = async (): Promise<unknown> => handler(input, signal);
    const given = await (v.is(WITH_SEEN, input) ? this.limiterOf(name).run(run) : run());
    if (call.kind !== 'download') return json(200, given);
    return json(200, { url: `download/${this.downloads.offer(given as Download)}` });
  }

  /** Runs a read call that has no input. */
  read(name: string, { signal }: CallRequest): unknown {
    return this.handlers.get(name)?.({}, signal);
  }

  download(ticket: string, { signal }: CallRequest): HttpResponse {
    setMaxListeners(0, signal);
    this.countStream(signal);
    return this.downloads.take(ticket, signal);
  }

  close(): Promise<void> {
    this.closing.abort();
    return this.parts.clusters.close();
  }

  /** Runs calls of one name one at a time, so that two cannot both compare `seen` before either writes. */
  private limiterOf(name: string): ConcurrencyLimiter {
    return getOrPut(this.limiters, name, () => new ConcurrencyLimiter(1));
  }

  private countBody({ headers, signal }: CallRequest): void {
    signal.throwIfAborted();
    const bytes = Number(headers.get('content-length'));
    // Small calls are never limited. Oversized ones are rejected when the body is read.
    if (!(bytes > SMALL_BODY_BYTES && bytes <= MAX_BODY_BYTES)) return;
    if (this.bodyBytes + bytes > MAX_TOTAL_BODY_BYTES)
      throw new ConsoleError('BUSY', 'too many large requests are in progress: try again', 429);
    this.bodyBytes += bytes;
    signal.addEventListener('abort', () => (this.bodyBytes -= bytes), { once: true });
  }

  private countStream(signal: AbortSignal): void {
    signal.throwIfAborted();
    if (this.streams >= MAX_STREAMS)
      throw new ConsoleError(
        'BUSY',
        `${MAX_STREAMS} live views and exports are in progress: close some`,
        429,
      );
    this.streams += 1;
    signal.addEventListener('abort', () => this.streams--, { once: true });
  }

  private async *lines(items: AsyncIterable<unknown>, signal: AbortSignal): AsyncIterable<Buffer> {
    const line = (value: object) => Buffer.from(`${JSON.stringify(value)}\n`);
    try {
      for await (const item of items) yield line({ item });
    } catch (error) {
      const failure = failureOf(error);
      if (failure === undefined || signal.aborted) throw error;
      yield line({ error: toFailure(failure) });
    }
  }
}

async function inputOf(call: Call, request: CallRequest): Promise<unknown> {
  if (request.method !== 'POST') throw new ConsoleError('BAD_REQUEST', 'API calls must use POST', 405);
  // CSRF protection: cross-site forms cannot send this type, and cross-site scripts would need a preflight.
  if (!/^application\/json\s*(?:;|$)/i.test(request.headers.get('content-type') ?? ''))
    throw new ConsoleError('BAD_REQUEST', 'calls need Content-Type: application/json', 415);
  const input = parseInput('the request', `${await request.readBody(MAX_BODY_BYTES)}`);
  const checked = v.safeParse(call.takes, input, { abortEarly: true });
  if (checked.success) return checked.output;
  const [issue] = checked.issues;
  throw new ConsoleError(
    'BAD_INPUT',
    `${v.getDotPath(issue) ?? 'the request'}: ${issue.message.slice(0, 300)}`,
  );
}
