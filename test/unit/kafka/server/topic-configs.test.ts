import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadBrokerConfig } from '../../../../src/kafka/config/broker-config.ts';
import { TopicConfigs } from '../../../../src/kafka/dynamic-config/topic-configs.ts';
import { quietLog } from '../../../support/kafka/group-harness.ts';

function topicConfigs(): TopicConfigs {
  const given = [
    { key: 'log.retention.hours', value: '1', where: 'the test' },
    { key: 'zookeeper.connect', value: 'zk:2181', where: 'the test' },
  ];
  return new TopicConfigs(loadBrokerConfig(given).config, quietLog);
}

const HOUR_MS = 3_600_000;

describe("a topic's configuration that cannot be used", () => {
  it('has nothing of the topic removed by the defaults', () => {
    const configs = topicConfigs();
    assert.equal(configs.logConfigOf('t').retentionMs, HOUR_MS);
    configs.setUnusable('t', 'no JSON');
    configs.set('u', new Map([['retention.ms', 'for ever']]));
    for (const topic of ['t', 'u']) {
      const { retentionMs, retentionBytes, compact } = configs.logConfigOf(topic);
      assert.deepEqual(
        { retentionMs, retentionBytes, compact },
        { retentionMs: -1, retentionBytes: -1, compact: false },
      );
    }
    configs.set('t', new Map());
    assert.equal(configs.logConfigOf('t').retentionMs, HOUR_MS);
  });

  it('leaves what was before', () => {
    const configs = topicConfigs();
    configs.set('t', new Map([['min.insync.replicas', '2']]));
    configs.set('t', new Map([['min.insync.replicas', 'two']]));
    assert.equal(configs.settingsOf('t').minInsyncReplicas, 2);
  });
});
