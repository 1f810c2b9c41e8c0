import { cpSync, existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { transformSync } from 'rolldown/utils';
import { Workspace } from '../../tools/workspace.ts';
import { ROOT } from '../support/paths.ts';

/** Compiles the source of a file, without a type check. */
export function compile(file: string, source: string): string {
  const { code, errors } = transformSync(file, source, {
    target: 'node20',
    sourceType: 'module',
    typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: true },
    tsconfig: false,
  });
  if (errors.length > 0) throw new SyntaxError(`${file}: ${errors[0]?.message}`);
  return code;
}

/** A copy of the compiled repository in which modules can be replaced. The checkout is never changed. */
export class BuildCopy {
  private readonly workspace = new Workspace('mutation');
  private readonly originals = new Map<string, Buffer>();
  readonly root: string = this.workspace.path;

  constructor() {
    for (const name of readdirSync(ROOT)) {
      if (name !== 'dist') symlinkSync(join(ROOT, name), join(this.root, name));
    }
    cpSync(join(ROOT, 'dist'), join(this.root, 'dist'), {
      recursive: true,
      filter: (path) => !path.endsWith('.map'),
    });
  }

  /** The compiled module of a source file, such as `src/base/bytes.ts`. */
  compiled(file: string): string {
    return join(this.root, 'dist', file.replace(/\.tsx?$/, '.js'));
  }

  /** Compiles `source` in place of the file's own. A file of the console's page has no module unless a test imports it. */
  replace(file: string, source: string): void {
    const path = this.compiled(file);
    if (!existsSync(path)) return;
    const code = compile(file, source);
    if (!this.originals.has(path)) this.originals.set(path, readFileSync(path));
    writeFileSync(path, code);
  }

  restore(): void {
    for (const [path, content] of this.originals) writeFileSync(path, content);
    this.originals.clear();
  }

  remove(): void {
    this.workspace.remove();
  }
}
