// Module hooks that let Node import this repository's TypeScript, with source maps. Node 20 cannot strip
// types, and neither it nor Node 22 has `using` declarations.
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'rolldown/utils';

const PACKAGE_FILE = new URL('../../src/env/node/package-file.ts', import.meta.url).href;
const BUILT_ON_DEMAND = new URL('../../test/support/built.ts', import.meta.url).href;

/** The transformed code imports its implementation of `using` from this package. */
const HELPERS = '@oxc-project/runtime/';
const SRC = new URL('../../src/', import.meta.url).href;
const LAZY_IMPORT = /\bimport\(("\.[^"]+\.ts")\)/g;

/** Worker threads and the console's page come from the build, which must not be older than the sources. */
function withCurrentBuild(resolved) {
  return resolved.url === PACKAGE_FILE ? { ...resolved, url: BUILT_ON_DEMAND } : resolved;
}

/** `nextResolve` is asynchronous with `register`, and synchronous with `registerHooks`. */
export function resolve(specifier, context, nextResolve) {
  if (specifier.startsWith(HELPERS))
    return nextResolve(specifier, { ...context, parentURL: import.meta.url });
  const resolved = nextResolve(specifier, context);
  return resolved instanceof Promise ? resolved.then(withCurrentBuild) : withCurrentBuild(resolved);
}

/**
 * Replaces lazy imports of other sources by static ones. An import through these hooks takes many turns of the
 * event loop, in which a simulation would advance its time until the test times out.
 */
function withStaticImports(code) {
  const imports = [];
  const replaced = code.replaceAll(LAZY_IMPORT, (_, path) => {
    const name = `lazy$${imports.length}`;
    imports.push(`import * as ${name} from ${path};`);
    return `Promise.resolve(${name})`;
  });
  // Imports are hoisted, and at the end they leave the source map valid.
  return [replaced, ...imports].join('\n');
}

export function load(url, context, nextLoad) {
  if (!url.startsWith('file:') || !url.endsWith('.ts')) return nextLoad(url, context);
  const path = fileURLToPath(url);
  const { code, map, errors } = transformSync(path, readFileSync(path, 'utf8'), {
    target: 'node20',
    sourceType: 'module',
    sourcemap: true,
    // As `verbatimModuleSyntax`.
    typescript: { onlyRemoveTypeImports: true },
    tsconfig: false,
  });
  if (errors.length > 0) throw new SyntaxError(errors.map(({ message }) => message).join('\n'));
  const sourceMap = Buffer.from(JSON.stringify({ ...map, sources: [url] })).toString('base64');
  const program = url.startsWith(SRC) ? withStaticImports(code) : code;
  const source = `${program}\n//# sourceMappingURL=data:application/json;base64,${sourceMap}\n`;
  return { format: 'module', source, shortCircuit: true };
}
