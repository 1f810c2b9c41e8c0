import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { createNodeEnv } from '../../../src/env/node/create-node-env.ts';
import { isRunning } from '../../../src/env/node/lock-holder.ts';
import { listProcesses } from '../../../src/env/node/processes.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { digestId } from '../../../src/zookeeper/index.ts';
import { freePorts } from '../../../tools/peers/targets.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher, runScript } from '../../support/command.ts';
import { whoAmI } from '../../support/security/zk-logins.ts';
import { RawZkClient } from '../../support/zookeeper/raw-zk-client.ts';

const zkServer = launcher('zkServer.sh');
const kafkaStart = launcher('kafka-server-start.sh');
const kafkaStop = launcher('kafka-server-stop.sh');
const zookeeperStart = launcher('zookeeper-server-start.sh');

const SUPER = digestId('super:secret');

function lastLine(text: string): string {
  return text.trimEnd().split('\n').at(-1) ?? '';
}

/** Real processes on local ports, each stopped by its pid. */
describe('the launchers', { timeout: 120_000 }, () => {
  const scratch = new Workspace('cli');
  const env = {
    ZOO_LOG_DIR: join(scratch.path, 'logs'),
    LOG_DIR: join(scratch.path, 'logs'),
    USER: 'tester',
  };
  const zooCfg = join(scratch.path, 'zoo.cfg');
  const pidFile = join(scratch.path, 'zk/zookeeper_server.pid');
  const serverProperties = join(scratch.path, 'server.properties');
  // Unique among the brokers on this machine, so that the stop command below finds only this one.
  const brokerId = process.pid + 100_000;
  let clientPort = 0;
  let kafkaPort = 0;

  const zk = (...args: string[]) => runScript(zkServer, args, { env, cwd: scratch.path });
  const broker = (...args: string[]) => runScript(kafkaStart, args, { env, cwd: scratch.path });
  const write = (name: string, ...lines: string[]) => {
    writeFileSync(join(scratch.path, name), lines.join('\n'));
    return join(scratch.path, name);
  };
  const pidNow = () => Number(readFileSync(pidFile, 'utf8'));

  before(async () => {
    [clientPort = 0, kafkaPort = 0] = await freePorts(2);
    const lines = [`clientPort=${clientPort}`, 'clientPortAddress=127.0.0.1', 'admin.enableServer=false'];
    writeFileSync(zooCfg, [`dataDir=${join(scratch.path, 'zk')}`, ...lines].join('\n'));
    write(
      'server.properties',
      `broker.id=${brokerId}`,
      'reserved.broker.max.id=2000000000',
      `listeners=PLAINTEXT://127.0.0.1:${kafkaPort}`,
      `log.dirs=${join(scratch.path, 'kafka')}`,
      `zookeeper.connect=127.0.0.1:${clientPort}`,
      'zookeeper.connection.timeout.ms=5000',
    );
    const started = await zk(
      `-Dzookeeper.DigestAuthenticationProvider.superDigest=${SUPER}`,
      'start',
      zooCfg,
    );
    assert.equal(started.stdout, 'Starting zookeeper ... STARTED\n', started.stderr);
  });

  after(async () => {
    await runScript(kafkaStop, [`--node-id=${brokerId}`], { env });
    await zk('stop', zooCfg);
    scratch.remove();
  });

  it('pass secrets to ZooKeeper without using its arguments', async () => {
    const command =
      listProcesses()
        .find(({ pid }) => pid === pidNow())
        ?.words.join(' ') ?? '';
    assert.ok(command.includes('start-foreground') && !String(command).includes(SUPER));
    const client = await RawZkClient.open(createNodeEnv().net, clientPort);
    await client.connect();
    await client.call(OpCode.auth, { type: 0, scheme: 'digest', auth: Buffer.from('super:secret') });
    assert.deepEqual(await whoAmI(client), ['digest:super', 'super:']);
    await client.call(OpCode.closeSession);
    client.destroy();
  });

  it('start ZooKeeper in the background, with its pid in the data directory', async () => {
    assert.ok(isRunning(pidNow()));
    const { code, stdout, stderr } = await zk('status', zooCfg);
    assert.equal(code, 0);
    assert.equal(
      stdout,
      `Client port found: ${clientPort}. Client address: 127.0.0.1. Client SSL: false.\nMode: standalone\n`,
    );
    assert.equal(stderr, `Using config: ${zooCfg}\n`);
  });

  it('report the state of ZooKeeper as JSON', async () => {
    const { code, stdout } = await zk('status', zooCfg, '--json');
    assert.equal(code, 0);
    const { version, zxid, ...rest } = JSON.parse(stdout);
    assert.deepEqual(rest, { clientAddress: '127.0.0.1', clientPort, running: true, mode: 'standalone' });
    assert.match(version, /^3\.9\./);
    assert.match(zxid, /^0x[0-9a-f]+$/);
  });

  it('do not start a second ZooKeeper from the same file', async () => {
    const { code, stdout } = await zk('start', zooCfg);
    assert.equal(code, 1);
    assert.equal(stdout, `Starting zookeeper ... already running as process ${pidNow()}.\n`);
  });

  it('restart ZooKeeper as another process', async () => {
    const before = pidNow();
    const { code, stdout } = await zk('restart', zooCfg);
    assert.equal(code, 0);
    assert.equal(stdout, 'Stopping zookeeper ... STOPPED\nStarting zookeeper ... STARTED\n');
    assert.notEqual(pidNow(), before);
    assert.ok(!isRunning(before));
  });

  it('find zoo.cfg in the directory that --config names, and flags in its java.env', async () => {
    const dir = join(scratch.path, 'etc');
    mkdirSync(dir);
    const dataDir = join(scratch.path, 'other');
    writeFileSync(join(dir, 'zoo.cfg'), `dataDir=${dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\n`);
    writeFileSync(
      join(dir, 'java.env'),
      'export SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.snapCount=many $SERVER_JVMFLAGS"\n',
    );
    const { code, stderr } = await zk('--config', dir, 'start');
    assert.equal(code, 1);
    assert.match(lastLine(stderr), /^-Dzookeeper\.snapCount=many is not a whole number/);
  });

  it('work through a symlink as npm creates it', async () => {
    const link = join(scratch.path, 'linked.sh');
    symlinkSync(zkServer, link);
    const { code, stdout } = await runScript(link, ['version']);
    assert.equal(code, 0);
    assert.match(stdout, /ZooKeeper, version 3\.9\./);
  });

  it('do not kill a process that has reused the pid of a stopped server', async () => {
    const stale = write('stale.cfg', `dataDir=${join(scratch.path, 'stale')}`, 'clientPort=0');
    const pidPath = join(scratch.path, 'stale/zookeeper_server.pid');
    mkdirSync(join(scratch.path, 'stale'));
    writeFileSync(pidPath, String(process.pid));
    const { code, stdout } = await zk('stop', stale);
    assert.equal(code, 0);
    assert.match(stdout, /no zookeeper to stop/);
    assert.equal(existsSync(pidPath), false);
  });

  it('say that nothing runs, and that there is nothing to stop', async () => {
    const [port] = await freePorts(1);
    const idle = write('idle.cfg', `dataDir=${join(scratch.path, 'idle')}`, `clientPort=${port}`);
    const status = await zk('status', idle);
    assert.equal(status.code, 1);
    assert.equal(lastLine(status.stdout), 'Error contacting service. It is probably not running.');
    const stop = await zk('stop', idle);
    assert.equal(stop.code, 0);
    const pidPath = join(scratch.path, 'idle/zookeeper_server.pid');
    assert.equal(
      stop.stdout,
      `Stopping zookeeper ... no zookeeper to stop (could not find file ${pidPath})\n`,
    );
  });

  it('stop a server that its ensemble has taken out of the configuration', async () => {
    const dataDir = join(scratch.path, 'removed');
    mkdirSync(dataDir);
    writeFileSync(join(dataDir, 'myid'), '3');
    const others = ['server.1=127.0.0.1:1:2;3', 'server.2=127.0.0.1:4:5;6'];
    const removed = write('removed.cfg', `dataDir=${dataDir}`, 'initLimit=5', 'syncLimit=5', ...others);
    const { code, stdout } = await zk('stop', removed);
    assert.equal(code, 0);
    assert.match(stdout, /^Stopping zookeeper \.\.\. no zookeeper to stop/);
  });

  it('start a broker in the background and stop it by its id', async () => {
    const provided = [
      'config.providers=env',
      'config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider',
      `broker.id=$\{env:ID}`,
    ].flatMap((setting) => (process.platform === 'linux' ? ['--override', setting] : []));
    const started = await runScript(kafkaStart, ['-daemon', serverProperties, ...provided], {
      env: { ...env, ID: String(brokerId) },
      cwd: scratch.path,
    });
    assert.equal(started.code, 0, started.stderr);
    assert.match(readFileSync(join(scratch.path, 'logs/kafkaServer.out'), 'utf8'), /^Ready in /m);
    const second = await broker('-daemon', serverProperties);
    assert.equal(second.code, 1);
    assert.match(lastLine(second.stderr), /is in use by another broker/);
    // The first process's earlier and later output is preserved.
    assert.match(
      readFileSync(join(scratch.path, 'logs/kafkaServer.out'), 'utf8'),
      /^Ready in [\s\S]*in use by/m,
    );
    const stopped = await runScript(kafkaStop, [`--node-id=${brokerId}`], { env });
    assert.equal(stopped.code, 0);
    const lock = join(scratch.path, 'kafka/.lock');
    const deadline = performance.now() + 20_000;
    // It names the broker for as long as the broker holds the directory.
    while (readFileSync(lock).length > 0) {
      assert.ok(performance.now() < deadline, 'the broker has not ended');
      await runScript(zkServer, ['version']);
    }
    assert.ok(existsSync(join(scratch.path, 'kafka/.kafka_cleanshutdown')));
  });

  it('start ZooKeeper from a zookeeper.properties in the background', async () => {
    const [port = 0] = await freePorts(1);
    const dataDir = join(scratch.path, 'from-properties');
    const lines = [
      `dataDir=${dataDir}`,
      `clientPort=${port}`,
      'clientPortAddress=127.0.0.1',
      'admin.enableServer=false',
    ];
    const file = write('zookeeper.properties', ...lines);
    const started = await runScript(zookeeperStart, ['-daemon', file], { env, cwd: scratch.path });
    assert.equal(started.code, 0, started.stderr);
    assert.match(readFileSync(join(scratch.path, 'logs/zookeeper.out'), 'utf8'), /^Ready in /m);
    const status = await zk('status', file);
    assert.equal(lastLine(status.stdout), 'Mode: standalone');
    // Its own stop script would stop all servers on the machine, including those of other tests.
    const server = listProcesses().find(({ words }) => words.includes(file));
    assert.ok(server !== undefined);
    process.kill(server.pid, 'SIGTERM');
  });

  it('find zoo.cfg in the --config directory, and flags in its java.env', async () => {
    assert.match((await broker('--version')).stdout, /Apache Kafka, version 3\.9\./);
  });

  describe('with invalid input', () => {
    const dir = (name: string) => join(scratch.path, name);
    /** The problem, how to start the command, and the single line that names the cause and the remedy. */
    const zkCases: [what: string, config: () => string[], line: RegExp, exitCode: number][] = [
      [
        'a taken port',
        () => [`dataDir=${dir('taken')}`, `clientPort=${clientPort}`, 'clientPortAddress=127.0.0.1'],
        /^EADDRINUSE: cannot listen on 127\.0\.0\.1:\d+: the port is taken: stop .* or choose another port$/,
        1,
      ],
      [
        'an address that this machine has not',
        () => [`dataDir=${dir('elsewhere')}`, 'clientPort=0', 'clientPortAddress=192.0.2.1'],
        /^EADDRNOTAVAIL: cannot listen on 192\.0\.2\.1:0: .* use one of its local addresses$/,
        1,
      ],
      [
        'a data directory in use by another process',
        () => [`dataDir=${dir('zk')}`, 'clientPort=0', 'clientPortAddress=127.0.0.1'],
        /zk\/version-2 is in use by another server process\. Stop that one, or give this one another dataDir \(streamkeeper start: --data\)$/,
        3,
      ],
      [
        'a data directory below a file',
        () => [`dataDir=${dir('zoo.cfg/data')}`, 'clientPort=0'],
        /^cannot create .*zoo\.cfg\/data.*another dataDir$/,
        3,
      ],
      [
        'a data directory where nothing can be made',
        () => ['dataDir=/proc/streamkeeper', 'clientPort=0'],
        /^cannot create \/proc\/streamkeeper.*another dataDir$/,
        3,
      ],
      [
        'a bad value',
        () => [`dataDir=${dir('bad')}`, 'tickTime=soon'],
        /line 3: tickTime=soon .* use 1 to/,
        2,
      ],
      [
        'an ensemble without myid',
        () => [
          `dataDir=${dir('nobody')}`,
          'clientPort=0',
          'server.1=127.0.0.1:1:2',
          'server.2=127.0.0.1:3:4',
        ],
        /^cannot read .*nobody\/myid: ENOENT.*Write the number of this server into it/,
        2,
      ],
      [
        'a myid that names no server',
        () => {
          mkdirSync(dir('unknown'));
          write('unknown/myid', '7');
          return [`dataDir=${dir('unknown')}`, 'clientPort=0', ...ensembleLines('127.0.0.1')];
        },
        /unknown\/myid says 7, but only the servers 1, 2 are configured: correct it, or add/,
        2,
      ],
      [
        'a myid that is no number',
        () => {
          mkdirSync(dir('text'));
          write('text/myid', 'server.1');
          return [`dataDir=${dir('text')}`, 'clientPort=0', ...ensembleLines('127.0.0.1')];
        },
        /text\/myid holds "server\.1" instead of a server id: write the N of this server's/,
        2,
      ],
      [
        'the myid of another machine',
        () => {
          mkdirSync(dir('moved'));
          write('moved/myid', '1');
          return [`dataDir=${dir('moved')}`, 'clientPort=0', ...ensembleLines('192.0.2.1')];
        },
        /^cannot listen for elections on 192\.0\.2\.1:2, .*EADDRNOTAVAIL.* Check that the number in myid/,
        14,
      ],
      ['no data directory', () => ['clientPort=0'], /dataDir is missing: add a line such as/, 2],
    ];
    function ensembleLines(host: string): string[] {
      const servers = [`server.1=${host}:1:2`, 'server.2=127.0.0.1:3:4'];
      return ['initLimit=10', 'syncLimit=5', 'electionPortBindRetry=1', ...servers];
    }
    for (const [what, config, line, exitCode] of zkCases) {
      it(`${what}: ZooKeeper says so in one line`, async () => {
        const path = write(`wrong-${what.replaceAll(' ', '-')}.cfg`, 'admin.enableServer=false', ...config());
        const { code, stderr } = await zk('start-foreground', path);
        assert.equal(code, exitCode);
        const text = stderr.split('\n').filter((each) => each !== '' && !/^(Using config|\{)/.test(each));
        assert.equal(text.length, 1, stderr);
        assert.match(text[0] ?? '', line);
      });
    }

    it('no zoo.cfg, or an unknown subcommand', async () => {
      const missing = await zk('start', dir('nowhere.cfg'));
      assert.equal(missing.code, 1);
      assert.match(lastLine(missing.stderr), /nowhere\.cfg: no such file: specify a zoo\.cfg/);
      scratch.dir('fresh');
      const sample = scratch.file('fresh/zoo_sample.cfg', '');
      const first = await zk('start', sample.replace('_sample', ''));
      assert.match(lastLine(first.stderr), /To create it, copy .*zoo_sample\.cfg to .*zoo\.cfg$/);
      for (const args of [[], ['begin', zooCfg]]) {
        const { code, stderr } = await zk(...args);
        assert.equal(code, 1);
        assert.match(stderr, /^Usage: zkServer\.sh /m);
      }
    });

    it('a background start reports an error that only the new process knows', async () => {
      const path = write(
        'late.cfg',
        `dataDir=${dir('late')}`,
        `clientPort=${clientPort}`,
        'clientPortAddress=127.0.0.1',
      );
      const { code, stdout, stderr } = await zk('start', path);
      assert.equal(code, 1);
      assert.equal(stdout, 'Starting zookeeper ... FAILED TO START\n');
      assert.match(lastLine(stderr), /^EADDRINUSE: .*choose another port$/);
    });

    const brokerCases: [what: string, overrides: () => string[], line: RegExp][] = [
      [
        'a bad value',
        () => ['num.partitions=few'],
        /^--override: Invalid value few for configuration num\.partitions: .* Specify INT \[1,\.\.\.\], or remove it/,
      ],
      [
        'a ZooKeeper that is not there',
        () => [
          'zookeeper.connect=127.0.0.1:1',
          'zookeeper.connection.timeout.ms=500',
          `log.dirs=${dir('k2')}`,
        ],
        /^CONNECTIONLOSS: no server of 127\.0\.0\.1:1 .*check the address, and that ZooKeeper runs there$/,
      ],
      [
        'a taken port',
        () => [`listeners=PLAINTEXT://127.0.0.1:${clientPort}`, `log.dirs=${dir('k3')}`],
        /^EADDRINUSE: .*choose another port$/,
      ],
      [
        'log directories that cannot be made',
        () => ['log.dirs=/proc/streamkeeper'],
        /^none of log\.dirs can be used \(\/proc\/streamkeeper\): make them writable, or name others$/,
      ],
      [
        'a log directory of another cluster',
        () => {
          mkdirSync(dir('k4'));
          write('k4/meta.properties', `broker.id=${brokerId}`, 'version=0', 'cluster.id=another');
          return [`log.dirs=${dir('k4')}`];
        },
        /k4 belongs to cluster another, but ZooKeeper has cluster id .*: check zookeeper\.connect/,
      ],
      [
        'a log directory of another broker',
        () => {
          mkdirSync(dir('k5'));
          write('k5/meta.properties', 'broker.id=3', 'version=0');
          return [`log.dirs=${dir('k5')}`];
        },
        /k5 belongs to broker 3, not \d+: check broker\.id, or use another log\.dirs$/,
      ],
    ];
    for (const [what, overrides, line] of brokerCases) {
      it(`${what}: the broker says so in one line`, async () => {
        const args = overrides().flatMap((override) => ['--override', override]);
        const { code, stderr } = await broker(serverProperties, ...args);
        assert.equal(code, 1);
        const text = stderr.split('\n').filter((each) => each !== '' && !each.startsWith('{'));
        assert.equal(text.length, 1, stderr);
        assert.match(text[0] ?? '', line);
      });
    }

    it('a file that may not be read', { skip: process.getuid?.() === 0 }, async () => {
      const path = write('secret.cfg', `dataDir=${dir('secret')}`);
      chmodSync(path, 0);
      const { code, stderr } = await zk('start-foreground', path);
      assert.equal(code, 1);
      assert.match(lastLine(stderr), /cannot read .*secret\.cfg: EACCES/);
    });

    it('the broker warns of a line that was saved as UTF-8, before it judges any', async () => {
      const { stdout, stderr } = await broker(
        write('marked.properties', '\ufeffbroker.id=none', 'broker.rack=Zürich'),
      );
      assert.match(stdout + stderr, /marked\.properties, line 2: saved as UTF-8, but read as ISO 8859-1/);
    });

    for (const [what, args] of [
      ['no file', []],
      ['an override without a value', ['--override']],
    ] as const) {
      it(`${what}: the broker shows its usage`, async () => {
        const { code, stderr } = await broker(...(what === 'no file' ? [] : [serverProperties]), ...args);
        assert.equal(code, 1);
        assert.match(stderr, /^USAGE: kafka-server-start\.sh \[-daemon\] server\.properties/);
        assert.match(stderr, /^Example: kafka-server-start\.sh /m);
      });
    }
  });
});
