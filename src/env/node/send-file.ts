import { closeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { isMainThread } from 'node:worker_threads';
import { type CFunction, loadCLibrary } from './c-library.ts';
import type { NodeDiskFile } from './node-disk-file.ts';

/** As `dup`, for a descriptor that child processes do not inherit. */
const F_DUPFD_CLOEXEC = 1030;

interface Calls {
  readonly fcntl: CFunction;
  readonly sendfile: CFunction;
}

let calls: Calls | null | undefined;

/** `Connection.sendFile` by Linux's `sendfile`; undefined elsewhere. */
export function sendFile(
  socket: Socket,
  file: NodeDiskFile,
  position: number,
  length: number,
): Promise<number> | undefined {
  if (calls === undefined) calls = loadCalls();
  if (calls === null) return undefined;
  const { fcntl, sendfile } = calls;
  return file.inThread<number>((source, settle) => {
    const own = (Reflect.get(socket, '_handle') as { readonly fd?: number } | null)?.fd ?? -1;
    // The socket may be closed before the other thread makes the call, and its number be given to another client.
    const target = Number(fcntl(own, F_DUPFD_CLOEXEC, 0));
    if (target < 0) {
      settle(null, 0);
      return;
    }
    // A plain array is copied into the call's own memory. A typed one would be written to after it may have been collected.
    sendfile.async(target, source, [position], length, (error, count) => {
      closeSync(target);
      settle(error, Math.max(0, Number(count)));
    });
  });
}

function loadCalls(): Calls | null {
  // A worker that is ended closes the descriptors that Node has opened for it, and would leave ours, with the client waiting.
  const library = process.platform === 'linux' && isMainThread ? loadCLibrary() : undefined;
  if (library === undefined) return null;
  // The library is there for machines of 64 bits alone, whose offsets are as wide.
  return {
    fcntl: library.func('int fcntl(int, int, int)'),
    sendfile: library.func('long sendfile(int, int, int64_t *, size_t)'),
  };
}
