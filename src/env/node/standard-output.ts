import { fstatSync } from 'node:fs';
import { type CLibrary, loadCLibrary } from './c-library.ts';

const POLL_INTERVAL_MS = 250;
const STANDARD_OUTPUT = 1;
/** `POLLERR | POLLHUP`, which `poll` tells unasked. */
const CLOSED = 0x08 | 0x10;
const POLLFD_BYTES = 8;
const REVENTS_AT = 6;

const closed = new AbortController();
let isWatched = false;

/**
 * Has the program go on when nobody reads what it prints any more, as after `| head -1`: what it does may be more than
 * its words. What else goes wrong with the streams, such as a full disk, is handed to `failed`.
 */
export function allowClosedOutput(failed: (error: Error) => void): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: Error & { readonly code?: string }) => {
      if (error.code !== 'EPIPE') failed(error);
      else if (stream === process.stdout) closed.abort();
    });
  }
}

/**
 * Aborted when nobody reads standard output any more: for programs that do nothing but print. It is noticed while
 * nothing is written, too, where the C library can be called; elsewhere by the next write.
 */
export function outputClosed(): AbortSignal {
  if (!isWatched) watch();
  isWatched = true;
  return closed.signal;
}

/** Ends the process in silence when nobody reads what it prints: for programs that only show what is there. */
export function endWhenUnread(): void {
  outputClosed().addEventListener('abort', () => process.exit(0), { once: true });
}

/** Prints, and resolves when there is a turn for what else may have come, such as the end of the reader. */
export function printed(text: string): Promise<void> {
  return new Promise((resolve) => process.stdout.write(text, () => resolve()));
}

function watch(): void {
  const stat = fstatSync(STANDARD_OUTPUT);
  const library = stat.isFIFO() || stat.isSocket() ? loadCLibrary() : undefined;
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
