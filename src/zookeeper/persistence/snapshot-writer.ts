import { ByteWriter } from '../../base/byte-writer.ts';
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
import type { LeafSink } from '../tree/packed/data-node.ts';
import { adler32 } from './adler32.ts';
import { replacementName, type SnapshotCompression, snapshotName, unfinishedName } from './file-names.ts';
import { PersistenceError } from './persistence-error.ts';
import { type Compressor, compressor } from './snapshot-compression.ts';

/** What a snapshot is made of; the data tree is one. */
export interface SnapshotSource {
  readonly lastProcessedZxid: number;
  readonly hasDigest: boolean;
  readonly digest: bigint;
  snapshotAcls(): Iterable<readonly [id: number, acl: readonly ACL[]]>;
  /** Parents first, the root as the empty path; may be asked for the next node in a later turn. Any may go to the sink instead. */
  snapshotNodes(
    sink: LeafSink,
  ): Iterable<readonly [path: string, node: { data: Buffer | null; acl: number; stat: StatPersisted }]>;
}

/** How a tree is written out while others change it. */
export interface TreePace {
  /** How much is encoded in one turn before others get theirs. */
  readonly chunkBytes: number;
  /** Between two turns; 0 for no longer than the others take. */
  readonly pauseMs: number;
}

/** One to two milliseconds of work at a time. */
export const TREE_PACE: TreePace = { chunkBytes: 128 * 1024, pauseMs: 0 };

/** Lets others have their turns before the next chunk. */
export function nextChunk(timers: Timers, { pauseMs }: TreePace, resume: () => void): void {
  if (pauseMs > 0) timers.after(pauseMs, resume);
  else timers.soon(resume);
}

export interface SnapshotOptions {
  directory: string;
  compression: SnapshotCompression;
  pace: TreePace;
  /** Whether it gets the name of one that is to replace all other files. */
  isReplacement?: boolean;
  /** Called with the last transaction that it may have something of; it counts once that has resolved. */
  whenWritten?: (end: number) => Promise<void>;
  /** Throws when the directory is another server's by now: its files are left alone. */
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

/**
 * Writes a fuzzy snapshot: the tree goes on changing while its nodes are written, and replaying the log from
 * the zxid in the file's name completes it. The file gets its name when it is whole and synced; a failure
 * leaves nothing behind and throws PersistenceError. `sessions` (id, timeout in milliseconds) and the ACLs are
 * taken in the turn of the call.
 */
export function writeSnapshot(
  env: Pick<Env, 'disk' | 'timers'>,
  options: SnapshotOptions,
  source: SnapshotSource,
  sessions: Iterable<readonly [id: bigint, timeoutMs: number]>,
): Promise<SnapshotInfo> {
  return new SnapshotWriter(env, options, source, takeHead(source, sessions)).run();
}

/** What precedes the nodes, as it was at one moment. */
interface TreeHead {
  readonly sessions: readonly (readonly [id: bigint, timeoutMs: number])[];
  readonly acls: readonly (readonly [id: number, acl: readonly ACL[]])[];
}

function takeHead(
  source: SnapshotSource,
  sessions: Iterable<readonly [id: bigint, timeoutMs: number]>,
): TreeHead {
  return { sessions: [...sessions], acls: [...source.snapshotAcls()] };
}

/** With room for the node that ends the chunk, which would double the buffer otherwise. */
function chunkWriter(chunkBytes: number): ByteWriter {
  return new ByteWriter(chunkBytes + 2048);
}

/**
 * Encodes a tree behind what is in `first`, in chunks. Returns the number of nodes and the last chunk, which there may
 * be more to add to.
 */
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
 * The tree as a leader sends it to a learner, in chunks: what a snapshot holds before its first seal, then a signature.
 * Sessions and ACLs are taken when the first chunk is asked for; the tree may change between two chunks, as with
 * {@link writeSnapshot}.
 */
export function* treeStream(
  source: SnapshotSource,
  sessions: Iterable<readonly [id: bigint, timeoutMs: number]>,
  { chunkBytes }: TreePace = TREE_PACE,
): Generator<Buffer> {
  const { last } = yield* encodeTree(source, takeHead(source, sessions), chunkBytes);
  ustring.write(last, END_OF_NODES);
  ustring.write(last, SNAPSHOT_SIGNATURE);
  yield last.toBuffer();
}

class SnapshotWriter {
  private readonly env: Pick<Env, 'disk' | 'timers'>;
  private readonly directory: string;
  private readonly name: string;
  private readonly path: string;
  private readonly unfinishedPath: string;
  private readonly source: SnapshotSource;
  private readonly zxid: number;
  private readonly compressor: Compressor;
  private readonly pace: TreePace;
  /** The tree came from a leader, who changed it while it was sent. */
  private readonly isAhead: boolean;
  private readonly whenWritten: SnapshotOptions['whenWritten'];
  private readonly checkHeld: SnapshotOptions['checkHeld'];
  private readonly head: TreeHead;
  private checksum = 1;
  private position = 0;

  constructor(
    env: Pick<Env, 'disk' | 'timers'>,
    options: SnapshotOptions,
    source: SnapshotSource,
    head: TreeHead,
  ) {
    const zxid = source.lastProcessedZxid;
    this.env = env;
    this.pace = options.pace;
    this.isAhead = options.isReplacement === true;
    this.whenWritten = options.whenWritten;
    this.checkHeld = options.checkHeld;
    this.head = head;
    this.directory = options.directory;
    this.name = snapshotName(zxid, options.compression);
    this.path = `${this.directory}/${options.isReplacement === true ? replacementName(this.name) : this.name}`;
    this.unfinishedPath = `${options.directory}/${unfinishedName(this.name)}`;
    this.source = source;
    this.zxid = zxid;
    this.compressor = compressor(options.compression);
  }

  async run(): Promise<SnapshotInfo> {
    const { disk } = this.env;
    try {
      const nodes = await this.writeFile();
      this.checkHeld?.();
      const { path } = this;
      await renameAsync(disk, this.unfinishedPath, path);
      await syncDirectoryAsync(disk, this.directory);
      return { path, zxid: this.zxid, bytes: this.position, nodes };
    } catch (cause) {
      throw this.failed(cause);
    }
  }

  /** Gives the number of nodes. */
  private async writeFile(): Promise<number> {
    const file = await openOrCreateAsync(this.env.disk, this.unfinishedPath);
    try {
      this.checkHeld?.();
      await truncateAsync(file, 0);
      await this.append(file, this.compressor.start());
      const { end, nodes } = await this.writeBody(file);
      await file.sync();
      await this.whenWritten?.(end);
      return nodes;
    } finally {
      file.close();
    }
  }

  /** Gives the last transaction in the tree when the last node was written. */
  private async writeBody(file: DiskFile): Promise<{ end: number; nodes: number }> {
    const { source, head, pace } = this;
    const first = chunkWriter(pace.chunkBytes);
    FileHeader.write(first, { magic: FileMagic.snapshot, version: FILE_VERSION, dbid: -1n });
    const chunks = encodeTree(source, head, pace.chunkBytes, first);
    let step = chunks.next();
    for (; step.done !== true; step = chunks.next()) {
      await this.write(file, step.value);
      await this.nextTurn();
    }
    // All of this moment: no further change can get into this file.
    const { lastProcessedZxid: end, digest, hasDigest } = source;
    const { nodes, last } = step.value;
    ustring.write(last, END_OF_NODES);
    await this.seal(file, last);
    if (hasDigest) {
      // To which transaction the digest of a tree from a leader belongs, nobody here knows.
      const known = this.isAhead ? { zxid: 0, digest: 0n } : { zxid: end, digest };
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
    this.checkHeld?.();
    await writeAsync(file, [bytes], this.position);
    this.position += bytes.length;
  }

  private nextTurn(): Promise<void> {
    return new Promise((resolve) => nextChunk(this.env.timers, this.pace, resolve));
  }

  private failed(cause: unknown): PersistenceError {
    const reason = cause instanceof Error ? cause.message : String(cause);
    const failure = new PersistenceError(
      `cannot write the snapshot ${this.path}: ${reason}. ` +
        'The server goes on with the older ones; free or repair the disk',
      { cause },
    );
    try {
      this.checkHeld?.();
      this.env.disk.remove(this.unfinishedPath);
    } catch {
      // The disk that failed the write fails the clean-up too, or the file is another server's: each start removes it.
    }
    return failure;
  }
}
