import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join, posix, sep } from 'node:path';
import { parseSync } from 'rolldown/utils';

/** An exported name. Paths are relative to the root of a checkout. */
export interface Export {
  readonly path: string;
  readonly name: string;
  /** Exported with `export type`, even if it is a class. */
  readonly isType?: boolean;
}

export const keyOf = ({ path, name }: Export): string => `${path}#${name}`;

/** The TypeScript sources of a checkout, and what they export. */
export class SourceTree {
  readonly root: string;
  private readonly exportsByPath = new Map<string, Map<string, Export>>();
  private texts: [path: string, text: string][] | undefined;

  constructor(root: string) {
    this.root = root;
  }

  read(path: string): string {
    return readFileSync(join(this.root, path), 'utf8');
  }

  list(folder: string, suffix: string): string[] {
    return readdirSync(join(this.root, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith(suffix))
      .map((name) => posix.join(folder, name.replaceAll(sep, '/')))
      .sort();
  }

  /** Maps each name that a file exports to its declaration. Empty if there is no such file. */
  exportsOf(path: string): ReadonlyMap<string, Export> {
    const known = this.exportsByPath.get(path);
    if (known !== undefined) return known;
    const found = new Map<string, Export>();
    this.exportsByPath.set(path, found);
    if (!existsSync(join(this.root, path))) return found;
    const entries = parseSync(path, this.read(path)).module.staticExports.flatMap((each) => each.entries);
    for (const { moduleRequest, importName, exportName, isType } of entries) {
      const source = moduleRequest && this.exportsOf(posix.join(posix.dirname(path), moduleRequest.value));
      const name = exportName.name ?? 'default';
      const declared: Export = source?.get(importName.name ?? '') ?? { path, name };
      if (exportName.kind === 'None') for (const entry of source ?? []) found.set(...entry);
      else found.set(name, { ...declared, isType: isType || declared.isType === true });
    }
    return found;
  }

  /** The sources of the exports of package.json. */
  entryPoints(): string[] {
    const paths = this.read('package.json').matchAll(/dist\/types\/([\w/-]+)\.d\.ts/g);
    return [...new Set([...paths].map(([, path]) => `src/${path}.ts`))];
  }

  /** Finds an export of another checkout, whose file may have been moved or split. */
  find({ path, name }: Export): Export | undefined {
    if (this.exportsOf(path).has(name)) return { path, name };
    this.texts ??= this.list('src', '.ts').map((each) => [each, this.read(each)]);
    const declared = this.texts
      .filter(([each, text]) => text.includes(name) && this.exportsOf(each).get(name)?.path === each)
      .map(([each]) => ({ path: each, name }));
    const moved = declared.filter((each) => basename(each.path) === basename(path));
    return [moved, declared].find((candidates) => candidates.length === 1)?.[0];
  }
}
