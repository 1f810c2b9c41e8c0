/** How a file is opened: `read` must exist; `write` is read and write and creates; `create` must not exist. */
export type OpenMode = 'read' | 'write' | 'create';

/**
 * An open file, addressed by position. Writes go to the page cache and are lost with the machine until `sync`
 * has come back; the simulated disk takes that literally.
 */
export interface DiskFile {
  readonly path: string;
  size(): number;
  /** Writes all chunks at `position` in one vectored call; throws on a full disk. */
  write(chunks: readonly Uint8Array[], position: number): void;
  /**
   * As `write`, off the main thread where that is quicker, or the disk slow; undefined when it is done already. Until it
   * is, the chunks must not change. What comes of several that are under way at the same place, or of one and a
   * `truncate`, nobody can tell.
   */
  writeAsync?(chunks: readonly Uint8Array[], position: number): Promise<void> | undefined;
  /**
   * A write and its sync as one call of another thread, for a file of which all else is synced. Undefined, with nothing
   * written, where `writeAsync` and `sync` do as well.
   */
  writeDurably?(bytes: Uint8Array, position: number): Promise<void> | undefined;
  /** Fills `target` from `position` as far as the file goes; returns the bytes read. */
  read(target: Uint8Array, position: number): number;
  /** As `read`, off the main thread: for long reads that may have to wait for the disk. */
  readAsync(target: Uint8Array, position: number): Promise<number>;
  /** Fills all of `target` if that takes no wait for the device; false tells nothing else, and may leave anything in it. */
  readCached?(target: Uint8Array, position: number): boolean;
  truncate(length: number): void;
  /** As `truncate`, off the main thread: the more is cut off, the longer it takes. Undefined when it is done already. */
  truncateAsync?(length: number): Promise<void> | undefined;
  /** fdatasync off the main thread. Covers every write made before the call. */
  sync(): Promise<void>;
  /** fdatasync that blocks; for start-up and shutdown. */
  syncNow(): void;
  /** Always frees the descriptor, but can throw: a failed device or NFS reports errors here. */
  close(): void;
}

export interface DiskStat {
  kind: 'file' | 'directory' | 'other';
  size: number;
  modifiedMs: number;
}

/**
 * Files and directories. Calls are synchronous unless they wait for the device; failures carry Node's error
 * codes (`ENOENT`, `EACCES`, `ENOSPC`, ...) in `code`.
 */
export interface Disk {
  open(path: string, mode: OpenMode, permissions?: number): DiskFile;
  /**
   * As `open`, off the main thread; `update` is read and write and must exist. Like all calls that end in `Async` it looks the
   * path up at some time before it resolves: a rename meanwhile may come first.
   */
  openAsync?(path: string, mode: 'read' | 'update' | 'create'): Promise<DiskFile>;
  readFile(path: string): Buffer;
  /** Undefined when nothing is there. */
  stat(path: string): DiskStat | undefined;
  statAsync?(path: string): Promise<DiskStat | undefined>;
  /** Names in a directory, sorted. */
  list(path: string): string[];
  listAsync?(path: string): Promise<string[]>;
  /** Creates a directory and its parents; silent when it exists. */
  makeDirectory(path: string, permissions?: number): void;
  /** Atomic; replaces a file at `to`. Durable only after `syncDirectory` of the parent. */
  rename(from: string, to: string): void;
  renameAsync?(from: string, to: string): Promise<void>;
  setModified(path: string, modifiedMs: number): void;
  /** Of a file or directory that is there; absent where a disk knows no owners. */
  setPermissions?(path: string, permissions: number): void;
  /** Removes a file; silent when it is gone already. */
  remove(path: string): void;
  /** As `remove`, off the main thread: the larger a file, the longer its removal takes. */
  removeAsync?(path: string): Promise<void>;
  /** Removes a directory with all that is in it; silent when it is gone already. */
  removeDirectory(path: string): void;
  /** As `removeDirectory`, off the main thread. */
  removeDirectoryAsync?(path: string): Promise<void>;
  /** Makes creations, renames and removals in a directory durable. */
  syncDirectory(path: string): void;
  /** As `syncDirectory`, off the main thread. Covers every change made before the call. */
  syncDirectoryAsync?(path: string): Promise<void>;
  /**
   * Takes a directory for this process alone by its `.lock` file, until released (or the process ends).
   * Undefined when a living process has it, this one included. `onLost` is told when another process has taken it over,
   * as happens to one that stood still: from then on nothing in there may be changed.
   */
  lock(path: string, onLost?: () => void): DiskLock | undefined;
  /** From now on `writeAsync` leaves the main thread always, on the device that holds `path`, however quick that is. */
  distrust?(path: string): void;
  /** Bytes of the volume that holds `path`. */
  volume(path: string): { totalBytes: number; usableBytes: number };
}

export interface DiskLock {
  /**
   * Tells this directory, on this run of the machine, from all others, copies of it included: who has the lock and
   * finds the same identity written down by an earlier holder knows that this one is gone. Without one nobody can know.
   */
  readonly identity?: string;
  /** Always releases the lock, but throws when the disk has failed. */
  release(): void;
}
