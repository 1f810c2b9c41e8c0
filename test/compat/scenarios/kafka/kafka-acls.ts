import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ZooKeeperClient } from '../../../../src/clients/zookeeper/core/zookeeper-client.ts';
import { createNodeEnv } from '../../../../src/env/node/create-node-env.ts';
import { ACL_AUTHORIZER } from '../../../../src/kafka/config/authorizer-config.ts';
import { aclChangesPaths, aclPath } from '../../../../src/kafka/zk/znodes/acl.ts';
import type { Acl } from '../../../../src/wire/kafka/acl.ts';
import { ErrorCode } from '../../../../src/wire/kafka/errors.ts';
import { comparableLines } from '../../../../tools/command-texts/texts.ts';
import type { Daemon } from '../../../../tools/peers/process.ts';
import {
  freePorts,
  startApacheBroker,
  startOurBroker,
  startOurZooKeeper,
} from '../../../../tools/peers/targets.ts';
import { Workspace } from '../../../../tools/workspace.ts';
import { launcher, runScript } from '../../../support/command.ts';
import { differences } from '../../../support/kafka/acl-matrix/matrix.ts';
import { edition39 } from '../../../support/kafka/acl-matrix/probes-39.ts';
import { edition43 } from '../../../support/kafka/acl-matrix/probes-43.ts';
import { ANY_ACL, creationOf, type Edition, until } from '../../../support/kafka/acl-matrix/stage.ts';
import { allow } from '../../../support/kafka/acl-matrix/story-39.ts';
import { CreateAcls, DeleteAcls, DescribeAcls, Metadata } from '../../../support/kafka/pairs.ts';
import { RawKafkaClient } from '../../../support/kafka/raw-kafka-client.ts';
import { matrixOf } from '../../acl-brokers.ts';
import type { Context, Scenario } from '../../scenario.ts';

const HOST = '127.0.0.1';
const env = createNodeEnv({ logLevel: 'silent' });
const patiently = { pause: () => sleep(50) };

function matrixScenario(edition: Edition): Scenario {
  return {
    name: `the matrix of ACLs beside Apache ${edition.name}`,
    shows:
      'every API, for every operation, type of resource and pattern, allowed and denied: the same responses',
    fullOnly: true,
    plan: { minutes: 2 },
    async run({ toolbox }) {
      const apache = await matrixOf(toolbox, edition, 'apache');
      const ours = await matrixOf(toolbox, edition, 'ours');
      assert.equal(differences(ours, apache).join('\n'), '');
      const [users, requests] = [Object.keys(ours.cases).length, Object.keys(ours.answers).length];
      return `${users} users ask ${requests} requests each, and ${Object.keys(ours.story).length} more: the same responses`;
    },
  };
}

/**
 * A deny ACL created through one broker is enforced by the other, which then deletes it. Returns the bytes of
 * its znode and its notification.
 */
async function passOn(
  zk: ZooKeeperClient,
  acl: Acl,
  from: RawKafkaClient,
  to: RawKafkaClient,
): Promise<string[]> {
  const isHidden = async (client: RawKafkaClient) => {
    const { topics } = await client.call(Metadata, 4, {
      topics: [{ name: 'orders' }],
      allowAutoTopicCreation: false,
    });
    return topics[0]?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  };
  await from.call(CreateAcls, 3, { creations: [creationOf(acl)] });
  await until(
    patiently,
    () => isHidden(to),
    (hidden) => hidden,
  );
  const queue = aclChangesPaths[acl.patternType];
  const paths = [aclPath(acl), `${queue}/${(await zk.getChildren(queue)).sort().at(-1)}`];
  const bytes = await Promise.all(paths.map(async (path) => String((await zk.getData(path)).data)));
  await to.call(DeleteAcls, 3, { filters: [ANY_ACL] });
  await until(
    patiently,
    () => isHidden(from),
    (hidden) => !hidden,
  );
  return bytes;
}

/** Both add to one node at the same time. */
async function race(clients: readonly RawKafkaClient[]): Promise<void> {
  const each = 10;
  await Promise.all(
    clients.map(async (client, which) => {
      for (let at = 0; at < each; at++) {
        const { results } = await client.call(CreateAcls, 3, {
          creations: [creationOf(allow(`u${which}-${at}`, 'READ', 'race'))],
        });
        assert.equal(results[0]?.errorCode, ErrorCode.NONE);
      }
    }),
  );
  for (const client of clients)
    await until(
      patiently,
      () => client.call(DescribeAcls, 3, ANY_ACL),
      ({ resources }) => resources[0]?.acls.length === each * clients.length,
    );
  await clients[0]?.call(DeleteAcls, 3, { filters: [ANY_ACL] });
}

/** Our command and Apache's, one after the other: neither changes what the other has done. */
async function compareCommands({ toolbox, say }: Context, way: readonly string[]): Promise<number> {
  const lines = [
    '--add --allow-principal User:a --operation Read --topic pay --resource-pattern-type prefixed',
    '--list --topic payments --resource-pattern-type match',
    '--remove --topic payments --resource-pattern-type match --force',
    '--list --principal User:a',
  ];
  const told = ({ code, stdout }: { code: number | null; stdout: string }, args: readonly string[]) => ({
    code,
    stdout: comparableLines(stdout, args),
  });
  for (const line of lines) {
    const args = [...way, ...line.split(' ')];
    say(`  kafka-acls ${args.join(' ')}`);
    const ours = await runScript(launcher('kafka-acls.sh'), args);
    const java = await toolbox.javaTool(await toolbox.apache(), 'kafka.admin.AclCommand', args);
    assert.deepEqual(told(ours, args), told(java, args), line);
    assert.equal(ours.code, 0, ours.stderr);
  }
  return lines.length;
}

const mixedScenario: Scenario = {
  name: "ACLs in a cluster of Apache's broker and ours",
  shows:
    'what either writes holds on the other, in the same bytes; kafka-acls through our broker and past it',
  fullOnly: true,
  plan: { minutes: 2 },
  async run(context) {
    const { toolbox } = context;
    const workspace = new Workspace('acls');
    const [zookeeperPort = 0, ...ports] = await freePorts(3);
    const zookeeper = `${HOST}:${zookeeperPort}`;
    const running: Daemon[] = [];
    const clients: RawKafkaClient[] = [];
    try {
      running.push(
        await startOurZooKeeper(toolbox, {
          dataDir: workspace.dir('zookeeper'),
          port: zookeeperPort,
          workspace,
        }),
      );
      for (const [id, start] of [startApacheBroker, startOurBroker].entries()) {
        const port = ports[id] ?? 0;
        const config = {
          'broker.id': `${id}`,
          'authorizer.class.name': ACL_AUTHORIZER,
          'allow.everyone.if.no.acl.found': 'true',
        };
        running.push(
          await start(toolbox, { logDir: workspace.dir(`kafka-${id}`), port, zookeeper, config, workspace }),
        );
        clients.push(await RawKafkaClient.connect(env.net, { host: HOST, port }));
      }
      const [apache, ours] = clients;
      assert.ok(apache !== undefined && ours !== undefined);
      await using zk = await ZooKeeperClient.connect(env, { connectString: zookeeper });
      const denial: Acl = { ...allow('ANONYMOUS', 'DESCRIBE', 'orders'), permissionType: 'DENY', host: HOST };
      for (const acl of [denial, { ...denial, patternType: 'PREFIXED', resourceName: 'or' } as const])
        assert.deepEqual(await passOn(zk, acl, ours, apache), await passOn(zk, acl, apache, ours));
      await race(clients);
      let count = await compareCommands(context, ['--bootstrap-server', `${HOST}:${ports[1]}`]);
      count += await compareCommands(context, ['--authorizer-properties', `zookeeper.connect=${zookeeper}`]);
      return `names and prefixes both ways, 20 at the same time; ${count} command lines, the same output`;
    } finally {
      for (const client of clients) client.destroy();
      for (const daemon of running.reverse()) await daemon.stop('SIGKILL');
      workspace.remove();
    }
  },
};

export const kafkaAclsScenarios: readonly Scenario[] = [
  matrixScenario(edition39),
  matrixScenario(edition43),
  mixedScenario,
];
