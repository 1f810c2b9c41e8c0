import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { createAdmin } from '../../../src/clients/kafka/index.ts';
import { Daemon } from '../../../tools/peers/process.ts';
import { Workspace } from '../../../tools/workspace.ts';
import { launcher, runScript } from '../../support/command.ts';

const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg';
const FORMAT = ['format', '--standalone', '-t', CLUSTER_ID];

function node(t: TestContext, more = '') {
  const workspace = new Workspace('kraft-node');
  const logs = join(workspace.path, 'logs');
  const file = workspace.file(
    'server.properties',
    `process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\nlog.dirs=logs\n` +
      `listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0\n${more}`,
  );
  const options = { cwd: workspace.path, env: { STREAMKEEPER_RUN_DIR: join(workspace.path, 'run') } };
  const daemons: Daemon[] = [];
  t.after(async () => {
    for (const daemon of daemons) await daemon.stop('SIGKILL');
    workspace.remove();
  });
  const run = (name: string, ...args: string[]) => runScript(launcher(name), args, options);
  const start = async () => {
    const logFile = join(workspace.path, `${daemons.length}.log`);
    const daemon = new Daemon(process.execPath, [launcher('kafka-server-start.sh'), file], {
      logFile,
      ...options,
    });
    daemons.push(daemon);
    await daemon.shows(/Transitioning from RECOVERY to RUNNING.*\n.*nodeId=1\] Kafka Server started/, 60_000);
    const [, bootstrapServers = ''] = await daemon.shows(/Kafka {2,}(\S+)/, 60_000);
    return { daemon, bootstrapServers };
  };
  const storage = (...args: string[]) => run('kafka-storage.sh', ...args, '-c', file);
  return { logs, file, run, start, storage };
}

describe('a one-node KRaft configuration', () => {
  it('keeps its cluster id, SCRAM users, ACL settings and topics over a kill', async (t) => {
    const { logs, start, storage } = node(
      t,
      `listeners=SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0
inter.broker.listener.name=SASL_PLAINTEXT
sasl.enabled.mechanisms=SCRAM-SHA-256
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="secret";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin`,
    );
    const users = ['admin', 'bob'].flatMap((name) => ['-S', `SCRAM-SHA-256=[name=${name},password=secret]`]);
    const formatted = await storage(...FORMAT, ...users);
    assert.equal(formatted.code, 0, formatted.stderr);
    assert.ok(statSync(join(logs, '__cluster_metadata-0')).isFile(), 'Apache Kafka must not start here');
    if (process.platform !== 'win32') assert.equal(statSync(join(logs, 'inner-zookeeper')).mode & 0o77, 0);

    const adminOf = (bootstrapServers: string, username: string) => {
      const admin = createAdmin({
        bootstrapServers,
        sasl: { mechanism: 'scram-sha-256', username, password: 'secret' },
      });
      t.after(() => admin.close());
      return admin;
    };
    const first = await start();
    const before = adminOf(first.bootstrapServers, 'admin');
    await before.createTopics([{ name: 'events' }]);
    await before.close();
    await first.daemon.stop('SIGKILL');

    const { bootstrapServers } = await start();
    const [admin, bob] = [adminOf(bootstrapServers, 'admin'), adminOf(bootstrapServers, 'bob')];
    assert.equal((await admin.describeCluster()).clusterId, CLUSTER_ID);
    assert.deepEqual([...(await admin.listTopics()).keys()], ['events']);
    assert.equal((await bob.listTopics()).size, 0);
    await Promise.all([admin.close(), bob.close()]);
  });

  it('is formatted once, and does not start without its metadata', async (t) => {
    const { logs, file, run, storage } = node(t);
    assert.equal((await storage(...FORMAT)).code, 0);
    const [again, ignored, other, info] = await Promise.all([
      storage(...FORMAT),
      storage(...FORMAT, '--ignore-formatted'),
      storage('format', '-s', '-g', '-t', 'another'),
      storage('info'),
    ]);
    assert.deepEqual([again.code, ignored.code, other.code, info.code], [1, 0, 1, 0]);
    assert.match(other.stderr, /belongs to cluster MkU3\w+, not another/);
    assert.match(info.stdout, /Found metadata: .*cluster\.id=MkU3/);
    rmSync(join(logs, 'inner-zookeeper'), { recursive: true });
    assert.match((await run('kafka-server-start.sh', file)).stderr, /no log directory has its metadata/);
  });

  it('leaves the directories of Apache Kafka unchanged, in both modes', async (t) => {
    const { logs, file, run, storage } = node(t);
    mkdirSync(logs);
    writeFileSync(join(logs, 'meta.properties'), `version=1\nnode.id=1\ncluster.id=${CLUSTER_ID}\n`);
    const legacy = [
      'process.roles=',
      'controller.listener.names=',
      'listeners=PLAINTEXT://127.0.0.1:0',
      'zookeeper.connect=127.0.0.1:0',
    ];
    for (const { code, stderr } of await Promise.all([
      storage(...FORMAT, '--ignore-formatted'),
      run('kafka-server-start.sh', file),
      run('kafka-server-start.sh', file, ...legacy.map((setting) => `--override=${setting}`)),
    ])) {
      assert.equal(code, 1);
      assert.match(stderr, /streamkeeper migrate from-kraft/);
    }
    assert.deepEqual(readdirSync(logs), ['meta.properties']);
  });

  it('starts without formatting, and again after migrate to-kraft and from-kraft', async (t) => {
    const { logs, file, run, start } = node(
      t,
      'metadata.log.dir=metadata\ncontroller.quorum.voters=1@localhost:9093',
    );
    const migrate = async (direction: string, ...flags: string[]) => {
      const { code, stdout, stderr } = await run(
        'streamkeeper',
        'migrate',
        direction,
        '--config',
        file,
        ...flags,
      );
      assert.equal(code, 0, stdout + stderr);
    };
    await (await start()).daemon.stop('SIGTERM');
    await migrate('to-kraft', '--apply');
    for (const name of ['inner-zookeeper', '__cluster_metadata-0']) assert.ok(!existsSync(join(logs, name)));

    // What Apache Kafka leaves after a run.
    const metadataLog = join(logs, '../metadata/__cluster_metadata-0');
    mkdirSync(metadataLog);
    copyFileSync(join(metadataLog, '../bootstrap.checkpoint'), join(metadataLog, '00000000000000000000.log'));
    writeFileSync(join(metadataLog, 'quorum-state'), '{"currentVoters":[{"voterId":1}]}');
    await migrate('from-kraft', '--inner-zookeeper', '--apply');
    await start();
  });
});
