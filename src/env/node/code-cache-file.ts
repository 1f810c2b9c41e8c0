/**
 * The files of the code cache. V8 executes their content without validating it, so they must be intact and
 * writable only by this user or root.
 *
 * Format: the length and the CRC-32 of the index (4 bytes each, big-endian), the index as JSON, and the data
 * of the entries.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { crc32 } from 'node:zlib';

/** Above this total size, the oldest files are deleted. A server's file has about 3 MiB. */
const MAX_DIRECTORY_BYTES = 64 * 2 ** 20;
const OWN_FILE = /\.v8cache(?:\.\w+)?$/;
/** A temporary file that is this much older than the newest file belongs to a process that was killed. */
const ABANDONED_AFTER_MS = 60_000;
const HEADER_BYTES = 8;

export interface CacheEntry {
  /** The CRC-32 of the source followed by the data, so it detects both changed source and damaged data. */
  readonly checksum: number;
  readonly data: Buffer;
}

/** The offset counts from the end of the index. */
type IndexEntry = readonly [offset: number, length: number, checksum: number];

/** The path of the cache file with this name. Undefined if the user has no cache directory. */
export function cacheFilePath(name: string): string | undefined {
  const { STREAMKEEPER_CODE_CACHE_FILE: shared = '', XDG_CACHE_HOME, LOCALAPPDATA, HOME = '' } = process.env;
  // For container images, which move between hosts: a name depends on the processor, but the content does not.
  if (isAbsolute(shared)) return shared;
  const usual =
    process.platform === 'win32'
      ? LOCALAPPDATA
      : join(HOME, process.platform === 'darwin' ? 'Library/Caches' : '.cache');
  const base = [XDG_CACHE_HOME, usual].find((path) => path !== undefined && isAbsolute(path));
  return base && join(base, 'streamkeeper', `${name}.v8cache`);
}

/** Windows has neither owners nor modes in `Stats`, and restricts a user's profile through ACLs. */
function isOwn({ uid }: Stats): boolean {
  return process.geteuid === undefined || uid === process.geteuid();
}

function isPrivate(stats: Stats): boolean {
  return process.geteuid === undefined || ((isOwn(stats) || stats.uid === 0) && (stats.mode & 0o022) === 0);
}

/** The cache is optional: a missing, full or read-only disk, or Node's permission model, only disables it. */
function unlessRefused<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    const { syscall, code } = error as NodeJS.ErrnoException;
    if (syscall === undefined && code !== 'ERR_ACCESS_DENIED') throw error;
    return undefined;
  }
}

/** Reads entries on demand. Has none if the file is missing, damaged, or writable by another user. */
export class CacheFileReader {
  private readonly path: string;
  private file: number | undefined;
  private index: ReadonlyMap<string, IndexEntry> = new Map();
  private dataAt = 0;

  constructor(path: string) {
    this.path = path;
    const header = this.read(0, HEADER_BYTES, Buffer.allocUnsafe);
    const index = header && this.read(HEADER_BYTES, header.readUInt32BE(0), Buffer.allocUnsafe);
    this.close();
    if (index === undefined || index.length === 0 || crc32(index) !== header?.readUInt32BE(4)) return;
    this.index = new Map(JSON.parse(index.toString()) as [string, IndexEntry][]);
    this.dataAt = HEADER_BYTES + index.length;
  }

  names(): string[] {
    return [...this.index.keys()];
  }

  /** The caller must verify the checksum: another process may have replaced the file. */
  entry(name: string, allocate: (bytes: number) => Buffer): CacheEntry | undefined {
    const [offset, length = 0, checksum = 0] = this.index.get(name) ?? [];
    const data = offset === undefined ? undefined : this.read(this.dataAt + offset, length, allocate);
    return data && { checksum, data };
  }

  /** Releases the file descriptor. The next read opens the file again. */
  close(): void {
    if (this.file !== undefined) closeSync(this.file);
    this.file = undefined;
  }

  private read(position: number, length: number, allocate: (bytes: number) => Buffer): Buffer | undefined {
    return unlessRefused(() => {
      this.file ??= openPrivateFile(this.path);
      if (this.file === undefined || length > MAX_DIRECTORY_BYTES) return undefined;
      const bytes = allocate(length);
      return readSync(this.file, bytes, 0, length, position) === length ? bytes : undefined;
    });
  }
}

function openPrivateFile(path: string): number | undefined {
  if (!isPrivate(statSync(dirname(path)))) return undefined;
  const file = openSync(path, 'r');
  if (isPrivate(fstatSync(file))) return file;
  closeSync(file);
  return undefined;
}

/**
 * Replaces the file atomically. `entries` is called only if the file can be written. There is no fsync,
 * because the checksum detects an incomplete file.
 */
export function writeCacheFile(path: string, entries: () => ReadonlyMap<string, CacheEntry>): void {
  unlessRefused(() => {
    if (!makePrivateDirectory(dirname(path))) return;
    const temporary = `${path}.${process.hrtime.bigint()}`;
    const file = openSync(temporary, 'wx', 0o600);
    try {
      try {
        for (const part of encode(entries())) writeFileSync(file, part);
      } finally {
        closeSync(file);
      }
      renameSync(temporary, path);
    } finally {
      rmSync(temporary, { force: true });
    }
    deleteOldestFiles(dirname(path));
  });
}

/** Creates nothing in another user's directory, such as the home directory that `sudo -E` passes on. */
function makePrivateDirectory(directory: string): boolean {
  let existing = directory;
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  if (!isOwn(statSync(existing))) return false;
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return isPrivate(statSync(directory));
}

function encode(entries: ReadonlyMap<string, CacheEntry>): Buffer[] {
  let end = 0;
  const rows = [...entries].map(([name, { checksum, data }]): [string, IndexEntry] => {
    end += data.length;
    return [name, [end - data.length, data.length, checksum]];
  });
  const index = Buffer.from(JSON.stringify(rows));
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(index.length, 0);
  header.writeUInt32BE(crc32(index), 4);
  return [header, index, ...[...entries.values()].map(({ data }) => data)];
}

function deleteOldestFiles(directory: string): void {
  const files = readdirSync(directory)
    .filter((name) => OWN_FILE.test(name))
    .flatMap((name) => {
      const path = join(directory, name);
      const stats = statSync(path, { throwIfNoEntry: false });
      return stats?.isFile() ? [{ path, size: stats.size, writtenAtMs: stats.mtimeMs }] : [];
    })
    .sort((a, b) => b.writtenAtMs - a.writtenAtMs);
  const newestMs = files[0]?.writtenAtMs ?? 0;
  let bytes = 0;
  for (const { path, size, writtenAtMs } of files) {
    const isAbandoned = !path.endsWith('.v8cache') && newestMs - writtenAtMs > ABANDONED_AFTER_MS;
    if (!isAbandoned) bytes += size;
    if (isAbandoned || bytes > MAX_DIRECTORY_BYTES) rmSync(path, { force: true });
  }
}
