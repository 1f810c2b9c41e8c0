import { dirname, join, relative } from 'node:path/posix';
import { parseSync } from 'rolldown/utils';
import { withCurrentInternals } from './helper-edits.ts';
import { FIXTURES, PUBLIC_BY_OTHER_NAME } from './scope.ts';
import { type Export, keyOf, type SourceTree } from './source-tree.ts';

/** Removed internals are imported from this missing module: a type compiles as `any`, and a value fails to load. */
export const REMOVED = 'removed-internal';

const STARTS_PACKAGE = /\b(launcher|runInThread|runLinesInThread)\(|\bbin\/[a-z]|\bbundle\/|\/index\.js/;

/** A test or helper of a release, with its imports from `src` redirected to today's modules. */
export interface Redirected {
  readonly path: string;
  text: string;
  /** Whether it imports a public value, or starts a command or a bundle. */
  usesPublicApi: boolean;
  /** The files outside `src` that it loads. */
  readonly helpers: string[];
  /** The values that it imports and that are neither public nor fixtures. */
  readonly internals: string[];
}

export class ImportRedirector {
  private readonly release: SourceTree;
  private readonly today: SourceTree;
  /** The entry point and public name of each declaration that the release exported. */
  private readonly published = new Map<string, Export>();
  private readonly entryPoints: readonly string[];

  constructor(release: SourceTree, today: SourceTree) {
    this.release = release;
    this.today = today;
    this.entryPoints = release.entryPoints();
    for (const path of this.entryPoints) {
      for (const [name, declared] of release.exportsOf(path))
        if (!this.published.has(keyOf(declared)))
          this.published.set(keyOf(declared), { ...declared, path, name });
    }
  }

  /** Keeps the line numbers, so that failures point into the release's own file. */
  redirect(path: string): Redirected {
    const text = withCurrentInternals(path, this.release.read(path));
    const usesPublicApi = STARTS_PACKAGE.test(text);
    const file: Redirected = { path, text, usesPublicApi, helpers: [], internals: [] };
    const { staticImports } = parseSync(path, text).module;
    for (const { start, end, moduleRequest, entries } of staticImports.toReversed()) {
      if (!moduleRequest.value.startsWith('.')) continue;
      const source = join(dirname(path), moduleRequest.value);
      const statement = text.slice(start, end);
      if (!source.startsWith('src/')) {
        if (!statement.startsWith('import type ')) file.helpers.push(source);
      } else if (this.entryPoints.includes(source)) {
        file.usesPublicApi ||= entries.some(({ isType }) => !isType);
      } else {
        const imports = entries.map(({ importName: { name }, localName, isType }) => {
          const target = this.resolve(file, { path: source, name: name ?? '*' }, isType);
          const from = target === undefined ? REMOVED : relative(dirname(path), target.path);
          const binding = `${target?.name ?? name ?? '*'} as ${localName.value}`;
          return `import ${isType ? 'type ' : ''}${name === null ? binding : `{ ${binding} }`} from '${from}';`;
        });
        const lineBreaks = statement.replaceAll(/[^\n]/g, '');
        file.text = file.text.slice(0, start) + imports.join(' ') + lineBreaks + file.text.slice(end);
      }
    }
    return file;
  }

  /** A public name always resolves to its entry point, so that its removal is a failure. */
  private resolve(file: Redirected, imported: Export, isType: boolean): Export | undefined {
    const declared = this.release.exportsOf(imported.path).get(imported.name) ?? imported;
    const entry = this.published.get(keyOf(declared));
    const published = entry?.isType === true && !isType ? undefined : entry;
    const target = published ?? this.findInternal(declared);
    if (isType || FIXTURES.test(keyOf(declared))) return target;
    if (published !== undefined || PUBLIC_BY_OTHER_NAME.test(keyOf(declared))) file.usesPublicApi = true;
    else file.internals.push(keyOf(declared));
    return target;
  }

  private findInternal({ path, name }: Export): Export | undefined {
    if (name === '*') return this.today.exportsOf(path).size > 0 ? { path, name } : undefined;
    return this.today.find({ path, name });
  }
}
