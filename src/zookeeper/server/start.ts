import { addressOf } from '../../base/address.ts';
import { assert } from '../../base/assert.ts';
import type { Env } from '../../env/env.ts';
import type { Listener } from '../../env/net.ts';
import type { ProcessFacts } from '../../env/process-facts.ts';
import type { Timer } from '../../env/timers.ts';
import type { Observed } from '../../metrics/routes.ts';
import { storedLimitBytes } from '../../wire/jute/limits.ts';
import { TREE_PACE, type TreePace } from '../persistence/snapshot-writer.ts';
import { Store } from '../persistence/store.ts';
import { DataTree, type TxnObserver } from '../tree/data-tree.ts';
import { ZAB_GUARDS, type ZabGuards } from '../zab/safety-checks.ts';
import type { MemberView } from './admin/admin-commands.ts';
import { FourLetterWords } from './admin/four-letter-words.ts';
import { openOperatorPorts } from './admin/operator-ports.ts';
import { observedServer } from './admin/prometheus.ts';
import { completeConfig, type ZooKeeperServerConfig, type ZooKeeperServerOptions } from './config/config.ts';
import type { EnsembleConfig } from './config/ensemble-config.ts';
import { ServerCore } from './core/server-core.ts';
import type { ServerMode } from './core/server-role.ts';
import { StoreStorage } from './core/store-storage.ts';
import { QuorumPeer } from './quorum/quorum-peer.ts';
import { StandaloneServer } from './roles/standalone-server.ts';
import { loadSecurity, type ServerSecurity } from './security/load-security.ts';

/** A server that serves. */
export interface RunningZooKeeperServer extends AsyncDisposable {
  /** `host:port` for connect strings on this machine. */
  readonly address: string;
  readonly host: string;
  /** The port in fact bound: `clientPort`, or where there is none `secureClientPort`. */
  readonly port: number;
  /** `secureClientPort` as it is bound. */
  readonly securePort?: number | undefined;
  readonly config: ZooKeeperServerConfig;
  /** The data, as far as it is committed. For reading only. */
  readonly tree: DataTree;
  /** What the server is to its clients; undefined while it does not serve, for want of a leader. */
  readonly mode: ServerMode | undefined;
  /** The ports of the AdminServer and of the metrics provider; undefined where they do not run. */
  readonly adminPort: number | undefined;
  readonly metricsPort: number | undefined;
  /** @internal For an endpoint that it shares with other servers. */
  readonly observed: Observed;
  /** @internal For a broker of the same process that closes its old session. */
  readonly passwordOf: (sessionId: bigint) => Buffer;
  /** Resolves with the reason if the log can no longer be written, which ends service; pending until then. */
  readonly failure: Promise<unknown>;
  /** Stops serving and lets go of the data directory. Sessions live on in the data until they time out. */
  close(): Promise<void>;
}

export interface ZooKeeperServerHooks {
  /** See {@link TxnObserver}. */
  observer?: TxnObserver;
  /** What the system tells of this process, for `mntr`, `envi` and metrics. */
  process?: ProcessFacts;
  /** Takes out rules of an ensemble's protocol, to show what each is for: no server in use has any business here. */
  guards?: Partial<ZabGuards>;
  /**
   * How the tree is written out, to disk and to learners. Small chunks with time between them let a simulation change a
   * small tree meanwhile, as load does with a large one.
   */
  treePace?: Partial<TreePace>;
}

/**
 * Starts a server, standalone or as a member of an ensemble: recovers the data, then listens. A member serves once it
 * leads, or follows a leader. Rejects with ZooKeeperConfigError,
 * PersistenceError, or the network's error when the port cannot be had.
 */
export async function startZooKeeperServer(
  env: Env,
  options: ZooKeeperServerOptions,
  hooks: ZooKeeperServerHooks = {},
): Promise<RunningZooKeeperServer> {
  const config = completeConfig(options);
  const security = await loadSecurity(env, config);
  let store: Store | undefined;
  try {
    store = openStore(env, config, hooks);
    return await serve({ env, config, store, security, hooks });
  } catch (error) {
    security.close();
    await store?.close();
    throw error;
  }
}

/** Puts one snapshot in the place of all files of a standalone server that is down: its next start has nothing to replay. */
export async function compactZooKeeperData(env: Env, options: ZooKeeperServerOptions): Promise<void> {
  const config = completeConfig(options);
  assert(config.ensemble === undefined, 'the log of a member may have what was never committed');
  const store = openStore(env, config, {});
  try {
    const tree = emptyTree(env, config, {});
    const { sessions } = await store.recover(tree);
    await store.replaceBy(tree, sessions);
  } finally {
    await store.close();
  }
}

function emptyTree(env: Env, config: ZooKeeperServerConfig, hooks: ZooKeeperServerHooks): DataTree {
  return new DataTree({
    observer: hooks.observer,
    extendedTypes: config.extendedTypesEnabled,
    digest: config.digestEnabled,
    deletesSubtrees: hooks.guards?.replayDeletesSubtrees ?? true,
    random: env.random,
  });
}

function openStore(env: Env, config: ZooKeeperServerConfig, hooks: ZooKeeperServerHooks): Store {
  return Store.open(env, {
    dataDir: config.dataDir,
    dataLogDir: config.dataLogDir,
    preAllocSizeBytes: config.preAllocSizeBytes,
    forceSync: config.forceSync,
    trustEmptySnapshot: config.trustEmptySnapshot,
    txnLogSizeLimitBytes: config.txnLogSizeLimitBytes,
    syncWarningThresholdMs: config.syncWarningThresholdMs,
    snapshotCompression: config.snapshotCompression,
    autoCreateDirectories: config.autoCreateDirectories,
    autoCreateDatabase: config.autoCreateDatabase,
    maxStoredBytes: storedLimitBytes(config.maxBufferBytes, config.maxBufferExtraBytes),
    pace: { ...TREE_PACE, ...hooks.treePace },
    guards: { ...ZAB_GUARDS, ...hooks.guards },
  });
}

async function serve(given: Omit<ServerDependencies, 'failed'>): Promise<RunningZooKeeperServer> {
  const { env, config, store, security, hooks } = given;
  let hasFailed = false;
  let fail: (error: unknown) => void = () => {};
  const failure = new Promise<unknown>((resolve) => {
    fail = resolve;
  });
  const failed = (error: unknown): void => {
    env.log.error('the server has stopped, for its data cannot be written', { error: String(error) });
    hasFailed = true;
    fail(error);
  };
  void store.lost.then(failed);
  const dependencies = { failed, ...given };
  const { ensemble } = config;
  const server = await (ensemble === undefined ? standalone(dependencies) : member(dependencies, ensemble));
  const { core, listener } = server;
  const { tree } = core;
  const host = reachableHost(listener.host);
  const address = addressOf({ host, port: listener.port });
  env.log.info('listening for clients', { address, zxid: `0x${tree.lastProcessedZxid.toString(16)}` });
  const securePort = config.secureClientPort === undefined ? undefined : core.securePort.port;
  if (securePort !== undefined) env.log.info('listening for clients by TLS', { port: securePort });
  core.process = hooks.process;
  void failure.then(() => core.stats.unrecoverableErrors++);
  const ports = await openOperatorPorts({ env, core, process: hooks.process, ensemble: server.ensemble });
  let closing: Promise<void> | undefined;
  const purging = startPurging(env, config, store);
  const closeAll = async () => {
    purging?.cancel();
    security.close();
    await ports.close();
    await server.stop();
    try {
      await server.storage.close();
    } catch (error) {
      // A log that failed cannot be closed in order; who runs the server knows from `failure`.
      if (!hasFailed) throw error;
    }
  };
  const close = () => {
    closing ??= closeAll();
    return closing;
  };
  return {
    address,
    host,
    port: listener.port,
    securePort,
    config,
    tree,
    adminPort: ports.adminPort,
    metricsPort: ports.metricsPort,
    observed: observedServer({ core, process: hooks.process }),
    passwordOf: (sessionId) => core.passwordOf(sessionId),
    get mode() {
      return core.role?.mode;
    },
    failure,
    close,
    [Symbol.asyncDispose]: close,
  };
}

interface ServerDependencies {
  env: Env;
  config: ZooKeeperServerConfig;
  store: Store;
  security: ServerSecurity;
  hooks: ZooKeeperServerHooks;
  failed(error: unknown): void;
}

interface Started {
  core: ServerCore;
  listener: Listener;
  storage: StoreStorage;
  ensemble: MemberView | undefined;
  stop(): Promise<void>;
}

async function standalone({
  env,
  config,
  store,
  security,
  hooks,
  failed,
}: ServerDependencies): Promise<Started> {
  const tree = emptyTree(env, config, hooks);
  const recovered = await store.recover(tree);
  const sessionTimeouts = recovered.sessions;
  const storage = new StoreStorage({ env, config, store, tree, sessionTimeouts });
  storage.recovered(recovered);
  const core = new ServerCore({ env, config, tree, sessionTimeouts, storage, security });
  const server = new StandaloneServer(core, failed);
  await leaveSnapshot(core);
  const listener = await core.listen(new FourLetterWords(core, env));
  server.start();
  const stop = async (): Promise<void> => {
    const logged = server.stop();
    await core.close();
    await logged;
  };
  return { core, listener, storage, ensemble: undefined, stop };
}

async function member(dependencies: ServerDependencies, ensemble: EnsembleConfig): Promise<Started> {
  const { env, config, store, security, hooks, failed } = dependencies;
  const { observer, guards } = hooks;
  // The other members go on when this one's disk stalls, and so must its clients.
  for (const directory of [config.dataDir, config.dataLogDir]) env.disk.distrust?.(`${directory}/version-2`);
  const peer = await QuorumPeer.load({ env, config, ensemble, store, security, observer, guards, failed });
  const { core } = peer;
  await leaveSnapshot(core);
  const listener = await core.listen(new FourLetterWords(core, env));
  try {
    await peer.start();
  } catch (error) {
    await core.close();
    throw error;
  }
  return { core, listener, storage: peer.database.storage, ensemble: peer, stop: () => peer.close() };
}

/** What `snapshot.trust.empty` has let pass is mended before anybody is served: the next start needs no trust. */
async function leaveSnapshot({ config, storage }: ServerCore): Promise<void> {
  if (config.trustEmptySnapshot && storage.lastSnapshot() === undefined) await storage.snapshotNow();
}

const HOUR_MS = 60 * 60 * 1000;

/** Purges at once and then at every interval (DatadirCleanupManager). */
function startPurging(env: Env, config: ZooKeeperServerConfig, store: Store): Timer | undefined {
  if (config.purgeIntervalHours === 0) return undefined;
  const purge = (): void => {
    store.purge(config.snapRetainCount).catch((error: unknown) => {
      // Old files do no harm but take room: the next purge tries again.
      env.log.error('cannot purge old snapshots and logs', { error: String(error) });
    });
  };
  purge();
  // Counted in hours, for a timer of a month would be longer than the system's longest.
  let hours = 0;
  return env.timers.every(HOUR_MS, () => {
    hours++;
    if (hours % config.purgeIntervalHours === 0) purge();
  });
}

/** Who listens everywhere can be reached at the loopback address. */
function reachableHost(host: string): string {
  if (host === '0.0.0.0' || host === '') return '127.0.0.1';
  return host === '::' ? '127.0.0.1' : host;
}
