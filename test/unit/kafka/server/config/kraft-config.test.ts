import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseScramArgument } from '../../../../../src/cli/kafka/scram-argument.ts';
import { loadKraftNode } from '../../../../../src/kafka/config/kraft-config.ts';
import { SCRAM, saltPassword } from '../../../../../src/security/sasl/scram-credential.ts';
import { memoryEnv } from '../../../../support/memory-env.ts';

const ONE_NODE = {
  'process.roles': 'broker,controller',
  'node.id': '2000',
  'controller.quorum.bootstrap.servers': 'localhost:9093',
  'controller.listener.names': 'CONTROLLER',
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'advertised.listeners': 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
  'log.dirs': '/logs',
};

const load = (more: Record<string, string> = {}) =>
  loadKraftNode(Object.entries({ ...ONE_NODE, ...more }).map(([key, value]) => ({ key, value, where: 'f' })));

describe('a KRaft configuration', () => {
  it("drops the controller's listener, and has the defaults of Kafka 4", () => {
    const { config, warnings } = load({ 'group.coordinator.append.linger.ms': '-1' });
    assert.deepEqual(warnings, []);
    assert.deepEqual(
      config.resolvedListeners.endpoints.map(({ port }) => port),
      [9092],
    );
    assert.equal(config.brokerId, 2000);
    assert.equal(config.streamkeeperApiVersions, '4.3');
    assert.equal(config.topicDefaults.get('message.timestamp.after.max.ms')?.text, '3600000');
  });

  for (const [key, value, message] of [
    ['process.roles', 'broker', /must be broker,controller.*zookeeper\.connect/],
    ['process.roles', 'controller', /must be broker,controller/],
    ['controller.quorum.voters', '2000@a:9093,2@b:9093', /names 2 controllers.*zookeeper\.connect/],
    ['controller.quorum.voters', '2@b:9093', /must be this node/],
    ['controller.quorum.bootstrap.servers', 'a:9093,b:9093', /names 2 controllers/],
    ['controller.listener.names', '', /name the controller's listener/],
    ['listeners', 'CONTROLLER://:9093', /must have a listener for clients/],
    ['inter.broker.listener.name', 'CONTROLLER', /name a listener of the broker/],
    ['zookeeper.metadata.migration.enable', 'true', /migrate to-kraft/],
    ['authorizer.class.name', 'com.example.Authorizer', /cannot be loaded/],
  ] as const) {
    it(`is refused with ${key}=${value}`, () => assert.throws(() => load({ [key]: value }), message));
  }

  for (const [key, value] of [
    ['zookeeper.connect', 'elsewhere:2181'],
    ['metadata.log.dir', '/metadata'],
    ['metadata.log.segment.ms', '1000'],
    ['controller.quorum.auto.join.enable', 'true'],
    ['controller.quorum.bootstrap.servers', 'another-node:9093'],
    ['group.coordinator.rebalance.protocols', 'classic,consumer,streams'],
  ] as const) {
    it(`warns about ${key}=${value}`, () => {
      const { config, warnings } = load({ [key]: value });
      assert.deepEqual(
        warnings.map((warning) => warning.startsWith(`f: ${key}`)),
        [true],
      );
      assert.equal(config.zookeeperConnect, 'inner-zookeeper:2181');
    });
  }
});

describe('--add-scram', () => {
  const parse = (fields: string) => parseScramArgument(memoryEnv().random, `SCRAM-SHA-256=[${fields}]`);

  it('stores the same credential for a password and for its salted form', () => {
    const { saltedPassword } = saltPassword(SCRAM['SCRAM-SHA-256'], 'a=b', Buffer.from('7q'), 8192);
    assert.deepEqual(
      parse(`name=alice,iterations=8192,salt="N3E=",saltedpassword="${saltedPassword.toString('base64')}"`),
      parse('name=alice,iterations=8192,salt=N3E=,password=a=b'),
    );
  });

  it('refuses a malformed argument without showing any of it', () => {
    for (const fields of [
      'name=a,password=x,hunter2',
      'password=hunter2',
      'name=a,saltedpassword=hunter2',
      'name=a,password=hunter2,iterations=1',
    ])
      assert.throws(() => parse(fields), /^CliError: --add-scram: (?!.*hunter2)/);
  });
});
