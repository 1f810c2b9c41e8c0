// Puts into dist/types the declarations that users of the package need: those that its entry points reach.
// All others, the schemas of Kafka's messages above all, would only slow their compilers down.
//
//   node tools/build/types.mjs [DIR]     into another directory
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { annotatedDeclarations, inferredDeclarations } from './emit-declarations.mjs';
import { forgetBuild } from './state.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const TYPES = resolve(process.argv[2] ?? join(ROOT, 'dist/types'));
const RELATIVE_IMPORT = /(\bfrom\s*|\bimport\s*\(?\s*)(['"])(\.{1,2}\/[^'"]+)\.ts\2/g;

/** By the path of their source below `src`. */
const declarations = new Map();

/** Adds the declarations of these files and of all that they reach. Returns the files for which `emit` has none. */
function collect(files, emit) {
  const reached = new Set(files);
  const missing = [];
  for (const file of reached) {
    if (declarations.has(file)) continue;
    // The declarations have `.ts` in their imports, which stands for a source that users do not have.
    const text = emit(file)?.replace(RELATIVE_IMPORT, (_, before, quote, path) => {
      reached.add(join(dirname(file), `${path}.ts`));
      return `${before}${quote}${path}.js${quote}`;
    });
    if (text === undefined) missing.push(file);
    else declarations.set(file, text);
  }
  return missing;
}

function write(file, extension, text) {
  const target = join(TYPES, file.replace(/\.ts$/, extension));
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, text);
}

if (TYPES === join(ROOT, 'dist/types')) forgetBuild('declarations');
rmSync(TYPES, { recursive: true, force: true });
const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const entries = Object.values(exports)
  .filter((entry) => entry.types !== undefined)
  .map((entry) => relative('dist/types', entry.types).replace(/\.d\.ts$/, '.ts'));
const unannotated = collect(entries, annotatedDeclarations);
const inferred = inferredDeclarations(unannotated);
const [missing] = collect(unannotated, (file) => inferred.get(file));
if (missing !== undefined) throw new Error(`the compiler emitted no declarations for src/${missing}`);

for (const [file, text] of declarations) {
  // Users' compilers include Node's types only on request.
  write(file, '.d.ts', entries.includes(file) ? `/// <reference types="node" />\n${text}` : text);
}
// Like the code, the declarations are CommonJS, and those of the ES modules export them again.
writeFileSync(join(TYPES, 'package.json'), '{ "type": "commonjs" }\n');
for (const entry of entries) {
  const from = `from './${basename(entry, '.ts')}.js';\n`;
  // The only default export, that of the kafkajs replacement, is an object with all named exports.
  const hasDefault = /^export default /m.test(declarations.get(entry));
  write(entry, '.d.mts', `export * ${from}${hasDefault ? `export * as default ${from}` : ''}`);
}
