import { fstatSync } from 'node:fs';
import { type CLibrary, cLibrary } from './c-library.ts';

const POLL_INTERVAL_MS = 250;
const STANDARD_OUTPUT = 1;
/** `POLLERR | POLLHUP`, which `poll` always reports. */
const CLOSED = 0x08 | 0x10;
const POLLFD_BYTES = 8;
const REVENTS_AT = 6;

const closed = new AbortController();
let isWatched = false;

/**
 * Keeps the program running when its output is closed, as after `| head -1` or with its terminal, because it may
 * have other work to finish. Other stream errors, such as a full disk, are passed to `failed`.
 */
export function allowClosedOutput(failed: (error: Error) => void): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: Error & { readonly code?: string }) => {
      if (error.code !== 'EPIPE' && !(stream.isTTY && error.code === 'EIO')) failed(error);
      else if (stream === process.stdout) closed.abort();
    });
  }
}

/**
 * Aborted when the reader closes standard output, for programs that only print. This is detected by polling
 * if the C library is available, and otherwise on the next write.
 */
export function outputClosed(): AbortSignal {
  if (!isWatched) watch();
  isWatched = true;
  return closed.signal;
}

/** Exits silently when the reader closes standard output. For read-only commands. */
export function endWhenUnread(): void {
  outputClosed().addEventListener('abort', () => process.exit(0), { once: true });
}

/** Prints and resolves in a later turn, so that events such as a closed pipe can be handled. */
export function printed(text: string): Promise<void> {
  return new Promise((resolve) => process.stdout.write(text, () => resolve()));
}

/** Whether the reader of standard output is behind, so that further output would accumulate in memory. */
export function isOutputFull(): boolean {
  return process.stdout.writableNeedDrain && process.stdout.writableLength > 0 && !closed.signal.aborted;
}

/** Resolves when the reader has caught up or closed standard output, on an abort, or after `timeoutMs`. */
export async function outputDrained(signal: AbortSignal, timeoutMs?: number): Promise<void> {
  // A write that has failed at once reports its error in the next tick.
  if (process.stdout.errored) await new Promise((resolve) => process.nextTick(resolve));
  if (!isOutputFull() || signal.aborted) return;
  await new Promise<void>((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      process.stdout.off('drain', done).off('error', done);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(done, timeoutMs);
    process.stdout.on('drain', done).on('error', done);
    signal.addEventListener('abort', done);
  });
}

function watch(): void {
  const stat = fstatSync(STANDARD_OUTPUT);
  const library = stat.isFIFO() || stat.isSocket() ? cLibrary.get() : undefined;
  if (library === undefined) return;
  const isClosed = closedCheck(library);
  const timer = setInterval(() => {
    if (!isClosed()) return;
    clearInterval(timer);
    closed.abort();
  }, POLL_INTERVAL_MS);
  timer.unref();
}

function closedCheck(library: CLibrary): () => boolean {
  const poll = library.func('int poll(void *descriptors, unsigned long count, int timeout)');
  const pollfd = Buffer.alloc(POLLFD_BYTES);
  pollfd.writeInt32LE(STANDARD_OUTPUT);
  return () => poll(pollfd, 1, 0) === 1 && (pollfd.readInt16LE(REVENTS_AT) & CLOSED) !== 0;
}
