import { pathProblem } from '../../../wire/zookeeper/path.ts';
import { ZooKeeperError } from './zookeeper-error.ts';

/** Throws BADARGUMENTS for an invalid path (org.apache.zookeeper.common.PathUtils). */
export function checkPath(path: string): void {
  if (typeof path !== 'string') {
    throw new ZooKeeperError('BADARGUMENTS', '', { text: `a path must be a string, not a ${typeof path}` });
  }
  const problem = pathProblem(path);
  if (problem !== undefined) throw new ZooKeeperError('BADARGUMENTS', path, { text: `bad path: ${problem}` });
}

/** Like {@link checkPath}, but allows a trailing slash, because the server appends a sequence number. */
export function checkSequentialPath(path: string): void {
  checkPath(typeof path === 'string' ? `${path}0` : path);
}

/** Converts between client paths, which are relative to the chroot, and server paths. */
export class Chroot {
  /** Empty, or a path without a trailing slash. */
  readonly prefix: string;

  constructor(prefix: string) {
    if (prefix !== '') checkPath(prefix);
    this.prefix = prefix;
  }

  toServer(path: string): string {
    return path === '/' && this.prefix !== '' ? this.prefix : this.prefix + path;
  }

  /** A path outside the chroot is returned unchanged. */
  toClient(path: string): string {
    if (this.prefix === '') return path;
    if (path === this.prefix) return '/';
    return path.startsWith(`${this.prefix}/`) ? path.slice(this.prefix.length) : path;
  }
}
