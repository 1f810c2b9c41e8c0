import { readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, sep } from 'node:path';
import { checkFreeDescriptors } from '../../../base/lazy-import.ts';

const PACKAGE = '@bokuweb/zstd-wasm';
/** What a program may keep. It takes several times what it packs or unpacks, and its memory never shrinks. */
const MAX_KEPT_BYTES = 32 * 1024 * 1024;

type Library = typeof import('@bokuweb/zstd-wasm');

/** The part of the library that starts its program; its own `init` does that with promises. */
interface Loader {
  readonly HEAPU8?: Uint8Array;
  instantiateWasm?: (imports: object, receive: (instance: object) => object) => object;
  init(): void;
}

/** What is used of the runtime's global, which the types of Node 20 do not have. */
interface WebAssemblyGlobal {
  readonly Module: new (bytes: Buffer) => object;
  readonly Instance: new (module: object, imports: object) => object;
}

const { WebAssembly } = globalThis as unknown as { WebAssembly: WebAssemblyGlobal };

let program: object | undefined;
let running: { readonly library: Library; readonly loader: Loader } | undefined;

/**
 * Has the library do something. Its program is started when it is needed first, at once and not by a top-level `await`: a
 * module with one cannot be required, nor can any that imports it. One whose memory has grown makes way for another.
 */
export function useZstd<T>(action: (library: Library) => T): T {
  running ??= start();
  const { library, loader } = running;
  try {
    return action(library);
  } finally {
    if ((loader.HEAPU8?.length ?? 0) > MAX_KEPT_BYTES) running = undefined;
  }
}

function start(): { library: Library; loader: Loader } {
  // Throws EMFILE if no descriptor is free. Node's resolver would report a missing package instead, and cache that.
  checkFreeDescriptors(1);
  // All of the package anew, as each of its modules refers to the program that it was loaded for.
  const load = createRequire(import.meta.url);
  // Node 20 leaves links unresolved when the last file that it looked at was a pipe, and would load the modules twice.
  const main = realpathSync.native(load.resolve(PACKAGE));
  const folder = dirname(main);
  for (const path of Object.keys(load.cache)) if (path.startsWith(folder + sep)) delete load.cache[path];
  const { Module: loader } = load(join(folder, 'module.js')) as { Module: Loader };
  program ??= new WebAssembly.Module(readFileSync(join(folder, 'zstd.wasm')));
  const compiled = program;
  loader.instantiateWasm = (imports, receive) => receive(new WebAssembly.Instance(compiled, imports));
  loader.init();
  return { library: load(main) as Library, loader };
}
