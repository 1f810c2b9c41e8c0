import type { NodeAcl } from '../../clients/index.ts';
import { ShellError } from './shell-error.ts';

/** In the order that Apache prints them. */
const LETTERS = [
  ['c', 4],
  ['d', 8],
  ['r', 1],
  ['w', 2],
  ['a', 16],
] as const;

export function permissionText(perms: number): string {
  return LETTERS.filter(([, bit]) => (perms & bit) !== 0)
    .map(([letter]) => letter)
    .join('');
}

/**
 * Parses `scheme:id:perms,...` like AclParser, which reports and skips malformed entries and unknown
 * permission letters. Throws ShellError if no entry remains.
 */
export function parseAcl(text: string, report: (problem: string) => void): NodeAcl[] {
  const acl: NodeAcl[] = [];
  for (const entry of text.replace(/,+$/, '').split(',')) {
    const first = entry.indexOf(':');
    const last = entry.lastIndexOf(':');
    if (first === last) {
      report(`${entry} does not have the form scheme:id:perm`);
      continue;
    }
    let perms = 0;
    for (const char of entry.slice(last + 1)) {
      const bit = LETTERS.find(([letter]) => letter === char)?.[1];
      if (bit === undefined) report(`Unknown perm type: ${char}`);
      else perms |= bit;
    }
    acl.push({ perms, id: { scheme: entry.slice(0, first), id: entry.slice(first + 1, last) } });
  }
  // Java's client rejects an empty ACL before it sends a request, so the message has no path.
  if (acl.length === 0) throw new ShellError('Acl is not valid : null', { code: 'INVALIDACL' });
  return acl;
}
