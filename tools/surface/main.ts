// Writes down the public surface of a built checkout.
//
//   node dist/tools/surface/main.js CHECKOUT DIR
import { mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { Checkout } from './checkout.ts';
import { recordCommands } from './commands.ts';
import { recordDeclarations } from './declarations.ts';
import { recordDefaults } from './defaults.ts';
import { recordTypes } from './types.ts';

const [root, directory] = process.argv.slice(2);
if (root === undefined || directory === undefined) {
  console.error('usage: node dist/tools/surface/main.js CHECKOUT DIR');
  process.exit(2);
}
const checkout = new Checkout(resolve(root));
mkdirSync(directory, { recursive: true });
writeFileSync(join(directory, 'commands.txt'), await recordCommands(checkout));
writeFileSync(join(directory, 'defaults.txt'), await recordDefaults(checkout));
writeFileSync(join(directory, 'types.txt'), recordTypes(checkout));
writeFileSync(join(directory, 'version.txt'), `${checkout.manifest.version}\n`);
writeFileSync(
  join(directory, 'declarations.json.gz'),
  gzipSync(JSON.stringify(recordDeclarations(checkout))),
);
