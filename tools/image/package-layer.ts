/** The packed package and its dependencies, in the versions that the checkout has installed. */
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { run } from '../peers/process.ts';
import { BuildError, type Layer } from './layer.ts';
import { PACKAGE_DIRECTORY } from './targets.ts';

export interface Manifest {
  readonly version: string;
  readonly bin: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly libc?: readonly string[];
}

/** What runs. The manual and the type declarations are left out. */
const PACKED = [
  'LICENSE',
  'NOTICE',
  'bin',
  'config',
  'dist/THIRD-PARTY-LICENSES.txt',
  'dist/alias',
  'dist/bundle',
  'dist/page',
];

export function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}

function findInstalled(name: string, from: string, checkout: string): string | undefined {
  const folder = join(from, 'node_modules', name);
  if (existsSync(folder)) return folder;
  return from === checkout ? undefined : findInstalled(name, dirname(from), checkout);
}

/** The folders of the packages that the code may load on this platform. */
export function dependencyFolders(checkout: string): string[] {
  const folders = new Set([checkout]);
  for (const folder of folders) {
    const { dependencies, optionalDependencies = {} } = readManifest(folder);
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      if (name.startsWith('@types/')) continue;
      const found = findInstalled(name, folder, checkout);
      if (found === undefined && !(name in optionalDependencies))
        throw new BuildError(`The dependency ${name} is not installed. Run: npm ci`);
      if (found !== undefined && readManifest(found).libc?.includes('glibc') !== false) folders.add(found);
    }
  }
  return [...folders].slice(1);
}

/** Resolves to the native addons among the files. */
export async function fillPackageLayer(layer: Layer, checkout: string, scratch: string): Promise<string[]> {
  // In a copy without scripts, because `prepare` would rebuild the checkout.
  for (const path of PACKED) cpSync(join(checkout, path), join(scratch, path), { recursive: true });
  const manifest = { ...readManifest(checkout), scripts: undefined };
  writeFileSync(join(scratch, 'package.json'), JSON.stringify(manifest, null, 2));
  const { stdout } = await run('npm', ['pack', '--silent'], { cwd: scratch });
  await run('tar', ['--extract', '--file', stdout.trim()], { cwd: scratch });
  layer.copy(join(scratch, 'package'), PACKAGE_DIRECTORY);
  for (const folder of dependencyFolders(checkout))
    layer.copy(folder, join(PACKAGE_DIRECTORY, relative(checkout, folder)));
  return readdirSync(layer.root, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.node') && !path.includes('musl'))
    .map((path) => join(layer.root, path));
}
