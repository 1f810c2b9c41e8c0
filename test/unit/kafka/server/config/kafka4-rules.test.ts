import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { AlterOperation, alterTopic } from '../../../../../src/kafka/config/alter-configs.ts';
import { type BrokerConfig, loadBrokerConfig } from '../../../../../src/kafka/config/broker-config.ts';
import { describeTopic } from '../../../../../src/kafka/config/describe-configs.ts';
import { loadKraftNode } from '../../../../../src/kafka/config/kraft-config.ts';

const given = (settings: Record<string, string>) =>
  Object.entries(settings).map(([key, value]) => ({ key, value, where: 'test' }));

const kraft = loadKraftNode(
  given({
    'process.roles': 'broker,controller',
    'node.id': '1',
    'controller.quorum.voters': '1@localhost:9093',
    'controller.listener.names': 'CONTROLLER',
    listeners: 'PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
  }),
).config;
const zooKeeperMode = loadBrokerConfig(
  given({ 'zookeeper.connect': 'zk', 'streamkeeper.api.versions': '4.3' }),
).config;

const accepts = (config: BrokerConfig, name: string, value: string, current = new Map<string, string>()) =>
  'configs' in alterTopic(config, 'orders', current, [{ name, value, operation: AlterOperation.set }]);

describe('the topic config rules of Kafka 4.3', () => {
  it('reject small segments and removed keys only under a KRaft configuration', () => {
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
