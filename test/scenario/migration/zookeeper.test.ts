import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ZooKeeperClient } from '../../../src/clients/zookeeper/core/zookeeper-client.ts';
import type { Disk } from '../../../src/env/disk.ts';
import { Simulation } from '../../../src/env/sim/simulation.ts';
import type { ClusterState } from '../../../src/migration/model/cluster-state.ts';
import type { Finding } from '../../../src/migration/model/finding.ts';
import { appendTransactions } from '../../../src/migration/zookeeper/data-directory.ts';
import { fenceZooKeeper, unfenceZooKeeper } from '../../../src/migration/zookeeper/fence.ts';
import { readZooKeeper } from '../../../src/migration/zookeeper/read-state.ts';
import { checkForZooKeeper, writeZooKeeperDirectory } from '../../../src/migration/zookeeper/write-state.ts';
import { credentialOf, SCRAM } from '../../../src/security/sasl/scram-credential.ts';
import { buildBatch } from '../../../src/wire/kafka/records/builder.ts';
import { OpCode } from '../../../src/wire/zookeeper/op-codes.ts';
import { OPEN_ACL } from '../../../src/zookeeper/tree/acl-cache.ts';
import { goldenJson } from '../../support/golden.ts';
import { append, BrokerSimulation, createTopic } from '../../support/kafka/broker-simulation.ts';
import { SEGMENT, write } from './stopped-cluster.ts';

const DIRECTORY = { kind: 'directory', dataDir: '/zookeeper' } as const;
const ENSEMBLE = { kind: 'ensemble', connectString: 'zk:2181' } as const;
const ALLOW = { principal: 'User:a b', host: '*', operation: 'READ', permissionType: 'ALLOW' } as const;
const SALTED = { salt: Buffer.from('salt'), saltedPassword: Buffer.alloc(32, 1), iterations: 4096 };
const PARTITION = { replicas: [7, 8], isr: [7], leader: 7, leaderEpoch: 41, partitionEpoch: 50 };
const STATE: ClusterState = {
  clusterId: 'MkU3OEVBNTcwNTJENDM2Qg',
  brokers: [7, 8],
  topics: [
    {
      name: 'numbers',
      id: 'q1Sh-9_ISia_zwGINzRvyQ',
      partitions: [PARTITION, { ...PARTITION, isr: [8], recovering: true }],
      config: new Map([['retention.ms', '-1']]),
    },
  ],
  brokerConfigs: new Map([
    ['7', new Map([['log.cleaner.threads', '2']])],
    ['', new Map([['message.max.bytes', '2000000']])],
  ]),
  groupConfigs: new Map([['..', new Map([['share.isolation.level', 'read_committed']])]]),
  acls: [
    { resourceType: 'TOPIC', resourceName: '*', patternType: 'LITERAL', ...ALLOW },
    { resourceType: 'TOPIC', resourceName: '*', patternType: 'LITERAL', ...ALLOW, permissionType: 'DENY' },
    { resourceType: 'TRANSACTIONAL_ID', resourceName: 'tx-', patternType: 'PREFIXED', ...ALLOW },
  ],
  scramCredentials: [
    { user: 'CN=a/b', mechanism: 'SCRAM-SHA-256', ...credentialOf(SCRAM['SCRAM-SHA-256'], SALTED) },
  ],
  quotas: [
    { entity: { user: 'CN=a/b' }, values: new Map([['producer_byte_rate', 1e9]]) },
    { entity: { user: null, 'client-id': '<default>' }, values: new Map([['request_percentage', 12.5]]) },
    { entity: { 'client-id': null }, values: new Map([['consumer_byte_rate', 1e8]]) },
    { entity: { ip: '10.1.2.3' }, values: new Map([['connection_creation_rate', 100]]) },
  ],
  delegationTokens: [
    {
      tokenId: 'token',
      owner: 'User:a b',
      requester: 'User:c',
      renewers: ['User:d'],
      issueTimestampMs: 1,
      expiryTimestampMs: 4e12,
      maxTimestampMs: 5e12,
    },
  ],
  nextProducerId: 2n ** 60n,
};

function blockers(findings: readonly Finding[]): string[] {
  const found = findings.filter(({ severity }) => severity === 'blocker');
  for (const { remedy } of found) assert.notEqual(remedy, '');
  return found.map(({ subject, message }) => `${subject}: ${message}`);
}

function filesOf(disk: Disk, directory = '/zookeeper/version-2') {
  return disk.list(directory).map((name) => [name, disk.readFile(`${directory}/${name}`)]);
}

/** Runs `test` with STATE in the data directory of a stopped ZooKeeper. */
function withState(test: (cluster: BrokerSimulation) => Promise<void>): Promise<void> {
  const cluster = new BrokerSimulation(1);
  return cluster.sim.run(async () => {
    await writeZooKeeperDirectory(cluster.sim.host('zk').env, '/zookeeper', { ...STATE, controllerEpoch: 9 });
    // A replica without its log would not lead.
    const log = '/kafka/numbers-0';
    write(
      cluster.host.env.disk,
      '/kafka/meta.properties',
      `version=0\nbroker.id=7\ncluster.id=${STATE.clusterId}\n`,
    );
    write(cluster.host.env.disk, `${log}/partition.metadata`, `version: 0\ntopic_id: ${STATE.topics[0]?.id}`);
    write(cluster.host.env.disk, `${log}/${SEGMENT}`, '');
    await test(cluster);
    cluster.host.kill();
    cluster.sim.host('zk').kill();
  });
}

describe('metadata that is written to a new ZooKeeper directory', () => {
  it('is read back whole, from the directory and from a server, with later epochs', () =>
    withState(async (cluster) => {
      const { env } = cluster.sim.host('zk');
      const topics = STATE.topics.map((topic) => ({
        ...topic,
        partitions: topic.partitions.map((each) => ({
          ...each,
          leader: -1,
          leaderEpoch: 42,
          partitionEpoch: 0,
        })),
      }));
      const expected = { state: { ...STATE, topics }, findings: [], isFenced: false };
      assert.deepEqual(await readZooKeeper(env, DIRECTORY), expected);
      await writeZooKeeperDirectory(env, '/other', STATE, { chroot: '/a/b' });
      assert.deepEqual(
        await readZooKeeper(env, { ...DIRECTORY, dataDir: '/other', chroot: '/a/b' }),
        expected,
      );
      await cluster.startZooKeeper();
      assert.deepEqual(await readZooKeeper(env, ENSEMBLE), expected);
    }));

  it('is served by a broker', () =>
    withState(async (cluster) => {
      await cluster.startZooKeeper();
      assert.equal((await cluster.startBroker()).clusterId, STATE.clusterId);
      assert.equal(await cluster.leaderEpoch(await cluster.connect()), 43);
      const client = await ZooKeeperClient.connect(cluster.host.env, { connectString: 'zk:2181' });
      assert.equal(String((await client.getData('/controller_epoch')).data), '11');
    }));

  it('can be written again, but never replaces other data', () =>
    withState(async ({ sim }) => {
      const { env } = sim.host('zk');
      const before = filesOf(env.disk);
      await writeZooKeeperDirectory(env, '/zookeeper', { ...STATE, controllerEpoch: 9 });
      await assert.rejects(writeZooKeeperDirectory(env, '/zookeeper', STATE), /has other ZooKeeper data/);
      assert.deepEqual(filesOf(env.disk), before);
    }));

  it('is refused if ZooKeeper cannot store it', () => {
    const acl = (resourceName: string) =>
      ({ resourceType: 'GROUP', resourceName, patternType: 'LITERAL', ...ALLOW }) as const;
    const groupConfigs = new Map([['g', new Map([['k', 'x'.repeat(1e6)]])]]);
    const found = blockers(checkForZooKeeper({ ...STATE, groupConfigs, acls: [acl('a/b'), acl('..')] }));
    assert.match(
      found.join('\n'),
      /^ACLs of a\/b: .*\nznode \/config\/groups\/g: It needs.*\nznode \/kafka-acl\/Group\/\.\.: .*$/,
    );
  });
});

describe('reading ZooKeeper for a migration', () => {
  it('refuses a running broker, but not the registration of a killed one in a stopped directory', () =>
    withState(async (cluster) => {
      const zk = cluster.sim.host('zk');
      await cluster.startZooKeeper();
      // The broker has no logs, which is another blocker while it is in the ISR of a replicated partition.
      const client = await ZooKeeperClient.connect(cluster.host.env, { connectString: 'zk:2181' });
      const path = '/brokers/topics/numbers/partitions/0/state';
      const state = JSON.parse(String((await client.getData(path)).data));
      await client.setData(path, JSON.stringify({ ...state, isr: [8] }));
      await client.close();
      await cluster.startBroker();
      assert.match(
        blockers((await readZooKeeper(zk.env, ENSEMBLE)).findings).join(),
        /^broker 7: The broker is running/,
      );
      await assert.rejects(fenceZooKeeper(zk.env, ENSEMBLE, STATE.clusterId), /broker 7 is registered/);
      await assert.rejects(fenceZooKeeper(zk.env, DIRECTORY, STATE.clusterId), /in use by another server/);
      cluster.host.kill();
      zk.kill();
      const env = zk.restart();
      // A server would remove this log.
      env.disk.open('/zookeeper/version-2/log.fff', 'create').close();
      const before = filesOf(env.disk);
      const { findings, isFenced } = await readZooKeeper(env, DIRECTORY);
      assert.deepEqual([findings.map(({ severity }) => severity), isFenced], [['note'], false]);
      assert.deepEqual(filesOf(env.disk), before);
    }));

  it('names each operation in progress and each damaged znode', () =>
    withState(async (cluster) => {
      await cluster.startZooKeeper();
      const { env } = cluster.host;
      const client = await ZooKeeperClient.connect(env, { connectString: 'zk:2181' });
      for (const path of ['/admin', '/admin/delete_topics']) await client.create(path);
      const topic = '/brokers/topics/t';
      const state = '/brokers/topics/numbers/partitions/1/state';
      const id = '"topic_id":"AQAAAAAAAAAAAAAAAAAAAA"';
      const cases: [path: string, data: string, expected: RegExp][] = [
        ['/admin/reassign_partitions', '{}', /reassignment is in progress/],
        ['/admin/delete_topics/numbers', '', /^topic numbers: .* being deleted/],
        [
          '/controller_epoch/logs-7',
          '{"broker_epoch":1,"log_dirs":1,"lost":["numbers-0"]}',
          /^broker 7: .*lost.*numbers-0/,
        ],
        ['/migration', '{}', /online migration/],
        ['/controller', '{"brokerid":1,"kraftControllerEpoch":3}', /online migration/],
        [topic, '{"partitions":{"0":[7]}}', /^topic t: .* no id/],
        [topic, `{${id},"partitions":{"0":[7,8]},"adding_replicas":{"0":[8]}}`, /^topic t: A reassignment/],
        [topic, `{${id},"partitions":{"1":[7]}}`, /^znode \/brokers\/topics\/t: .*partition 0/],
        [topic, `{${id},"partitions":{"0":[7]}}`, /^partition t-0: .* missing/],
        [topic, `{"topic_id":"${STATE.topics[0]?.id}","partitions":{"0":[7]}}`, /same topic_id/],
        [state, '{"leader":7,"leader_epoch":1,"isr":[9],"controller_epoch":1}', /1\/state: .*ISR/],
        ['/config/users/u', '{"config":{"SCRAM-SHA-256":"secret"}}', /users\/u: .*credential\.$/],
        ['/config/clients/c', '{"config":{"producer_byte_rate":"x"}}', /clients\/c: .*not a number/],
        ...[
          state,
          '/cluster/id',
          '/config/topics/numbers',
          '/config/brokers/7',
          '/kafka-acl/Topic/*',
          '/delegation_token/tokens/token',
          '/latest_producer_id_block',
        ].map((path): [string, string, RegExp] => [path, '{', /^znode \/.* is damaged/]),
      ];
      for (const [path, data, expected] of cases) {
        const old = (await client.exists(path)) && (await client.getData(path));
        await (old ? client.setData(path, data) : client.create(path, data));
        const found = blockers((await readZooKeeper(env, ENSEMBLE)).findings);
        assert.equal(found.length, 1, `${path}: ${found}`);
        assert.match(found.join(), expected);
        await (old ? client.setData(path, old.data) : client.delete(path));
      }
      await client.setACL('/config/users', [{ perms: 31, id: { scheme: 'digest', id: 'a:b' } }]);
      assert.match((await readZooKeeper(env, ENSEMBLE)).findings[0]?.remedy ?? '', /credentials/);
    }));

  it('does not take an empty /migration for an online migration', () =>
    withState(async (cluster) => {
      await cluster.startZooKeeper();
      const { env } = cluster.host;
      await (await ZooKeeperClient.connect(env, { connectString: 'zk:2181' })).create('/migration');
      assert.deepEqual((await readZooKeeper(env, ENSEMBLE)).findings, []);
    }));

  it('refuses a source that is absent or may be out of date', () =>
    withState(async ({ sim }) => {
      const { env } = sim.host('zk');
      const refuses = async (source: Parameters<typeof readZooKeeper>[1], expected: RegExp) => {
        const { state, findings } = await readZooKeeper(env, source);
        assert.equal(state, undefined);
        assert.match(blockers(findings).join(), expected);
      };
      await refuses(ENSEMBLE, /cannot be read/);
      await refuses({ ...DIRECTORY, dataDir: '/none' }, /not a directory/);
      await refuses({ ...DIRECTORY, chroot: '/kafka' }, /no Kafka cluster/);
      env.disk.remove('/zookeeper/version-2/log.1');
      await refuses(DIRECTORY, /dataLogDir/);
      env.disk.open('/zookeeper/version-2/currentEpoch', 'create').close();
      await refuses(DIRECTORY, /member of an ensemble/);
    }));

  it('understands the znodes of Apache Kafka 3.9', async () => {
    const sim = new Simulation({ seed: 1 });
    const { env } = sim.host('zk');
    const read = async (name: string) => {
      const nodes = goldenJson<{ path: string; data: string | null }[]>(`kafka/znodes/${name}.json.gz`);
      const source = { kind: 'directory', dataDir: `/${name}` } as const;
      await appendTransactions(env, source, () =>
        nodes.slice(1).map(({ path, data }) => ({
          type: OpCode.create,
          txn: {
            path,
            data: data === null ? null : Buffer.from(data),
            acl: [...OPEN_ACL],
            ephemeral: false,
            parentCVersion: -1,
          },
        })),
      );
      return readZooKeeper(env, source);
    };
    await sim.run(async () => {
      const { state, findings } = await read('9-broker-1-killed-new-controller');
      const lists = [state?.topics, state?.acls, state?.quotas, state?.scramCredentials];
      assert.deepEqual([lists.map((list) => list?.length), blockers(findings)], [[6, 7, 7, 3], []]);
      assert.equal(state?.nextProducerId, 3000n);
      assert.deepEqual(blockers((await read('3-reassignment-in-progress')).findings), [
        'topic sierra-big: A reassignment is in progress.',
      ]);
    });
  });

  it('ends with a blocker if ZooKeeper stops meanwhile', () =>
    withState(async (cluster) => {
      await cluster.startZooKeeper();
      const { findings } = await readZooKeeper(cluster.host.env, ENSEMBLE, () =>
        cluster.sim.host('zk').kill(),
      );
      assert.match(blockers(findings).join(), /cannot be read/);
    }));
});

describe('the fence of ZooKeeper metadata', () => {
  for (const source of [DIRECTORY, ENSEMBLE]) {
    it(`stops a broker with an empty log directory until it is removed (${source.kind})`, async () => {
      const cluster = new BrokerSimulation(2);
      const zk = cluster.sim.host('zk');
      const twice = async (change: typeof fenceZooKeeper, clusterId: string) => {
        if (source.kind === 'directory') zk.kill();
        const env = zk.isUp ? zk.env : zk.restart();
        await assert.rejects(change(env, source, 'other'), /not other/);
        await change(env, source, clusterId);
        await change(env, source, clusterId);
        const { state, isFenced } = await readZooKeeper(env, source);
        assert.deepEqual([state?.clusterId, isFenced], [clusterId, change === fenceZooKeeper]);
        if (source.kind === 'directory') await cluster.startZooKeeper();
      };
      const records = () => buildBatch([{ timestamp: 1, key: null, value: Buffer.from('0') }]);
      await cluster.run(async (broker) => {
        const before = await cluster.connect();
        await createTopic(before);
        await cluster.leaderEpoch(before);
        await append(before, records());
        await broker.close();
        await twice(fenceZooKeeper, broker.clusterId);
        const { disk } = cluster.host.env;
        disk.rename('/kafka', '/kept');
        await assert.rejects(cluster.startBroker(), /migrated to KRaft.*--undo/);
        disk.removeDirectory('/kafka');
        disk.rename('/kept', '/kafka');
        await twice(unfenceZooKeeper, broker.clusterId);
        await cluster.startBroker();
        const after = await cluster.connect();
        await cluster.leaderEpoch(after);
        assert.deepEqual(await append(after, records()), { errorCode: 0, baseOffset: 1 });
        cluster.host.kill();
        zk.kill();
      });
    });
  }

  it('and the new directory are completed by a repeat after a power loss', async () => {
    for (let seed = 0; seed < 10; seed++) {
      const sim = new Simulation({ seed });
      const host = sim.host('zk');
      await sim.run(async () => {
        for (const step of [
          () => writeZooKeeperDirectory(host.env, '/zookeeper', STATE),
          () => fenceZooKeeper(host.env, DIRECTORY, STATE.clusterId),
        ]) {
          void step().catch(() => assert.ok(!host.isUp));
          await sim.advance(seed);
          host.crash();
          host.restart();
          await step();
          host.crash();
          host.restart();
        }
        const { state, isFenced } = await readZooKeeper(host.env, DIRECTORY);
        assert.deepEqual([state?.acls, isFenced], [STATE.acls, true]);
      });
    }
  });
});
