import { createRequire } from 'node:module';

/** Of koffi, which calls functions of the C library: for the few things that Node has no call for. */
interface Koffi {
  load(path: null): { func(declaration: string): CFunction };
  address(memory: ArrayBufferLike): bigint;
  errno(): number;
  readonly os: { readonly errno: Readonly<Record<string, number>> };
}

export interface CFunction {
  (...args: readonly unknown[]): unknown;
  /** Makes the call in a thread of Node's pool. */
  async(...args: [...unknown[], (error: Error | null, result: unknown) => void]): void;
}

export interface CLibrary {
  /** A function by its declaration in C. */
  func(declaration: string): CFunction;
  /** As `func`, for one that older libraries lack. */
  optionalFunc(declaration: string): CFunction | undefined;
  /** Where the bytes lie, for as long as they are referred to. */
  addressOf(bytes: Uint8Array): bigint;
  /** Why the last call has failed. */
  errno(): number;
  /** The numbers of errors by their names. */
  readonly errors: Readonly<Record<string, number>>;
}

/**
 * The C library; undefined where the package has no binary for the machine. The packages with the binaries, one for each
 * kind of machine, are optional dependencies themselves: `koffi`, which has them as its own, would compile at its
 * installation where there is none. So whoever calls this has another way, too.
 */
export function loadCLibrary(): CLibrary | undefined {
  try {
    const koffi = createRequire(import.meta.url)(
      `@koromix/koffi-${process.platform}-${process.arch}`,
    ) as Koffi;
    const library = koffi.load(null);
    return {
      func: (declaration) => library.func(declaration),
      optionalFunc(declaration) {
        try {
          return library.func(declaration);
        } catch {
          return undefined;
        }
      },
      // By its buffer: the collector moves a small array until that has been asked for.
      addressOf: ({ buffer, byteOffset }) => koffi.address(buffer) + BigInt(byteOffset),
      errno: () => koffi.errno(),
      errors: koffi.os.errno,
    };
  } catch {
    return undefined;
  }
}
