import type { Timers } from '../env/timers.ts';
import type { HttpRequest, HttpResponse } from '../http/http-server.ts';
import { EXPOSITION_TYPE, renderMetrics } from './exposition.ts';
import type { MetricSource } from './families.ts';

/** The server that the routes report on. */
export interface Observed {
  sources(): readonly MetricSource[];
  /** Returns a short reason why clients are not being served, or undefined if the server is ready. */
  whyNotReady(): string | undefined;
}

export function plainText(status: number, text: string): HttpResponse {
  return { status, contentType: 'text/plain; charset=utf-8', body: `${text}\n` };
}

/**
 * Handles `/metrics`, `/health` and `/ready`. Returns undefined for other paths, so that a server can fall
 * back to its own routes.
 */
export function metricsRoutes(
  timers: Pick<Timers, 'soon'>,
  observed: Observed,
): (request: Pick<HttpRequest, 'method' | 'path'>) => Promise<HttpResponse | undefined> {
  // Overlapping scrapes share one response, so concurrent scrapes cost no more than one.
  let inProgress: Promise<Buffer[]> | undefined;
  const scrape = async (): Promise<HttpResponse> => {
    inProgress ??= renderMetrics(timers, observed.sources()).finally(() => {
      inProgress = undefined;
    });
    const chunks = await inProgress;
    const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    return { status: 200, contentType: EXPOSITION_TYPE, body: { length, chunks: oneByOne(chunks) } };
  };
  return async ({ method, path }) => {
    if (path !== '/metrics' && path !== '/health' && path !== '/ready') return undefined;
    if (method !== 'GET' && method !== 'HEAD') {
      return { headers: { Allow: 'GET, HEAD' }, ...plainText(405, 'Method Not Allowed') };
    }
    if (path === '/metrics') return scrape();
    if (path === '/health') return plainText(200, 'alive');
    const reason = observed.whyNotReady();
    return reason === undefined ? plainText(200, 'ready') : plainText(503, `not ready: ${reason}`);
  };
}

async function* oneByOne(chunks: readonly Buffer[]): AsyncIterable<Buffer> {
  yield* chunks;
}
