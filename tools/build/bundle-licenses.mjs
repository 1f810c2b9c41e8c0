// The licenses of bundled packages require that their texts are distributed with them.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGE_FOLDER = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;
/** The bundler adds its own copy of this package's helpers, such as the implementation of `using`. */
const HELPER = '\0@oxc-project+runtime';

const folderOf = (id) =>
  id.startsWith(HELPER) ? 'node_modules/@oxc-project/runtime' : (PACKAGE_FOLDER.exec(id)?.[0] ?? []);

/** The license of every package that has code in one of the chunks. */
export function licensesOf(chunks) {
  const folders = new Set(chunks.flatMap(({ moduleIds = [] }) => moduleIds.flatMap(folderOf)));
  const sections = [...folders].map((folder) => {
    const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
    const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
    if (file === undefined) throw new Error(`${name} is bundled, but has no license file`);
    return `${name} ${version} (${license})\n\n${readFileSync(join(folder, file), 'utf8').trim()}\n`;
  });
  return sections.sort().join(`\n${'='.repeat(80)}\n\n`);
}
