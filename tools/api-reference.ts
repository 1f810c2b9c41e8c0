// `npm run docs:api`: generates the API reference of all entry points in dist/api, with TypeDoc.
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, posix, relative } from 'node:path';
import { Toolbox } from './peers/toolbox.ts';

/** TypeDoc needs the compiler's JavaScript API, so it gets its own TypeScript 6 and is installed on first use. */
const TYPEDOC = { typedoc: '0.28.20', 'typedoc-plugin-missing-exports': '4.1.4', typescript: '6.0.3' };

interface Manifest {
  name: string;
  exports: Record<string, { types?: string }>;
}

const toolbox = new Toolbox();
const { root } = toolbox;
const declarations = join(root, 'dist/api-declarations');

function runNode(...args: string[]): void {
  execFileSync(process.execPath, args, { cwd: root, stdio: 'inherit' });
}

/** Names each entry point's module as users import it. Returns the paths of their declaration files. */
function nameEntryPoints(): string[] {
  const { name, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest;
  return Object.entries(exports).flatMap(([entry, { types }]) => {
    if (types === undefined) return [];
    const file = join(declarations, relative('dist/types', types));
    writeFileSync(file, `/** @module ${posix.join(name, entry)} */\n${readFileSync(file, 'utf8')}`);
    return [file];
  });
}

const modules = join(await toolbox.packages(TYPEDOC), 'node_modules');
try {
  // The published declarations omit private members and everything marked as internal, unlike the sources.
  runNode('tools/build/types.mjs', declarations);
  const entryPoints = nameEntryPoints();
  const tsconfig = join(declarations, 'tsconfig.json');
  const compilerOptions = { noEmit: true, incremental: false, tsBuildInfoFile: null };
  const typedocOptions = {
    entryPoints,
    out: join(root, 'dist/api'),
    name: 'Streamkeeper',
    includeVersion: true,
    readme: 'none',
    disableSources: true,
    excludeExternals: true,
    validation: { notExported: false },
    // Also documents the types that signatures use and that no entry point exports.
    plugin: [join(modules, 'typedoc-plugin-missing-exports/index.js')],
  };
  const project = { extends: '../../tsconfig.json', compilerOptions, include: [], files: entryPoints };
  writeFileSync(tsconfig, JSON.stringify({ ...project, typedocOptions }));
  runNode(join(modules, 'typedoc/bin/typedoc'), '--tsconfig', tsconfig);
} finally {
  rmSync(declarations, { recursive: true, force: true });
}
