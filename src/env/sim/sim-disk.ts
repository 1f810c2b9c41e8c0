import { FileSystemError } from '../memory/file-system-error.ts';
import { canonical, FileTree, parentOf } from '../memory/file-tree.ts';
import { SimFile } from './sim-file.ts';
import type { SimRandom } from './sim-random.ts';

type NameChange =
  | { kind: 'put'; path: string; file: SimFile }
  | { kind: 'makeDirectory'; path: string }
  | { kind: 'rename'; from: string; to: string }
  | { kind: 'remove'; path: string }
  | { kind: 'removeDirectory'; path: string };

/** Faults and speed of a simulated disk; tests set them at any time. */
export interface DiskFaults {
  /** How long `sync` and `readAsync` take, drawn between the two. */
  minSyncMs: number;
  maxSyncMs: number;
  /** How many of the writes that may go to another thread do. */
  asideProbability: number;
  /**
   * A stall gives no sign before it holds writes, new files and renames too: who makes one on the main thread stands still.
   * Otherwise writes go to another thread from its beginning.
   */
  stallsSuddenly: boolean;
  /** How many of the reads that must not wait find their bytes in the page cache. */
  cachedProbability: number;
  /** Writes beyond this fail with ENOSPC, after taking what still fits. */
  capacityBytes: number;
  /** While set, every write and sync fails with EIO. */
  broken: boolean;
  /** Directories, as mounted disks: while one is in here, every write and sync below it fails with EIO. */
  readonly brokenDirectories: Set<string>;
  /** Mount points of devices that are gone: every call at or below one fails with EIO, including close and unlock. */
  readonly failedDevices: Set<string>;
  /** No file can be opened, for the process has too many open: EMFILE. */
  outOfDescriptors: boolean;
  /**
   * Directories in which nothing can be changed. EACCES leaves the files writable that are there, EROFS (read-only
   * from now on, as a file system becomes after an error) does not.
   */
  readonly unwritable: Map<string, 'EACCES' | 'EROFS'>;
}

/** Whoever has locked a directory keeps it for as long as it lives. */
interface LockHolder {
  readonly isAlive: boolean;
}

/** Whoever has asked for something hears of it in a turn of its own, while it lives. */
interface DiskUser extends LockHolder {
  suspend(): () => void;
  after(delayMs: number, label: string, action: () => void): unknown;
}

/** What ends a process from within one of its calls to the disk. */
interface PlannedCrash {
  callsLeft: number;
  readonly strike: () => void;
}

function touches(change: NameChange, directory: string): boolean {
  if (change.kind !== 'rename') return parentOf(change.path) === directory;
  return parentOf(change.from) === directory || parentOf(change.to) === directory;
}

function applyTo(tree: FileTree<SimFile>, change: NameChange): void {
  if (change.kind === 'put') tree.put(change.path, change.file);
  else if (change.kind === 'rename') tree.rename(change.from, change.to);
  else tree[change.kind](change.path);
}

/**
 * The disk of a simulated host. It outlives the host's processes; a power loss takes from it what was not
 * synced. Creations, renames and removals keep their order, as in a journaling file system: syncing a directory
 * makes its changes durable and all that came before them; a power loss keeps a random number of the rest.
 */
export class SimDisk {
  readonly faults: DiskFaults = {
    minSyncMs: 0.05,
    maxSyncMs: 2,
    asideProbability: 0.2,
    stallsSuddenly: false,
    cachedProbability: 0.5,
    capacityBytes: 2 ** 40,
    broken: false,
    brokenDirectories: new Set(),
    failedDevices: new Set(),
    outOfDescriptors: false,
    unwritable: new Map(),
  };
  /** Names keep their case and are found in any case: the default on macOS and Windows. */
  isCaseInsensitive = false;
  /**
   * As Node on Windows: an open file cannot be replaced, and a directory that contains one cannot be renamed or deleted. The
   * file itself can be renamed and unlinked, because libuv opens files with FILE_SHARE_DELETE. Set it before files are opened.
   */
  protectsOpenFiles = false;
  tree = new FileTree<SimFile>();
  readonly locks = new Map<string, LockHolder>();
  powerLosses = 0;
  private durableTree = new FileTree<SimFile>();
  private journal: NameChange[] = [];
  private readonly random: SimRandom;
  private plannedCrash: PlannedCrash | undefined;
  private stalls = 0;
  private atNextFile: (() => void) | undefined;
  /** Flushes that wait for the end of a stall. */
  private stalled: (() => void)[] = [];

  constructor(random: SimRandom) {
    this.random = random;
  }

  change(change: NameChange): void {
    applyTo(this.tree, change);
    this.journal.push(change);
    const { atNextFile } = this;
    if (change.kind !== 'put' || atNextFile === undefined) return;
    this.atNextFile = undefined;
    atNextFile();
  }

  /** The function returned makes durable what has changed in a directory until now, with all that came before it. */
  beginDirectorySync(path: string): () => void {
    const directory = canonical(path);
    const last = this.journal.findLast((change) => touches(change, directory));
    return () => {
      // Another sync may have had it meanwhile.
      const count = last === undefined ? 0 : this.journal.indexOf(last) + 1;
      for (const change of this.journal.splice(0, count)) applyTo(this.durableTree, change);
    };
  }

  losePower(): void {
    this.powerLosses += 1;
    const kept = this.random.below(this.journal.length + 1);
    for (const change of this.journal.slice(0, kept)) applyTo(this.durableTree, change);
    this.journal = [];
    for (const [, file] of this.durableTree.files()) file.losePower(this.random);
    this.tree = this.durableTree.clone();
  }

  /**
   * Calls `strike`, which is to end the process, within the call that changes something after so many others: the
   * call does nothing then, and whatever the code tries to do from there on fails. Returns what calls it off.
   */
  fallWithin(calls: number, strike: () => void): () => void {
    const plannedCrash = { callsLeft: calls, strike };
    this.plannedCrash = plannedCrash;
    return () => {
      if (this.plannedCrash === plannedCrash) this.plannedCrash = undefined;
    };
  }

  /** A call that changes something begins. */
  count(): void {
    if (this.plannedCrash === undefined || this.plannedCrash.callsLeft-- > 0) return;
    const { strike } = this.plannedCrash;
    this.plannedCrash = undefined;
    strike();
  }

  /** Flushes do not come back until the function returned is called; then they do, in any order. */
  stall(): () => void {
    let isOver = false;
    this.stalls++;
    return () => {
      if (isOver) return;
      isOver = true;
      this.stalls--;
      if (this.stalls > 0) return;
      for (const resume of this.stalled.splice(0)) resume();
    };
  }

  /** As {@link stall}, from the next file on that is made here, before its name is durable. */
  stallAtNextFile(): () => void {
    let end: (() => void) | undefined;
    const begin = (): void => {
      end = this.stall();
    };
    this.atNextFile = begin;
    return () => {
      if (this.atNextFile === begin) this.atNextFile = undefined;
      end?.();
    };
  }

  /**
   * A process waits for a flush within a call. Time cannot pass there: it has what it waits for, and stands still before it
   * can tell anybody.
   */
  blockIfStalled(process: DiskUser): void {
    if (this.isStalled) this.afterStall(process.suspend());
  }

  /** A process changes something within a call. */
  changesInTurn(process: DiskUser): void {
    if (this.faults.stallsSuddenly) this.blockIfStalled(process);
  }

  get isStalled(): boolean {
    return this.stalls > 0;
  }

  /** Calls `goOn` when the stall is over. */
  afterStall(resume: () => void): void {
    this.stalled.push(resume);
  }

  /**
   * Remembers the files of a directory; the function returned puts them back as they are now, as the configuration
   * of a container is when it starts anew. What has come since goes, or stays beside them. For a host that is down.
   */
  remember(directory: string): (since?: 'goes' | 'stays') => void {
    const files = [...this.tree.files(directory)].map(([path, file]) => {
      const content = Buffer.alloc(file.size);
      file.read(content, 0);
      return { path, content, modifiedMs: file.modifiedMs };
    });
    return (since = 'goes') => {
      const later = since === 'goes' ? [...this.tree.files(directory)] : [];
      for (const [path] of later) this.change({ kind: 'remove', path });
      for (const { path, content, modifiedMs } of files) {
        if (this.tree.file(path) !== undefined) continue;
        const file = new SimFile(modifiedMs);
        file.write(content, 0);
        file.sync(file.changeCount);
        this.change({ kind: 'makeDirectory', path: parentOf(path) });
        this.change({ kind: 'put', path, file });
      }
      for (const change of this.journal.splice(0)) applyTo(this.durableTree, change);
    };
  }

  /** Has what another disk shows in the place of its own files, all of it durable. Before a process has used it. */
  copyFrom(other: SimDisk): void {
    this.tree = other.tree.clone((file) => file.syncedCopy());
    this.durableTree = this.tree.clone();
    this.journal = [];
  }

  syncDelayMs(): number {
    return this.random.between(this.faults.minSyncMs, this.faults.maxSyncMs);
  }

  /** The page cache takes most writes at once, and some only when the device has taken others. */
  private writeDelayMs(): number {
    const { maxSyncMs } = this.faults;
    return this.random.chance(0.9) ? this.random.between(0.01, 0.1) : this.random.between(0.1, maxSyncMs);
  }

  /** Whether a write is made off the main thread. Of a process that distrusts the disk some are not, as with other disks. */
  writesAside(isDistrusted: boolean): boolean {
    const isWarned = this.isStalled && (isDistrusted || !this.faults.stallsSuddenly);
    return isWarned || this.random.chance(this.faults.asideProbability);
  }

  /** Whether the page cache has what a read wants. */
  hasCached(): boolean {
    return this.random.chance(this.faults.cachedProbability);
  }

  /** How much of a write is done some time before the rest; undefined for one that is done in one piece. */
  drawPartWritten(): number | undefined {
    return this.random.chance(0.1) ? this.random.between(0, 1) : undefined;
  }

  /** Does something for a process when the disk comes to it: after what was asked later, perhaps. */
  inTime<T>(process: DiskUser, label: string, kind: 'write' | 'sync', action: () => T): Promise<T> {
    return new Promise((resolve, reject) => {
      const begin = (): void => {
        const delayMs = kind === 'write' ? this.writeDelayMs() : this.syncDelayMs();
        process.after(delayMs, label, () => {
          if (this.isStalled) {
            this.afterStall(begin);
            return;
          }
          try {
            resolve(action());
          } catch (error) {
            if (!process.isAlive) throw error;
            reject(error);
          }
        });
      };
      begin();
    });
  }

  /** Throws EIO for a path on a failed device. */
  checkDevice(path: string): void {
    for (const mount of this.faults.failedDevices) {
      if (`${canonical(path)}/`.startsWith(`${canonical(mount)}/`))
        throw new FileSystemError('EIO', `the device of ${path} has failed`);
    }
  }

  isBroken(path: string): boolean {
    if (this.faults.broken) return true;
    for (const directory of this.faults.brokenDirectories) {
      if (canonical(path).startsWith(`${canonical(directory)}/`)) return true;
    }
    return false;
  }

  /** Why nothing can be changed in the directory of a path, or not even in its files; undefined when all can. */
  refusal(path: string): 'EACCES' | 'EROFS' | undefined {
    for (const [directory, code] of this.faults.unwritable) {
      if (canonical(path).startsWith(`${canonical(directory)}/`)) return code;
    }
    return undefined;
  }

  usedBytes(): number {
    let used = 0;
    for (const [, file] of this.tree.files()) used += file.size;
    return used;
  }
}
