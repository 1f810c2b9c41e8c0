/** Watch modes as bit flags. A watcher can hold several on one path. */
export const WatchMode = { standard: 1, persistent: 2, persistentRecursive: 4 } as const;
export type WatchMode = (typeof WatchMode)[keyof typeof WatchMode];

/** Yields the path and its ancestors, deepest first. */
function* pathAndParents(path: string): Iterable<string> {
  for (let at = path; ; at = at.slice(0, at.lastIndexOf('/')) || '/') {
    yield at;
    if (at === '/') return;
  }
}

/**
 * Maps paths to watchers (WatchManager of ZooKeeper 3.9). A standard watch fires once, a persistent one
 * stays, and a recursive one also covers all descendants. `W` is compared by identity. Watchers are notified
 * in registration order.
 */
export class WatchTable<W extends object> {
  private readonly watchersByPath = new Map<string, Set<W>>();
  private readonly modesByWatcher = new Map<W, Map<string, number>>();
  private recursiveCount = 0;

  /** Number of (path, watcher) pairs. */
  get size(): number {
    let size = 0;
    for (const watchers of this.watchersByPath.values()) size += watchers.size;
    return size;
  }

  get pathCount(): number {
    return this.watchersByPath.size;
  }

  get watcherCount(): number {
    return this.modesByWatcher.size;
  }

  add(path: string, watcher: W, mode: WatchMode): void {
    let watchers = this.watchersByPath.get(path);
    if (watchers === undefined) {
      watchers = new Set();
      this.watchersByPath.set(path, watchers);
    }
    watchers.add(watcher);
    let modes = this.modesByWatcher.get(watcher);
    if (modes === undefined) {
      modes = new Map();
      this.modesByWatcher.set(watcher, modes);
    }
    const before = modes.get(path) ?? 0;
    modes.set(path, before | mode);
    if (mode === WatchMode.persistentRecursive && (before & mode) === 0) this.recursiveCount++;
  }

  /** Whether the watcher has a watch of this mode on the path; without a mode, any watch. */
  has(path: string, watcher: W, mode?: WatchMode): boolean {
    const modes = this.modesByWatcher.get(watcher)?.get(path) ?? 0;
    return mode === undefined ? modes !== 0 : (modes & mode) !== 0;
  }

  /**
   * Removes one watch, or without a mode, all of the watcher's watches on the path. Returns false if there is
   * none.
   */
  remove(path: string, watcher: W, mode?: WatchMode): boolean {
    const modes = this.modesByWatcher.get(watcher);
    const before = modes?.get(path) ?? 0;
    const after = mode === undefined ? 0 : before & ~mode;
    if (modes === undefined || after === before) return false;
    if (after !== 0) {
      modes.set(path, after);
    } else {
      modes.delete(path);
      if (modes.size === 0) this.modesByWatcher.delete(watcher);
      this.dropWatcher(path, watcher);
    }
    this.countRecursiveGone(before, after);
    return true;
  }

  /** Removes all watches of a watcher. */
  removeWatcher(watcher: W): void {
    const modes = this.modesByWatcher.get(watcher);
    if (modes === undefined) return;
    this.modesByWatcher.delete(watcher);
    for (const [path, before] of modes) {
      this.dropWatcher(path, watcher);
      this.countRecursiveGone(before, 0);
    }
  }

  /**
   * Returns the watchers to notify of an event, and removes the standard watches on the path. Undefined if
   * there are none, the usual case.
   */
  trigger(path: string): Set<W> | undefined {
    if (this.watchersByPath.size === 0) return undefined;
    let triggered = this.triggerAt(path);
    if (this.recursiveCount === 0) return triggered;
    for (const above of pathAndParents(path)) {
      if (above === path) continue;
      for (const watcher of this.watchersByPath.get(above) ?? []) {
        if (!this.has(above, watcher, WatchMode.persistentRecursive)) continue;
        triggered ??= new Set();
        triggered.add(watcher);
      }
    }
    return triggered;
  }

  private triggerAt(path: string): Set<W> | undefined {
    const watchers = this.watchersByPath.get(path);
    if (watchers === undefined) return undefined;
    const triggered = new Set(watchers);
    for (const watcher of triggered) this.remove(path, watcher, WatchMode.standard);
    return triggered;
  }

  /** Every watched path with its watchers. */
  byPath(): Iterable<[path: string, watchers: ReadonlySet<W>]> {
    return this.watchersByPath;
  }

  /** Every watcher with its paths. */
  byWatcher(): Iterable<[watcher: W, paths: ReadonlyMap<string, number>]> {
    return this.modesByWatcher;
  }

  private dropWatcher(path: string, watcher: W): void {
    const watchers = this.watchersByPath.get(path);
    if (watchers?.delete(watcher) && watchers.size === 0) this.watchersByPath.delete(path);
  }

  private countRecursiveGone(before: number, after: number): void {
    if ((before & ~after & WatchMode.persistentRecursive) !== 0) this.recursiveCount--;
  }
}
