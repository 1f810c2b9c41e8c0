import type { DiskLock } from '../env/disk.ts';
import type { Log } from '../env/log.ts';

/** Releases the lock of a data directory. That often follows a failure of its disk, so an error is only logged. */
export function releaseLock(lock: DiskLock, log: Log): void {
  try {
    lock.release();
  } catch (error) {
    log.warn('the lock of a data directory is released, but its .lock file could not be cleared', { error });
  }
}
