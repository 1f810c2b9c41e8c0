import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AlterOperation, alterBroker, alterTopic } from '../../../../../src/kafka/config/alter-configs.ts';
import {
  type BrokerConfig,
  loadBrokerConfig,
  withDynamicConfig,
} from '../../../../../src/kafka/config/broker-config.ts';
import { describeTopic } from '../../../../../src/kafka/config/describe-configs.ts';
import { hasKafka4Rule } from '../../../../../src/kafka/config/kafka4-rules.ts';
import { loadKraftNode } from '../../../../../src/kafka/config/kraft-config.ts';
import { topicConfig } from '../../../../../src/kafka/config/topic-config.ts';

const given = (settings: Record<string, string>) =>
  Object.entries(settings).map(([key, value]) => ({ key, value, where: 'test' }));

const kraftWith = (settings: Record<string, string>) =>
  loadKraftNode(
    given({
      'process.roles': 'broker,controller',
      'node.id': '1',
      'controller.quorum.voters': '1@localhost:9093',
      'controller.listener.names': 'CONTROLLER',
      listeners: 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
      ...settings,
    }),
  );
const kraft = kraftWith({}).config;
const zooKeeperMode = loadBrokerConfig(
  given({ 'zookeeper.connect': 'zk', 'streamkeeper.api.versions': '4.3' }),
).config;

const accepts = (config: BrokerConfig, name: string, value: string, current = new Map<string, string>()) =>
  'configs' in alterTopic(config, 'orders', current, [{ name, value, operation: AlterOperation.set }]);

describe('the topic config rules of Kafka 4.3', () => {
  it('reject small segments and removed keys under a KRaft configuration, but not with its API versions alone', () => {
    for (const [name, value] of [
      ['segment.bytes', '1048575'],
      ['message.downconversion.enable', 'true'],
    ] as const) {
      assert.equal(accepts(kraft, name, value), false);
      assert.equal(accepts(zooKeeperMode, name, value), true);
    }
    assert.equal(accepts(kraft, 'segment.bytes', '1048576'), true);
  });

  it('allow other changes to a topic that already has such an override', () => {
    assert.equal(accepts(kraft, 'retention.ms', '1', new Map([['segment.bytes', '1000']])), true);
  });

  it('describe a removed key only if the topic overrides it', () => {
    const key = 'message.downconversion.enable';
    const options = { keys: [key], includeSynonyms: false, includeDocumentation: false };
    assert.equal(describeTopic(kraft, new Map(), options).length, 0);
    assert.equal(describeTopic(kraft, new Map([[key, 'false']]), options).length, 1);
    assert.equal(describeTopic(zooKeeperMode, new Map(), options).length, 1);
  });
});

describe('the broker settings of Kafka 4.3', () => {
  const VERSION = { 'streamkeeper.kafka.version': '4.3' };
  const load = (settings: Record<string, string>) =>
    loadBrokerConfig(given({ 'zookeeper.connect': 'zk', ...settings }));

  for (const [key, value, reason] of [
    ['log.segment.bytes', '1048575', /at least 1048576/],
    ['group.streams.max.size', 'many', /Not a number/],
    ['metric.reporters', 'a,,b', /No element may be empty/],
    ['group.consumer.assignors', '', /must not be empty/],
    ['group.share.max.share.sessions', '199', /at least group.share.max.size/],
    ['group.coordinator.rebalance.protocols', 'consumer', /include classic/],
  ] as const) {
    it(`${key}=${value} gets a warning under KRaft, and is an error with streamkeeper.kafka.version`, () => {
      assert.match(kraftWith({ [key]: value }).warnings.join(), reason);
      assert.doesNotMatch(load({ [key]: value }).warnings.join(), /4\.3/);
      assert.throws(() => kraftWith({ ...VERSION, [key]: value }), reason);
      assert.throws(() => load({ ...VERSION, [key]: value }), reason);
    });
  }

  it('accept the limits of its ranges', () => {
    const limits = {
      'log.segment.bytes': '1048576',
      'group.share.max.size': '1',
      'group.share.max.share.sessions': '1',
      'group.share.record.lock.duration.ms': '3600000',
      'group.share.max.record.lock.duration.ms': '3600000',
    };
    assert.deepEqual(kraftWith(limits).warnings, []);
    assert.deepEqual(load({ ...VERSION, ...limits }).warnings, []);
  });

  it('exclude settings that select an older version', () => {
    for (const key of ['streamkeeper.api.versions', 'inter.broker.protocol.version'])
      assert.throws(() => load({ ...VERSION, [key]: '3.9' }), {
        key,
        message: /remove streamkeeper.kafka.version/,
      });
  });

  it('reject a new dynamic value, but keep a stored one', () => {
    const stored = new Map([['log.segment.bytes', '1000']]);
    const sets = (base: BrokerConfig, name: string) => {
      const { config } = withDynamicConfig(base, stored, new Map());
      return (
        'configs' in
        alterBroker(config, 'default', stored, [{ name, value: '2000', operation: AlterOperation.set }])
      );
    };
    assert.equal(sets(load(VERSION).config, 'log.segment.bytes'), false);
    assert.equal(sets(load(VERSION).config, 'log.retention.ms'), true);
    assert.equal(sets(kraft, 'log.segment.bytes'), true);
  });

  const DIFFERENCE = 'message.timestamp.difference.max.ms';
  const AFTER = 'message.timestamp.after.max.ms';

  it('do not loosen a stored timestamp limit', () => {
    const limit = (
      base: BrokerConfig,
      topic: Record<string, string>,
      dynamic: Record<string, string> = {},
    ) => {
      const { config } = withDynamicConfig(base, new Map(Object.entries(dynamic)), new Map());
      return topicConfig(config, new Map(Object.entries(topic))).messageTimestampAfterMaxMs;
    };
    const { config } = load(VERSION);
    const strict = { [DIFFERENCE]: '600000' };
    assert.equal(limit(config, strict), 600_000);
    assert.equal(limit(config, {}, { [`log.${DIFFERENCE}`]: '600000' }), 600_000);
    assert.equal(limit(config, { [DIFFERENCE]: '7200000' }), 3_600_000);
    assert.equal(limit(config, { ...strict, [AFTER]: '3600000' }), 3_600_000);
    assert.equal(limit(config, strict, { [`log.${AFTER}`]: '3600000' }), 3_600_000);
    assert.equal(limit(kraft, strict), 3_600_000);
  });

  it('reject a removed dynamic key only if it is added or changed', () => {
    const key = `log.${DIFFERENCE}`;
    const none = new Map<string, string>();
    const stored = new Map([[key, '1000']]);
    for (const scope of ['default', 'broker'] as const) {
      const alter = (
        base: BrokerConfig,
        current: typeof none,
        name: string,
        operation: number = AlterOperation.set,
      ) => {
        const { config } =
          scope === 'default'
            ? withDynamicConfig(base, current, none)
            : withDynamicConfig(base, none, current);
        const outcome = alterBroker(config, scope, current, [{ name, value: '2000', operation }]);
        return 'message' in outcome ? outcome.message : 'accepted';
      };
      const { config } = load(VERSION);
      for (const current of [none, stored])
        assert.match(alter(config, current, key), /difference.max.ms: must not be set/);
      assert.equal(alter(config, stored, 'log.retention.ms'), 'accepted');
      assert.equal(alter(config, stored, key, AlterOperation.delete), 'accepted');
      assert.equal(alter(kraft, none, key), 'accepted');
    }
  });

  it('leave out the rules that break clients under a KRaft configuration alone', () => {
    for (const rule of ['hidesAutoCreation', 'reportsMissingGroups', 'removesOldVersions'] as const)
      assert.deepEqual(
        [hasKafka4Rule(kraft, rule), hasKafka4Rule(kraftWith(VERSION).config, rule)],
        [false, true],
      );
  });
});
