/** `npm run test:node`: runs the README's test command as a new user would, on a chosen version of Node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, rmSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parseArgs } from 'node:util';
import { run } from '../peers/process.ts';
import { NEWEST_NODE, nodeOfVersion } from '../peers/runtimes.ts';
import { Toolbox } from '../peers/toolbox.ts';
import { giveToUnprivileged, unprivileged, unprivilegedDirectory } from '../peers/unprivileged.ts';

const USAGE = `usage: npm run test:node -- [VERSION] [--without-git]
Runs "npm ci && npm test" in a copy of the working tree: as an unprivileged user, with a Chinese locale and
time zone, in a path with a space.
  VERSION        a version of Node, such as 24 or 20.19.0. Default: ${NEWEST_NODE}
  --without-git  leaves out .git, as a downloaded archive does`;

/** Variables that would override the locale, or refer to the caller's checkout, home or test settings. */
const CALLERS_VARIABLE = /^(?:npm_|LC_|XDG_|STREAMKEEPER_|(?:LANGUAGE|NODE|INIT_CWD)$)/i;

async function copyWorkingTree(root: string, target: string, hasGit: boolean): Promise<void> {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const paths = (await run('git', args, { cwd: root })).stdout.split('\0').slice(0, -1);
  if (hasGit) paths.push('.git');
  // Git also lists a deleted file until its deletion is staged.
  for (const path of paths.filter((each) => existsSync(join(root, each))))
    cpSync(join(root, path), join(target, path), { recursive: true, verbatimSymlinks: true });
}

async function environmentOf(home: string): Promise<NodeJS.ProcessEnv> {
  // npm adds the commands of the caller's checkout.
  const path = (process.env.PATH ?? '').split(delimiter).filter((each) => !each.includes('node_modules'));
  return {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !CALLERS_VARIABLE.test(name))),
    HOME: home,
    PATH: [join(home, 'bin'), ...path].join(delimiter),
    LANG: 'zh_CN.UTF-8',
    TZ: 'Asia/Shanghai',
    npm_config_registry: (await run('npm', ['config', 'get', 'registry'])).stdout.trim(),
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
}

async function runInCopy(home: string, cwd: string): Promise<number> {
  const command = unprivileged('sh', ['-c', 'echo "Node $(node --version) in $PWD" && npm ci && npm test']);
  // In their own process group, all processes of the run can be stopped before their files are removed.
  const child = spawn(...command, {
    cwd,
    env: await environmentOf(home),
    stdio: ['ignore', 'inherit', 'inherit'],
    detached: true,
  });
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => child.pid !== undefined && process.kill(-child.pid, 'SIGKILL'));
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? 1;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      'without-git': { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const [version = NEWEST_NODE, ...others] = positionals;
  if (values.help || others.length > 0 || !/^\d+(?:\.\d+){0,2}$/.test(version)) {
    console.log(USAGE);
    return values.help ? 0 : 2;
  }
  const toolbox = new Toolbox();
  console.log(`Installing Node ${version} and copying the working tree`);
  const node = await nodeOfVersion(toolbox, version);
  const home = unprivilegedDirectory('fresh-copy');
  try {
    const copy = join(home, 'my projects/streamkeeper');
    // The user may be unable to enter the checkout.
    cpSync(node, join(home, 'bin/node'), { dereference: true });
    await copyWorkingTree(toolbox.root, copy, !values['without-git']);
    await giveToUnprivileged(home);
    return await runInCopy(home, copy);
  } finally {
    rmSync(home, { recursive: true, force: true, maxRetries: 3 });
  }
}

process.exitCode = await main();
