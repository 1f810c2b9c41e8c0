import type { Env } from '../../env/env.ts';
import { readBuilt } from '../../env/node/package-file.ts';
import { type HttpRequest, type HttpResponse, HttpServer } from '../../http/http-server.ts';
import { Clusters } from './clusters.ts';
import { ConsoleError, failureOf } from './console-error.ts';
import type { ConsoleOptions } from './console-options.ts';
import { Dispatcher, json } from './dispatcher.ts';
import { admit, isLoopback, SAFE_HEADERS } from './guard.ts';

const LONGEST_CALL_MS = 120_000;

const FILES = new Map([
  ['/', { name: 'index.html', contentType: 'text/html; charset=utf-8' }],
  ['/page.js', { name: 'page.js', contentType: 'text/javascript; charset=utf-8' }],
  ['/page.css', { name: 'page.css', contentType: 'text/css; charset=utf-8' }],
  ['/icon.svg', { name: 'icon.svg', contentType: 'image/svg+xml' }],
]);

export interface RunningConsole {
  /** Without the token. */
  readonly url: string;
  close(): Promise<void>;
}

/** Resolves when it listens; the clusters need not be up. */
export async function startConsole(env: Env, options: ConsoleOptions): Promise<RunningConsole> {
  const { host, port, token } = options;
  if (token === undefined && !isLoopback(host))
    throw new ConsoleError('NO_TOKEN', `a console on ${host} needs a token`);
  const closing = new AbortController();
  const clusters = new Clusters(env, options);
  const dispatcher = new Dispatcher({ env, options, clusters, closing: closing.signal });

  const route = async (request: HttpRequest): Promise<HttpResponse> => {
    const { method, path } = request;
    if (path.startsWith('/api/')) {
      admit(request, token);
      return dispatcher.call(path.slice('/api/'.length), request);
    }
    if (method !== 'GET' && method !== 'HEAD')
      throw new ConsoleError('BAD_REQUEST', 'only GET is served here', 405);
    if (path.startsWith('/download/')) return dispatcher.download(path.slice('/download/'.length), request);
    const file = FILES.get(path);
    if (file === undefined) throw new ConsoleError('NOT_FOUND', 'there is no such page', 404);
    return { status: 200, contentType: file.contentType, body: await readBuilt(`page/${file.name}`) };
  };

  const answer = async (request: HttpRequest): Promise<HttpResponse> => {
    const response = await route(request).catch((error: unknown) => {
      const failure = failureOf(error);
      if (failure !== undefined)
        return json(failure.status, { error: { code: failure.code, message: failure.message } });
      // Nobody reads it.
      if (request.signal.aborted) return json(400, null);
      throw error;
    });
    return { ...response, headers: { ...SAFE_HEADERS, ...response.headers } };
  };

  const server = new HttpServer({ env, host, port, idleTimeoutMs: LONGEST_CALL_MS, answer });
  await server.start();
  return {
    url: `http://${host.includes(':') ? `[${host}]` : host}:${server.port}/`,
    async close() {
      closing.abort();
      await server.close();
      await clusters.close();
    },
  };
}
