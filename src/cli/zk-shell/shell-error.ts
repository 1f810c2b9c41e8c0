import { ZooKeeperError } from '../../clients/index.ts';

/** A failed command, with its message and the exit code for non-interactive use. */
export class ShellError extends Error {
  override name = 'ShellError';
  readonly exitCode: number;
  /** The ZooKeeper error name, for JSON output. */
  readonly code: string | undefined;

  constructor(message: string, options: { exitCode?: number; code?: string } = {}) {
    super(message);
    this.exitCode = options.exitCode ?? 1;
    this.code = options.code;
  }
}

/** Messages for common errors. They begin as in Apache's shell, because scripts match them. */
const MESSAGES: Readonly<Record<string, (path: string) => string>> = {
  NONODE: (path) => `Node does not exist: ${path}`,
  NOCHILDRENFOREPHEMERALS: (path) => `Ephemerals cannot have children: ${path}`,
  NODEEXISTS: (path) => `Node already exists: ${path}`,
  NOTEMPTY: (path) => `Node not empty: ${path}`,
  NOTREADONLY: (path) => `Not a read-only call: ${path}`,
  INVALIDACL: (path) => `Acl is not valid : ${path}`,
  NOAUTH: (path) => `Insufficient permission : ${path}`,
  BADARGUMENTS: (path) => `Arguments are not valid : ${path}`,
  BADVERSION: (path) => `version No is not valid : ${path}`,
  RECONFIGINPROGRESS: () => 'Another reconfiguration is in progress. Try again when it has finished.',
  NEWCONFIGNOQUORUM: () =>
    'No quorum of new config is connected. Start the new servers, wait until they follow the leader, and try again.',
  QUOTAEXCEEDED: (path) => `Quota has exceeded : ${path}`,
};

/** The error names used by `KeeperException.getCodeMessage`. */
const KEEPER_NAMES: Readonly<Record<string, string>> = {
  OK: 'ok',
  SYSTEMERROR: 'SystemError',
  RUNTIMEINCONSISTENCY: 'RuntimeInconsistency',
  DATAINCONSISTENCY: 'DataInconsistency',
  CONNECTIONLOSS: 'ConnectionLoss',
  MARSHALLINGERROR: 'MarshallingError',
  NEWCONFIGNOQUORUM: 'NewConfigNoQuorum',
  RECONFIGINPROGRESS: 'ReconfigInProgress',
  UNIMPLEMENTED: 'Unimplemented',
  OPERATIONTIMEOUT: 'OperationTimeout',
  BADARGUMENTS: 'BadArguments',
  APIERROR: 'APIError',
  NONODE: 'NoNode',
  NOAUTH: 'NoAuth',
  BADVERSION: 'BadVersion',
  NOCHILDRENFOREPHEMERALS: 'NoChildrenForEphemerals',
  NODEEXISTS: 'NodeExists',
  INVALIDACL: 'InvalidACL',
  AUTHFAILED: 'AuthFailed',
  NOTEMPTY: 'Directory not empty',
  SESSIONEXPIRED: 'Session expired',
  INVALIDCALLBACK: 'Invalid callback',
  SESSIONMOVED: 'Session moved',
  NOTREADONLY: 'Not a read-only call',
  EPHEMERALONLOCALSESSION: 'Ephemeral node on local session',
  NOWATCHER: 'No such watcher',
  RECONFIGDISABLED: 'Reconfig is disabled',
  SESSIONCLOSEDREQUIRESASLAUTH: 'Session closed because client failed to authenticate',
  QUOTAEXCEEDED: 'Quota has exceeded',
  THROTTLEDOP: 'Op throttled due to high load',
};

/** The message of Java's KeeperException. */
export function keeperMessage(code: string, path: string): string {
  const name = KEEPER_NAMES[code] ?? `Unknown error ${code}`;
  return `KeeperErrorCode = ${name}${path === '' ? '' : ` for ${path}`}`;
}

/** Converts a client error to the message of Apache's shell. Returns other errors unchanged. */
export function toShellError(error: unknown): unknown {
  if (!(error instanceof ZooKeeperError)) return error;
  const { code, path } = error;
  return new ShellError(MESSAGES[code]?.(path) ?? keeperMessage(code, path), { code });
}
