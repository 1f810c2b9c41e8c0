// Records the runnable pages, the examples and the sample configuration of a release, from its commit.
//
//   node dist/tools/golden/release-examples.js RELEASE DIR
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { needsServers } from '../../test/support/docs/describe-pages.ts';
import { type Example, writeRecordedExamples } from '../../test/support/docs/recorded-examples.ts';
import { readPages } from '../../test/support/docs/run-page.ts';
import { extractRelease, RELEASES } from '../peers/earlier-release.ts';
import { Toolbox } from '../peers/toolbox.ts';
import { Workspace } from '../workspace.ts';

const PAGE_LISTS = 'test/support/docs/describe-pages.ts';
/** The examples, and the sample configurations with which pages start servers. */
const FILES = /^examples\/|^config\/.*\.(properties|cfg)$/;

/** A list of pages in the release's own documentation test, which does not export it. */
function listedPages(checkout: string, name: string): string[] {
  const source = readFileSync(join(checkout, PAGE_LISTS), 'utf8');
  const list = new RegExp(`const ${name} = \\[([^\\]]*)\\]`).exec(source)?.[1];
  if (list === undefined) throw new Error(`${PAGE_LISTS} of ${checkout} has no list ${name}`);
  return [...list.matchAll(/'([^']+)'/g)].map(([, page = '']) => page);
}

function userPages(checkout: string): Example[] {
  const notForUsers = listedPages(checkout, 'NOT_FOR_USERS');
  const withOwnServers = listedPages(checkout, 'WITH_SERVERS_OF_THEIR_OWN');
  return [...readPages(checkout)]
    .filter(([name]) => !notForUsers.includes(name))
    .map(([name, blocks]) => ({ name, needsServers: needsServers(name, blocks, withOwnServers), blocks }));
}

function exampleFiles(checkout: string): Record<string, string> {
  const paths = readdirSync(checkout, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll(sep, '/'))
    .filter((path) => FILES.test(path) && statSync(join(checkout, path)).isFile())
    .sort();
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(checkout, path), 'utf8')]));
}

const [number, directory] = process.argv.slice(2);
const release = RELEASES.find((known) => `${known}` === number);
if (release === undefined || directory === undefined) {
  console.error(`usage: node dist/tools/golden/release-examples.js ${RELEASES.join('|')} DIR`);
  process.exit(2);
}
const workspace = new Workspace('release-examples');
try {
  await extractRelease(new Toolbox(), release, workspace.path);
  const pages = userPages(workspace.path);
  const files = exampleFiles(workspace.path);
  mkdirSync(directory, { recursive: true });
  writeRecordedExamples(directory, { pages, files });
  console.log(`recorded ${pages.length} pages and ${Object.keys(files).length} files`);
} finally {
  workspace.remove();
}
