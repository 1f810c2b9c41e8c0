import type { DiskFile } from '../../../env/disk.ts';

export type ReadableFile = Pick<DiskFile, 'read' | 'readAsync' | 'readCached'>;

/** A piece of file wanted by a computation over files. */
export interface FileRead {
  readonly file: ReadableFile;
  readonly position: number;
  readonly length: number;
  /** Nothing refers to the bytes once the computation reads again, or has ended. */
  readonly isGlance?: boolean;
}

const PEEK_BYTES = 8 * 1024;
const MAX_POOLED_PEEK_BUFFERS = 64;
/** Memory that has waited for a disk is old to the collector, and would lie about by the hundred megabytes. */
const peekBufferPool: Buffer[] = [];

/**
 * A computation that reads files: it yields what it wants to read and is given the bytes, fewer than wanted at
 * the end of the file. Written once, it runs blocking ({@link runBlocking}) or off the main thread
 * ({@link runAsync}).
 */
export type FileComputation<T> = Generator<FileRead, T, Buffer>;

export function* readAt(file: ReadableFile, position: number, length: number): FileComputation<Buffer> {
  return yield { file, position, length };
}

/** As {@link readAt}, of {@link PEEK_BYTES} at most, which are good until the next read. */
export function* peekAt(file: ReadableFile, position: number, length: number): FileComputation<Buffer> {
  return yield { file, position, length: Math.min(length, PEEK_BYTES), isGlance: true };
}

/** For a long computation: what is read off the main thread comes in a later turn, a single byte too. */
export function* yieldTurn(file: ReadableFile): FileComputation<void> {
  yield* readAt(file, 0, 1);
}

/** Gives a computation up, with undefined, when `holds` says no after a read. */
export function* asLongAs<T>(
  holds: () => boolean,
  computation: FileComputation<T>,
): FileComputation<T | undefined> {
  let step = computation.next();
  while (!step.done) {
    const bytes = yield step.value;
    if (!holds()) return undefined;
    step = computation.next(bytes);
  }
  return step.value;
}

export function runBlocking<T>(computation: FileComputation<T>): T {
  let step = computation.next();
  while (!step.done) {
    const { file, position, length } = step.value;
    const target = Buffer.allocUnsafe(length);
    const count = file.read(target, position);
    step = computation.next(count === length ? target : target.subarray(0, count));
  }
  return step.value;
}

/** More than this is worth another thread's while. */
const MAX_CACHED_BYTES = 64 * 1024;
const cachedPeekBuffer = Buffer.allocUnsafeSlow(PEEK_BYTES);

/** Runs a computation at once, for as long as it wants little, and that from the page cache; `rest` goes on from there. */
export function runCached<T>(
  computation: FileComputation<T>,
): { readonly result: T } | { readonly rest: FileComputation<T> } {
  let leftBytes = MAX_CACHED_BYTES;
  let step = computation.next();
  while (!step.done) {
    const { file, position, length, isGlance } = step.value;
    leftBytes -= length;
    if (leftBytes < 0) break;
    const target = isGlance === true ? cachedPeekBuffer.subarray(0, length) : Buffer.allocUnsafe(length);
    if (file.readCached?.(target, position) !== true) break;
    step = computation.next(target);
  }
  return step.done ? { result: step.value } : { rest: resumed(computation, step.value) };
}

function* resumed<T>(computation: FileComputation<T>, wanted: FileRead): FileComputation<T> {
  let step = computation.next(yield wanted);
  while (!step.done) step = computation.next(yield step.value);
  return step.value;
}

/** `onRead` hears of every read's bytes, for progress. */
export async function runAsync<T>(
  computation: FileComputation<T>,
  onRead?: (bytes: number) => void,
): Promise<T> {
  let step = computation.next();
  while (!step.done) {
    const { file, position, length, isGlance } = step.value;
    const lent = isGlance === true ? (peekBufferPool.pop() ?? Buffer.allocUnsafe(PEEK_BYTES)) : undefined;
    const target = lent?.subarray(0, length) ?? Buffer.allocUnsafe(length);
    const count = await file.readAsync(target, position);
    onRead?.(count);
    step = computation.next(count === length ? target : target.subarray(0, count));
    if (lent !== undefined && peekBufferPool.length < MAX_POOLED_PEEK_BUFFERS) peekBufferPool.push(lent);
  }
  return step.value;
}
