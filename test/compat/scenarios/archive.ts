import { statSync } from 'node:fs';
import { join } from 'node:path';
import { writeArchive } from '../../../tools/archive/archive.ts';
import { buildRelease, LAST_RELEASE } from '../../../tools/peers/earlier-release.ts';
import { run } from '../../../tools/peers/process.ts';
import { Missing } from '../../../tools/peers/toolbox.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { currentNamespaces, UNSHARE } from '../comparison/network/private-network.ts';
import { type Context, lastLine, type Scenario } from '../scenario.ts';

async function withArchive(use: (archive: string, workspace: Workspace) => Promise<string>): Promise<string> {
  if (process.platform !== 'linux') throw new Missing('Linux, for namespaces');
  const probe = [...UNSHARE, 'ip', 'link', 'add', 'switch', 'type', 'bridge'];
  const { code, stderr } = await run('unshare', probe, { mayFail: true });
  if (code !== 0) throw new Missing(`iproute2 and the permission to create namespaces (${lastLine(stderr)})`);
  const workspace = new Workspace('archive');
  try {
    const { path } = await writeArchive(workspace, workspace.dir('download'));
    return await use(path, workspace);
  } finally {
    workspace.remove();
  }
}

/** Runs a program of `../archive` in new namespaces, and resolves to its last line. */
async function runOnHosts(program: string, args: readonly string[]): Promise<string> {
  const command = [process.execPath, join(import.meta.dirname, '../archive', program), ...args];
  const { stdout } = await run('unshare', [...UNSHARE, ...command, ...currentNamespaces()], {
    timeoutMs: 600_000,
  });
  return lastLine(stdout);
}

function install({ say }: Context): Promise<string> {
  return withArchive(async (archive, workspace) => {
    say('running the archive');
    await runOnHosts('main.js', [archive, workspace.dir('hosts')]);
    return `${Math.round(statSync(archive).size / 1e6)} MB with Node ${process.version}`;
  });
}

function upgrade({ say, toolbox }: Context): Promise<string> {
  return withArchive(async (archive, workspace) => {
    const hosts = workspace.dir('hosts');
    const release = await buildRelease(toolbox, LAST_RELEASE);
    const build = [join(release, 'dist/tools/archive/main.js'), '--output', workspace.dir('release')];
    const oldArchive = lastLine((await run(process.execPath, build, { timeoutMs: 300_000 })).stdout);
    say("upgrading hosts that the last release's tutorial has set up");
    const earlier = await runOnHosts('upgrade.js', [release, oldArchive, archive, hosts]);
    say("upgrading hosts that today's tutorial has set up");
    const current = await runOnHosts('upgrade.js', [toolbox.root, archive, archive, hosts]);
    return `none lost of ${earlier} from release ${LAST_RELEASE}, and of ${current} from this version`;
  });
}

export const archiveScenarios: readonly Scenario[] = [
  {
    name: 'archive',
    shows: "without Node or a network: the README's first record, and the tutorial's three hosts, one killed",
    fullOnly: true,
    run: install,
  },
  {
    name: 'archive upgrade',
    shows:
      "the tutorial's three hosts are upgraded under writes with acks=all, and keep their ids and records; an unusable archive stops nothing",
    fullOnly: true,
    plan: { minutes: 4 },
    run: upgrade,
  },
];
