import { href } from '../../common/address.ts';

export function nodeHref(path: string, tab?: string): string {
  return href('znodes', { path, tab });
}

export function childPath(parent: string, name: string): string {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1) || '/';
}

/** Returns the ancestors, starting at the root and excluding the znode itself. */
export function ancestorsOf(path: string): string[] {
  if (path === '/') return [];
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index) || '/');
}

/** Normalizes a typed path, ignoring leading, trailing and repeated slashes. */
export function tidyPath(typed: string): string {
  return `/${typed.split('/').filter(Boolean).join('/')}`;
}
