import { posix, resolve } from 'node:path';
import type { DiskStat } from '../disk.ts';
import { FileSystemError } from './file-system-error.ts';

/** The file attributes that the tree needs. */
export interface TreeFile {
  readonly size: number;
  modifiedMs: number;
}

interface Directory<F> {
  readonly entries: Map<string, Directory<F> | F>;
}

function isDirectory<F extends TreeFile>(node: Directory<F> | F | undefined): node is Directory<F> {
  return node !== undefined && 'entries' in node;
}

function sumOf<F extends TreeFile>(directory: Directory<F>, bytesOf: (file: F) => number): number {
  let sum = 0;
  for (const entry of directory.entries.values())
    sum += isDirectory(entry) ? sumOf(entry, bytesOf) : bytesOf(entry);
  return sum;
}

function copyEntries<F extends TreeFile>(from: Directory<F>, to: Directory<F>, copyOf: (file: F) => F): void {
  for (const [name, entry] of from.entries) {
    if (isDirectory(entry)) {
      const directory: Directory<F> = { entries: new Map() };
      copyEntries(entry, directory, copyOf);
      to.entries.set(name, directory);
    } else {
      to.entries.set(name, copyOf(entry));
    }
  }
}

/** The first of `names` that equals `name` when case is ignored, or else `name`. */
function findIgnoringCase(names: Iterable<string>, name: string): string {
  const lowerCase = name.toLowerCase();
  for (const each of names) if (each.toLowerCase() === lowerCase) return each;
  return name;
}

/**
 * Matches paths that need no normalization: absolute, without backslashes, with no empty component and none that starts with a
 * dot.
 */
const PLAIN_PATH = /^(?:\/[^/\\.][^/\\]*)+$/;

/** What Windows puts before a path that has no drive, in lower case. Other systems simulate drive C:. */
const CURRENT_DRIVE = resolve('/').replaceAll('\\', '/').slice(0, -1).toLowerCase() || 'c:';

/**
 * Accepts Windows' paths on every system: `C:\a\b`, `\a\b` and `/a/b` are the same file, as they are after `path.resolve`
 * there. Another drive is a directory in the root.
 */
function toPosix(path: string): string {
  const slashed = path.replaceAll('\\', '/');
  if (`${slashed}/`.toLowerCase().startsWith(`${CURRENT_DRIVE}/`)) return slashed.slice(CURRENT_DRIVE.length);
  return slashed.replace(/^[a-z]:/, (drive) => drive.toUpperCase());
}

function split(path: string): string[] {
  if (PLAIN_PATH.test(path)) {
    // A manual loop: `split` calls into the runtime, which takes longer than the rest of the lookup.
    const names: string[] = [];
    let from = 1;
    for (let to = path.indexOf('/', from); to > 0; to = path.indexOf('/', from)) {
      names.push(path.slice(from, to));
      from = to + 1;
    }
    names.push(path.slice(from));
    return names;
  }
  return posix
    .normalize(`/${toPosix(path)}`)
    .split('/')
    .filter((name) => name !== '');
}

/** The canonical path of the parent directory. */
export function parentOf(path: string): string {
  return `/${split(path).slice(0, -1).join('/')}`;
}

/** Normalizes a path. Relative paths are resolved against the root. */
export function canonical(path: string): string {
  return PLAIN_PATH.test(path) ? path : `/${split(path).join('/')}`;
}

/** The directory structure of an in-memory file system. */
export class FileTree<F extends TreeFile> {
  private readonly root: Directory<F> = { entries: new Map() };

  /** The file at `path`; undefined if it does not exist. */
  file(path: string): F | undefined {
    const node = this.node(path);
    if (isDirectory(node)) throw new FileSystemError('EISDIR', `${path} is a directory`);
    return node;
  }

  stat(path: string): DiskStat | undefined {
    const node = this.node(path);
    if (node === undefined) return undefined;
    if (isDirectory(node)) return { kind: 'directory', size: 0, modifiedMs: 0 };
    return { kind: 'file', size: node.size, modifiedMs: node.modifiedMs };
  }

  list(path: string): string[] {
    const node = this.node(path);
    if (node === undefined) throw new FileSystemError('ENOENT', `no directory ${path}`);
    if (!isDirectory(node)) throw new FileSystemError('ENOTDIR', `${path} is not a directory`);
    return [...node.entries.keys()].sort();
  }

  /** `path` with each name replaced by the existing name that equals it when case is ignored. */
  matchCase(path: string): string {
    const names: string[] = [];
    let node: Directory<F> | F | undefined = this.root;
    for (const name of split(path)) {
      const entries: Directory<F>['entries'] | undefined = isDirectory(node) ? node.entries : undefined;
      const stored: string =
        entries === undefined || entries.has(name) ? name : findIgnoringCase(entries.keys(), name);
      names.push(stored);
      node = entries?.get(stored);
    }
    return `/${names.join('/')}`;
  }

  /** Builds no paths, because a broker measures its volume often. */
  totalBytes(bytesOf: (file: F) => number): number {
    return sumOf(this.root, bytesOf);
  }

  /** Every file below a directory, with its canonical path. */
  *files(given = '/'): Generator<[string, F]> {
    const path = canonical(given);
    const node = this.node(path);
    if (!isDirectory(node)) return;
    for (const [name, entry] of node.entries) {
      const entryPath = posix.join(path, name);
      if (isDirectory(entry)) yield* this.files(entryPath);
      else yield [entryPath, entry];
    }
  }

  /** Copies the tree. Files are shared unless `copyOf` copies them. */
  clone(copyOf: (file: F) => F = (file) => file): FileTree<F> {
    const copy = new FileTree<F>();
    copyEntries(this.root, copy.root, copyOf);
    return copy;
  }

  put(path: string, file: F): void {
    const [directory, name] = this.place(path);
    if (isDirectory(directory.entries.get(name)))
      throw new FileSystemError('EISDIR', `${path} is a directory`);
    directory.entries.set(name, file);
  }

  makeDirectory(path: string): void {
    let directory = this.root;
    for (const name of split(path)) {
      let next = directory.entries.get(name);
      if (next === undefined) {
        next = { entries: new Map() };
        directory.entries.set(name, next);
      }
      if (!isDirectory(next)) throw new FileSystemError('EEXIST', `${path}: ${name} is a file`);
      directory = next;
    }
  }

  rename(from: string, to: string): void {
    const [source, sourceName] = this.place(from);
    const moved = source.entries.get(sourceName);
    if (moved === undefined) throw new FileSystemError('ENOENT', `no file ${from}`);
    if (isDirectory(moved) && `${canonical(to)}/`.startsWith(`${canonical(from)}/`)) {
      if (canonical(to) === canonical(from)) return;
      throw new FileSystemError('EINVAL', `${to} is inside ${from}`);
    }
    const [target, targetName] = this.place(to);
    const replaced = target.entries.get(targetName);
    if (isDirectory(moved) && replaced !== undefined) {
      if (!isDirectory(replaced)) throw new FileSystemError('ENOTDIR', `${to} is a file`);
      if (replaced.entries.size > 0) throw new FileSystemError('ENOTEMPTY', `${to} is not empty`);
    } else if (isDirectory(replaced)) {
      throw new FileSystemError('EISDIR', `${to} is a directory`);
    }
    source.entries.delete(sourceName);
    target.entries.set(targetName, moved);
  }

  /** Removes a file. Does nothing if it is missing. */
  remove(path: string): void {
    if (this.file(path) === undefined) return;
    const [directory, name] = this.place(path);
    directory.entries.delete(name);
  }

  /** Removes a directory recursively. Does nothing if it is missing. */
  removeDirectory(path: string): void {
    if (this.node(path) === undefined) return;
    const [directory, name] = this.place(path);
    directory.entries.delete(name);
  }

  private node(path: string): Directory<F> | F | undefined {
    return this.walk(split(path));
  }

  private walk(names: readonly string[]): Directory<F> | F | undefined {
    let node: Directory<F> | F | undefined = this.root;
    for (const name of names) {
      if (!isDirectory(node)) return undefined;
      node = node.entries.get(name);
    }
    return node;
  }

  /** Returns the parent directory of `path` and its last component. */
  private place(path: string): [Directory<F>, string] {
    const names = split(path);
    const name = names.pop();
    if (name === undefined) throw new FileSystemError('EINVAL', 'the root cannot be changed');
    const directory = this.walk(names);
    if (directory === undefined) throw new FileSystemError('ENOENT', `no directory ${parentOf(path)}`);
    if (!isDirectory(directory)) throw new FileSystemError('ENOTDIR', `${parentOf(path)} is not a directory`);
    return [directory, name];
  }
}
