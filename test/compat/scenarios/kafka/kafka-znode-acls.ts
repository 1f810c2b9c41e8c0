import assert from 'node:assert/strict';
import { createAdmin, createProducer } from '../../../../src/clients/kafka/index.ts';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { settledEpochsPath } from '../../../../src/kafka/zk/znodes/settled-epochs.ts';
import { reworded } from '../../../../tools/command-texts/reworded.ts';
import type { Daemon } from '../../../../tools/peers/process.ts';
import { freePorts, startApacheBroker, startOurBroker } from '../../../../tools/peers/targets.ts';
import type { Toolbox } from '../../../../tools/peers/toolbox.ts';
import { ANN, aclsOf } from '../../../support/security/secured-zookeeper.ts';
import type { Scenario } from '../../scenario.ts';
import { NO_FIPS, SecuredApacheZooKeeper } from '../../secured-apache-zookeeper.ts';

const SIDES = ['apache', 'ours'] as const;
type Side = (typeof SIDES)[number];

const MAIN_CLASSES = {
  'kafka-configs': 'kafka.admin.ConfigCommand',
  'zookeeper-security-migration': 'kafka.admin.ZkSecurityMigrator',
};

/** Creates every kind of znode that a single broker can. */
async function live(bootstrapServers: string): Promise<void> {
  await using admin = createAdmin({ bootstrapServers });
  await admin.createTopics([{ name: 'orders', partitions: 2, replicationFactor: 1 }]);
  await admin.alterConfigs([{ type: 'BROKER', name: '0', configs: { 'log.cleaner.threads': '2' } }]);
  await admin.alterUserScramCredentials([
    { user: 'bob', mechanism: 'SCRAM-SHA-512', password: 'b', iterations: 4096 },
  ]);
  const entities = [{ user: 'kim', 'client-id': 'app' }, { 'client-id': 'app' }];
  await admin.alterClientQuotas(entities.map((entity) => ({ entity, quotas: { producer_byte_rate: 1e6 } })));
  const entry = { principal: 'User:bob', host: '*', operation: 'READ', permissionType: 'ALLOW' } as const;
  for (const patternType of ['LITERAL', 'PREFIXED'] as const)
    await admin.createAcls([{ resourceType: 'TOPIC', resourceName: 'orders', patternType, ...entry }]);
  await using producer = createProducer({ bootstrapServers });
  await producer.send({ topic: 'orders', value: 'a' });
}

/** Two clusters of one broker, each below its own chroot, and each side's own commands. */
class TwoClusters {
  readonly daemons: Daemon[] = [];
  private readonly zk: SecuredApacheZooKeeper;
  private readonly toolbox: Toolbox;

  constructor(toolbox: Toolbox, zk: SecuredApacheZooKeeper) {
    this.toolbox = toolbox;
    this.zk = zk;
  }

  async startAndLive(side: Side): Promise<void> {
    const { zk } = this;
    const [port = 0] = await freePorts(1);
    const options = {
      logDir: zk.workspace.dir(side),
      port,
      zookeeper: `${zk.plain}/${side}/kafka`,
      workspace: zk.workspace,
      flags: [NO_FIPS, zk.loginFlag()],
      env: { KAFKA_OPTS: zk.loginFlag() },
      config: {
        'zookeeper.set.acl': 'true',
        'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer',
        'super.users': 'User:ANONYMOUS',
        'delegation.token.secret.key': 'token-secret',
      },
    };
    this.daemons.push(await (side === 'ours' ? startOurBroker : startApacheBroker)(this.toolbox, options));
    await live(`127.0.0.1:${port}`);
  }

  /** Both commands must have the same exit code and output, except for random values and reworded warnings. */
  async command(name: keyof typeof MAIN_CLASSES, args: (chroot: string) => string[]): Promise<string> {
    const { zk, toolbox } = this;
    const env = { JAVA_TOOL_OPTIONS: `${NO_FIPS} ${zk.loginFlag()}` };
    const outcomes = [
      await toolbox.javaTool(await toolbox.apache(), MAIN_CLASSES[name], args('/apache/kafka'), { env }),
      await zk.ours(`${name}.sh`, args('/ours/kafka'), { KAFKA_OPTS: zk.loginFlag() }),
    ];
    const [apache = '', ours = ''] = outcomes.map(
      ({ code, stdout }) => `${code} ${stdout.replaceAll(/(salt|_key)=[^,]+/g, '$1')}`,
    );
    assert.equal(ours, reworded(apache), outcomes.map(({ stderr }) => stderr).join('\n'));
    return ours;
  }

  /** The ACLs of all nodes, which are the same on both sides. */
  async acls(): Promise<Record<string, string>> {
    const [apache = {}, ours = {}] = await Promise.all(
      SIDES.map(async (side) => {
        const connectString = `${this.zk.plain}/${side}`;
        await using client = await ZooKeeperClient.connect(this.zk.env, { connectString, sasl: ANN });
        return await aclsOf(client);
      }),
    );
    // Only our controller keeps this one.
    const { [`/kafka${settledEpochsPath}`]: own = ours['/kafka/controller_epoch'], ...common } = ours;
    assert.equal(own, ours['/kafka/controller_epoch']);
    assert.deepEqual(common, apache);
    return apache;
  }
}

export const znodeAclsScenario: Scenario = {
  name: 'ACLs of znodes beside Apache',
  shows:
    'zookeeper.set.acl, zookeeper-security-migration both ways and kafka-configs --zookeeper leave equal ACLs',
  fullOnly: true,
  plan: { minutes: 2, isHeavy: true },
  async run({ toolbox }) {
    await using zk = new SecuredApacheZooKeeper(toolbox);
    await zk.boot({ hasSasl: true });
    const both = new TwoClusters(toolbox, zk);
    try {
      for (const side of SIDES) await both.startAndLive(side);
      const configs = (...args: string[]) =>
        both.command('kafka-configs', (chroot) => [
          '--zookeeper',
          zk.plain + chroot,
          '--entity-type',
          'users',
          ...args,
        ]);
      const added = 'SCRAM-SHA-256=[iterations=8192,password=p],SCRAM-SHA-512=[password=p]';
      assert.match(
        await configs('--alter', '--entity-name', 'a b', '--add-config', added),
        /^0 .*Completed/s,
      );
      assert.match(await configs('--describe', '--entity-name', 'a b'), /iterations=8192/);
      const secured = await both.acls();
      assert.equal(secured['/kafka/config/users/a%20b'], 'sasl:ann:31');
      const migrate = (address: string, ...args: string[]) =>
        both.command('zookeeper-security-migration', (chroot) => [
          `--zookeeper.connect=${address}${chroot}`,
          ...args,
        ]);
      assert.match(await migrate(zk.plain, '--zookeeper.acl=unsecure'), /^0 /);
      assert.equal((await both.acls())['/kafka/config/users/bob'], 'world:anyone:31');
      assert.match(
        await migrate(zk.secure, '--zookeeper.acl=secure', '--zk-tls-config-file', zk.tlsFile()),
        /^0 /,
      );
      assert.match(
        (await both.acls())['/kafka/config/users/bob'] ?? '',
        /^(?!.*world)(?=.*x509:CN=client)(?=.*sasl:ann)/,
      );
      return `${Object.keys(secured).length} nodes, three times`;
    } finally {
      await Promise.all(both.daemons.map((daemon) => daemon.stop('SIGKILL')));
    }
  },
};
