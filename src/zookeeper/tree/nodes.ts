import { assert } from '../../base/assert.ts';
import type { ByteReader } from '../../base/byte-reader.ts';
import { type RunAccounts, readRun, writeRun } from './leaf-runs.ts';
import { Children, ChildStore, type Cursor } from './packed/children.ts';
import { type DataNode, type LeafSink, withOwnData } from './packed/data-node.ts';
import { NONE } from './packed/slabs.ts';
import { lastSlash } from './path.ts';

/**
 * A tree's nodes by path. Leaves, the majority, are stored packed and keyed by name only. `get` returns a
 * copy of a leaf, so changes must be written back with `put`.
 */
export class Nodes {
  /**
   * The children of every node that has or had any, keyed by parent path. The root's key is the empty string.
   */
  private readonly families = new Map<string, Children>();
  /** Nodes without a parent, by path: the root, and the children of deleted nodes. */
  private readonly loose = new Map<string, DataNode>();
  private readonly hashKey: Buffer;
  private store: ChildStore;
  private count = 0;

  constructor(hashKey: Buffer = Buffer.alloc(8)) {
    this.hashKey = hashKey;
    this.store = new ChildStore(hashKey);
  }

  get size(): number {
    return this.count;
  }

  get(path: string): DataNode | undefined {
    const slash = lastSlash(path);
    return this.siblingsOf(path, slash)?.get(path.slice(slash + 1)) ?? this.looseAt(path);
  }

  /** The parent of a path, which itself need not exist. The result is not a copy. */
  parentOf(path: string): DataNode | undefined {
    return this.familyFor(path, lastSlash(path))?.parent;
  }

  /** Adds a childless node, replacing any existing one. Returns false if its parent is missing. */
  add(path: string, node: DataNode): boolean {
    if (path === '/') {
      this.delete(path);
      this.loose.set(path, withOwnData(node));
    } else {
      const slash = lastSlash(path);
      const siblings = this.familyFor(path, slash);
      if (siblings === undefined) return false;
      const name = path.slice(slash + 1);
      if (this.looseAt(path) !== undefined || !siblings.add(name, node)) {
        this.delete(path);
        siblings.add(name, node);
      }
    }
    this.count++;
    return true;
  }

  /** Adds the next nodes of a snapshot while they are ordinary siblings of `path`. */
  addRun(path: string, reader: ByteReader, accounts: RunAccounts): void {
    const slash = lastSlash(path);
    const siblings = this.siblingsOf(path, slash);
    if (siblings === undefined || this.loose.size > 1) return;
    const before = siblings.size;
    readRun(reader, path.slice(0, slash), siblings, accounts);
    this.count += siblings.size - before;
  }

  /** Writes back a modified node. */
  put(path: string, node: DataNode): void {
    const slash = lastSlash(path);
    if (!this.siblingsOf(path, slash)?.replace(path.slice(slash + 1), node))
      this.loose.set(path, withOwnData(node));
  }

  /** Like `get` and `put`, with one lookup. `edit` must not change the tree. */
  change(path: string, edit: (node: DataNode) => void): DataNode | undefined {
    const slash = lastSlash(path);
    const child = this.siblingsOf(path, slash)?.change(path.slice(slash + 1), edit);
    if (child !== undefined) return child;
    const node = this.looseAt(path);
    if (node === undefined) return undefined;
    edit(node);
    return withOwnData(node);
  }

  delete(path: string): void {
    const slash = lastSlash(path);
    if (!this.siblingsOf(path, slash)?.delete(path.slice(slash + 1)) && !this.loose.delete(path)) return;
    this.count--;
    const prefix = prefixOf(path);
    const orphans = this.families.get(prefix);
    if (orphans === undefined) return;
    for (const name of orphans.names()) {
      this.loose.set(`${prefix}/${name}`, withOwnData(orphans.get(name) as DataNode));
      orphans.delete(name);
    }
    this.families.delete(prefix);
  }

  clear(): void {
    this.store = new ChildStore(this.hashKey);
    this.families.clear();
    this.loose.clear();
    this.count = 0;
  }

  /** Counts the descendants at any depth. */
  countBelow(path: string): number {
    const start = `${path}/`;
    let count = 0;
    for (const [prefix, { size }] of this.families) {
      if (prefix === path || prefix.startsWith(start)) count += size;
    }
    for (const each of this.loose.keys()) if (each.startsWith(start)) count++;
    return count;
  }

  /**
   * Yields a subtree, parents first, with the root as the empty path. Each node has its state at the time it
   * is yielded. Children added after their parent was yielded are skipped. Leaves written to the sink are not
   * yielded.
   */
  *walk(top: string, sink?: LeafSink): Iterable<[path: string, node: DataNode]> {
    const open: { prefix: string; children: Children; cursor: Cursor }[] = [];
    const enter = (prefix: string, node: DataNode): [string, DataNode] => {
      const children = node.childCount > 0 ? this.families.get(prefix) : undefined;
      if (children !== undefined) open.push({ prefix, children, cursor: children.cursor() });
      return [prefix, node];
    };
    const { store } = this;
    const first = this.get(top);
    if (first !== undefined) yield enter(prefixOf(top), first);
    for (let last = open.at(-1); last !== undefined; last = open.at(-1)) {
      assert(store === this.store, 'the tree was cleared during a traversal, so the traversal is incomplete');
      const { prefix, children, cursor } = last;
      const id = sink === undefined ? children.advance(cursor) : writeRun(sink, prefix, children, cursor);
      if (id === NONE) open.pop();
      else yield enter(`${prefix}/${children.nameOf(id).decode()}`, children.nodeOf(id));
    }
  }

  /** Usually only the root has no parent, so other paths need no lookup. */
  private looseAt(path: string): DataNode | undefined {
    return path === '/' || this.loose.size > 1 || !this.loose.has('/') ? this.loose.get(path) : undefined;
  }

  private siblingsOf(path: string, slash: number): Children | undefined {
    return slash === -1 ? undefined : this.families.get(path.slice(0, slash));
  }

  /** Like `siblingsOf`, but converts a leaf into a parent if needed. */
  private familyFor(path: string, slash: number): Children | undefined {
    const known = this.siblingsOf(path, slash);
    if (known !== undefined || slash === -1) return known;
    const prefix = path.slice(0, slash);
    const parent = prefix === '/' ? undefined : this.get(prefix || '/');
    if (parent === undefined) return undefined;
    const children = new Children(this.store, parent);
    parent.below = children;
    this.families.set(prefix, children);
    this.put(prefix || '/', parent);
    return children;
  }
}

function prefixOf(path: string): string {
  return path === '/' ? '' : path;
}
