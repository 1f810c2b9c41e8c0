import { FileSystemError } from '../memory/file-system-error.ts';
import { canonical, FileTree, parentOf } from '../memory/file-tree.ts';
import { DiskThreads } from '../queue/disk-threads.ts';
import { OtherPrograms } from './other-programs.ts';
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
  /** Range of the random duration of `sync` and `readAsync`. */
  minSyncMs: number;
  maxSyncMs: number;
  /** The additional duration of an fsync of a directory (0 bytes) or of a file with so many unsynced bytes. */
  extraSyncMs: ((bytes: number) => number) | undefined;
  /** The additional duration of a `readAsync` of a file. */
  extraReadMs: ((path: string) => number) | undefined;
  /**
   * Limits the concurrent calls of a process as the real disk does for a directory. The others wait in order. Set it before the
   * process uses the disk.
   */
  threads: number | undefined;
  /** Probability that `writeAsync` runs off the main thread. */
  asideProbability: number;
  /**
   * If set, a stall starts without warning and also blocks writes, file creations and renames, which pauses a
   * process that makes them on the main thread. Otherwise, writes move to another thread as soon as the stall
   * starts.
   */
  stallsSuddenly: boolean;
  /** Probability that `readCached` finds its bytes in the page cache. */
  cachedProbability: number;
  /** Writes beyond this capacity fail with ENOSPC, after writing the part that fits. */
  capacityBytes: number;
  /** While set, every write and sync fails with EIO. */
  broken: boolean;
  /** Selects the syncs of files that fail with EIO. Their bytes stay readable, but no later sync writes them. */
  failsSync: ((path: string) => boolean) | undefined;
  /** Directories treated as broken mounts: every write and sync below them fails with EIO. */
  readonly brokenDirectories: Set<string>;
  /** Mount points of devices that are gone: every call at or below one fails with EIO, including close and unlock. */
  readonly failedDevices: Set<string>;
  /** Mount points of devices that fail every read of a file with EIO, but still take writes. */
  readonly unreadableDevices: Set<string>;
  /** While set, opening a file fails with EMFILE. */
  outOfDescriptors: boolean;
  /**
   * Directories whose entries cannot be changed. With EACCES, existing files stay writable. With EROFS (as
   * when a file system is remounted read-only after an error), they do not.
   */
  readonly unwritable: Map<string, 'EACCES' | 'EROFS'>;
}

/** A process keeps its directory lock for as long as it is alive. */
interface LockHolder {
  readonly isAlive: boolean;
}

/** A process that uses the disk. It gets each result in a separate turn, if it is still alive. */
interface DiskUser extends LockHolder {
  suspend(): () => void;
  after(delayMs: number, label: string, action: () => void): unknown;
}

/** An asynchronous call. A write takes little time, and a removal as long as a sync. A `write-through` is a sync that waits for no thread. */
export type DiskCall = 'write' | 'removal' | 'sync' | 'write-through';

/** A crash scheduled to happen inside a disk call. */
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
 * The disk of a simulated host. It outlives the host's processes, and a power loss discards unsynced data.
 * Creations, renames and removals stay ordered, as in a journaling file system: syncing a directory makes its
 * changes and all earlier ones durable, and a power loss keeps a random prefix of the rest.
 */
export class SimDisk {
  readonly faults: DiskFaults = {
    minSyncMs: 0.05,
    maxSyncMs: 2,
    extraSyncMs: undefined,
    extraReadMs: undefined,
    threads: undefined,
    asideProbability: 0.2,
    stallsSuddenly: false,
    cachedProbability: 0.5,
    capacityBytes: 2 ** 40,
    broken: false,
    failsSync: undefined,
    brokenDirectories: new Set(),
    failedDevices: new Set(),
    unreadableDevices: new Set(),
    outOfDescriptors: false,
    unwritable: new Map(),
  };
  /** Names preserve case but match case-insensitively, the default on macOS and Windows. */
  isCaseInsensitive = false;
  /**
   * As Node on Windows: an open file cannot be replaced, and a directory that contains one cannot be renamed or deleted. The
   * file itself can be renamed and unlinked, because libuv opens files with FILE_SHARE_DELETE. Set it before files are opened.
   */
  protectsOpenFiles = false;
  /** The code of every error that an open file causes, as on WSL's drives and SMB shares. Default: Windows' own codes. */
  openFileErrorCode: 'EACCES' | undefined;
  /** Matches the names that cannot be created. */
  invalidNames: RegExp | undefined;
  readonly otherPrograms: OtherPrograms;
  tree: FileTree<SimFile> = new FileTree();
  readonly locks: Map<string, LockHolder> = new Map();
  powerLosses = 0;
  /** The names that are sure to survive a power loss. */
  durableTree: FileTree<SimFile> = new FileTree();
  private journal: NameChange[] = [];
  private readonly random: SimRandom;
  private plannedCrash: PlannedCrash | undefined;
  private stalls = 0;
  private atNextFile: (() => void) | undefined;
  /** Flushes that wait for the end of a stall. */
  private stalled: (() => void)[] = [];
  private readonly threads = new WeakMap<DiskUser, DiskThreads>();

  constructor(random: SimRandom) {
    this.random = random;
    this.otherPrograms = new OtherPrograms(random.branch('other programs'));
  }

  change(change: NameChange): void {
    applyTo(this.tree, change);
    this.journal.push(change);
    const { atNextFile } = this;
    if (change.kind !== 'put' || atNextFile === undefined) return;
    this.atNextFile = undefined;
    atNextFile();
  }

  /** Returns a function that makes the directory's changes so far durable, along with all earlier changes. */
  beginDirectorySync(path: string): () => void {
    const directory = canonical(path);
    const last = this.journal.findLast((change) => touches(change, directory));
    return () => {
      // Another sync may already have covered these changes.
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
   * After `calls` more modifying calls, runs `strike` inside the next one. `strike` must end the process, so
   * that this call has no effect and later calls fail. Returns a function that cancels the crash.
   */
  crashWithin(calls: number, strike: () => void): () => void {
    const plannedCrash = { callsLeft: calls, strike };
    this.plannedCrash = plannedCrash;
    return () => {
      if (this.plannedCrash === plannedCrash) this.plannedCrash = undefined;
    };
  }

  /** Called at the start of every modifying call. */
  count(): void {
    if (this.plannedCrash === undefined || this.plannedCrash.callsLeft-- > 0) return;
    const { strike } = this.plannedCrash;
    this.plannedCrash = undefined;
    strike();
  }

  /** Blocks flushes until the returned function is called. They then complete in any order. */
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

  /** Like {@link stall}, but starts when the next file is created, before its name is durable. */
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
   * Models a blocking flush during a stall. Virtual time cannot pass inside a call, so the call completes and
   * the process is paused before it can send anything.
   */
  blockIfStalled(process: DiskUser): void {
    if (this.isStalled) this.afterStall(process.suspend());
  }

  /** Called when a process makes a synchronous change. */
  changesInTurn(process: DiskUser): void {
    if (this.faults.stallsSuddenly) this.blockIfStalled(process);
  }

  get isStalled(): boolean {
    return this.stalls > 0;
  }

  /** Calls `resume` when the stall ends. */
  afterStall(resume: () => void): void {
    this.stalled.push(resume);
  }

  /**
   * Saves a directory's files and returns a function that restores them, as a restarted container resets its
   * configuration. Files created since then are removed or kept. Restore only while the host is down.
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

  /**
   * Replaces this disk's files with a fully synced copy of another disk. Call it before any process uses this
   * disk.
   */
  copyFrom(other: SimDisk): void {
    this.tree = other.tree.clone((file) => file.syncedCopy());
    this.durableTree = this.tree.clone();
    this.journal = [];
  }

  syncDelayMs(): number {
    return this.random.between(this.faults.minSyncMs, this.faults.maxSyncMs);
  }

  readDelayMs(path: string): number {
    return this.syncDelayMs() + (this.faults.extraReadMs?.(path) ?? 0);
  }

  /** The page cache accepts most writes immediately, but some wait for the device. */
  private writeDelayMs(): number {
    const { maxSyncMs } = this.faults;
    return this.random.chance(0.9) ? this.random.between(0.01, 0.1) : this.random.between(0.1, maxSyncMs);
  }

  /**
   * Whether a write runs off the main thread. As with other Disk implementations, some do not, even if the
   * disk is distrusted.
   */
  writesAside(isDistrusted: boolean): boolean {
    const isWarned = this.isStalled && (isDistrusted || !this.faults.stallsSuddenly);
    return isWarned || this.random.chance(this.faults.asideProbability);
  }

  /** Whether a read hits the page cache. */
  hasCached(): boolean {
    return this.random.chance(this.faults.cachedProbability);
  }

  /** The fraction of a write that completes before the rest; undefined if it completes at once. */
  drawPartWritten(): number | undefined {
    return this.random.chance(0.1) ? this.random.between(0, 1) : undefined;
  }

  /** Runs `action` for a process after a random disk delay, so calls can complete out of order. A sync is that of `file`. */
  inTime<T>(process: DiskUser, label: string, kind: DiskCall, action: () => T, file?: SimFile): Promise<T> {
    return new Promise((resolve, reject) => {
      const begin = (leave: () => void): void => {
        const isSync = kind === 'sync' || kind === 'write-through';
        const extraMs = isSync ? this.faults.extraSyncMs?.(file?.unsyncedBytes ?? 0) : undefined;
        const delayMs = kind === 'write' ? this.writeDelayMs() : this.syncDelayMs() + (extraMs ?? 0);
        process.after(delayMs, label, () => {
          if (this.isStalled) {
            this.afterStall(() => begin(leave));
            return;
          }
          leave();
          try {
            resolve(action());
          } catch (error) {
            if (!process.isAlive) throw error;
            reject(error);
          }
        });
      };
      this.inThread(process, kind, begin);
    });
  }

  /** Calls `begin` when one of the process's {@link DiskFaults.threads} is free. `leave` frees it again. */
  inThread(process: DiskUser, kind: DiskCall | 'read', begin: (leave: () => void) => void): void {
    const count = this.faults.threads;
    if (count === undefined || kind === 'write-through') {
      begin(() => undefined);
      return;
    }
    const threads = this.threads.get(process) ?? new DiskThreads(count);
    this.threads.set(process, threads);
    if (kind === 'sync') threads.enterSync(() => begin(() => threads.leaveSync()));
    else threads.enter(() => begin(() => threads.leave()));
  }

  /** Throws EIO for a path on a failed device. */
  checkDevice(path: string): void {
    if (isOnAny(this.faults.failedDevices, path))
      throw new FileSystemError('EIO', `the device of ${path} has failed`);
  }

  isReadable(path: string, file: SimFile, position: number, length: number): boolean {
    return file.isReadable(position, length) && !isOnAny(this.faults.unreadableDevices, path);
  }

  isBroken(path: string): boolean {
    if (this.faults.broken) return true;
    for (const directory of this.faults.brokenDirectories) {
      if (canonical(path).startsWith(`${canonical(directory)}/`)) return true;
    }
    return false;
  }

  /** The error for changing a path in an unwritable directory; undefined if it is writable. */
  refusal(path: string): 'EACCES' | 'EROFS' | undefined {
    for (const [directory, code] of this.faults.unwritable) {
      if (canonical(path).startsWith(`${canonical(directory)}/`)) return code;
    }
    return undefined;
  }

  usedBytes(): number {
    return this.tree.totalBytes((file) => file.size);
  }
}

function isOnAny(mounts: ReadonlySet<string>, path: string): boolean {
  for (const mount of mounts) if (`${canonical(path)}/`.startsWith(`${canonical(mount)}/`)) return true;
  return false;
}
