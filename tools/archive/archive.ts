/** One directory that runs without Node, npm or a network, packed like Apache's archives. */
import { mkdirSync, readdirSync, readFileSync, renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BuildError, Layer } from '../image/layer.ts';
import { readManifest } from '../image/package-layer.ts';
import { run } from '../peers/process.ts';
import { CHECKOUT, collect } from '../stage/stage.ts';
import type { Workspace } from '../workspace.ts';
import { requirementsOf } from './requirements.ts';
import { shellScript } from './shell-script.ts';

/** The Connect commands load these, and a host without npm cannot add them. Only a user's own program loads `lmdb`. */
const PEERS = ['pg', 'pg-logical-replication'];
const OTHER_FILES = ['CHANGELOG.md', 'README.md', 'README.zh-CN.md', 'conf/zoo_sample.cfg'];

/**
 * Replaces the first line of a command without `.sh`. A shell stops at `exec`, and Node reads that line as a string and a comment. The
 * process thus has the same arguments as in the npm package, by which `streamkeeper ps` and the stop scripts find it.
 * `streamkeeper systemd-unit` needs the path with its links, which an upgrade switches.
 */
const HEADER = `#!/bin/sh
"true" //; self=$(command -p readlink -f -- "\${BASH_SOURCE:-$0}") || exit; STREAMKEEPER_CALLED_AS=\${BASH_SOURCE:-$0} exec "\${self%/*/*}/node" "$self" "$@"`;

function fill(layer: Layer): void {
  collect({ withNode: true, peers: PEERS })(layer);
  const manual = readdirSync(join(CHECKOUT, 'docs')).filter((name) => name !== 'internals');
  for (const path of [...OTHER_FILES, ...manual.map((name) => `docs/${name}`)])
    layer.copy(join(CHECKOUT, path), path);
  for (const path of Object.values(readManifest(CHECKOUT).bin)) {
    const script = readFileSync(join(CHECKOUT, path), 'utf8');
    const text = path.endsWith('.sh')
      ? shellScript(basename(path, '.sh'))
      : HEADER + script.slice(script.indexOf('\n'));
    layer.write(path, text, 0o755);
  }
}

interface Archive {
  readonly path: string;
  /** For which platform it is, and what its hosts need. */
  readonly requirements: string;
}

export async function writeArchive(workspace: Workspace, output: string): Promise<Archive> {
  if (process.platform === 'win32')
    throw new BuildError("The archive's commands need a Unix shell. On Windows, install the npm package.");
  const name = `streamkeeper-${readManifest(CHECKOUT).version}-${process.platform}-${process.arch}`;
  const directory = workspace.dir(name);
  fill(new Layer(directory));
  mkdirSync(output, { recursive: true });
  const archive = join(output, `${name}.tgz`);
  const partial = `${archive}.partial`;
  console.error(`Compressing ${name}`);
  const ownedByRoot = ['--owner=root:0', '--group=root:0'];
  await run('tar', ['--create', '--gzip', ...ownedByRoot, '--file', partial, name], { cwd: workspace.path });
  renameSync(partial, archive);
  return { path: archive, requirements: requirementsOf(directory) };
}
