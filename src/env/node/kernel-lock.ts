import { loadCLibrary } from './c-library.ts';

/**
 * Values of `F_OFD_SETLK` and `F_WRLCK`, and the offset of the type in `struct flock`. Whence, start and
 * length stay 0, which locks the whole file.
 */
interface Flavour {
  readonly command: number;
  readonly exclusive: number;
  readonly typeOffset: number;
}

const FLAVOURS: Readonly<Partial<Record<NodeJS.Platform, Flavour>>> = {
  linux: { command: 37, exclusive: 1, typeOffset: 0 },
  darwin: { command: 90, exclusive: 3, typeOffset: 20 },
};
/** Architectures on which `struct flock` has the layout above. */
const ARCHITECTURES = new Set(['x64', 'arm64', 'riscv64', 'loong64']);
const FLOCK_BYTES = 32;

type Fcntl = (descriptor: number) => 'taken' | 'busy' | 'unavailable';

let fcntl: Fcntl | undefined;

/**
 * Locks a whole file until its descriptor is closed or the process exits. The lock conflicts with Java's
 * `FileChannel.tryLock`, so Apache's servers respect it, as does every process on the same kernel, in any
 * container. Unavailable if there is no binary for the platform or the file system has no locks.
 */
export function tryKernelLock(descriptor: number): 'taken' | 'busy' | 'unavailable' {
  fcntl ??= loadFcntl();
  return fcntl(descriptor);
}

function loadFcntl(): Fcntl {
  const flavour = FLAVOURS[process.platform];
  const library = flavour !== undefined && ARCHITECTURES.has(process.arch) ? loadCLibrary() : undefined;
  if (flavour === undefined || library === undefined) return () => 'unavailable';
  const call = library.func('int fcntl(int descriptor, int command, ...)');
  const { EAGAIN, EACCES } = library.errors;
  const flock = Buffer.alloc(FLOCK_BYTES);
  flock.writeInt16LE(flavour.exclusive, flavour.typeOffset);
  return (descriptor) => {
    if (call(descriptor, flavour.command, 'void *', flock) === 0) return 'taken';
    const code = library.errno();
    return code === EAGAIN || code === EACCES ? 'busy' : 'unavailable';
  };
}
