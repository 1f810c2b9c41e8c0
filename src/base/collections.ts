/** Returns the value for `key`, creating and storing it if it is missing. */
export function getOrPut<K, V>(
  map: { get(key: K): V | undefined; set(key: K, value: V): unknown },
  key: K,
  create: () => V,
): V {
  const known = map.get(key);
  if (known !== undefined) return known;
  const created = create();
  map.set(key, created);
  return created;
}

/** Groups items by key, in order of first appearance. Node 20 has no `Map.groupBy`. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): Map<K, [T, ...T[]]> {
  const groups = new Map<K, [T, ...T[]]>();
  for (const item of items) {
    const key = keyOf(item);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

/** Runs tasks one at a time, in order. A failed task does not stop the next one. */
export class Sequence {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const done = this.last.then(work);
    this.last = done.catch(() => undefined);
    return done;
  }

  /** Resolves when all tasks queued so far have settled. */
  async settled(): Promise<void> {
    await this.last;
  }
}

/** Adds to a list that usually has one item. The first push to an empty array would allocate room for 17. */
export function withItem<T>(list: T[] | undefined, item: T): T[] {
  list?.push(item);
  return list ?? [item];
}

/** The items from `index` on, followed by those before it. */
export function startingAt<T>(items: readonly T[], index: number): T[] {
  return [...items.slice(index), ...items.slice(0, index)];
}
