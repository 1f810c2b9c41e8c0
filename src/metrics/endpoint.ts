import { addressOf } from '../base/address.ts';
import type { Env } from '../env/env.ts';
import type { ProcessFacts } from '../env/process-facts.ts';
import { HttpServer } from '../http/http-server.ts';
import { ProcessMetrics } from './process-metrics.ts';
import { metricsRoutes, type Observed, plainText } from './routes.ts';

const IDLE_TIMEOUT_MS = 30_000;
/** Silent connections take the places of probes, and a probe that fails has the server killed. */
const HEAD_TIMEOUT_MS = 3000;

export interface MetricsEndpointOptions extends Observed {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  /** Adds the metrics of the process and its event loop. */
  readonly process?: ProcessFacts | undefined;
}

export interface MetricsEndpoint {
  readonly port: number;
  /** Of `/metrics`. */
  readonly url: string;
  close(): Promise<void>;
}

/** A port with `/metrics`, `/health` and `/ready` alone. Rejects with the network's error when it cannot be had. */
export async function openMetricsEndpoint(
  env: Env,
  options: MetricsEndpointOptions,
): Promise<MetricsEndpoint> {
  const { host, port } = options;
  const ofProcess = options.process === undefined ? [] : [new ProcessMetrics(options.process)];
  const routes = metricsRoutes(env.timers, {
    sources: () => [...options.sources(), ...ofProcess],
    whyNotReady: () => options.whyNotReady(),
  });
  const server = new HttpServer({
    env,
    host,
    port,
    idleTimeoutMs: IDLE_TIMEOUT_MS,
    headTimeoutMs: HEAD_TIMEOUT_MS,
    answer: async (request) =>
      (await routes(request)) ?? plainText(404, 'Not Found: here are /metrics, /health and /ready'),
  });
  await server.start();
  const dialled = host === '0.0.0.0' || host === '::' ? '127.0.0.1' : host;
  return {
    port: server.port,
    url: `http://${addressOf({ host: dialled, port: server.port })}/metrics`,
    async close() {
      for (const source of ofProcess) source.close();
      await server.close();
    },
  };
}
