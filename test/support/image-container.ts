import type { Container } from '../../src/image/container.ts';

export interface ContainerContent {
  readonly files?: Readonly<Record<string, string>>;
  readonly mounts?: readonly string[];
}

/** A container named `host` with the given files and volumes. */
export function containerWith({ files = {}, mounts = [] }: ContainerContent = {}): Container {
  return {
    hostname: 'host',
    mountPoints: new Set(['/', '/tmp', ...mounts]),
    readFile: (path) => (files[path] === undefined ? undefined : Buffer.from(files[path])),
    list: (directory) => {
      const inside = Object.keys(files).filter((path) => path.startsWith(`${directory}/`));
      return [...new Set(inside.map((path) => path.slice(directory.length + 1).replace(/\/.*/, '')))];
    },
  };
}

/** The values of the keys that `expected` has, for comparison with it. */
export function valuesLike(settings: ReadonlyMap<string, string>, expected: object): object {
  return Object.fromEntries(Object.keys(expected).map((key) => [key, settings.get(key)]));
}
