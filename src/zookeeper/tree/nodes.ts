import type { DataNode } from './data-node.ts';
import { type PackedNode, pack, unpack } from './packed-node.ts';

type Kept = DataNode | PackedNode;

/**
 * The nodes of a tree by their paths. Most are leaves, which are kept packed and under their names alone: what `get` gives of
 * them is a copy, and a change to it counts once it is `put` back.
 */
export class Nodes {
  /** Those that have or had children, by what the paths of these begin with: the empty string for the root. */
  private readonly parents = new Map<string, DataNode>();
  /** Nobody's children, by path: the root, and what was below a node that is deleted. */
  private readonly loose = new Map<string, Kept>();
  private count = 0;

  get size(): number {
    return this.count;
  }

  get(path: string): DataNode | undefined {
    const slash = path.lastIndexOf('/');
    if (slash === -1) return undefined;
    const siblings = this.parents.get(path.slice(0, slash))?.below;
    const kept = siblings?.get(path.slice(slash + 1)) ?? this.loose.get(path);
    return kept === undefined ? undefined : opened(kept);
  }

  /** The node above a path, whether or not anything is there. It is no copy. */
  parentOf(path: string): DataNode | undefined {
    const slash = path.lastIndexOf('/');
    const prefix = path.slice(0, slash);
    if (slash === -1 || prefix === '/') return undefined;
    const known = this.parents.get(prefix);
    if (known !== undefined) return known;
    const parent = this.get(prefix || '/');
    if (parent === undefined) return undefined;
    parent.below = new Map();
    this.parents.set(prefix, parent);
    this.put(prefix || '/', parent);
    return parent;
  }

  /** A node without children, in the place of any that is there. False when its parent is missing. */
  add(path: string, node: DataNode): boolean {
    const isRoot = path === '/';
    const siblings = isRoot ? this.loose : this.parentOf(path)?.below;
    if (siblings === undefined) return false;
    const name = isRoot ? path : path.slice(path.lastIndexOf('/') + 1);
    if (this.loose.size > 1 || siblings.has(name)) this.delete(path);
    siblings.set(name, pack(node) ?? node);
    this.count++;
    return true;
  }

  /** The node that is there has changed. */
  put(path: string, node: DataNode): void {
    const { holder, key } = this.placeOf(path);
    holder.set(key, pack(node) ?? node);
  }

  delete(path: string): void {
    const { holder, key } = this.placeOf(path);
    if (!holder.delete(key)) return;
    this.count--;
    const prefix = prefixOf(path);
    for (const [name, child] of this.parents.get(prefix)?.below ?? [])
      this.loose.set(`${prefix}/${name}`, child);
    this.parents.delete(prefix);
  }

  clear(): void {
    this.parents.clear();
    this.loose.clear();
    this.count = 0;
  }

  /** At any depth. */
  countBelow(path: string): number {
    const start = `${path}/`;
    let count = 0;
    for (const [prefix, { childCount }] of this.parents) {
      if (prefix === path || prefix.startsWith(start)) count += childCount;
    }
    for (const each of this.loose.keys()) if (each.startsWith(start)) count++;
    return count;
  }

  /** A node and all below it, parents first, the root as the empty path. Each is as it is when its step is taken. */
  *walk(top: string): Iterable<[path: string, node: DataNode]> {
    const first = this.get(top);
    if (first === undefined) return;
    // The names as they are now: one that goes and comes again meanwhile must not come twice.
    const open = [{ prefix: prefixOf(top), names: first.childNames(), next: 0 }];
    yield [prefixOf(top), first];
    for (let last = open.at(-1); last !== undefined; last = open.at(-1)) {
      const name = last.names[last.next++];
      if (name === undefined) {
        open.pop();
        continue;
      }
      const path = `${last.prefix}/${name}`;
      const kept = this.parents.get(last.prefix)?.below?.get(name);
      if (kept === undefined) continue;
      const node = opened(kept);
      if (node.childCount > 0) open.push({ prefix: path, names: node.childNames(), next: 0 });
      yield [path, node];
    }
  }

  private placeOf(path: string): { readonly holder: Map<string, Kept>; readonly key: string } {
    const slash = path.lastIndexOf('/');
    const name = path.slice(slash + 1);
    const siblings = this.parents.get(path.slice(0, slash))?.below;
    return siblings?.has(name) ? { holder: siblings, key: name } : { holder: this.loose, key: path };
  }
}

function opened(kept: Kept): DataNode {
  return typeof kept === 'string' ? unpack(kept) : kept;
}

function prefixOf(path: string): string {
  return path === '/' ? '' : path;
}
