import { unlessAborted } from '../../../base/abort.ts';
import type { Stat } from '../../../wire/zookeeper/data.ts';
import type { CreateOptions } from './multi-operations.ts';
import { RetryBackoff } from './retry-backoff.ts';
import type { ZooKeeperClient } from './zookeeper-client.ts';
import { isZooKeeperError, ZooKeeperError } from './zookeeper-error.ts';

const ID_BYTES = 16;

/** Whether a failed operation may succeed if it is retried in the same session. */
export function isRetriable(error: unknown): error is ZooKeeperError {
  return error instanceof ZooKeeperError && error.retriable;
}

/**
 * Retries an operation after each `retriable` error, once the client has reconnected. Use it for reads and
 * idempotent writes. Rejects with any other error, with SESSIONEXPIRED if the session has ended, and with the
 * signal's reason if the signal is aborted.
 */
export async function withRetries<T>(
  client: ZooKeeperClient,
  operation: () => Promise<T>,
  signal?: AbortSignal,
): Promise<T> {
  const backoff = new RetryBackoff(client);
  for (;;) {
    try {
      signal?.throwIfAborted();
      return await unlessAborted(operation(), signal);
    } catch (error) {
      if (!isRetriable(error)) throw error;
      await backoff.wait(error, signal);
    }
  }
}

/**
 * Resolves when the client is connected to a server that has a quorum. A read-only server rejects writes and
 * may return stale data. Rejects like {@link ZooKeeperClient.connected}.
 */
export async function withQuorum(client: ZooKeeperClient, signal?: AbortSignal): Promise<void> {
  for (;;) {
    let stopListening = (): void => undefined;
    const change = new Promise<void>((resolve) => {
      stopListening = client.addSessionListener(() => resolve());
    });
    try {
      await unlessAborted(client.connected(), signal);
      if (client.state !== 'connectedReadOnly') return;
      await unlessAborted(change, signal);
    } finally {
      stopListening();
    }
  }
}

/** Retries an idempotent write like {@link withRetries}, and also waits for a quorum. */
export async function writeWithRetries<T>(client: ZooKeeperClient, write: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await withRetries(client, write);
    } catch (error) {
      if (!isZooKeeperError(error, 'NOTREADONLY')) throw error;
      await withQuorum(client);
    }
  }
}

/** The parent of a path that is not the root. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf('/')));
}

/** The path of a child. */
export function childOf(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/** A random hexadecimal id that lets a client recognize the nodes it created. */
export function randomId(client: ZooKeeperClient): string {
  return client.env.random.bytes(ID_BYTES).toString('hex');
}

/**
 * Creates a node whose name has a unique prefix (`_c_<id>-name`, like Curator's protected mode), so that it
 * can be found if the response is lost with the connection. A call that resolves creates exactly one node; if
 * another client deletes that node before it is found, it is recreated. After a SESSIONEXPIRED rejection, a
 * persistent node may or may not exist, and an ephemeral node is gone.
 */
export async function createProtected(
  client: ZooKeeperClient,
  path: string,
  data: Buffer | null,
  options: CreateOptions,
): Promise<{ path: string; stat: Stat }> {
  const parent = parentOf(path);
  const prefix = `_c_${randomId(client)}-`;
  const protectedPath = childOf(parent, prefix + path.slice(path.lastIndexOf('/') + 1));
  const backoff = new RetryBackoff(client);
  for (;;) {
    try {
      return await client.create2(protectedPath, data, options);
    } catch (error) {
      if (!isRetriable(error)) throw error;
      const created = await withRetries(client, () => findCreated(client, parent, prefix));
      if (created !== undefined) return created;
      await backoff.wait(error);
    }
  }
}

/** Syncs first, because the new server may lag behind the one that created the node. */
async function findCreated(
  client: ZooKeeperClient,
  parent: string,
  prefix: string,
): Promise<{ path: string; stat: Stat } | undefined> {
  await client.sync(parent);
  const name = (await client.getChildren(parent)).find((each) => each.startsWith(prefix));
  if (name === undefined) return undefined;
  const path = childOf(parent, name);
  const stat = await client.exists(path);
  return stat === null ? undefined : { path, stat };
}

/** Deletes a node, retrying for as long as the session is alive. A missing node counts as deleted. */
export async function deleteGuaranteed(client: ZooKeeperClient, path: string): Promise<void> {
  try {
    await writeWithRetries(client, () => client.delete(path));
  } catch (error) {
    if (!isZooKeeperError(error, 'NONODE')) throw error;
  }
}

/** Creates a node without data unless it already exists. */
export async function createIfAbsent(
  client: ZooKeeperClient,
  path: string,
  mode: 'container' | 'persistent' | 'ephemeral',
): Promise<void> {
  try {
    await withRetries(client, () => client.create(path, null, { mode }));
  } catch (error) {
    if (!isZooKeeperError(error, 'NODEEXISTS')) throw error;
  }
}

/**
 * Creates a node and its missing ancestors, including the chroot. The ancestors are persistent. The node is a
 * container, which the server deletes some time after its last child is deleted.
 */
export async function ensureContainer(client: ZooKeeperClient, path: string): Promise<void> {
  const ensure = async (at: string, mode: 'container' | 'persistent'): Promise<void> => {
    try {
      await createIfAbsent(client, at, mode);
    } catch (error) {
      // The parent of the chroot is outside this client's namespace, so it is not created.
      if (!isZooKeeperError(error, 'NONODE') || at === '/') throw error;
      await ensure(parentOf(at), 'persistent');
      await ensure(at, mode);
    }
  };
  await ensure(path, path === '/' ? 'persistent' : 'container');
}

/** Runs an operation under a container, and creates the container if it is missing. */
export async function inContainer<T>(
  client: ZooKeeperClient,
  container: string,
  operation: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await operation();
    } catch (error) {
      if (!isZooKeeperError(error, 'NONODE')) throw error;
      await ensureContainer(client, container);
    }
  }
}

/** Lists the children of a container, and creates the container if it is missing. */
export function childrenIn(
  client: ZooKeeperClient,
  container: string,
  watch?: () => void,
  signal?: AbortSignal,
): Promise<string[]> {
  return inContainer(client, container, () =>
    withRetries(client, () => client.getChildren(container, watch), signal),
  );
}
