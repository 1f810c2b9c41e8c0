import { CoalescedTask } from '../../../base/coalesced-task.ts';
import type { Disk } from '../../../env/disk.ts';
import { syncDirectoryAsync } from '../../../env/off-thread.ts';

/** Tracks which names in a log directory are durable, so that all of its logs share one sync. */
export class DirectoryEntries {
  private readonly syncs: CoalescedTask;
  private changes = 0;
  private syncedChanges = 0;

  constructor(disk: Disk, logDir: string) {
    this.syncs = new CoalescedTask(async () => {
      const { changes } = this;
      await syncDirectoryAsync(disk, logDir);
      this.syncedChanges = changes;
    });
  }

  /** Call after a name was created or changed. Returns the number of that change. */
  changed(): number {
    return ++this.changes;
  }

  isDurable(change: number): boolean {
    return change <= this.syncedChanges;
  }

  /** Resolves when all current names are durable. */
  sync(): Promise<void> {
    return this.syncs.run();
  }
}
