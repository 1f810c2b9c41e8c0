import { ByteWriter } from '../../base/byte-writer.ts';
import { errorMessage } from '../../base/error-message.ts';
import type { DiskFile } from '../../env/disk.ts';
import type { Env } from '../../env/env.ts';
import {
  openOrCreateAsync,
  renameAsync,
  syncDirectoryAsync,
  truncateAsync,
  writeAsync,
} from '../../env/off-thread.ts';
import type { Timers } from '../../env/timers.ts';
import { int, long, ustring } from '../../wire/jute/types.ts';
import type { ACL, StatPersisted } from '../../wire/zookeeper/data.ts';
import { SNAPSHOT_SIGNATURE } from '../../wire/zookeeper/quorum.ts';
import {
  DataNode,
  END_OF_NODES,
  FILE_VERSION,
  FileHeader,
  FileMagic,
  Seal,
  SnapshotAcl,
  SnapshotSession,
  ZxidDigest,
} from '../../wire/zookeeper/snapshot.ts';
import { counterOf } from '../../wire/zookeeper/zxid.ts';
import type { LeafSink } from '../tree/packed/data-node.ts';
import { adler32 } from './adler32.ts';
import { replacementName, type SnapshotCompression, snapshotName, unfinishedName } from './file-names.ts';
import { PersistenceError } from './persistence-error.ts';
import { type Compressor, compressor } from './snapshot-compression.ts';

/** The source of a snapshot, such as the data tree. */
export interface SnapshotSource {
  readonly lastProcessedZxid: number;
  readonly hasDigest: boolean;
  readonly digest: bigint;
  snapshotAcls(): Iterable<readonly [id: number, acl: readonly ACL[]]>;
  /**
   * Yields parents first, with the root as the empty path. Iteration may span turns. Nodes may be written to
   * the sink instead of being yielded.
   */
  snapshotNodes(
    sink: LeafSink,
  ): Iterable<readonly [path: string, node: { data: Buffer | null; acl: number; stat: StatPersisted }]>;
}

/** Controls how fast a live tree is serialized. */
export interface TreePace {
  /** Bytes encoded per turn. */
  readonly chunkBytes: number;
  /** Delay between chunks; 0 only yields to the event loop. */
  readonly pauseMs: number;
}

/** One to two milliseconds of work at a time. */
export const TREE_PACE: TreePace = { chunkBytes: 128 * 1024, pauseMs: 0 };

/** Yields to the event loop before the next chunk. */
export function nextChunk(timers: Timers, { pauseMs }: TreePace, resume: () => void): void {
  if (pauseMs > 0) timers.after(pauseMs, resume);
  else timers.soon(resume);
}

export interface SnapshotOptions {
  directory: string;
  compression: SnapshotCompression;
  pace: TreePace;
  /**
   * Whether to give the file the name of a replacement snapshot, which supersedes all other snapshots and
   * logs.
   */
  isReplacement?: boolean;
  /**
   * Called with the last transaction that the snapshot may include. The snapshot becomes valid after this
   * resolves.
   */
  whenWritten?: (end: number) => Promise<void>;
  /** Throws if another server has taken over the directory, so that its files are not touched. */
  checkHeld?: () => void;
}

export interface SnapshotInfo {
  readonly path: string;
  readonly zxid: number;
  readonly bytes: number;
  readonly nodes: number;
}

/** Version of the tree digest (DigestCalculator). */
const DIGEST_VERSION = 2;
/** The file is synced in parts of this size, because a sync of the transaction log may have to wait for one of them. */
const SYNC_BYTES = 4 * 1024 * 1024;

export type SessionTimeouts = Iterable<readonly [id: bigint, timeoutMs: number]>;

/**
 * Writes a fuzzy snapshot: the tree keeps changing meanwhile, and replaying the log from the zxid in the file
 * name makes it consistent. The file gets its final name once it is complete and synced. A failure removes it
 * and throws PersistenceError. `sessions` (id, timeout in milliseconds) and the ACLs are captured
 * synchronously.
 */
export function writeSnapshot(
  env: Pick<Env, 'disk' | 'timers'>,
  options: SnapshotOptions,
  source: SnapshotSource,
  sessions: SessionTimeouts,
): Promise<SnapshotInfo> {
  return new SnapshotWriter(env, options, source, takeHead(source, sessions)).run();
}

/** The sessions and ACLs that precede the nodes, captured at one instant. */
interface TreeHead {
  readonly sessions: readonly (readonly [id: bigint, timeoutMs: number])[];
  readonly acls: readonly (readonly [id: number, acl: readonly ACL[]])[];
}

function takeHead(source: SnapshotSource, sessions: SessionTimeouts): TreeHead {
  return { sessions: [...sessions], acls: [...source.snapshotAcls()] };
}

/** Leaves extra capacity for the chunk's last node, which would otherwise double the buffer. */
function chunkWriter(chunkBytes: number): ByteWriter {
  return new ByteWriter(chunkBytes + 2048);
}

/** Encodes a tree in chunks, appending to `first`. Returns the node count and the unfinished last chunk. */
function* encodeTree(
  source: SnapshotSource,
  { sessions, acls }: TreeHead,
  chunkBytes: number,
  first = chunkWriter(chunkBytes),
): Generator<Buffer, { nodes: number; last: ByteWriter }> {
  let writer = first;
  function* endChunk(): Generator<Buffer> {
    yield writer.toBuffer();
    writer = chunkWriter(chunkBytes);
  }
  int.write(writer, sessions.length);
  for (const [id, timeoutMs] of sessions) {
    SnapshotSession.write(writer, { id, timeoutMs });
    if (writer.length >= chunkBytes) yield* endChunk();
  }
  int.write(writer, acls.length);
  for (const [id, acl] of acls) {
    SnapshotAcl.write(writer, { id, acls: [...acl] });
    if (writer.length >= chunkBytes) yield* endChunk();
  }
  let nodes = 0;
  const sink: LeafSink = {
    roomBytes: () => chunkBytes - writer.length,
    take(bytes, count) {
      writer.copy(bytes);
      nodes += count;
    },
  };
  for (const [path, node] of source.snapshotNodes(sink)) {
    ustring.write(writer, path);
    DataNode.write(writer, node);
    nodes++;
    if (writer.length >= chunkBytes) yield* endChunk();
  }
  return { nodes, last: writer };
}

/**
 * Yields the tree as a leader sends it to a learner: a snapshot's content up to the first seal, then a
 * signature. Sessions and ACLs are captured with the first chunk. The tree may change between chunks, as in
 * {@link writeSnapshot}.
 */
export function* treeStream(
  source: SnapshotSource,
  sessions: SessionTimeouts,
  { chunkBytes }: TreePace = TREE_PACE,
): Generator<Buffer> {
  const { last } = yield* encodeTree(source, takeHead(source, sessions), chunkBytes);
  ustring.write(last, END_OF_NODES);
  ustring.write(last, SNAPSHOT_SIGNATURE);
  yield last.toBuffer();
}

class SnapshotWriter {
  private readonly env: Pick<Env, 'disk' | 'timers'>;
  private readonly options: SnapshotOptions;
  private readonly path: string;
  private readonly unfinishedPath: string;
  private readonly source: SnapshotSource;
  private readonly zxid: number;
  private readonly digestAtStart: bigint;
  private readonly compressor: Compressor;
  private readonly head: TreeHead;
  private checksum = 1;
  private position = 0;
  private syncedBytes = 0;

  constructor(
    env: Pick<Env, 'disk' | 'timers'>,
    options: SnapshotOptions,
    source: SnapshotSource,
    head: TreeHead,
  ) {
    const zxid = source.lastProcessedZxid;
    this.env = env;
    this.head = head;
    this.options = options;
    const name = snapshotName(zxid, options.compression);
    this.path = `${options.directory}/${options.isReplacement === true ? replacementName(name) : name}`;
    this.unfinishedPath = `${options.directory}/${unfinishedName(name)}`;
    this.source = source;
    this.zxid = zxid;
    this.digestAtStart = source.digest;
    this.compressor = compressor(options.compression);
  }

  async run(): Promise<SnapshotInfo> {
    const { disk } = this.env;
    try {
      const nodes = await this.writeFile();
      this.options.checkHeld?.();
      const { path } = this;
      await renameAsync(disk, this.unfinishedPath, path);
      await syncDirectoryAsync(disk, this.options.directory);
      return { path, zxid: this.zxid, bytes: this.position, nodes };
    } catch (cause) {
      throw this.failed(cause);
    }
  }

  /** Returns the number of nodes. */
  private async writeFile(): Promise<number> {
    const file = await openOrCreateAsync(this.env.disk, this.unfinishedPath);
    try {
      this.options.checkHeld?.();
      await truncateAsync(file, 0);
      await this.append(file, this.compressor.start());
      const { end, nodes } = await this.writeBody(file);
      await file.sync();
      await this.options.whenWritten?.(end);
      return nodes;
    } finally {
      file.close();
    }
  }

  /** Returns the tree's last zxid at the time the last node was written. */
  private async writeBody(file: DiskFile): Promise<{ end: number; nodes: number }> {
    const { source, head } = this;
    const { pace } = this.options;
    const first = chunkWriter(pace.chunkBytes);
    FileHeader.write(first, { magic: FileMagic.snapshot, version: FILE_VERSION, dbid: -1n });
    const chunks = encodeTree(source, head, pace.chunkBytes, first);
    let step = chunks.next();
    for (; step.done !== true; step = chunks.next()) {
      await this.write(file, step.value);
      await this.nextTurn();
    }
    // Capture these values together: no later change can get into this file.
    const { lastProcessedZxid, digest, hasDigest } = source;
    // The first zxid of an epoch is not a transaction, so a replay would never reach it.
    const isOnlyNewEpoch = counterOf(lastProcessedZxid) === 0 && hasDigest && digest === this.digestAtStart;
    const end = isOnlyNewEpoch ? this.zxid : lastProcessedZxid;
    const { nodes, last } = step.value;
    ustring.write(last, END_OF_NODES);
    await this.seal(file, last);
    if (hasDigest) {
      // For a tree received from a leader, the zxid that matches the digest is unknown.
      // A replacement came from a leader, which kept changing the tree during the transfer.
      const known = this.options.isReplacement ? { zxid: 0, digest: 0n } : { zxid: end, digest };
      const section = new ByteWriter();
      ZxidDigest.write(section, { ...known, digestVersion: DIGEST_VERSION });
      await this.seal(file, section);
    }
    const section = new ByteWriter();
    long.write(section, end);
    await this.seal(file, section);
    await this.append(file, this.compressor.finish());
    return { end, nodes };
  }

  /** Writes a section, and after it the checksum of everything so far. */
  private async seal(file: DiskFile, section: ByteWriter): Promise<void> {
    await this.write(file, section.toBuffer());
    const seal = new ByteWriter();
    Seal.write(seal, { checksum: this.checksum, path: '/' });
    await this.write(file, seal.toBuffer());
  }

  private async write(file: DiskFile, bytes: Buffer): Promise<void> {
    this.checksum = adler32(bytes, this.checksum);
    await this.append(file, this.compressor.chunk(bytes));
  }

  private async append(file: DiskFile, bytes: Buffer): Promise<void> {
    if (bytes.length === 0) return;
    this.options.checkHeld?.();
    await writeAsync(file, [bytes], this.position);
    this.position += bytes.length;
    if (this.position - this.syncedBytes < SYNC_BYTES) return;
    this.syncedBytes = this.position;
    await file.sync();
  }

  private nextTurn(): Promise<void> {
    return new Promise((resolve) => nextChunk(this.env.timers, this.options.pace, resolve));
  }

  private failed(cause: unknown): PersistenceError {
    const reason = errorMessage(cause);
    const failure = new PersistenceError(
      `cannot write the snapshot ${this.path}: ${reason}. ` +
        'The server continues with the older snapshots; free or repair the disk',
      { cause },
    );
    try {
      this.options.checkHeld?.();
      this.env.disk.remove(this.unfinishedPath);
    } catch {
      // The disk failed the cleanup too, or another server owns the directory. The next startup removes the
      // file.
    }
    return failure;
  }
}
