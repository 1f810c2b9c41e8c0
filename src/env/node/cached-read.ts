import { loadCLibrary } from './c-library.ts';

/** Makes the kernel fail a read that would block on the device. */
const RWF_NOWAIT = 8;

/** Returns the number of bytes read, or a negative number on any failure. */
type Read = (descriptor: number, target: Uint8Array, position: number) => number;

let read: Read | undefined;

/**
 * Fills `target` if it is entirely in the page cache, in a tenth of the time of a thread pool read. Returns
 * false if it is not, on systems other than Linux, and on errors, which the subsequent normal read reports.
 */
export function readCached(descriptor: number, target: Uint8Array, position: number): boolean {
  read ??= loadRead();
  return read(descriptor, target, position) === target.length;
}

function loadRead(): Read {
  const library = process.platform === 'linux' ? loadCLibrary() : undefined;
  const call = library?.optionalFunc('long preadv2(int, void *, int, int64_t, int)');
  if (library === undefined || call === undefined) return () => -1;
  // One `struct iovec`. The library is available only on 64-bit platforms.
  const vector = new BigUint64Array(2);
  return (descriptor, target, position) => {
    vector[0] = library.addressOf(target);
    vector[1] = BigInt(target.length);
    return Number(call(descriptor, vector, 1, position, RWF_NOWAIT));
  };
}
