import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { CacheFileReader } from '../../../src/env/node/code-cache-file.ts';
import { Daemon } from '../../../tools/peers/process.ts';
import { beforeEachSync } from '../../../tools/peers/sync-hook.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { builtPath } from '../../support/built.ts';
import { launcher } from '../../support/command.ts';

const BUNDLES = builtPath('bundle');

/** Defines `report`, which prints what the process has loaded and how often it has synced, and exits. */
const PROBE = `
  const fs = require('node:fs');
  let fsyncs = 0;
  ${beforeEachSync('() => void fsyncs++')}
  const report = () => {
    const files = Object.keys(require.cache);
    const bytes = files.filter((file) => file.endsWith('.js')).reduce((sum, file) => sum + fs.statSync(file).size, 0);
    const builtIn = process.moduleLoadList.map((entry) => entry.replace('NativeModule ', 'node:'));
    fs.writeSync(1, JSON.stringify({ fsyncs, bytes, modules: [...files, ...builtIn] }));
    process.kill(process.pid, 'SIGKILL');
  };`;

const UNUSED = /^node:(?:tls|http|readline|worker_threads)$/;

/** Runs a program twice, and checks that the second run needs nothing but the code cache of the first. */
function costOf(t: TestContext, program: string): { fsyncs: number; bytes: number; modules: string[] } {
  const workspace = new Workspace('start-cost');
  t.after(() => workspace.remove());
  const script = workspace.file('program.cjs', PROBE + program);
  const cache = join(workspace.path, 'streamkeeper');
  const run = (name: string) => {
    const options = { cwd: workspace.dir(name), env: { XDG_CACHE_HOME: workspace.path }, timeout: 60_000 };
    const { stdout, stderr } = spawnSync(process.execPath, [script], options);
    assert.equal(String(stderr), '');
    return { stdout, inodes: readdirSync(cache).map((file) => statSync(join(cache, file)).ino) };
  };
  const [first, second] = [run('first'), run('second')];
  assert.equal(first.inodes.length, 1);
  assert.deepEqual(second.inodes, first.inodes, 'the second run has replaced the cache file');
  const cost = JSON.parse(String(second.stdout)) as ReturnType<typeof costOf>;
  assert.deepEqual(
    cost.modules.filter((name) => UNUSED.test(name)),
    [],
  );
  return cost;
}

it('streamkeeper start uses the code cache, and loads and syncs only what it needs', (t) => {
  const ports = ['zookeeper', 'kafka', 'metrics', 'console', 'schema-registry'].map(
    (name) => `--${name}-port=0`,
  );
  const { fsyncs, bytes } = costOf(
    t,
    `process.argv.push(...${JSON.stringify(['start', ...ports])});
    process.stdout.write = (text) => text.startsWith('Ready') && setImmediate(report);
    require(${JSON.stringify(launcher('streamkeeper'))});`,
  );
  assert.ok(fsyncs > 0 && fsyncs <= 20, `${fsyncs} fsyncs`);
  assert.ok(bytes < 3.25 * 2 ** 20, `${bytes} bytes of code`);
});

for (const [entry, call] of [
  ['testkit', 'startCluster()'],
  ['embedded', "start({ storage: 'memory', zookeeper: { port: 0 }, kafka: { port: 0 } })"],
]) {
  it(`${entry} uses the code cache, and loads only what it needs`, (t) => {
    const path = JSON.stringify(join(BUNDLES, `${entry}.js`));
    costOf(t, `require(${path}).${call}.then(() => setImmediate(report));`);
  });
}

for (const [entry, maxFiles] of [
  ['kafkajs', 65],
  ['clients', 105],
] as const) {
  it(`${entry} loads at most ${maxFiles} files`, () => {
    const path = JSON.stringify(join(BUNDLES, `${entry}.js`));
    const program = `require(${path}); Object.keys(require.cache).length`;
    const files = Number(String(spawnSync(process.execPath, ['--print', program]).stdout));
    assert.ok(files > 0 && files <= maxFiles, `${files} files`);
  });
}

it("the servers of Apache's scripts are in the code cache", async (t) => {
  const workspace = new Workspace('start-cost');
  const daemons: Daemon[] = [];
  t.after(async () => {
    for (const daemon of daemons) await daemon.stop('SIGKILL');
    workspace.remove();
  });
  const start = async (script: string, properties: string) => {
    const home = workspace.dir(script);
    const args = [launcher(script), workspace.file(`${script}.properties`, properties)];
    const options = { logFile: join(home, 'log'), env: { XDG_CACHE_HOME: home } };
    const daemon = new Daemon(process.execPath, args, options);
    daemons.push(daemon);
    const [, address] = await daemon.shows(/^(?:Kafka|ZooKeeper) +(\S+)\n/m, 60_000);
    const [file = ''] = readdirSync(join(home, 'streamkeeper'));
    const names = new CacheFileReader(join(home, 'streamkeeper', file)).names();
    return { address, code: names.map((name) => readFileSync(join(BUNDLES, name), 'utf8')).join('') };
  };
  const zookeeper = await start(
    'zookeeper-server-start.sh',
    `dataDir=${workspace.dir('zookeeper')}\nclientPort=0\nclientPortAddress=127.0.0.1\nadmin.enableServer=false`,
  );
  assert.ok(zookeeper.code.includes('function startZooKeeperServer('));
  const broker = await start(
    'kafka-server-start.sh',
    `log.dirs=${workspace.dir('kafka')}\nlisteners=PLAINTEXT://127.0.0.1:0\nzookeeper.connect=${zookeeper.address}`,
  );
  assert.ok(broker.code.includes('function startBroker('));
});
