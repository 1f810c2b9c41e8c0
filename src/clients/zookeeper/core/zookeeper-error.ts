import { ErrorCode, type ErrorName, errorInfo } from '../../../wire/zookeeper/errors.ts';

/** Connection failures and timeouts: the same request may succeed later. */
const RETRIABLE: ReadonlySet<ErrorName> = new Set([
  'CONNECTIONLOSS',
  'OPERATIONTIMEOUT',
  'REQUESTTIMEOUT',
  'SESSIONMOVED',
]);

/**
 * A failed ZooKeeper operation. After `CONNECTIONLOSS`, a write may or may not have been applied. After
 * `SESSIONEXPIRED`, the client can no longer be used.
 */
export class ZooKeeperError extends Error {
  override name = 'ZooKeeperError';
  /** Name of the error in `KeeperException.Code`. */
  readonly code: ErrorName;
  /** The numeric error code. */
  readonly errorCode: number;
  /** Path of the operation; empty if it has none. */
  readonly path: string;
  /** Index of the first failed operation of a multi. */
  readonly opIndex: number | undefined;

  constructor(
    code: ErrorName,
    path: string,
    details: { opIndex?: number; text?: string; cause?: Error | undefined } = {},
  ) {
    const at = path === '' ? '' : ` (${path})`;
    super(
      `${code}: ${details.text ?? errorInfo(ErrorCode[code])?.text ?? code}${at}`,
      details.cause && { cause: details.cause },
    );
    this.code = code;
    this.errorCode = ErrorCode[code];
    this.path = path;
    this.opIndex = details.opIndex;
  }

  /**
   * Whether the same request may succeed later in this session. A write that failed this way may still have
   * been applied: see `withRetries` and `createProtected`.
   */
  get retriable(): boolean {
    return RETRIABLE.has(this.code);
  }

  /** Creates the error for a numeric code. An unknown code becomes SYSTEMERROR. */
  static of(errorCode: number, path: string, opIndex?: number): ZooKeeperError {
    const code = errorInfo(errorCode)?.name;
    return new ZooKeeperError(code ?? 'SYSTEMERROR', path, {
      ...(opIndex === undefined ? {} : { opIndex }),
      ...(code === undefined ? { text: `unknown error ${errorCode} from the server` } : {}),
    });
  }
}

/**
 * A connection loss that the size of the request may have caused.
 * @internal
 */
export class LargeRequestLoss extends ZooKeeperError {
  readonly advice: string;

  constructor(path: string, bytes: number, cause: Error | undefined) {
    const advice = `a request of ${bytes} bytes, which exceeds the default limit of 1 MB: store less data, or raise jute.maxbuffer on all servers`;
    super('CONNECTIONLOSS', path, { text: `the connection was lost during ${advice}`, cause });
    this.advice = advice;
  }
}

/** Whether `error` is a ZooKeeperError with that code. */
export function isZooKeeperError(error: unknown, code: ErrorName): error is ZooKeeperError {
  return error instanceof ZooKeeperError && error.code === code;
}

/** Whether recovery needs a new session. Credentials rejected on a reconnect may be accepted in a new one. */
export function endsSession(error: unknown): boolean {
  return isZooKeeperError(error, 'SESSIONEXPIRED') || isZooKeeperError(error, 'AUTHFAILED');
}
