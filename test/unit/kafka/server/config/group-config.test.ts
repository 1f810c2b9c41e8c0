import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { replaceGroupConfigs } from '../../../../../src/kafka/config/alter-configs.ts';
import { loadBrokerConfig } from '../../../../../src/kafka/config/broker-config.ts';
import { describeGroup } from '../../../../../src/kafka/config/describe-configs.ts';
import { groupSettings } from '../../../../../src/kafka/config/group-config.ts';
import { ErrorCode } from '../../../../../src/wire/kafka/errors.ts';

type Texts = Readonly<Record<string, string>>;

function load(properties: Texts = {}) {
  const given = Object.entries({ 'zookeeper.connect': 'z', ...properties });
  return loadBrokerConfig(given.map(([key, value]) => ({ key, value, where: 'file' })));
}

const mapOf = (texts: Texts) => new Map(Object.entries(texts));

describe('the configuration of a group', () => {
  test("is its own, else the broker's, else the default", () => {
    const { config } = load({
      'group.share.delivery.count.limit': '3',
      'group.consumer.session.timeout.ms': '50000',
    });
    const own = mapOf({
      'consumer.session.timeout.ms': ' 55000',
      'share.auto.offset.reset': 'by_duration:PT1H0.5S',
      'share.isolation.level': 'read_committed',
      'share.renew.acknowledge.enable': 'FALSE',
    });
    assert.deepEqual(groupSettings(config, own), {
      consumerSessionTimeoutMs: 55_000,
      consumerHeartbeatIntervalMs: 5000,
      shareSessionTimeoutMs: 45_000,
      shareHeartbeatIntervalMs: 5000,
      shareRecordLockDurationMs: 30_000,
      shareDeliveryCountLimit: 3,
      sharePartitionMaxRecordLocks: 2000,
      shareAutoOffsetReset: { kind: 'by_duration', durationMs: 3_600_500 },
      shareIsolationLevel: 'read_committed',
      shareRenewAcknowledgeEnable: false,
    });
  });

  test('is kept within the bounds of a broker that has other ones than it was checked against', () => {
    const own = mapOf({ 'share.heartbeat.interval.ms': '100', 'share.delivery.count.limit': '25' });
    const { shareHeartbeatIntervalMs, shareDeliveryCountLimit } = groupSettings(load().config, own);
    assert.deepEqual([shareHeartbeatIntervalMs, shareDeliveryCountLimit], [5000, 10]);
  });

  test('lists an unknown key as set for the group, without its value, so that it can be deleted', () => {
    const keys = ['constructor', 'errors.deadletterqueue.copy.record.enable'];
    const options = { keys, includeSynonyms: false, includeDocumentation: false };
    const entries = describeGroup(load().config, new Map(keys.map((key) => [key, 'true'])), options);
    assert.deepEqual(
      entries.map(({ name, value, configSource, configType }) => [name, value, configSource, configType]),
      keys.map((key) => [key, null, 8, 0]),
    );
  });

  test('says where each value is from', () => {
    const { config } = load({
      'group.share.delivery.count.limit': '3',
      'streamkeeper.share.auto.offset.reset': 'latest',
    });
    const keys = ['share.auto.offset.reset', 'share.delivery.count.limit', 'share.isolation.level'];
    const options = { keys, includeSynonyms: true, includeDocumentation: false };
    const entries = describeGroup(config, mapOf({ 'share.delivery.count.limit': '4' }), options);
    assert.deepEqual(
      entries.map(({ synonyms = [] }) =>
        synonyms.map(({ name, value, source }) => `${source} ${name}=${value}`),
      ),
      [
        ['4 streamkeeper.share.auto.offset.reset=latest', '5 share.auto.offset.reset=earliest'],
        [
          '8 share.delivery.count.limit=4',
          '4 group.share.delivery.count.limit=3',
          '5 group.share.delivery.count.limit=5',
        ],
        ['5 share.isolation.level=read_committed'],
      ],
    );
    assert.deepEqual(groupSettings(config, new Map()).shareAutoOffsetReset, { kind: 'latest' });
  });

  for (const [name, value, complaint] of [
    ['nonsense', '1', /^Unknown group config name: nonsense$/],
    ['constructor', '1', /^Unknown group config name/],
    ['streams.num.standby.replicas', '1', /would have no effect/],
    ['share.session.timeout.ms', 'long', /Not a number of type INT/],
    [
      'share.record.lock.duration.ms',
      '14999',
      /greater than or equal to group.share.min.record.lock.duration.ms \(15000\)$/,
    ],
    [
      'consumer.session.timeout.ms',
      '60001',
      /less than or equal to group.consumer.max.session.timeout.ms \(60000\)$/,
    ],
    ['share.session.timeout.ms', '5000', /^share.session.timeout.ms must be greater than share.heartbeat/],
    ['share.auto.offset.reset', 'none', /must be either 'earliest', 'latest' or/],
    ['share.auto.offset.reset', 'by_duration:-PT1H', /must be either/],
    ['share.auto.offset.reset', `by_duration:P${'9'.repeat(400)}D`, /must be either/],
    ['share.isolation.level', 'serializable', /must be one of: read_committed, read_uncommitted/],
  ] as const) {
    test(`cannot be ${name}=${value.slice(0, 20)}`, () => {
      const { config } = load({ 'group.share.min.session.timeout.ms': '1000' });
      const outcome = replaceGroupConfigs(config, [{ name, value }]);
      assert.ok('errorCode' in outcome);
      assert.equal(outcome.errorCode, ErrorCode.INVALID_CONFIG);
      assert.match(outcome.message, complaint);
    });
  }
});

describe("the broker's keys of groups", () => {
  for (const [key, value, complaint] of [
    ['group.coordinator.rebalance.protocols', 'share', /should include classic/],
    [
      'group.consumer.heartbeat.interval.ms',
      '1000',
      /or equal to group.consumer.min.heartbeat.interval.ms \(5000\)/,
    ],
    ['group.share.max.session.timeout.ms', '40000', /group.share.session.timeout.ms \(45000\) must be less/],
  ] as const) {
    test(`warn of ${key}=${value}, with which Apache's broker does not start`, () => {
      assert.match(load({ [key]: value }).warnings.join(), complaint);
    });
  }

  test('are warned about where only 4.3 refuses them', () => {
    const { warnings } = load({
      'group.share.partition.max.record.locks': '5000',
      'group.share.min.session.timeout.ms': '1000',
      'group.share.session.timeout.ms': '5000',
    });
    assert.match(
      warnings.join('\n'),
      /^.*locks \(5000\) must be less .*\n.*removed between their heartbeats$/,
    );
  });

  test('name assignors shortly or by class; another one is left out with a warning', () => {
    const range = 'org.apache.kafka.coordinator.group.assignor.RangeAssignor';
    const { config, warnings } = load({ 'group.consumer.assignors': `com.example.Sticky,${range},uniform` });
    assert.deepEqual(config.groupConsumerAssignors, [range, 'uniform']);
    assert.match(warnings.join(), /com.example.Sticky is ignored.*uniform and range/);
    assert.deepEqual(load({ 'group.consumer.assignors': 'x' }).config.groupConsumerAssignors, [
      'uniform',
      'range',
    ]);
  });
});
