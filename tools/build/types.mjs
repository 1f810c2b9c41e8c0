// Puts into dist/types the declarations that users of the package need: those that its entry points reach.
// All others, the schemas of Kafka's messages above all, would only slow their compilers down.
//
//   node tools/build/types.mjs [DIR]     into another directory
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { forgetBuild } from './state.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const TYPES = resolve(process.argv[2] ?? join(ROOT, 'dist/types'));
const EMITTED = `${TYPES}-emitted`;
const RELATIVE_IMPORT = /(\bfrom\s*|\bimport\s*\(?\s*)(['"])(\.{1,2}\/[^'"]+)\.ts\2/g;

if (TYPES === join(ROOT, 'dist/types')) forgetBuild('declarations');
rmSync(EMITTED, { recursive: true, force: true });
rmSync(TYPES, { recursive: true, force: true });
const compiler = join(ROOT, 'node_modules/typescript/bin/tsc');
// Checking the types is left to the part `modules`. It takes twice as long as emitting them.
// With several threads, each would resolve the shared types again.
const args = [compiler, '-p', 'tsconfig.types.json', '--noCheck', '--singleThreaded', '--outDir', EMITTED];
const { status } = spawnSync(process.execPath, args, { cwd: ROOT, stdio: 'inherit' });
if (status !== 0) process.exit(1);

const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const entries = Object.values(exports)
  .filter((entry) => entry.types !== undefined)
  .map((entry) => join(EMITTED, relative('dist/types', entry.types)));
// Users' compilers include Node's types only on request.
for (const entry of entries)
  writeFileSync(entry, `/// <reference types="node" />\n${readFileSync(entry, 'utf8')}`);
const waiting = [...entries];
const seen = new Set();
for (let file = waiting.pop(); file !== undefined; file = waiting.pop()) {
  if (seen.has(file)) continue;
  seen.add(file);
  // The compiler leaves `.ts` in declarations, which stands for a source that users do not have.
  const text = readFileSync(file, 'utf8').replace(RELATIVE_IMPORT, (_, before, quote, path) => {
    waiting.push(join(dirname(file), `${path}.d.ts`));
    return `${before}${quote}${path}.js${quote}`;
  });
  const target = join(TYPES, relative(EMITTED, file));
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, text);
}
// Like the code, the declarations are CommonJS, and those of the ES modules export them again.
writeFileSync(join(TYPES, 'package.json'), '{ "type": "commonjs" }\n');
for (const entry of entries) {
  const from = `from './${basename(entry, '.d.ts')}.js';\n`;
  // The only default export, that of the kafkajs replacement, is an object with all named exports.
  const hasDefault = /^export default /m.test(readFileSync(entry, 'utf8'));
  const text = `export * ${from}${hasDefault ? `export * as default ${from}` : ''}`;
  writeFileSync(join(TYPES, relative(EMITTED, entry)).replace(/\.ts$/, '.mts'), text);
}
rmSync(EMITTED, { recursive: true });
