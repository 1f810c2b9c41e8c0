/**
 * Loads the files of `dist/bundle` with V8's code cache, because compiling them is the largest part of a
 * start. Node's `module.enableCompileCache` is missing in Node 20, changes the whole process, and stores
 * only top-level code. This cache is saved after the start, so it includes every function that has run.
 */
import { isAscii } from 'node:buffer';
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { createRequire, Module } from 'node:module';
import { dirname, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cachedDataVersionTag } from 'node:v8';
import { runInThisContext, Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { type CacheEntry, CacheFileReader, cacheFilePath, writeCacheFile } from './code-cache-file.ts';

const BUNDLE_FILE = /^(?:\.|\.\.\/dist\/bundle)\/([\w.-]+\.js)$/;
/** Has no line break, so that stack traces keep their line numbers. */
const PREFIX = '(function (exports, require, module, __filename, __dirname) {';
const SUFFIX = '\n})';

/** Holds the largest file of the bundle. Pages that are never written cost no memory. */
const BUFFER_BYTES = 2 * 2 ** 20;

class BundleLoader {
  private readonly directory: string;
  private readonly cachePath: string;
  private readonly cacheFile: CacheFileReader;
  private readonly nodeRequire: NodeJS.Require;
  private readonly loaded = new Map<string, { readonly sourceCrc: number; readonly script: Script }>();
  /** Used for every read. Separate buffers would stay in memory until a full GC. */
  private buffer: Buffer | undefined;
  /** Exports by request, during one outermost load, whose files require the same modules hundreds of times. */
  private readonly resolved = new Map<string, unknown>();
  private depth = 0;
  private hasMissed = false;
  private isSaved = false;

  constructor(directory: string, cachePath: string) {
    this.directory = directory + sep;
    this.cachePath = cachePath;
    this.cacheFile = new CacheFileReader(cachePath);
    this.nodeRequire = createRequire(this.directory);
  }

  require(request: string): unknown {
    const known = this.resolved.get(request);
    if (known !== undefined) return known;
    const exports = this.load(request);
    if (this.depth > 0) this.resolved.set(request, exports);
    return exports;
  }

  /** Files are registered in `require.cache`, so a file that Node also loads has one instance. */
  private load(request: string): unknown {
    const name = BUNDLE_FILE.exec(request)?.[1];
    if (name === undefined) return this.nodeRequire(request);
    const filename = this.directory + name;
    const { cache } = this.nodeRequire;
    const known = cache[filename];
    if (known?.loaded) return known.exports;
    if (known !== undefined || this.isSaved) return this.nodeRequire(filename);
    const module = Object.assign(new Module(filename), { filename });
    cache[filename] = module;
    this.depth++;
    try {
      const run = this.compile(name).runInThisContext();
      const require = (next: string): unknown => this.require(next);
      run.call(module.exports, module.exports, require, module, filename, module.path);
    } catch (error) {
      delete cache[filename];
      throw error;
    } finally {
      if (--this.depth === 0) {
        this.cacheFile.close();
        this.resolved.clear();
      }
    }
    module.loaded = true;
    return module.exports;
  }

  private compile(name: string): Script {
    const filename = this.directory + name;
    const bytes = this.readWrapped(filename);
    const source = bytes.toString(isAscii(bytes) ? 'latin1' : 'utf8');
    // V8 compares only the length of the source.
    const sourceCrc = crc32(bytes);
    const entry = this.cacheFile.entry(name, (length) => this.borrow(length));
    const cachedData = entry && crc32(entry.data, sourceCrc) === entry.checksum ? entry.data : undefined;
    const script = new Script(source, { filename, cachedData });
    if (cachedData === undefined || script.cachedDataRejected) this.hasMissed = true;
    this.loaded.set(name, { sourceCrc, script });
    return script;
  }

  private readWrapped(filename: string): Buffer {
    const file = openSync(filename, 'r');
    try {
      let bytes = this.borrow(BUFFER_BYTES);
      let end = bytes.write(PREFIX);
      for (let count = -1; count !== 0; end += count) {
        if (end + SUFFIX.length === bytes.length) bytes = Buffer.concat([bytes], 2 * bytes.length);
        count = readSync(file, bytes, end, bytes.length - SUFFIX.length - end, null);
      }
      return bytes.subarray(0, end + bytes.write(SUFFIX, end));
    } finally {
      closeSync(file);
    }
  }

  /** The result is valid until the next call. */
  private borrow(length: number): Buffer {
    this.buffer ??= Buffer.allocUnsafeSlow(BUFFER_BYTES);
    return length <= BUFFER_BYTES ? this.buffer.subarray(0, length) : Buffer.allocUnsafeSlow(length);
  }

  save(): void {
    if (this.hasMissed && !this.isSaved) writeCacheFile(this.cachePath, () => this.entries());
    this.isSaved = true;
    this.buffer = undefined;
    this.cacheFile.close();
    this.loaded.clear();
  }

  private entries(): Map<string, CacheEntry> {
    const entries = new Map<string, CacheEntry>();
    for (const [name, { sourceCrc, script }] of this.loaded) {
      const data = script.createCachedData();
      entries.set(name, { checksum: crc32(data, sourceCrc), data });
    }
    // The same command may need the other entries with other flags. The file is read again, because a
    // server that this process started with -daemon has added to it.
    const current = new CacheFileReader(this.cachePath);
    for (const name of current.names()) {
      if (entries.has(name) || !existsSync(this.directory + name)) continue;
      const entry = current.entry(name, Buffer.allocUnsafe);
      if (entry !== undefined) entries.set(name, entry);
    }
    current.close();
    return entries;
  }
}

let loader: BundleLoader | undefined;

function isDisabled(): boolean {
  const { STREAMKEEPER_DISABLE_CODE_CACHE, NODE_DISABLE_COMPILE_CACHE, NODE_V8_COVERAGE } = process.env;
  // Source maps and coverage need Node's own loader.
  return Boolean(
    STREAMKEEPER_DISABLE_CODE_CACHE ||
      NODE_DISABLE_COMPILE_CACHE ||
      NODE_V8_COVERAGE ||
      process.sourceMapsEnabled,
  );
}

/** False under Bun and Deno, in an application's bundle, and in the sandboxes of Jest and Vitest. */
function isLoadedByNode(module: Module): boolean {
  if (process.versions.bun !== undefined || process.versions.deno !== undefined) return false;
  return Object.getPrototypeOf(module) === Module.prototype && runInThisContext('Object') === Object;
}

/**
 * Makes `require` in the module `entry` load the files of the bundle through the cache. Other modules are
 * not affected. The first call in a thread selects the cache file by `name`.
 */
export function useCodeCache(entry: Module, name: string): void {
  if (isDisabled() || !isLoadedByNode(entry)) return;
  if (loader === undefined) {
    const directory = dirname(fileURLToPath(import.meta.url));
    // V8 rejects code from another version or with other flags, and cached code contains its file's path.
    const variant = crc32(`${directory} ${process.version} ${process.arch} ${cachedDataVersionTag()}`);
    const path = cacheFilePath(`${name}-${variant.toString(16)}`);
    if (path === undefined) return;
    loader = new BundleLoader(directory, path);
  }
  const bundles = loader;
  entry.require = ((request: string) => bundles.require(request)) as NodeJS.Require;
}

/**
 * Writes the cache file if any code was missing from it, and leaves later loads to Node. Must be called
 * before V8's flags are changed, because the next start would reject the file.
 */
export function saveCodeCache(): void {
  loader?.save();
}
