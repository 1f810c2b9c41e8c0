import type { ZooKeeperServerConfig } from './config.ts';
import {
  decodedInteger,
  fraction,
  hashName,
  hours,
  integer,
  kibibytes,
  limitOrNone,
  metricsProvider,
  noUnlessYes,
  oneOf,
  orDefault,
  raisedTo,
  text,
  trueOrFalse,
  urlPath,
  userDigest,
  type Warn,
  words,
  yesUnlessNo,
} from './config-values.ts';

const MAX_INT = 2 ** 31 - 1;
const port = integer(0, 65_535);
const millis = decodedInteger(0, MAX_INT);

/** A key that sets a field of the configuration. */
export interface Setting {
  /** As in zoo.cfg. */
  readonly name: string;
  /** The equivalent Java system property; undefined for file-only keys. */
  readonly property: string | undefined;
  readonly field: keyof ZooKeeperServerConfig;
  /** Throws BadValue. */
  readonly parse: (value: string, warn: Warn) => unknown;
  /**
   * Whether the setting can disable a protection. Apache's server prefixes file keys with `zookeeper.` to get
   * the property name, so it ignores a full property name in the file. This server must ignore it too, or the
   * same file would be less secure here.
   */
  readonly isGuard: boolean;
}

/** A key that only the file can set (QuorumPeerConfig). */
function fileKey<K extends keyof ZooKeeperServerConfig>(
  name: string,
  field: K,
  parse: (value: string, warn: Warn) => ZooKeeperServerConfig[K] | undefined,
): Setting {
  return { name, property: undefined, field, parse, isGuard: false };
}

/** A key that Java reads as a system property, which the file can set too. */
function propertyKey<K extends keyof ZooKeeperServerConfig>(
  name: string,
  field: K,
  parse: (value: string, warn: Warn) => ZooKeeperServerConfig[K] | undefined,
  property = `zookeeper.${name}`,
): Setting {
  return { name, property, field, parse, isGuard: false };
}

/** A property key that can disable a protection. */
function securityKey<K extends keyof ZooKeeperServerConfig>(
  name: string,
  field: K,
  parse: (value: string, warn: Warn) => ZooKeeperServerConfig[K] | undefined,
): Setting {
  return { ...propertyKey(name, field, parse), isGuard: true };
}

/** Treats an empty value as unset. */
const unlessEmpty = (value: string): string | undefined => value || undefined;

const SECURITY_SETTINGS: readonly Setting[] = [
  fileKey('secureClientPort', 'secureClientPort', (value) => (value === '-1' ? undefined : port(value))),
  fileKey('secureClientPortAddress', 'secureClientPortAddress', unlessEmpty),
  securityKey('client.portUnification', 'clientPortUnification', trueOrFalse),
  propertyKey('netty.server.outstandingHandshake.limit', 'handshakeLimit', limitOrNone(decodedInteger)),
  securityKey('X509AuthenticationProvider.superUser', 'x509SuperUser', unlessEmpty),
  securityKey('DigestAuthenticationProvider.enabled', 'digestAuthEnabled', trueOrFalse),
  securityKey('SASLAuthenticationProvider.superPassword', 'saslSuperPassword', (value) => value),
  securityKey('sasl.serverconfig', 'saslSection', unlessEmpty),
  securityKey('letAnySaslUserDoX', 'anySaslUserId', unlessEmpty),
  securityKey('allowSaslFailedClients', 'allowSaslFailedClients', trueOrFalse),
  securityKey('sessionRequireClientSASLAuth', 'sessionRequireClientSaslAuth', trueOrFalse),
  securityKey('enforce.auth.enabled', 'enforceAuthEnabled', trueOrFalse),
  securityKey('enforce.auth.schemes', 'enforceAuthSchemes', words),
  securityKey('ensembleAuthName', 'ensembleNames', words),
  fileKey('sslQuorum', 'sslQuorum', trueOrFalse),
  fileKey('portUnification', 'quorumPortUnification', trueOrFalse),
  fileKey('sslQuorumReloadCertFiles', 'sslQuorumReloadCertFiles', trueOrFalse),
  fileKey('quorum.auth.enableSasl', 'quorumEnableSasl', trueOrFalse),
  fileKey('quorum.auth.learnerRequireSasl', 'quorumLearnerRequireSasl', trueOrFalse),
  fileKey('quorum.auth.serverRequireSasl', 'quorumServerRequireSasl', trueOrFalse),
  fileKey('quorum.auth.learner.saslLoginContext', 'quorumLearnerSection', unlessEmpty),
  fileKey('quorum.auth.server.saslLoginContext', 'quorumServerSection', unlessEmpty),
  securityKey('admin.forceHttps', 'adminForceHttps', trueOrFalse),
  securityKey('admin.portUnification', 'adminPortUnification', trueOrFalse),
  securityKey('admin.needClientAuth', 'adminNeedClientAuth', trueOrFalse),
];

export const SETTINGS: readonly Setting[] = [
  ...SECURITY_SETTINGS,
  fileKey('dataDir', 'dataDir', text),
  fileKey('dataLogDir', 'dataLogDir', text),
  fileKey('clientPort', 'clientPort', port),
  fileKey('clientPortAddress', 'clientPortAddress', text),
  fileKey('streamkeeper.loopback.by.default', 'loopbackByDefault', trueOrFalse),
  fileKey('clientPortListenBacklog', 'clientPortListenBacklog', raisedTo(-1, integer)),
  fileKey('tickTime', 'tickTimeMs', integer(1, MAX_INT)),
  fileKey('minSessionTimeout', 'minSessionTimeoutMs', orDefault(integer)),
  fileKey('maxSessionTimeout', 'maxSessionTimeoutMs', orDefault(integer)),
  fileKey('maxClientCnxns', 'maxClientCnxns', limitOrNone(integer)),
  fileKey('autopurge.snapRetainCount', 'snapRetainCount', raisedTo(3, integer)),
  fileKey('autopurge.purgeInterval', 'purgeIntervalHours', hours),
  fileKey('reconfigEnabled', 'reconfigEnabled', trueOrFalse),
  fileKey('metricsProvider.className', 'metricsProvider', metricsProvider),
  fileKey('metricsProvider.httpPort', 'metricsPort', port),
  fileKey('metricsProvider.httpHost', 'metricsHost', text),
  fileKey('metricsProvider.exportJvmInfo', 'metricsExportProcess', trueOrFalse),
  propertyKey('admin.enableServer', 'adminEnabled', trueOrFalse),
  propertyKey('admin.serverPort', 'adminPort', decodedInteger(0, 65_535)),
  propertyKey('admin.serverAddress', 'adminAddress', text),
  propertyKey('admin.commandURL', 'adminCommandUrl', urlPath),
  propertyKey(
    'admin.idleTimeout',
    'adminIdleTimeoutMs',
    (value) => limitOrNone(decodedInteger)(value) || MAX_INT,
  ),
  propertyKey('admin.snapshot.enabled', 'adminSnapshotEnabled', trueOrFalse),
  propertyKey('admin.rateLimiterIntervalInMS', 'adminSnapshotIntervalMs', millis),
  propertyKey('request_throttle_max_requests', 'requestThrottleMaxRequests', limitOrNone(decodedInteger)),
  propertyKey('maxCnxns', 'maxCnxns', limitOrNone(decodedInteger)),
  propertyKey(
    'largeRequestThreshold',
    'largeRequestThreshold',
    (value) => limitOrNone(decodedInteger)(value) || -1,
  ),
  propertyKey('largeRequestMaxBytes', 'largeRequestMaxBytes', (value, warn) => {
    const bytes = limitOrNone(decodedInteger)(value);
    if (bytes === 0) warn('is not positive: the default applies');
    return bytes || undefined;
  }),
  propertyKey('multiRead.maxOps', 'multiReadMaxOps', limitOrNone(decodedInteger)),
  propertyKey('multiRead.maxResponseBytes', 'multiReadMaxResponseBytes', (value) =>
    Math.max(0, decodedInteger(-(2 ** 63), 2 ** 63)(value)),
  ),
  propertyKey('connection_throttle_tokens', 'connectionThrottleTokens', limitOrNone(decodedInteger)),
  propertyKey('connection_throttle_fill_time', 'connectionThrottleFillTimeMs', decodedInteger(1, MAX_INT)),
  propertyKey('connection_throttle_fill_count', 'connectionThrottleFillCount', decodedInteger(0, MAX_INT)),
  propertyKey(
    'connection_throttle_freeze_time',
    'connectionThrottleFreezeTimeMs',
    decodedInteger(-1, MAX_INT),
  ),
  propertyKey('connection_throttle_drop_increase', 'connectionThrottleDropIncrease', fraction),
  propertyKey('connection_throttle_drop_decrease', 'connectionThrottleDropDecrease', fraction),
  propertyKey('connection_throttle_decrease_ratio', 'connectionThrottleDecreaseRatio', fraction),
  propertyKey('connection_throttle_weight_enabled', 'connectionThrottleWeightEnabled', trueOrFalse),
  propertyKey(
    'connection_throttle_global_session_weight',
    'connectionThrottleGlobalWeight',
    decodedInteger(1, MAX_INT),
  ),
  propertyKey(
    'connection_throttle_local_session_weight',
    'connectionThrottleLocalWeight',
    decodedInteger(1, MAX_INT),
  ),
  propertyKey(
    'connection_throttle_renew_session_weight',
    'connectionThrottleRenewWeight',
    decodedInteger(1, MAX_INT),
  ),
  securityKey('4lw.commands.whitelist', 'fourLetterWhitelist', words),
  propertyKey('globalOutstandingLimit', 'globalOutstandingLimit', raisedTo(1, decodedInteger)),
  propertyKey('nio.sessionlessCnxnTimeout', 'sessionlessTimeoutMs', decodedInteger(1, MAX_INT)),
  securityKey('skipACL', 'skipAcl', noUnlessYes),
  securityKey('DigestAuthenticationProvider.superDigest', 'superDigest', userDigest),
  propertyKey('DigestAuthenticationProvider.digestAlg', 'digestAlgorithm', hashName),
  securityKey('enforceQuota', 'enforceQuota', trueOrFalse),
  propertyKey('extendedTypesEnabled', 'extendedTypesEnabled', trueOrFalse),
  securityKey('digest.enabled', 'digestEnabled', trueOrFalse),
  propertyKey('snapCount', 'snapCount', raisedTo(2, decodedInteger)),
  propertyKey('snapSizeLimitInKb', 'snapSizeLimitBytes', kibibytes),
  propertyKey('txnLogSizeLimitInKb', 'txnLogSizeLimitBytes', (value) => kibibytes(value) || undefined),
  propertyKey('preAllocSize', 'preAllocSizeBytes', kibibytes),
  securityKey('forceSync', 'forceSync', yesUnlessNo),
  propertyKey('fsync.warningthresholdms', 'syncWarningThresholdMs', decodedInteger(-MAX_INT)),
  securityKey('snapshot.trust.empty', 'trustEmptySnapshot', trueOrFalse),
  propertyKey('snapshot.compression.method', 'snapshotCompression', (value) =>
    value === '' ? 'none' : oneOf('gz', 'snappy')(value),
  ),
  propertyKey('datadir.autocreate', 'autoCreateDirectories', trueOrFalse),
  propertyKey('db.autocreate', 'autoCreateDatabase', trueOrFalse),
  propertyKey('jute.maxbuffer', 'maxBufferBytes', decodedInteger(1024, MAX_INT), 'jute.maxbuffer'),
  propertyKey('jute.maxbuffer.extrasize', 'maxBufferExtraBytes', decodedInteger(0, MAX_INT)),
  propertyKey(
    'znode.container.checkIntervalMs',
    'containerCheckIntervalMs',
    decodedInteger(1, MAX_INT),
    'znode.container.checkIntervalMs',
  ),
  propertyKey(
    'znode.container.maxPerMinute',
    'containerMaxPerMinute',
    decodedInteger(1, MAX_INT),
    'znode.container.maxPerMinute',
  ),
  propertyKey(
    'znode.container.maxNeverUsedIntervalMs',
    'containerMaxNeverUsedMs',
    millis,
    'znode.container.maxNeverUsedIntervalMs',
  ),
];

/** Keys for ensemble members, with their parsers. */
export const ENSEMBLE_KEYS: ReadonlyMap<string, (value: string, warn: Warn) => unknown> = new Map<
  string,
  (value: string, warn: Warn) => unknown
>([
  ['initLimit', integer(0, MAX_INT)],
  ['syncLimit', integer(0, MAX_INT)],
  ['connectToLearnerMasterLimit', limitOrNone(integer)],
  ['electionAlg', integer(3, 3)],
  ['peerType', oneOf('participant', 'observer')],
  ['observerMasterPort', integer(0, 65_535)],
  ['syncEnabled', trueOrFalse],
  ['standaloneEnabled', trueOrFalse],
  ['quorumListenOnAllIPs', trueOrFalse],
  ['localSessionsEnabled', trueOrFalse],
  ['localSessionsUpgradingEnabled', trueOrFalse],
  ['multiAddress.enabled', trueOrFalse],
  ['multiAddress.reachabilityCheckEnabled', trueOrFalse],
  ['multiAddress.reachabilityCheckTimeoutMs', millis],
  ['quorum.cnxn.threads.size', integer(1, MAX_INT)],
  ['leaderServes', yesUnlessNo],
  ['readonlymode.enabled', trueOrFalse],
  ['cnxTimeout', integer(1, MAX_INT)],
  ['electionPortBindRetry', decodedInteger(0, MAX_INT)],
  ['fastleader.minNotificationInterval', decodedInteger(1, MAX_INT)],
  ['fastleader.maxNotificationInterval', decodedInteger(1, MAX_INT)],
  ['dynamicConfigFile', text],
]);

/**
 * Keys that loosen a restriction, and that Apache's server reads only from the file, not from system
 * properties.
 */
export const FILE_ONLY_OPENING_KEYS: ReadonlySet<string> = new Set([
  'portUnification',
  'quorumListenOnAllIPs',
  'sslQuorumReloadCertFiles',
]);

/** File-only keys that add a restriction, each with the value that disables it. */
export const FILE_ONLY_RESTRICTING_KEYS: ReadonlyMap<string, string> = new Map([
  ['secureClientPort', '-1'],
  ['secureClientPortAddress', ''],
  ['sslQuorum', 'false'],
  ['quorum.auth.enableSasl', 'false'],
  ['quorum.auth.learnerRequireSasl', 'false'],
  ['quorum.auth.serverRequireSasl', 'false'],
]);

/**
 * Unsupported keys that restrict access. Ignoring them would silently leave the server open, so any value but
 * `harmless` is rejected.
 */
export const UNSUPPORTED_SECURITY_KEYS: ReadonlyMap<
  string,
  { harmless: string; what: string; remedy: string }
> = new Map([
  ['metricsProvider.httpsPort', { harmless: '-1', what: 'HTTPS for metrics', remedy: 'remove it' }],
  [
    'ssl.server.trustStore.location',
    {
      harmless: '',
      what: 'a separate trust store for incoming connections',
      remedy: 'use ssl.trustStore.* instead',
    },
  ],
  [
    'ssl.quorum.server.trustStore.location',
    {
      harmless: '',
      what: 'a separate trust store for incoming connections',
      remedy: 'use ssl.quorum.trustStore.* instead, which applies in both directions',
    },
  ],
  [
    'ssl.quorum.client.keyStore.location',
    {
      harmless: '',
      what: 'a separate key store for outgoing connections',
      remedy:
        'use ssl.quorum.keyStore.* instead, with a certificate for both server and client authentication',
    },
  ],
]);

/** Apache 3.9 keys that have no effect here. */
export const WITHOUT_EFFECT: ReadonlySet<string> = new Set([
  'IPAuthenticationProvider.usexforwardedfor',
  'admin.httpVersion',
  'admin.restore.enabled',
  'bitHashCacheSize',
  'clientTcpKeepAlive',
  'closeSessionTxn.enabled',
  'commitLogCount',
  'emulate353TTLNodes',
  'enableEagerACLCheck',
  'fips-mode',
  'flushDelay',
  'follower.nodelay',
  'follower.skipLearnerRequestToNextProcessor',
  'forceSnapshotSync',
  'intBufferStartingSizeBytes',
  'jaasLoginRenew',
  'leaderConnectDelayDuringRetryMs',
  'maxBatchSize',
  'maxGetChildrenResponseCacheSize',
  'maxInProcessingDeadWatchers',
  'maxResponseCacheSize',
  'maxWriteQueuePollTime',
  'oraclePath',
  'quorumCnxnTimeoutMs',
  'request.timeout',
  'requireKerberosConfig',
  'serializeLastProcessedZxid.enabled',
  'server.principal',
  'server.realm',
  'serverCnxnFactory',
  'snapshotSizeFactor',
  'ssl.handshakeDetectionTimeoutMillis',
  'ssl.quorum.handshakeDetectionTimeoutMillis',
  'ssl.sslProvider',
  'tcpKeepAlive',
  'throttled_op_wait_time',
  'watchManagerName',
  'watcherCleanIntervalInSeconds',
  'watcherCleanThreadsNum',
  'watcherCleanThreshold',
]);

/** Prefixes of further keys that have no effect here. */
export const WITHOUT_EFFECT_PREFIXES: readonly string[] = [
  'audit.',
  'client.',
  'commitProcessor.',
  'jmx.',
  'jvm.pause.',
  'kerberos.',
  'leader.',
  'learner.',
  'messageTracker.',
  'metricsProvider.',
  'netty.',
  'nio.',
  'observer.',
  'observerMaster.',
  'pathStats.',
  'quorum.auth.kerberos.',
  'request_',
  'security.',
  'ssl.client.keyStore.',
  'ssl.quorum.client.keyStore.',
  'ssl.quorum.server.trustStore.',
  'ssl.server.trustStore.',
];
