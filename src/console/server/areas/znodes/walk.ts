import { childOf } from '../../../../clients/zookeeper/core/retry.ts';
import type { Stat } from '../../../../wire/zookeeper/data.ts';
import { MAX_CHILDREN } from './listings.ts';
import { sorted } from './names.ts';
import { orMissing, type Tree } from './nodes.ts';

/** Number of znodes read at once. Each can be up to 1 MB. */
const BATCH = 32;

export interface Visited {
  readonly path: string;
  /** Null if read access is denied. */
  readonly stat: Stat | null;
  readonly data: Buffer | null;
  /** Null if the children cannot be listed. */
  readonly children: readonly string[] | null;
}

/** Lazily walks a subtree, parents before children. Znodes deleted during the walk are skipped. */
export async function* walk(
  { zk }: Tree,
  root: string,
  { withData }: { withData: boolean },
): AsyncGenerator<Visited[]> {
  const visit = async (path: string): Promise<Visited[]> => {
    const node = await orMissing(
      withData ? zk.getData(path) : zk.exists(path).then((stat) => stat && { stat, data: null }),
    );
    if (node === 'absent') return [];
    if (node === 'denied') return [{ path, stat: null, data: null, children: null }];
    const { numChildren } = node.stat;
    if (numChildren === 0 || numChildren > MAX_CHILDREN)
      return [{ path, children: numChildren === 0 ? [] : null, ...node }];
    const names = await orMissing(zk.getChildren(path));
    return names === 'absent' ? [] : [{ path, children: names === 'denied' ? null : sorted(names), ...node }];
  };
  for (const ahead = [root]; ahead.length > 0; ) {
    const batch = (await Promise.all(ahead.splice(-BATCH).reverse().map(visit))).flat();
    for (const { path, children } of batch.toReversed())
      for (const name of children?.toReversed() ?? []) ahead.push(childOf(path, name));
    yield batch;
  }
}
