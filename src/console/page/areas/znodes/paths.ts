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

/** From the root down, without the node itself. */
export function ancestorsOf(path: string): string[] {
  if (path === '/') return [];
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index) || '/');
}

/** What was typed or pasted as a path: slashes at its ends, and doubled ones, do not matter. */
export function tidyPath(typed: string): string {
  return `/${typed.split('/').filter(Boolean).join('/')}`;
}
