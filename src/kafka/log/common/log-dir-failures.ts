import { isOutOfDescriptors } from '../../../base/out-of-descriptors.ts';
import { isError } from '../../../base/realm.ts';
import { describeDiskError, isDiskError, storageError } from './log-error.ts';

/** Tracks failed log directories. A failed directory stays offline until the broker restarts. */
export class LogDirFailures {
  private readonly failed = new Map<string, Error>();
  private readonly onFailure: (logDir: string, what: string, error: Error) => void;

  /**
   * `onFailure` is called once per directory, from inside the failing operation, so it must defer its work.
   */
  constructor(onFailure: (logDir: string, what: string, error: Error) => void) {
    this.onFailure = onFailure;
  }

  isOffline(logDir: string): boolean {
    return this.failed.has(logDir);
  }

  fail(logDir: string, what: string, error: Error): void {
    if (this.failed.has(logDir)) return;
    this.failed.set(logDir, error);
    this.onFailure(logDir, what, error);
  }

  /** Runs disk I/O. A disk error takes the directory offline and is thrown as KAFKA_STORAGE_ERROR. */
  guard<T>(logDir: string, what: string, action: () => T): T {
    this.check(logDir);
    try {
      return action();
    } catch (error) {
      throw this.translate(logDir, what, error);
    }
  }

  async guardAsync<T>(logDir: string, what: string, action: () => Promise<T>): Promise<T> {
    this.check(logDir);
    try {
      return await action();
    } catch (error) {
      throw this.translate(logDir, what, error);
    }
  }

  /**
   * Like {@link LogDirFailures.guard}, for work that can be retried if opening a file fails. Running out of
   * file descriptors throws KAFKA_STORAGE_ERROR but leaves the directory online. Apache takes it offline.
   */
  guardRepeatable<T>(logDir: string, what: string, action: () => T): T {
    this.check(logDir);
    try {
      return action();
    } catch (error) {
      throw this.translateRepeatable(logDir, what, error);
    }
  }

  /** Returns the error that {@link LogDirFailures.guardRepeatable} throws. */
  translateRepeatable(logDir: string, what: string, error: unknown): unknown {
    return this.translate(logDir, what, toRetriableError(logDir, what, error));
  }

  /** See {@link LogDirFailures.guardRepeatable}. */
  guardRepeatableAsync<T>(logDir: string, what: string, action: () => Promise<T>): Promise<T> {
    return this.guardAsync(logDir, what, async () => {
      try {
        return await action();
      } catch (error) {
        throw toRetriableError(logDir, what, error);
      }
    });
  }

  /** Throws KAFKA_STORAGE_ERROR if the directory is offline. */
  check(logDir: string): void {
    const earlier = this.failed.get(logDir);
    if (earlier !== undefined) {
      throw storageError(`log directory ${logDir} is offline since an earlier error: ${earlier.message}`);
    }
  }

  /** Returns the error to throw. A disk error takes the directory offline. */
  translate(logDir: string, what: string, error: unknown): unknown {
    if (!isDiskError(error)) return error;
    this.fail(logDir, what, error);
    return failed(logDir, what, error);
  }
}

function failed(logDir: string, what: string, error: Error): Error {
  return storageError(`cannot ${what} in log directory ${logDir}: ${describeDiskError(error)}`, error);
}

/** Converts an out-of-descriptors error, so that it does not count as a directory failure. */
function toRetriableError(logDir: string, what: string, error: unknown): unknown {
  return isError(error) && isOutOfDescriptors(error) ? failed(logDir, what, error) : error;
}
