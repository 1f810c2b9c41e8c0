import { basename } from 'node:path';
import type { Env } from '../../env/env.ts';
import { listAsync, removeDirectoryAsync, renameAsync, syncDirectoryAsync } from '../../env/off-thread.ts';
import { listLogs, listSnapshots } from './file-names.ts';

/** `diverged`: the leader appears to lack committed transactions of this server. `replaced`: there is no sign of that. */
export type CopyKind = 'diverged' | 'replaced';

/** How many of the oldest copies of each kind are kept, in addition to the newest. */
const OLDEST_KEPT: Record<CopyKind, number> = { diverged: 4, replaced: 0 };
const COPY_NAME = /^(?:diverged|replaced)\.(\d+)$/;
/** Prefix of the copy that is being made. After a crash, it shows where the remaining files belong. */
const PENDING = 'pending.';

interface SetAsideOptions {
  snapDirectory: string;
  logDirectory: string;
  /** Throws if the directories may no longer be modified. */
  checkHeld(): void;
}

/** Keeps the data that a synchronization discards, in numbered subdirectories that no server loads. */
export class SetAside {
  private readonly env: Pick<Env, 'disk' | 'log'>;
  private readonly options: SetAsideOptions;
  private readonly parents: readonly string[];

  constructor(env: Pick<Env, 'disk' | 'log'>, options: SetAsideOptions) {
    this.env = env;
    this.options = options;
    this.parents = [...new Set([options.snapDirectory, options.logDirectory])];
  }

  /** The name of the copy that was begun and not finished. */
  pending(): string | undefined {
    const names = this.env.disk.list(this.options.snapDirectory);
    return names.find((name) => name.startsWith(PENDING))?.slice(PENDING.length);
  }

  /** Where the files of an unfinished copy go. */
  pendingPath(name: string): string {
    return `${this.options.snapDirectory}/${PENDING}${name}`;
  }

  /** Creates the directory of a new copy, and returns the copy's name. */
  async begin(kind: CopyKind): Promise<string> {
    const { disk } = this.env;
    // Its synchronization was interrupted before any data was discarded.
    const abandoned = this.pending();
    if (abandoned !== undefined) await this.remove(this.pendingPath(abandoned));
    const name = `${kind}.${Math.max(0, ...(await this.copies()).map(numberOf)) + 1}`;
    this.options.checkHeld();
    disk.makeDirectory(this.pendingPath(name));
    await syncDirectoryAsync(disk, this.options.snapDirectory);
    return name;
  }

  /** Moves all snapshots, and then all logs, into a copy. Logs stay on their own device. */
  async moveFiles(name: string): Promise<void> {
    const { disk } = this.env;
    const { snapDirectory, logDirectory } = this.options;
    await this.move(listSnapshots(disk, snapDirectory), snapDirectory, this.pendingPath(name));
    let target = this.pendingPath(name);
    if (logDirectory !== snapDirectory) {
      target = `${logDirectory}/${name}`;
      this.options.checkHeld();
      disk.makeDirectory(target);
      await syncDirectoryAsync(disk, logDirectory);
    }
    await this.move(listLogs(disk, logDirectory), logDirectory, target);
  }

  /** Gives a copy its final name, logs where it is, and removes surplus copies of its kind. */
  async finish(name: string): Promise<void> {
    const { disk, log } = this.env;
    const { snapDirectory } = this.options;
    this.options.checkHeld();
    await renameAsync(disk, this.pendingPath(name), `${snapDirectory}/${name}`);
    await syncDirectoryAsync(disk, snapDirectory);
    const kind = name.startsWith('diverged') ? 'diverged' : 'replaced';
    const place = this.pathsOf(name)
      .filter((path) => disk.stat(path) !== undefined)
      .join(' and ');
    if (kind === 'replaced')
      log.info(`the files that the leader's snapshot replaces are set aside in ${place}`);
    else {
      log.warn(
        `this server had data that its leader appears to lack, and no longer serves it. The data is set aside in ${place}. ` +
          'If znodes are missing, restore it as docs/operations/zookeeper-data.md describes. Otherwise delete that copy',
      );
    }
    const sameKind = (await this.copies()).filter((each) => each.startsWith(kind));
    for (const surplus of sameKind.slice(OLDEST_KEPT[kind], -1)) {
      log[kind === 'diverged' ? 'warn' : 'info']('removing data that was set aside earlier', {
        name: surplus,
      });
      for (const path of this.pathsOf(surplus)) await this.remove(path);
    }
  }

  private pathsOf(name: string): string[] {
    return this.parents.map((parent) => `${parent}/${name}`);
  }

  /** The names of the finished copies, oldest first. */
  private async copies(): Promise<string[]> {
    const lists = await Promise.all(this.parents.map((parent) => listAsync(this.env.disk, parent)));
    const names = [...new Set(lists.flat())].filter((name) => COPY_NAME.test(name));
    return names.sort((a, b) => numberOf(a) - numberOf(b));
  }

  private async move(files: readonly { path: string }[], from: string, to: string): Promise<void> {
    const { disk } = this.env;
    for (const { path } of files) {
      this.options.checkHeld();
      await renameAsync(disk, path, `${to}/${basename(path)}`);
    }
    await Promise.all([to, from].map((directory) => syncDirectoryAsync(disk, directory)));
  }

  private remove(path: string): Promise<void> {
    this.options.checkHeld();
    return removeDirectoryAsync(this.env.disk, path);
  }
}

function numberOf(name: string): number {
  return Number(COPY_NAME.exec(name)?.[1]);
}
