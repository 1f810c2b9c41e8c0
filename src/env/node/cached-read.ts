import { loadCLibrary } from './c-library.ts';

/** Has the kernel refuse a read for which it would wait for the device. */
const RWF_NOWAIT = 8;

/** Gives the bytes that were read, and less than 0 for any refusal. */
type Read = (descriptor: number, target: Uint8Array, position: number) => number;

let read: Read | undefined;

/**
 * Fills `target` if the page cache has all of it, in a tenth of the time that asking another thread takes. False where it has
 * not, where the system cannot tell (all but Linux), and upon errors, which the read that follows reports.
 */
export function readCached(descriptor: number, target: Uint8Array, position: number): boolean {
  read ??= loadRead();
  return read(descriptor, target, position) === target.length;
}

function loadRead(): Read {
  const library = process.platform === 'linux' ? loadCLibrary() : undefined;
  const call = library?.optionalFunc('long preadv2(int, void *, int, int64_t, int)');
  if (library === undefined || call === undefined) return () => -1;
  // One `struct iovec`; the library is there for machines of 64 bits alone.
  const vector = new BigUint64Array(2);
  return (descriptor, target, position) => {
    vector[0] = library.addressOf(target);
    vector[1] = BigInt(target.length);
    return Number(call(descriptor, vector, 1, position, RWF_NOWAIT));
  };
}
