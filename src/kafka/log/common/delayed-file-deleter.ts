import type { Env } from '../../../env/env.ts';
import {
  listAsync,
  removeAsync,
  removeDirectoryAsync,
  statAsync,
  withoutRetries,
} from '../../../env/off-thread.ts';
import type { Timer } from '../../../env/timers.ts';
import type { DescriptorRetry } from './descriptor-retry.ts';
import type { LogDirFailures } from './log-dir-failures.ts';
import { isDiskError, LogError } from './log-error.ts';

/** Smaller files are quick to delete. */
export const LARGE_BYTES = 1024 * 1024;
/** How long to wait before retrying a file that is still open, or a directory that contains one. */
const RETRY_MS = 1000;
/** How long a shutdown goes on deleting files. */
const FINISH_MS = 1000;

export interface FileDeletion {
  readonly logDir: string;
  /** A function, because the log's directory may be renamed during the delay. */
  readonly directory: () => string;
  /** Files, and directories to delete recursively. */
  readonly names: readonly string[];
  readonly delayMs: number;
  /** Runs an action once the files are no longer in use. */
  readonly onceUnused?: (action: () => void) => void;
}

/**
 * Deletes renamed files after a delay, off the main thread. Large files are deleted one at a time per log
 * directory, because deletion time grows with file size and many at once would starve other disk I/O.
 */
export class DelayedFileDeleter {
  private readonly env: Env;
  private readonly failures: LogDirFailures;
  private readonly descriptorRetry: DescriptorRetry;
  private readonly waiting = new Map<() => void, Timer>();
  private readonly queues = new Map<string, Promise<void>>();
  /** The paths whose removal an open file has prevented. */
  private readonly postponed = new Set<string>();
  /** Set at shutdown. No removal starts after this time. */
  private deadlineMs: number | undefined;

  constructor(env: Env, failures: LogDirFailures, descriptorRetry: DescriptorRetry) {
    this.env = env;
    this.failures = failures;
    this.descriptorRetry = descriptorRetry;
  }

  schedule(removal: FileDeletion): void {
    const { logDir, delayMs, onceUnused = (action) => action() } = removal;
    const begin = () => {
      this.waiting.delete(begin);
      onceUnused(() => {
        const before = this.queues.get(logDir) ?? Promise.resolve();
        this.queues.set(
          logDir,
          before.then(() => this.removeAll(removal)),
        );
      });
    };
    this.waiting.set(begin, this.env.timers.after(delayMs, begin));
  }

  /** Starts the scheduled deletions now. */
  skipDelays(): void {
    for (const [begin, timer] of [...this.waiting]) {
      timer.cancel();
      begin();
    }
  }

  /** Runs the scheduled deletions now, at shutdown. What remains after {@link FINISH_MS} is left for the next start. */
  async finish(): Promise<void> {
    this.deadlineMs = this.env.clock.monotonicMs() + FINISH_MS;
    this.skipDelays();
    await Promise.all(this.queues.values());
  }

  private async removeAll({ logDir, directory, names }: FileDeletion): Promise<void> {
    if (this.failures.isOffline(logDir)) return;
    try {
      await this.descriptorRetry.run(() =>
        this.failures.guardRepeatableAsync(logDir, `remove ${directory()}/${names[0]}`, async () => {
          for (const name of names) await this.removeOrPostpone(logDir, directory, name);
        }),
      );
    } catch (error) {
      if (!(error instanceof LogError)) throw error;
      this.env.log.error(error.message);
    }
  }

  /** Does not wait for an open file, which would delay the other removals and the shutdown. */
  private async removeOrPostpone(logDir: string, directory: () => string, name: string): Promise<void> {
    const { clock, disk, log } = this.env;
    if (this.deadlineMs !== undefined && clock.monotonicMs() >= this.deadlineMs) return;
    const path = `${directory()}/${name}`;
    const isRetry = this.postponed.delete(path);
    try {
      await this.remove(logDir, path);
    } catch (error) {
      if (!isDiskError(error)) throw error;
      // Windows and NFS keep a deleted file in its directory until it is closed.
      const isOpen = error.code === 'ENOTEMPTY' || error.code === 'EBUSY';
      if (!isOpen && !disk.heldFiles?.mayHaveCaused(error, path)) throw error;
      if (!isRetry) log.info(`${path} is removed later, because a file may still be open: ${error.message}`);
      // At shutdown, leave the deletion for the next start.
      if (this.deadlineMs !== undefined) return;
      this.postponed.add(path);
      this.schedule({ logDir, directory, names: [name], delayMs: RETRY_MS });
    }
  }

  private async remove(logDir: string, path: string): Promise<void> {
    const { disk, log } = this.env;
    const found = await statAsync(disk, path);
    // If the log directory has gone offline, another process may own it by now.
    if (found === undefined || this.failures.isOffline(logDir)) return;
    if (found.kind !== 'directory') {
      await withoutRetries(disk, () => removeAsync(disk, path));
      return;
    }
    for (const name of await listAsync(disk, path)) {
      const each = `${path}/${name}`;
      if (((await statAsync(disk, each))?.size ?? 0) >= LARGE_BYTES) await this.remove(logDir, each);
    }
    if (this.failures.isOffline(logDir)) return;
    await withoutRetries(disk, () => removeDirectoryAsync(disk, path));
    log.info(`Removed ${path}`);
  }
}
