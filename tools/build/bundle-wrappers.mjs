// The small files in dist/bundle that tools/build/bundle.mjs writes beside the CommonJS bundles.
import { readFileSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';

const write = (name, text) => writeFileSync(`dist/bundle/${name}`, text);

/** The entry points that start servers. The others write no files, so they do not use the code cache. */
const CACHED = ['embedded', 'testkit'];
/** The name of the chunk that has the exports of an entry point. */
export const chunkOf = (entry) => (CACHED.includes(entry) ? `${entry}-exports` : entry);

/** Each export is assigned by name, because that is how Node finds the names for an ES module. */
export function writeCachedEntries(chunks) {
  for (const entry of CACHED) {
    const { fileName, exports } = chunks.find((chunk) => chunk.name === chunkOf(entry) && chunk.isEntry);
    const lines = [
      '"use strict";',
      `require("./code-cache.js").useCodeCache(module, "${entry}");`,
      `const all = require("./${fileName}");`,
      ...exports.map((name) => `exports.${name} = all.${name};`),
    ];
    write(`${entry}.js`, `${lines.join('\n')}\n`);
  }
}

const BUNDLER_GLOBALS = `// When esbuild bundles CommonJS into an ES module, it leaves these two undefined. Does nothing unless bundled.
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

if (import.meta.url?.endsWith('/bundler-globals.mjs') === false) {
  globalThis.require ??= createRequire(import.meta.url);
  globalThis.__filename ??= fileURLToPath(import.meta.url);
}
`;

/**
 * The same for an entry point that reaches such a bundle through `require`. CommonJS has no `import.meta`, so the
 * main program stands in for the bundle's path. One line, which does nothing unless bundled.
 */
export const BUNDLER_GLOBALS_FOR_REQUIRE =
  'if (typeof __filename === "undefined") { globalThis.__filename = process.argv[1] ?? process.execPath; ' +
  'globalThis.require ??= process.getBuiltinModule("node:module").createRequire(__filename); }';

/**
 * Writes the ES module of each entry point. It exports the values of the CommonJS bundle, so a process that
 * uses both formats has one copy of every class and of all module state.
 */
export function writeModuleWrappers(chunks) {
  write('package.json', '{ "type": "commonjs" }\n');
  write('bundler-globals.mjs', BUNDLER_GLOBALS);
  for (const entry of Object.values(JSON.parse(readFileSync('package.json', 'utf8')).exports)) {
    if (entry.import === undefined) continue;
    const fileName = basename(entry.default);
    const { exports } = chunks.find((chunk) => chunk.fileName === `${chunkOf(basename(fileName, '.js'))}.js`);
    const named = exports.filter((name) => name !== 'default').join(', ');
    const lines = ["import './bundler-globals.mjs';", `export { ${named} } from './${fileName}';`];
    // Runtimes and bundlers disagree on what the default export of a CommonJS module is, so it is rebuilt.
    if (exports.includes('default'))
      lines.push(`import { ${named} } from './${fileName}';`, `export default { ${named} };`);
    write(basename(entry.import.default), `${lines.join('\n')}\n`);
  }
}
