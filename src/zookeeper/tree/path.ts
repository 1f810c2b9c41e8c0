import { QUOTA_PATH } from '../../wire/zookeeper/quota.ts';

/** The node that holds the ensemble's configuration (ZooDefs.CONFIG_NODE). */
export const CONFIG_PATH = '/zookeeper/config';
export const SYSTEM_PATH = '/zookeeper';

/** Whether a path is a built-in node, which cannot be deleted. */
export function isSpecialPath(path: string): boolean {
  return path === '/' || path === SYSTEM_PATH || path === QUOTA_PATH || path === CONFIG_PATH;
}

const SLASH = 0x2f;

/** Like `lastIndexOf`, but faster for short names because it avoids a call into the runtime. */
export function lastSlash(path: string): number {
  let at = path.length - 1;
  while (at >= 0 && path.charCodeAt(at) !== SLASH) at--;
  return at;
}

/** The path of the parent: '/' for the children of the root. Undefined for a path without any slash. */
export function parentPath(path: string): string | undefined {
  const slash = lastSlash(path);
  if (slash === -1) return undefined;
  return slash === 0 ? '/' : path.slice(0, slash);
}

export function childName(path: string): string {
  return path.slice(lastSlash(path) + 1);
}

/** The first component of a path, which is the key of per-namespace metrics. */
export function topNamespace(path: string): string | undefined {
  const start = path.indexOf('/') + 1;
  const end = path.indexOf('/', start);
  return (start > 0 && path.slice(start, end < 0 ? path.length : end)) || undefined;
}
