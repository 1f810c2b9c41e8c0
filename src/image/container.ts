import { ConfigError } from '../base/config-keys/config-error.ts';

/** What the translation needs to know about the container. It only reads. */
export interface Container {
  readonly hostname: string;
  /** The paths at which the user has mounted volumes or files. */
  readonly mountPoints: ReadonlySet<string>;
  /** Undefined if there is no such file. */
  readFile(path: string): Buffer | undefined;
  /** Empty if there is no such directory. */
  list(directory: string): readonly string[];
}

/** Reads a file that a variable requires. Throws ConfigError. */
export function requiredFile(container: Container, path: string, variable: string): Buffer {
  const content = container.readFile(path);
  if (content !== undefined) return content;
  throw new ConfigError(
    `${variable} needs the file ${path}, which does not exist: mount it, or correct the variable`,
  );
}

/** Reads a password file. Trailing line breaks are dropped, as in a shell's command substitution. */
export function secretOfFile(container: Container, path: string, variable: string): string {
  return requiredFile(container, path, variable)
    .toString()
    .replace(/[\r\n]+$/, '');
}

/** An engine creates such a volume for each path that the image declares. It says nothing about the user's choice. */
const ANONYMOUS_VOLUME = /\/volumes\/[0-9a-f]{64}(?:\/_data)?$/;

/** Parses /proc/self/mountinfo, whose fourth field is the source and whose fifth is the mount point. */
export function parseMountPoints(mountInfo: string): Set<string> {
  const points = mountInfo.split('\n').flatMap((line) => {
    const [source = '', point] = line.split(' ').slice(3);
    return point === undefined || ANONYMOUS_VOLUME.test(source) ? [] : point;
  });
  return new Set(points);
}
