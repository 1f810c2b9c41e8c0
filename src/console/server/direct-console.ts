import { errorMessage } from '../../base/error-message.ts';
import type { Env } from '../../env/env.ts';
import { HttpError, type HttpResponse } from '../../http/http-server.ts';
import { failureOf, toFailure } from './common/console-error.ts';
import type { ConsoleOptions } from './common/console-options.ts';
import { type CallRequest, Dispatcher } from './dispatcher.ts';
import { json } from './json-response.ts';

interface FetchOptions {
  readonly body?: string;
  readonly signal?: AbortSignal | null;
}

/** The console's calls and downloads without an HTTP server, for a page on the same thread. */
export class DirectConsole {
  private readonly env: Env;
  private readonly dispatcher: Dispatcher;

  constructor(env: Env, options: ConsoleOptions) {
    this.env = env;
    this.dispatcher = new Dispatcher(env, options);
  }

  /** `path` is `api/NAME` or `download/TICKET`. */
  async fetch(path: string, { body: input = '', signal }: FetchOptions = {}): Promise<Response> {
    signal?.throwIfAborted();
    // Handlers release what they hold when the request ends.
    const ended = new AbortController();
    const end = (): void => {
      signal?.removeEventListener('abort', end);
      ended.abort();
    };
    signal?.addEventListener('abort', end);
    const {
      status,
      contentType = '',
      headers,
      body,
    } = await this.respond(path, requestOf(input, ended.signal));
    const init = { status, headers: { ...headers, 'Content-Type': contentType } };
    if (typeof body !== 'string' && 'chunks' in body)
      return new Response(streamOf(body.chunks, ended.signal, end), init);
    end();
    return new Response(body, init);
  }

  /** Does not wait for the clients to close, because their clock may never advance again. */
  close(): void {
    this.dispatcher
      .close()
      .catch((error: unknown) => this.env.log.warn('cannot close the clients', { reason: String(error) }));
  }

  private async respond(path: string, request: CallRequest): Promise<HttpResponse> {
    const [folder, name = ''] = path.split('/');
    try {
      return folder === 'download'
        ? this.dispatcher.download(name, request)
        : await this.dispatcher.call(name, request);
    } catch (error) {
      const failure = failureOf(error);
      if (failure !== undefined) return json(failure.status, { error: toFailure(failure) });
      if (!request.signal.aborted) this.env.log.error('a call has failed', { path, error });
      return json(500, { error: { code: 'ERROR', message: errorMessage(error) } });
    }
  }
}

function requestOf(input: string, signal: AbortSignal): CallRequest {
  return {
    method: 'POST',
    headers: new Map([['content-type', 'application/json']]),
    signal,
    async readBody(maxBytes) {
      const bytes = Buffer.from(input);
      if (bytes.length > maxBytes) throw new HttpError(413, `the request is larger than ${maxBytes} bytes`);
      return bytes;
    },
  };
}

/** Reads a chunk only when the page asks for one. */
function streamOf(
  chunks: AsyncIterable<Buffer>,
  ended: AbortSignal,
  end: () => void,
): ReadableStream<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  return new ReadableStream({
    async pull(controller) {
      try {
        const { done, value } = await iterator.next();
        ended.throwIfAborted();
        if (!done) return controller.enqueue(value);
        controller.close();
      } catch (error) {
        controller.error(error);
      }
      end();
      await iterator.return?.();
    },
    async cancel() {
      end();
      await iterator.return?.();
    },
  });
}
