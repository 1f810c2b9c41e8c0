import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, it } from 'node:test';
import { CacheFileReader, writeCacheFile } from '../../../src/env/node/code-cache-file.ts';
import { Daemon } from '../../../tools/peers/process.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { ensureBuilt } from '../../support/built.ts';
import { runScript } from '../../support/command.ts';
import { ROOT } from '../../support/paths.ts';

ensureBuilt();

const isRoot = process.geteuid?.() === 0;

describe('the code cache', { skip: process.platform === 'win32' }, () => {
  let workspace: Workspace;
  let directory: string;

  beforeEach(() => {
    workspace = new Workspace('code-cache');
    directory = join(workspace.path, 'cache/streamkeeper');
  });
  afterEach(() => workspace.remove());

  const files = () => (fs.existsSync(directory) ? fs.readdirSync(directory) : []);
  const onlyFile = () => {
    assert.equal(files().length, 1, files().join());
    return join(directory, files()[0] ?? '');
  };

  it('of a broker with a KRaft configuration includes the code that its start loads', async () => {
    const settings = [
      'process.roles=broker,controller',
      'node.id=1',
      'listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:9093',
      'controller.listener.names=CONTROLLER',
      'controller.quorum.voters=1@127.0.0.1:9093',
      'log.dirs=data',
    ];
    const args = [join(ROOT, 'bin/kafka-server-start'), workspace.file('k.properties', settings.join('\n'))];
    const broker = new Daemon(process.execPath, args, {
      cwd: workspace.path,
      logFile: join(workspace.path, 'broker.log'),
      env: { XDG_CACHE_HOME: join(workspace.path, 'cache') },
    });
    await broker.shows(/Kafka Server started/, 60_000).finally(() => broker.stop());
    const reader = new CacheFileReader(onlyFile());
    const sources = [...reader.names()].map((name) =>
      fs.readFileSync(join(ROOT, 'dist/bundle', name), 'utf8'),
    );
    reader.close();
    assert.ok(sources.some((source) => source.includes('function startKraftNode(')));
  });

  describe('of a command', () => {
    const program = (word: string) => `const say = () => console.log('${word}');\nsay();\n`;
    const variables = () => ({ XDG_CACHE_HOME: join(workspace.path, 'cache') });
    const writeProgram = (text: string) => workspace.file('dist/bundle/command.js', text);

    /** A package with the real launcher and loader. */
    beforeEach(() => {
      for (const path of ['bin/launch.js', 'dist/bundle/code-cache.js'])
        fs.cpSync(join(ROOT, path), join(workspace.path, path));
      workspace.file('package.json', '{}');
      workspace.file('bin/command', 'require("./launch")("../dist/bundle/command.js");');
      writeProgram(program('one'));
    });

    function run(env: Record<string, string> = {}, ...flags: string[]): string {
      const options = { env: { ...variables(), ...env }, cwd: workspace.path, encoding: 'utf8' } as const;
      const { stdout, stderr } = spawnSync(process.execPath, [...flags, 'bin/command'], options);
      return stdout + stderr;
    }

    /** A run replaces the file exactly if it could not use it. */
    function isUsed(): boolean {
      const before = fs.statSync(onlyFile()).ino;
      assert.equal(run(), 'one\n');
      return fs.statSync(onlyFile()).ino === before;
    }

    it('is private to the user, and is used by the next run', () => {
      assert.equal(run(), 'one\n');
      const modes = [directory, onlyFile()].map((path) => fs.statSync(path).mode & 0o777);
      assert.deepEqual(modes, [0o700, 0o600]);
      assert.ok(isUsed());
    });

    it('is not used for changed source of the same length', () => {
      run();
      writeProgram(program('two'));
      assert.equal(run(), 'two\n');
    });

    it('is replaced if it is damaged or truncated', () => {
      run();
      const whole = fs.readFileSync(onlyFile());
      const changed = Buffer.from(whole);
      changed.write('two', changed.lastIndexOf('one'));
      for (const content of [changed, whole.subarray(0, -1), Buffer.alloc(whole.length)]) {
        fs.writeFileSync(onlyFile(), content);
        assert.ok(!isUsed());
      }
      assert.ok(isUsed());
    });

    it('has another file for other V8 flags', () => {
      run();
      assert.equal(run({}, '--no-opt'), 'one\n');
      assert.equal(files().length, 2);
    });

    it('is the file in STREAMKEEPER_CODE_CACHE_FILE for every command', () => {
      const env = { STREAMKEEPER_CODE_CACHE_FILE: join(directory, 'shared.v8cache') };
      run(env);
      workspace.file('dist/bundle/other.js', program('two'));
      workspace.file('bin/command', 'require("./launch")("../dist/bundle/other.js");');
      assert.equal(run(env), 'two\n');
      const reader = new CacheFileReader(onlyFile());
      assert.deepEqual(reader.names().sort(), ['command.js', 'other.js']);
    });

    it('keeps the file names and line numbers of stack traces', () => {
      writeProgram('\nconst where = () => new Error().stack.split("\\n")[1];\nconsole.log(where());');
      const expected = run({ STREAMKEEPER_DISABLE_CODE_CACHE: '1' });
      assert.match(expected, /at where \(.*dist.bundle.command\.js:2:21\)/);
      assert.deepEqual([run(), run()], [expected, expected]);
    });

    it('is not written if it is disabled, if the command fails, or without a usable directory', () => {
      assert.equal(run({ STREAMKEEPER_DISABLE_CODE_CACHE: '1' }), 'one\n');
      assert.equal(run({ NODE_DISABLE_COMPILE_CACHE: '1' }), 'one\n');
      assert.equal(run({}, '--enable-source-maps'), 'one\n');
      assert.equal(run({ XDG_CACHE_HOME: 'cache' }), 'one\n');
      assert.equal(run({ XDG_CACHE_HOME: join(workspace.path, 'package.json') }), 'one\n');
      writeProgram('process.exitCode = 1;');
      assert.equal(run(), '');
      assert.deepEqual(files(), []);
    });

    it('keeps what a child process of the same command has added', () => {
      workspace.file('dist/bundle/server.js', '');
      writeProgram(`if (process.argv[2]) require('./server.js');
        else require('node:child_process').execFileSync(process.execPath, ['bin/command', 'server']);`);
      assert.equal(run(), '');
      assert.deepEqual(new CacheFileReader(onlyFile()).names(), ['command.js', 'server.js']);
    });

    it('is complete after concurrent first runs', async () => {
      const start = () => runScript(join(workspace.path, 'bin/command'), [], { env: variables() });
      for (const result of await Promise.all([start(), start(), start()]))
        assert.deepEqual(result, { code: 0, stdout: 'one\n', stderr: '' });
      assert.equal(run(), 'one\n');
      assert.ok(isUsed());
    });
  });

  describe('file', () => {
    const entries = () => new Map([['a.js', { checksum: 1, data: Buffer.from('code') }]]);
    const path = () => join(directory, 'a.v8cache');
    const names = () => new CacheFileReader(path()).names();

    it('is ignored if its index is damaged or truncated', () => {
      writeCacheFile(path(), entries);
      assert.deepEqual(names(), ['a.js']);
      const whole = fs.readFileSync(path());
      for (let at = 0; at < whole.length - 'code'.length; at++) {
        for (const content of [whole.subarray(0, at), whole.map((byte, i) => (i === at ? ~byte : byte))]) {
          fs.writeFileSync(path(), content);
          assert.deepEqual(names(), []);
        }
      }
    });

    it('is neither read nor written where other users can write', () => {
      writeCacheFile(path(), entries);
      fs.chmodSync(path(), 0o620);
      assert.deepEqual(names(), []);
      fs.chmodSync(path(), 0o600);
      fs.chmodSync(directory, 0o707);
      assert.deepEqual(names(), []);
      writeCacheFile(join(directory, 'b.v8cache'), entries);
      assert.deepEqual(files(), ['a.v8cache']);
    });

    it('is neither read nor written if another user owns it or its parent', { skip: !isRoot }, () => {
      writeCacheFile(path(), entries);
      fs.chownSync(path(), 12345, 12345);
      assert.deepEqual(names(), []);
      fs.rmSync(directory, { recursive: true });
      fs.chownSync(join(directory, '..'), 12345, 12345);
      writeCacheFile(path(), entries);
      assert.ok(!fs.existsSync(directory));
    });

    it('removes the temporary file of a killed process, but not one that is being written', () => {
      fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
      for (const name of ['b.v8cache.1', 'b.v8cache.2']) fs.writeFileSync(join(directory, name), '');
      fs.utimesSync(join(directory, 'b.v8cache.1'), 1000, 1000);
      writeCacheFile(path(), entries);
      assert.deepEqual(files().sort(), ['a.v8cache', 'b.v8cache.2']);
    });

    it('displaces the oldest files above 64 MiB', () => {
      fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
      for (const [age, name] of ['new.v8cache', 'old.v8cache', 'abandoned.v8cache.1', 'foreign'].entries()) {
        fs.writeFileSync(join(directory, name), '');
        fs.truncateSync(join(directory, name), 40 * 2 ** 20);
        fs.utimesSync(join(directory, name), 1000 - age, 1000 - age);
      }
      writeCacheFile(path(), entries);
      assert.deepEqual(files().sort(), ['a.v8cache', 'foreign', 'new.v8cache']);
    });
  });
});
