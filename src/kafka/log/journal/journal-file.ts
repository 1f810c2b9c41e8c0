import type { DiskFile } from '../../../env/disk.ts';
import type { Env } from '../../../env/env.ts';
import { openAsync, removeAsync, writeThrough } from '../../../env/off-thread.ts';
import type { DiskSpace } from '../common/disk-space.ts';
import { isDiskError } from '../common/log-error.ts';
import type { BufferPool } from './buffer-pool.ts';
import { journalDirectoryOf } from './journal-files.ts';
import {
  BLOCK_BYTES,
  type CommitHeader,
  encodeCommit,
  type JournalEntry,
  journalFileName,
  roundUpToBlock,
} from './journal-format.ts';

/** A file doubles, in steps of at least and at most these sizes. */
const MIN_GROWTH_BYTES = 32 * 1024;
const MAX_GROWTH_BYTES = 1024 * 1024;
/** A file takes at most one part in this many of the free space, so that a small volume stays available for records. */
const FREE_SPACE_SHARES = 64;

/** A file of the journal. It grows in steps of zeros, because overwriting blocks syncs faster than appending them. */
export class JournalFile {
  /** Where the next commit starts. */
  position = 0;
  /** The write in flight has zeros after its commit, which the next commit must not overtake. */
  isGrowing = false;
  private size = 0;
  private readonly id: number;
  private readonly file: DiskFile;
  private readonly space: DiskSpace;
  private readonly maxBytes: number;

  private constructor(id: number, file: DiskFile, space: DiskSpace, maxBytes: number) {
    this.id = id;
    this.file = file;
    this.space = space;
    this.maxBytes = maxBytes;
  }

  static async create({ disk, random }: Env, space: DiskSpace, maxBytes: number): Promise<JournalFile> {
    const id = random.bytes(4).readUInt32BE();
    const file = await openAsync(
      disk,
      `${journalDirectoryOf(space.logDir)}/${journalFileName(id)}`,
      'create',
    );
    return new JournalFile(id, file, space, maxBytes);
  }

  private get capacity(): number {
    const share = roundUpToBlock(this.space.freeBytes / FREE_SPACE_SHARES);
    return Math.min(this.maxBytes, Math.max(this.size, share, MIN_GROWTH_BYTES));
  }

  /** The bytes left for records. One more block is kept for a commit that cannot wait, as at the end of a checkpoint. */
  get room(): number {
    return this.capacity - this.position - BLOCK_BYTES;
  }

  /** Writes a commit of `length` bytes, and resolves when it is durable. */
  commit(
    header: CommitHeader,
    entries: readonly JournalEntry[],
    length: number,
    memory: BufferPool,
  ): Promise<void> {
    const { position, size } = this;
    this.position += roundUpToBlock(length);
    const grows = this.position > size;
    if (grows) {
      const step = Math.min(Math.max(size, MIN_GROWTH_BYTES), MAX_GROWTH_BYTES);
      this.size = Math.max(this.position, Math.min(this.capacity, this.position + step));
      this.isGrowing = true;
    }
    const end = grows ? this.size : this.position;
    const buffer = memory.take(end - position);
    const bytes = buffer.subarray(0, end - position);
    encodeCommit(this.id, header, entries, bytes);
    return writeThrough(this.file, bytes, position).then(() => {
      memory.giveBack(buffer);
      if (!grows) return;
      this.isGrowing = false;
      this.space.wrote(end - size);
    });
  }

  /** Ignores a disk error, because every commit has already reported its own result. */
  close(): void {
    try {
      this.file.close();
    } catch (error) {
      if (!isDiskError(error)) throw error;
    }
  }

  remove({ disk }: Env): Promise<void> {
    this.close();
    return removeAsync(disk, this.file.path);
  }
}
