import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, cpSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { createAdmin } from '../../../src/clients/index.ts';
import { start } from '../../../src/embedded/index.ts';
import { listProcesses, terminate } from '../../../src/env/node/processes.ts';
import { run } from '../../../tools/peers/process.ts';
import { until } from '../../../tools/until.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { pack } from '../../compat/packed-package.ts';
import { repositoryPath } from '../paths.ts';
import { broker, type Place, type Program, TOPIC } from './programs.ts';
import type { Way } from './ways.ts';

const NOBODY = 65534;
export const IS_ROOT = process.getuid?.() === 0;

const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;
const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');

/** Like a login shell, it passes SIGHUP on to its job, and then stays to record the job's exit code. */
const session = (line: string): string => `
trap 'trap "" HUP; kill -HUP 0; echo > "$FILES/hung-up"' HUP
{ exec ${line}; } <&0 &
job=$!
while :; do wait $job; code=$?; kill -0 $job 2> /dev/null || break; done
wait $job 2> /dev/null; last=$?; [ $last = 127 ] || code=$last
echo $code > "$FILES/exit-code"`;

/** Runs the rows of the launch table on Linux, against one cluster in this process. */
export async function openLauncher() {
  const workspace = new Workspace('launch');
  chmodSync(workspace.path, 0o755);
  const ports = { zookeeper: { port: 0 }, kafka: { port: 0 } };
  const servers = await start({ ...ports, storage: 'memory', logLevel: 'silent' });
  const { bootstrapServers, zookeeperConnect } = servers;
  const admin = createAdmin({ bootstrapServers });
  await admin.createTopics([{ name: TOPIC }]);
  let unpacked: Promise<string> | undefined;
  let count = 0;

  async function unpack(): Promise<string> {
    const tarball = await pack({ root: repositoryPath() }, workspace, { withDeclarations: false });
    await run('tar', ['xzf', tarball, '-C', workspace.path]);
    return join(workspace.path, 'package');
  }

  /** `java` replaces the program's launcher with the command line of Apache's. */
  async function launch(program: Program, way: Way, java?: readonly string[]): Promise<void> {
    const id = `${basename(workspace.path)}-${count++}-id`;
    const place: Place = { id, files: workspace.dir(id), zookeeperConnect, bootstrapServers, admin };
    const { files } = place;
    const cwd = workspace.dir(join(id, way.directory ?? 'home'));
    if (way.isUnpacked) unpacked ??= unpack();
    let root = (way.isUnpacked && (await unpacked)) || repositoryPath();
    if (way.directory !== undefined) {
      cpSync(root, cwd, { recursive: true });
      root = cwd;
    }
    const user = IS_ROOT && way.otherUser !== undefined ? { uid: NOBODY, gid: NOBODY } : undefined;
    if (user !== undefined) for (const path of [files, cwd]) chownSync(path, NOBODY, NOBODY);
    if (way.isReadOnly) chmodSync(cwd, 0o555);
    const [command = '', ...args] = [
      ...(java ?? [join(root, 'bin', program.command)]),
      ...program.args(place),
    ];
    const script = workspace.file(
      `${id}/session.sh`,
      session(way.line(quoted(command), args.map(quoted).join(' '))),
    );
    const runDirectory = join(files, 'run');
    const env = {
      ...process.env,
      ...(way.isUnpacked && { HOME: cwd, XDG_CACHE_HOME: '' }),
      SHELL: '/bin/sh',
      SESSION: script,
      FILES: files,
      LOG: join(files, 'log'),
      MINIMAL_PATH: `${dirname(process.execPath)}:/usr/bin:/bin`,
      STREAMKEEPER_RUN_DIR: runDirectory,
    };
    const hasTerminal = way.event === 'the terminal closes';
    const options = { cwd, env, ...user, detached: true };
    const shell = hasTerminal
      ? spawn('script', ['-qc', 'exec bash "$SESSION"', '/dev/null'], options)
      : spawn('bash', [script], options);
    let printed = '';
    for (const stream of [shell.stdout, shell.stderr]) stream.on('data', (data) => (printed += data));
    const logs = [join(cwd, 'logs'), join(runDirectory, 'logs')];
    const output = (): string =>
      [printed, textOf(env.LOG)]
        .concat(
          logs.flatMap((dir) =>
            existsSync(dir) ? readdirSync(dir).map((one) => textOf(join(dir, one))) : [],
          ),
        )
        .join('\n');
    const processes = () => listProcesses().filter(({ words }) => words.some((word) => word.includes(id)));
    const find = (): number | undefined =>
      processes().find(({ words }) => /(node|java)$/.test(words[0] ?? '') && !words.includes('-daemon'))?.pid;
    const exitCode = () =>
      until('the exit code', () => /^(\d+)\n/.exec(textOf(join(files, 'exit-code')))?.[1]);
    const serves = async (): Promise<boolean> => {
      const pid = find();
      assert.ok(way.isDaemon || !existsSync(join(files, 'exit-code')), 'it has exited');
      return pid !== undefined && program.serves(pid, place);
    };
    try {
      await until(
        'it serves',
        async () => (way.isSilent || (program.ready?.test(output()) ?? true)) && serves(),
      );
      if (way.isDaemon) assert.equal(await exitCode(), '0');
      if (way.isDaemon && program === broker)
        assert.match(logs.map((dir) => textOf(join(dir, 'server.log'))).join(), /started/);
      const endsWithReader = way.event === 'the reader of the output exits' && program.onlyPrints === true;
      if (hasTerminal && !way.isDaemon) {
        shell.kill('SIGKILL');
        await until('SIGHUP', () => existsSync(join(files, 'hung-up')));
      } else if (hasTerminal) {
        // The session has ended with the command. Apache's `-daemon` uses nohup, so no SIGHUP stops the server.
        terminate(find() ?? assert.fail('it has exited'), 'SIGHUP');
      } else if (way.event !== undefined) {
        await Promise.all([shell.stdout, shell.stderr].map((stream) => once(stream.destroy(), 'close')));
      }
      if (!way.stops && !endsWithReader) {
        if (way.event !== undefined) await until('it still serves', serves, { withinMs: 10_000 });
        // Without its output, the test cannot tell when it has its signal handlers.
        if (way.isSilent) return;
        const pid = find() ?? assert.fail('it has exited');
        if (way.stopScript === undefined) terminate(pid);
        else
          await run('sh', ['-c', way.stopScript], {
            env: { ...env, MAINPID: String(pid), BIN: join(root, 'bin') },
          });
      }
      await until('it exits', () => find() === undefined);
      if (!way.isDaemon) {
        const code = Number(await exitCode());
        assert.ok((endsWithReader ? [0] : program.exitCodes).includes(code), `the exit code is ${code}`);
      }
      assert.ok((await program.hasStoppedCleanly?.(place)) ?? true, 'it has stopped cleanly');
      const left = existsSync(runDirectory)
        ? readdirSync(runDirectory).filter((name) => name !== 'logs')
        : [];
      assert.deepEqual(left, [], 'it has removed its registration');
    } catch (cause) {
      throw new Error(`${program.name} ${way.name}: ${(cause as Error).message}\n${output().slice(-3000)}`, {
        cause,
      });
    } finally {
      for (const { pid } of processes()) terminate(pid, 'SIGKILL');
      shell.kill('SIGKILL');
      chmodSync(cwd, 0o755);
    }
  }

  async function close(): Promise<void> {
    await admin.close();
    await servers.close();
    workspace.remove();
  }

  return { launch, close };
}
