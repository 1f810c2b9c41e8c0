import { copyFileSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { requireNamespaces } from '../peers/namespaces.ts';
import { run } from '../peers/process.ts';
import { NEWEST_NODE } from '../peers/runtimes.ts';
import type { Toolbox } from '../peers/toolbox.ts';
import { giveToUnprivileged, unprivileged } from '../peers/unprivileged.ts';
import { type NewUser, runAs, runVisibly, withNewUser } from './new-user.ts';

/** Programs that macOS has too. No others are on the `PATH`. */
const PROGRAMS =
  `npm npx bash env git uname tar gzip sed grep cat ls rm mkdir cp mv ln chmod dirname basename readlink
  which kill ps sleep nohup head tail tr cut sort wc awk find xargs id date tee true false mkfifo stty`.split(
    /\s+/,
  );
/** On macOS, the temporary directory has a long path, and `var` is a link to `private/var`. */
const TEMPORARY = 'var/folders/zz/zyxvpxvq6csfxvn_n0000000/T/';
/** The loopback interface is that of macOS. The memory limit protects the host. */
const LIMITS = `ip link set lo up mtu 16384
  ip address del 127.0.0.1/8 dev lo
  ip address add 127.0.0.1/32 dev lo
  ulimit -d 4000000`;

/** Adds the files of the imitation to the user's home, and resolves to its environment variables. */
async function imitateMacos(toolbox: Toolbox, { home, env }: NewUser): Promise<string[]> {
  const bin = join(home, 'bin');
  for (const name of PROGRAMS) {
    const { stdout } = await run('bash', ['-c', 'type -P "$0"', name], { env: { PATH: env.PATH ?? '' } });
    symlinkSync(realpathSync(stdout.trim()), join(bin, name));
  }
  symlinkSync('bash', join(bin, 'sh'));
  mkdirSync(join(home, 'private', TEMPORARY), { recursive: true });
  symlinkSync('private/var', join(home, 'var'));
  await giveToUnprivileged(join(home, 'private'));
  const preload = join(home, 'as-macos.cjs');
  copyFileSync(join(toolbox.root, 'tools/fresh-copy/as-macos.cjs'), preload);
  return [
    `HOME=${home}`,
    `PATH=${bin}`,
    `TMPDIR=${join(home, TEMPORARY)}`,
    `LANG=${env.LANG}`,
    `TZ=${env.TZ}`,
    `NODE_OPTIONS=--require ${JSON.stringify(preload)}`,
    'npm_config_update_notifier=false',
  ];
}

/** Runs `npm test` on Linux with some traits of macOS. Resolves to its exit code. */
export async function testOnMacos(toolbox: Toolbox, words: readonly string[]): Promise<number> {
  await requireNamespaces(toolbox);
  await toolbox.debian(['procps']);
  return withNewUser(toolbox, { version: NEWEST_NODE, hasGit: true }, async (user) => {
    const installed = await runAs(user, 'npm ci');
    if (installed !== 0) return installed;
    const variables = await imitateMacos(toolbox, user);
    const test = unprivileged('env', ['-i', ...variables, 'npm', 'test', '--', ...words]).flat();
    const namespaces = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
    // The shell stays process 1, to reap orphans.
    return runVisibly(
      ['unshare', ...namespaces, 'bash', '-ec', `${LIMITS}\n"$@"\nexit`, 'bash', ...test],
      user,
    );
  });
}
