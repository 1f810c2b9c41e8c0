/** The packed package and its dependencies, in the versions that the checkout has installed. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { BuildError, Layer } from './layer.ts';
import { licenseFiles } from './license-files.ts';
import { imageSample, SERVER_SAMPLES } from './samples.ts';
import { PACKAGE_DIRECTORY } from './targets.ts';

export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  readonly bin: Readonly<Record<string, string>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly libc?: readonly string[];
}

/** What runs, besides the launchers. The manual, the type declarations and the batch files are left out. */
const PACKED = [
  'LICENSE',
  'NOTICE',
  'bin/launch.js',
  'bin/package.json',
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
export function dependencyFolders(
  checkout: string,
  { withOptional = true, peers = [] }: { withOptional?: boolean; peers?: readonly string[] } = {},
): string[] {
  const folders = new Set([checkout]);
  for (const folder of folders) {
    const { dependencies, optionalDependencies = {} } = readManifest(folder);
    const names = Object.keys({ ...dependencies, ...optionalDependencies });
    for (const name of folder === checkout ? [...names, ...peers] : names) {
      if (name.startsWith('@types/') || (!withOptional && name in optionalDependencies)) continue;
      const found = findInstalled(name, folder, checkout);
      if (found === undefined && !(name in optionalDependencies))
        throw new BuildError(`The dependency ${name} is not installed. Run: npm ci`);
      if (found !== undefined && readManifest(found).libc?.includes('glibc') !== false) folders.add(found);
    }
  }
  return [...folders].slice(1);
}

/** Copies the package, with the folders in `dependencies`, to the root of the layer. */
export function copyPackage(layer: Layer, checkout: string, dependencies: readonly string[]): void {
  const manifest = readManifest(checkout);
  for (const path of [...PACKED, ...Object.values(manifest.bin)]) layer.copy(join(checkout, path), path);
  layer.write('package.json', JSON.stringify({ ...manifest, scripts: undefined }, null, 2));
  for (const folder of dependencies) {
    const target = relative(checkout, folder);
    layer.copy(folder, target);
    for (const [file, source] of licenseFiles(checkout, folder, readManifest(folder).name))
      layer.copy(source, join(target, file));
  }
}

/** Returns the native addons among the files. */
export function fillPackageLayer(layer: Layer, checkout: string): string[] {
  copyPackage(new Layer(join(layer.root, PACKAGE_DIRECTORY)), checkout, dependencyFolders(checkout));
  for (const name of SERVER_SAMPLES)
    layer.write(`${PACKAGE_DIRECTORY}/config/${name}`, imageSample(checkout, name));
  return readdirSync(layer.root, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.node') && !path.includes('musl'))
    .map((path) => join(layer.root, path));
}
