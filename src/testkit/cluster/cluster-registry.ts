import { type ResponseEvent, responseChannel } from '../../clients/schema-registry/response-channel.ts';
import type { Env } from '../../env/env.ts';
import {
  type RunningSchemaRegistry,
  type SchemaRegistryServerOptions,
  startSchemaRegistry,
} from '../../schema-registry/server.ts';

/**
 * Starts the schema registry of a test cluster. A reset frees the fetched ids if every request so far came from a
 * client that is now closed. A closed connection would not show that, because a client's cache outlives it.
 */
export async function startClusterRegistry(
  env: Env,
  options: SchemaRegistryServerOptions,
): Promise<RunningSchemaRegistry> {
  let requestsOfOtherClients = 0;
  const clients = new Set<AbortSignal>();
  const registry = await startSchemaRegistry(env, { ...options, onRequest: () => requestsOfOtherClients++ });
  const onResponse = (event: unknown): void => {
    const { url, closing } = event as ResponseEvent;
    if (url !== `http://${options.host}:${registry.port}`) return;
    requestsOfOtherClients--;
    clients.add(closing);
  };
  responseChannel.subscribe(onResponse);
  return {
    port: registry.port,
    reset(kept) {
      for (const closing of clients) if (closing.aborted) clients.delete(closing);
      const areAllClosed = requestsOfOtherClients === 0 && clients.size === 0;
      return registry.reset(
        kept?.reserved === 'fetched' && areAllClosed ? { ...kept, reserved: 'none' } : kept,
      );
    },
    close() {
      responseChannel.unsubscribe(onResponse);
      return registry.close();
    },
  };
}
