import { isLoopback } from '../base/address.ts';
import { lazyImport } from '../base/lazy-import.ts';
import type { Env } from '../env/env.ts';
import type { Net } from '../env/net.ts';
import { isFromWebPage } from '../http/host-checks.ts';
import { type HttpRequest, type HttpResponse, HttpServer } from '../http/http-server.ts';
import { withoutContextPrefix } from './api/context-path.ts';
import { errorResponse } from './api/responses.ts';
import type { RegistryService, ServiceOptions } from './service.ts';
import type { KeptIds } from './state/id-history.ts';
import { RegistryError } from './state/registry-error.ts';

export type { KeptIds };

/** File descriptors needed to import the service and the Kafka client. */
const SERVICE_FILES = 48;
const importService = lazyImport(() => import('./service.ts'), SERVICE_FILES);

/** Clients open one connection per schema when they start, and some do so for all schemas at once. */
const LIMITS = { maxConnections: 4096, headTimeoutMs: 10_000, idleTimeoutMs: 120_000 };
/** Longer than connection pools and load balancers keep an idle connection, so that they close it first. */
const KEEP_ALIVE_MS = 300_000;

export interface SchemaRegistryServerOptions extends ServiceOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** Replaces `env.net.listen`, for TLS. */
  readonly listen?: Net['listen'] | undefined;
  /** Throws a `RegistryError` with the code 401 or 40301 to refuse a request. Runs before the body is read. */
  readonly authorize?: ((request: HttpRequest, access: 'read' | 'write') => void | Promise<void>) | undefined;
}

export interface RunningSchemaRegistry {
  readonly port: number;
  /**
   * Forgets the loaded schemas and disconnects from Kafka. The next request loads them again. With `kept`, ids
   * that clients have cached stay right even if the topic is replaced.
   */
  reset(kept?: KeptIds): Promise<void>;
  /** Closes the clients' connections, and keeps listening. */
  disconnect(): void;
  close(): Promise<void>;
}

/** Lookups and compatibility checks use POST, but change nothing. */
function accessOf({ method, url }: HttpRequest): 'read' | 'write' {
  const isQuery = method === 'POST' && /^\/(?:compatibility\/.*|subjects\/[^/]+\/?)$/.test(url.pathname);
  return method === 'GET' || method === 'HEAD' || isQuery ? 'read' : 'write';
}

/** Resolves when the registry is listening. It loads its code and connects to Kafka on the first request. */
export async function startSchemaRegistry(
  env: Env,
  options: SchemaRegistryServerOptions,
): Promise<RunningSchemaRegistry> {
  const { host, port, listen, authorize } = options;
  let service: RegistryService | undefined;
  let isClosed = false;

  const route = async (request: HttpRequest): Promise<HttpResponse> => {
    if (isFromWebPage(request, authorize === undefined && isLoopback(host)))
      throw new RegistryError(40301, 'Web pages may not call the schema registry: call it from a server');
    await authorize?.(request, accessOf(request));
    const late = await importService();
    if (isClosed) throw new RegistryError(50001, 'The schema registry is shutting down');
    service ??= new late.RegistryService(env, options);
    return service.respond(request);
  };
  const answer = (request: HttpRequest): Promise<HttpResponse> =>
    route({ ...request, url: withoutContextPrefix(request.url) }).catch((error: unknown) => {
      if (error instanceof RegistryError) return errorResponse(error);
      env.log.error('a schema registry request failed', { path: request.path, error });
      return errorResponse(new RegistryError(500, "Internal Server Error: see the registry's log"));
    });

  const server = new HttpServer({
    env,
    host,
    port,
    answer,
    keepAliveMs: KEEP_ALIVE_MS,
    ...LIMITS,
    ...(listen && { listen }),
  });
  await server.start();
  return {
    port: server.port,
    reset: async (kept) => service?.reset(kept),
    disconnect: () => server.disconnect(),
    async close() {
      isClosed = true;
      await server.close();
      await service?.close();
    },
  };
}
