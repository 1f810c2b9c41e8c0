// Builds the lab's HTML file: the servers, the console and its page in one script. See docs/internals/lab.md.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import { licensesOf } from './bundle-licenses.mjs';

const BROWSER = 'src/lab/browser';
const PAGE = 'src/console/page';
/** `lab --save` replaces only a file that has it. */
const MARK = '<meta name="generator" content="streamkeeper lab" />';
const quotedPath = (path) => JSON.stringify(resolve(path));
const UNAVAILABLE = quotedPath(`${BROWSER}/unavailable.ts`);

/** The two halves are joined here, because one is checked with Node's types and the other with the browser's. */
const ENTRY = `
  import ${quotedPath(`${PAGE}/sandboxed-frame.ts`)};
  import { startInBrowser } from ${quotedPath(`${BROWSER}/main.ts`)};
  startInBrowser().then(() => import(${quotedPath(`${PAGE}/main.tsx`)}));`;

/** The source of a module of Node: the exports of its stand-in, if it has one, and the others as values that throw. */
async function nodeModule(name) {
  const path = `${BROWSER}/node/${name.replace('/', '-')}.ts`;
  const standIn = existsSync(path) ? await import(pathToFileURL(path).href) : undefined;
  const missing = Object.keys(await import(`node:${name}`)).filter(
    (key) => key !== 'default' && !Object.hasOwn(standIn ?? {}, key),
  );
  return [
    `import { unavailable } from ${UNAVAILABLE};`,
    standIn === undefined ? '' : `export * from ${quotedPath(path)};`,
    ...missing.map((key) => `export const ${key} = /* @__PURE__ */ unavailable('${name}.${key}');`),
  ].join('\n');
}

const generatedModules = {
  name: 'generated-modules',
  resolveId: { filter: { id: /^node:|^lab-entry$/ }, handler: (source) => `\0${source}` },
  load: {
    filter: { id: /^.(?:node:|lab-entry$)/ },
    handler: (id) => (id === '\0lab-entry' ? ENTRY : nodeModule(id.slice('\0node:'.length))),
  },
};

/** The terminal's commands import Node's environment as their default, but get the lab's. */
const withoutNodeEnv = {
  name: 'without-node-env',
  load: {
    filter: { id: /[/\\](?:create-node-env|node-disk)\.ts$/ },
    handler: () => `
      import { unavailable } from ${UNAVAILABLE};
      export const createNodeEnv = unavailable('createNodeEnv');
      export const NodeDisk = unavailable('NodeDisk');`,
  },
};

/** Installed libraries are never bundled. Only record formats and filters load them, and that throws in the file. */
function withoutPackages(names) {
  return {
    name: 'without-packages',
    resolveId: {
      filter: { id: new RegExp(`^(?:${names.join('|')})(?:/|$)`) },
      handler: (source) => `\0package:${names.find((name) => source.startsWith(name))}`,
    },
    load: {
      filter: { id: /^.package:/ },
      handler: (id) =>
        `module.exports = require(${UNAVAILABLE}).unavailable('${id.slice('\0package:'.length)}');`,
    },
  };
}

/** Returns the script as a chunk. */
export async function bundleLab(installed, plugins) {
  const { output } = await build({
    input: 'lab-entry',
    platform: 'browser',
    tsconfig: `${PAGE}/tsconfig.json`,
    plugins: [generatedModules, withoutNodeEnv, withoutPackages(installed), ...plugins],
    transform: {
      target: 'es2023',
      inject: { Buffer: ['node:buffer', 'Buffer'], process: ['node:process', 'process'] },
    },
    write: false,
    output: { format: 'esm', codeSplitting: false, minify: true, comments: false },
  });
  return output[0];
}

/** Inlines the script, and the style sheet and icon of the built page. */
export function writeLabFile(chunk) {
  const read = (name) => readFileSync(`dist/page/${name}`, 'utf8');
  // These would end the element, or change how it is parsed. They occur only in strings and patterns.
  const script = chunk.code.replace(/<(?=\/script|!--)/gi, '\\x3c');
  const hash = createHash('sha256').update(script).digest();
  // A link replays only in a file with the same script.
  const buildTag = `<meta name="build" content="${hash.toString('hex', 0, 4)}" />`;
  const policy = [
    "default-src 'none'",
    // The codecs of both protocols are compiled with `new Function`.
    `script-src 'sha256-${hash.toString('base64')}' 'unsafe-eval'`,
    "style-src 'unsafe-inline'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
  ].join('; ');
  // The file is passed on without the package.
  const licenses = [
    readFileSync('NOTICE', 'utf8'),
    readFileSync('LICENSE', 'utf8'),
    licensesOf([chunk]),
  ].join('\n');
  const replacements = {
    '</html>': `</html>\n<!--\n${licenses.replaceAll('-->', '->')}-->`,
    '<title>': `${MARK}\n    ${buildTag}\n    <meta http-equiv="Content-Security-Policy" content="${policy}" />\n    <title>`,
    'icon.svg': `data:image/svg+xml,${encodeURIComponent(read('icon.svg'))}`,
    '<link rel="stylesheet" href="page.css" />': `<style>${read('page.css')}</style>`,
    ' src="page.js">': `>${script}`,
  };
  let html = read('index.html');
  for (const [part, inlined] of Object.entries(replacements)) {
    if (!html.includes(part)) throw new Error(`index.html has no ${part}: update tools/build/bundle-lab.mjs`);
    html = html.replace(part, () => inlined);
  }
  writeFileSync('dist/page/lab.html', html);
}
