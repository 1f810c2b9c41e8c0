import { DEFAULT_MAX_BUFFER_BYTES } from '../../../wire/jute/limits.ts';
import type { SnapshotCompression } from '../../persistence/file-names.ts';
import { type SchemeOptions, schemeNames } from '../../pipeline/auth-schemes.ts';
import { MAX_EXTENDED_SERVER_ID } from '../../tree/ephemeral-type.ts';
import type { ConnectionThrottleConfig } from './connection-throttle.ts';
import type { EnsembleConfig } from './ensemble-config.ts';
import { enforcedSchemes, hasClientTls, type SecurityConfig } from './security-config.ts';

type Config = SecurityConfig & SchemeOptions & { readonly adminEnabled: boolean };

/** Adds the auth schemes that other settings imply. */
function withImpliedSchemes<T extends SecurityConfig>(config: T): T {
  const implied = [
    ...(hasClientTls(config) ? ['x509' as const] : []),
    ...(config.saslUsers === undefined ? [] : ['sasl' as const]),
  ];
  if (implied.length === 0) return config;
  return { ...config, authSchemes: [...new Set([...(config.authSchemes ?? []), ...implied])] };
}

/** Describes the first conflict in the security settings, with its remedy. */
function securityProblem(config: Config): string | undefined {
  const { secureClientPort: port } = config;
  if (port !== undefined && !(Number.isInteger(port) && port >= 0 && port <= 65_535)) {
    return `secureClientPort is ${port}: use 0 to 65535`;
  }
  if (port === undefined && config.secureClientPortAddress !== undefined) {
    return 'secureClientPortAddress is set but secureClientPort is not: add a line such as secureClientPort=2281';
  }
  const isHttps = config.adminForceHttps === true || config.adminPortUnification === true;
  if (config.adminEnabled && config.adminNeedClientAuth === true && !isHttps) {
    return 'admin.needClientAuth=true has no effect on an AdminServer without TLS: add admin.forceHttps=true';
  }
  return enforcementProblem(config) ?? quorumSaslProblem(config);
}

function enforcementProblem(config: Config): string | undefined {
  const enforced = enforcedSchemes(config);
  if (config.enforceAuthEnabled === true && enforced.length === 0) {
    return 'enforce.auth.enabled=true needs schemes: add a line such as enforce.auth.schemes=sasl';
  }
  const served: readonly string[] = schemeNames(config);
  const missing = enforced.find((scheme) => !served.includes(scheme));
  if (missing === undefined) return undefined;
  const remedy =
    missing === 'sasl'
      ? 'add authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'
      : `enforce some of ${served.join(', ')}, or add its authProvider.N`;
  return `the enforced authentication scheme ${missing} is not available: ${remedy}`;
}

/** The settings must be enabled in the order of a rolling upgrade. */
function quorumSaslProblem(config: SecurityConfig): string | undefined {
  if (config.quorumServerRequireSasl === true && config.quorumLearnerRequireSasl !== true) {
    return 'quorum.auth.serverRequireSasl=true needs quorum.auth.learnerRequireSasl=true: add that line';
  }
  if (config.quorumLearnerRequireSasl === true && config.quorumEnableSasl !== true) {
    return 'quorum.auth.learnerRequireSasl=true needs quorum.auth.enableSasl=true: add that line';
  }
  return undefined;
}

/**
 * The complete, frozen server configuration. Names follow zoo.cfg or the `zookeeper.*` system properties,
 * with the unit added.
 */
export interface ZooKeeperServerConfig extends ConnectionThrottleConfig, SecurityConfig {
  readonly dataDir: string;
  /** The directory for transaction logs. */
  readonly dataLogDir: string;
  /** 0 picks a free port. -1 disables it, if `secureClientPort` is set. */
  readonly clientPort: number;
  /** Undefined listens on every interface. */
  readonly clientPortAddress: string | undefined;
  /** @internal Whether the configuration reader has put the ports that have no address on 127.0.0.1. */
  readonly loopbackByDefault?: boolean | undefined;
  /** -1 uses the default backlog. */
  readonly clientPortListenBacklog: number;
  readonly tickTimeMs: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  /** Maximum connections from one address; 0 for no limit. */
  readonly maxClientCnxns: number;
  /** Maximum connections in total; 0 for no limit. */
  readonly maxCnxns: number;
  /** Requests above this size count as large; -1 disables the check. */
  readonly largeRequestThreshold: number;
  /** Maximum total bytes of large requests in flight. */
  readonly largeRequestMaxBytes: number;
  /** The top byte of session ids; 0 for a standalone server. */
  readonly serverId: number;
  /** jute.maxbuffer */
  readonly maxBufferBytes: number;
  /**
   * Above this many requests in flight, the server stops reading from clients that have outstanding requests.
   */
  readonly globalOutstandingLimit: number;
  /** request_throttle_max_requests: a second limit like globalOutstandingLimit; 0 for no limit. */
  readonly requestThrottleMaxRequests: number;
  /** Connections that send no connect request are closed after this. */
  readonly sessionlessTimeoutMs: number;
  /** 4lw.commands.whitelist: words, or `*`. */
  readonly fourLetterWhitelist: readonly string[];
  readonly skipAcl: boolean;
  /** `user:base64(sha1(user:password))` of the superuser. */
  readonly superDigest: string | undefined;
  /** Hash algorithm for digest identities, by its Node name. */
  readonly digestAlgorithm: string;
  readonly enforceQuota: boolean;
  /** The most operations in a multiRead. Unlimited if 0 or unset. */
  readonly multiReadMaxOps?: number | undefined;
  /** The most data and child names that a multiRead returns. Unlimited if 0 or unset. */
  readonly multiReadMaxResponseBytes?: number | undefined;
  /** Enables TTL nodes. */
  readonly extendedTypesEnabled: boolean;
  /** Whether to keep the tree digest and log it with each transaction. */
  readonly digestEnabled: boolean;
  readonly reconfigEnabled: boolean;
  /** znode.container.checkIntervalMs */
  readonly containerCheckIntervalMs: number;
  /** znode.container.maxPerMinute */
  readonly containerMaxPerMinute: number;
  /** znode.container.maxNeverUsedIntervalMs; 0 keeps containers that never had a child. */
  readonly containerMaxNeverUsedMs: number;
  /** Number of transactions between snapshots. */
  readonly snapCount: number;
  /** Bytes of transactions between snapshots; 0 for no limit. */
  readonly snapSizeLimitBytes: number;
  readonly preAllocSizeBytes: number;
  /** Whether writes are fsynced before they are acknowledged. */
  readonly forceSync: boolean;
  /** zookeeper.snapshot.trust.empty */
  readonly trustEmptySnapshot: boolean;
  /** How far a stored string or buffer may exceed jute.maxbuffer. Defaults to jute.maxbuffer. */
  readonly maxBufferExtraBytes: number | undefined;
  /** zookeeper.snapshot.compression.method */
  readonly snapshotCompression: SnapshotCompression;
  /** A larger log file is rolled; undefined for no limit. */
  readonly txnLogSizeLimitBytes: number | undefined;
  /** Log syncs slower than this cause a warning. */
  readonly syncWarningThresholdMs: number;
  /** zookeeper.datadir.autocreate */
  readonly autoCreateDirectories: boolean;
  /** zookeeper.db.autocreate: whether an empty data directory is an empty database. */
  readonly autoCreateDatabase: boolean;
  /** Snapshots that a purge keeps; at least 3. */
  readonly snapRetainCount: number;
  /** Hours between purges, which may be a fraction; 0 disables purging. */
  readonly purgeIntervalHours: number;
  /** Enables the HTTP AdminServer. */
  readonly adminEnabled: boolean;
  /** 0 picks a free port. */
  readonly adminPort: number;
  readonly adminAddress: string;
  /** URL path of the commands, without a trailing slash. */
  readonly adminCommandUrl: string;
  readonly adminIdleTimeoutMs: number;
  readonly adminSnapshotEnabled: boolean;
  /** Minimum interval between snapshots requested through the AdminServer. */
  readonly adminSnapshotIntervalMs: number;
  readonly metricsProvider: 'none' | 'prometheus';
  /** 0 picks a free port. */
  readonly metricsPort: number;
  readonly metricsHost: string;
  /** Whether to export process metrics. */
  readonly metricsExportProcess: boolean;
  /** The text of zoo.cfg and the system properties, as reported by admin commands. */
  readonly initialConfig: string;
  readonly systemProperties: ReadonlyMap<string, string>;
  /** Undefined for a standalone server. */
  readonly ensemble: EnsembleConfig | undefined;
}

/** Only `dataDir` is required. All other options have Apache's defaults. */
export type ZooKeeperServerOptions = Partial<ZooKeeperServerConfig> & Pick<ZooKeeperServerConfig, 'dataDir'>;

const DEFAULT_TICK_MS = 2000;
const MIN_TIMEOUT_TICKS = 2;
const MAX_TIMEOUT_TICKS = 20;
/** The maximum delay of Node's timers. */
const MAX_INTERVAL_MS = 2 ** 31 - 1;

/** An invalid configuration. The message names the key and the remedy. */
export class ZooKeeperConfigError extends Error {
  override name = 'ZooKeeperConfigError';
}

export function completeConfig(options: ZooKeeperServerOptions): ZooKeeperServerConfig {
  const tickTimeMs = options.tickTimeMs ?? DEFAULT_TICK_MS;
  const config: ZooKeeperServerConfig = {
    dataLogDir: options.dataDir,
    clientPort: options.secureClientPort === undefined ? 2181 : -1,
    clientPortAddress: undefined,
    clientPortListenBacklog: -1,
    tickTimeMs,
    minSessionTimeoutMs: tickTimeMs * MIN_TIMEOUT_TICKS,
    maxSessionTimeoutMs: tickTimeMs * MAX_TIMEOUT_TICKS,
    maxClientCnxns: 60,
    maxCnxns: 0,
    largeRequestThreshold: -1,
    largeRequestMaxBytes: 100 * 1024 * 1024,
    connectionThrottleTokens: 0,
    connectionThrottleFillCount: 1,
    connectionThrottleFillTimeMs: 1,
    connectionThrottleFreezeTimeMs: -1,
    connectionThrottleDropIncrease: 0.02,
    connectionThrottleDropDecrease: 0.002,
    connectionThrottleDecreaseRatio: 0,
    connectionThrottleWeightEnabled: false,
    connectionThrottleGlobalWeight: 3,
    connectionThrottleLocalWeight: 1,
    connectionThrottleRenewWeight: 2,
    adminEnabled: false,
    adminPort: 8080,
    adminAddress: '0.0.0.0',
    adminCommandUrl: '/commands',
    adminIdleTimeoutMs: 30_000,
    adminSnapshotEnabled: true,
    adminSnapshotIntervalMs: 300_000,
    metricsProvider: 'none',
    metricsPort: 7000,
    metricsHost: '0.0.0.0',
    metricsExportProcess: true,
    initialConfig: '',
    systemProperties: new Map(),
    maxBufferBytes: DEFAULT_MAX_BUFFER_BYTES,
    globalOutstandingLimit: 1000,
    requestThrottleMaxRequests: 0,
    sessionlessTimeoutMs: 10_000,
    fourLetterWhitelist: ['srvr'],
    skipAcl: false,
    superDigest: undefined,
    digestAlgorithm: 'sha1',
    enforceQuota: false,
    extendedTypesEnabled: false,
    digestEnabled: true,
    reconfigEnabled: false,
    containerCheckIntervalMs: 60_000,
    containerMaxPerMinute: 10_000,
    containerMaxNeverUsedMs: 0,
    snapCount: 100_000,
    snapSizeLimitBytes: 4 * 1024 * 1024 * 1024,
    preAllocSizeBytes: 64 * 1024 * 1024,
    forceSync: true,
    trustEmptySnapshot: false,
    maxBufferExtraBytes: undefined,
    snapshotCompression: 'none',
    txnLogSizeLimitBytes: undefined,
    syncWarningThresholdMs: 1000,
    autoCreateDirectories: true,
    autoCreateDatabase: true,
    snapRetainCount: 3,
    purgeIntervalHours: 0,
    ensemble: undefined,
    serverId: options.ensemble?.serverId ?? 0,
    ...withImpliedSchemes(withoutUndefined(options)),
  };
  check(config);
  return Object.freeze(config);
}

/** Treats undefined options as absent. */
function withoutUndefined(options: ZooKeeperServerOptions): ZooKeeperServerOptions {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return { ...(Object.fromEntries(given) as Partial<ZooKeeperServerConfig>), dataDir: options.dataDir };
}

function check(config: ZooKeeperServerConfig): void {
  const intervals = ['tickTimeMs', 'containerCheckIntervalMs', 'sessionlessTimeoutMs'] as const;
  for (const key of intervals) {
    if (!Number.isInteger(config[key]) || config[key] < 1 || config[key] > MAX_INTERVAL_MS) {
      throw new ZooKeeperConfigError(`${key} is ${config[key]}: use 1 to ${MAX_INTERVAL_MS} milliseconds`);
    }
  }
  const { minSessionTimeoutMs, maxSessionTimeoutMs, clientPort } = config;
  if (minSessionTimeoutMs > maxSessionTimeoutMs) {
    throw new ZooKeeperConfigError(
      `minSessionTimeout ${minSessionTimeoutMs} is above maxSessionTimeout ${maxSessionTimeoutMs}: lower the minimum or raise the maximum`,
    );
  }
  if (config.extendedTypesEnabled && config.serverId > MAX_EXTENDED_SERVER_ID) {
    throw new ZooKeeperConfigError(
      `server id ${config.serverId} conflicts with the marker for TTL nodes: use ${MAX_EXTENDED_SERVER_ID} or less, ` +
        'or remove extendedTypesEnabled',
    );
  }
  const minPort = config.secureClientPort === undefined ? 0 : -1;
  if (!Number.isInteger(clientPort) || clientPort < minPort || clientPort > 65_535) {
    throw new ZooKeeperConfigError(`clientPort is ${clientPort}: use 0 to 65535`);
  }
  if (config.containerMaxPerMinute < 1) {
    throw new ZooKeeperConfigError(
      `znode.container.maxPerMinute is ${config.containerMaxPerMinute}: use 1 or more`,
    );
  }
  const fault = securityProblem(config);
  if (fault !== undefined) throw new ZooKeeperConfigError(fault);
  if (config.snapCount < 2) {
    throw new ZooKeeperConfigError(`snapCount is ${config.snapCount}: use 2 or more`);
  }
}
