import { strict as assert } from 'node:assert';
import { join, resolve } from 'node:path';
import { describe, test } from 'node:test';
import { inspect } from 'node:util';
import { ConfigError } from '../../../../../src/base/config-keys/config-error.ts';
import {
  loadBrokerConfig,
  readServerProperties,
  withDynamicConfig,
} from '../../../../../src/kafka/config/broker-config.ts';
import { describeBroker } from '../../../../../src/kafka/config/describe-configs.ts';

function load(text: string) {
  return loadBrokerConfig(
    readServerProperties(Buffer.from(`zookeeper.connect=z:2181\n${text}`), 'server.properties'),
  );
}

describe('broker configuration', () => {
  test('every key has its value, defaults included', () => {
    const { config, warnings } = load(
      'num.partitions = 3 \nlog.cleanup.policy=compact , delete\nbroker.id=4',
    );
    assert.equal(config.numPartitions, 3);
    assert.deepEqual(config.logCleanupPolicy, ['compact', 'delete']);
    assert.equal(config.autoCreateTopicsEnable, true);
    assert.equal(config.logRetentionMs, null);
    assert.equal(config.logFlushIntervalMessages, 1);
    assert.equal(config.leaderImbalanceCheckIntervalSeconds, 300);
    assert.equal(config.nodeId, 4);
    assert.equal(config.zookeeperConnect, 'z:2181');
    assert.deepEqual(warnings, []);
  });

  test('it is frozen', () => {
    const { config } = load('');
    assert.throws(() => Object.assign(config, { numPartitions: 5 }), TypeError);
    assert.throws(() => Object.assign(config.logDirectories, { 0: 'elsewhere' }), TypeError);
  });

  test('the last setting of a key counts', () => {
    assert.equal(load('num.partitions=3\nnum.partitions=5').config.numPartitions, 5);
  });

  for (const [text, directories] of [
    ['', ['/tmp/kafka-logs']],
    ['log.dir=/a', ['/a']],
    ['log.dir=/a\nlog.dirs=/b, /c', ['/b', '/c']],
    ['log.dirs=data, /c/', [join(process.cwd(), 'data'), '/c']],
  ] as const) {
    test(`log directories of '${text.replace('\n', ' ')}'`, () => {
      assert.deepEqual(
        load(text).config.logDirectories,
        directories.map((path) => resolve(path)),
      );
    });
  }

  test('a Streamkeeper key applies without a warning, and is described to clients only if it is set', () => {
    const key = 'streamkeeper.queued.max.response.bytes';
    const described = (text: string) => {
      const { config, warnings } = load(text);
      assert.deepEqual(warnings, []);
      const options = { keys: [key], includeSynonyms: false, includeDocumentation: false };
      const entries = describeBroker(config, options).map(({ value, readOnly }) => ({ value, readOnly }));
      return [config.streamkeeperQueuedMaxResponseBytes, entries];
    };
    assert.deepEqual(described(''), [33_554_432, []]);
    assert.deepEqual(described(`${key}=100000`), [100_000, [{ value: '100000', readOnly: true }]]);
    assert.throws(() => load(`${key}=0`), /line 2: .*Value must be at least 1024/);
  });

  test('an unknown key is kept, and a warning names its place', () => {
    const { config, warnings } = load('num.partition=3');
    assert.equal(config.layers.static.get('num.partition'), '3');
    assert.equal(warnings.length, 1);
    assert.match(
      warnings[0] ?? '',
      /^server\.properties, line 2: num\.partition is not a configuration key .* did you mean num\.partitions\?$/,
    );
  });

  test('quotes around a value are reported, because they are part of it', () => {
    const [warning] = load('log.dirs="/data/kafka"').warnings;
    assert.equal(
      warning,
      'server.properties, line 2: the quotes are treated as part of the value of log.dirs: remove them',
    );
  });

  test('a key without effect is accepted with a warning, unless it says what holds anyway', () => {
    assert.match(load('num.io.threads=16').warnings[0] ?? '', /line 2: num\.io\.threads has no effect here/);
    assert.deepEqual(load('num.io.threads=8').warnings, []);
  });

  test('settings of listeners and plug-ins are left alone', () => {
    assert.deepEqual(load('listener.name.internal.foo=1\nrsm.config.bucket=b').warnings, []);
    assert.match(load('listener.name.OUT.ssl.client.auth=required').warnings[0] ?? '', /in lowercase/);
  });
});

describe('a bad configuration names file, line, key and remedy', () => {
  for (const [text, pattern] of [
    [
      'num.partitions=abc',
      /^server\.properties, line 2: Invalid value abc for configuration num\.partitions: Not a number of type INT\. Specify INT \[1,\.\.\.\], or remove it to get the default 1$/,
    ],
    ['num.partitions=0', /Invalid value 0 for configuration num\.partitions: Value must be at least 1/],
    ['num.partitions=2147483648', /Not a number of type INT/],
    ['num.partitions=1_000', /Not a number of type INT/],
    ['log.retention.bytes=9223372036854775808', /Not a number of type LONG/],
    ['auto.create.topics.enable=yes', /Expected value to be either true or false/],
    ['compression.type=brotli', /String must be one of: uncompressed, zstd/],
    ['log.cleanup.policy=delete,shred', /Invalid value shred for configuration log\.cleanup\.policy/],
    ['log.cleaner.min.cleanable.ratio=1.5', /Value must be no more than 1\./],
    ['inter.broker.protocol.version=4.9', /Version 4\.9 is not a valid version/],
    ['broker.id=1001', /line 2: broker\.id=1001: IDs above reserved\.broker\.max\.id/],
    ['broker.id.generation.enable=false', /broker\.id must be greater than or equal to 0/],
    ['broker.id=1\nnode.id=2', /node\.id and broker\.id differ/],
    ['process.roles=broker', /KRaft is not supported/],
    ['log.roll.ms=0', /log\.roll\.ms must be greater than or equal to 1/],
    ['log.retention.ms=0', /would keep no records/],
    ['log.dirs= , ', /nowhere to store partitions/],
    [
      'log.cleaner.min.compaction.lag.ms=9\nlog.cleaner.max.compaction.lag.ms=8',
      /\(9\) > max\.compaction\.lag\.ms \(8\)/,
    ],
    ['replica.fetch.wait.max.ms=40000', /raise replica\.socket\.timeout\.ms/],
    ['replica.lag.time.max.ms=400', /to replica\.lag\.time\.max\.ms or less/],
    ['queued.max.request.bytes=10', /must be larger or equal to socket\.request\.max\.bytes/],
    ['max.connections.per.ip=0', /refuses every client/],
    ['connections.max.idle.ms=50', /below connections\.max\.idle\.ms=50/],
    [
      'listeners=PLAINTEXT://:9092,PLAINTEXT://:9093',
      /line 2: listeners=PLAINTEXT.*:9093: Each listener must have a different name/,
    ],
    [
      'listeners=9092',
      /^server\.properties, line 2: listeners=9092: unable to parse '9092' to a broker endpoint, it must be NAME:\/\/host:port$/,
    ],
    [
      'listeners="PLAINTEXT://:9092"',
      /^server\.properties, line 2: listeners="PLAINTEXT:\/\/:9092": remove the quotes$/,
    ],
    ['log.retention.hours="3"', /^server\.properties, line 2: .*\. Remove the quotes$/],
    ['broker.id=one', /^server\.properties, line 2: Invalid value one for configuration broker\.id: /],
    ['node.id=one', /^server\.properties, line 2: Invalid value one for configuration node\.id: /],
    [
      'log.retention.hours=0',
      /^server\.properties, line 2: log\.retention\.hours=0: log\.retention\.ms must/,
    ],
  ] as const) {
    test(text.replaceAll('\n', ' '), () => {
      assert.throws(
        () => load(text),
        (error: unknown) => error instanceof ConfigError && pattern.test(error.message),
      );
    });
  }

  test('no ZooKeeper', () => {
    assert.throws(() => loadBrokerConfig([]), /`zookeeper\.connect`/);
  });

  test('a mistyped key that is needed', () => {
    const given = [{ key: 'zookeeper.conect', value: 'z:2181', where: 'server.properties, line 7' }];
    const hint = /line 7: zookeeper\.conect is unknown: did you mean zookeeper\.connect\?$/;
    assert.throws(() => loadBrokerConfig(given), hint);
  });

  test('a value of a megabyte, truncated', () => {
    assert.throws(
      () => load(`num.partitions=${'1'.repeat(1_000_000)}`),
      (error: unknown) => error instanceof ConfigError && error.message.length < 500,
    );
  });
});

describe('dynamic configuration', () => {
  const { config } = load('log.retention.hours=48\nmessage.max.bytes=1000');
  const layer = (entries: Record<string, string>) => new Map(Object.entries(entries));

  test("a broker's own setting comes before the default of all brokers, and both before the file", () => {
    const common = layer({ 'message.max.bytes': '2000', 'log.segment.bytes': '5000' });
    const altered = withDynamicConfig(config, common, layer({ 'message.max.bytes': '3000' })).config;
    assert.equal(altered.messageMaxBytes, 3000);
    assert.equal(altered.logSegmentBytes, 5000);
    assert.equal(config.messageMaxBytes, 1000);
  });

  test('a setting in milliseconds overrides the one in hours', () => {
    const altered = withDynamicConfig(config, layer({ 'log.retention.ms': '60000' }), new Map()).config;
    assert.equal(altered.topicDefaults.get('retention.ms')?.value, 60_000);
    assert.equal(altered.logRetentionHours, 168);
  });

  test('an invalid entry is left out with a warning', () => {
    const { config: altered, warnings } = withDynamicConfig(
      config,
      layer({ 'message.max.bytes': 'x' }),
      new Map(),
    );
    assert.equal(altered.messageMaxBytes, 1000);
    assert.match(warnings[0] ?? '', /Invalid value x for configuration message\.max\.bytes/);
  });
});

test('neither warnings nor a printed configuration show a secret, also one whose lines were not joined', () => {
  const file = [
    'zookeeper.connect=zk',
    'ssl.keystore.key=-----BEGIN',
    'hush1',
    'hush2=',
    'ssl.key.password="hush3"',
  ];
  const { config, warnings } = loadBrokerConfig(readServerProperties(Buffer.from(file.join('\n')), 'f'));
  assert.match(
    warnings[1] ?? '',
    /^f, line 4: .* if it belongs to ssl.keystore.key, end the line before it with \\$/,
  );
  assert.doesNotMatch(inspect({ config, warnings }, { depth: 9, maxArrayLength: null }), /hush/);
});

test('a log.dir that log.dirs overrides, and a comment that wraps without #, get a warning that fits', () => {
  const warningsOf = (text: string) =>
    loadBrokerConfig(readServerProperties(Buffer.from(`zookeeper.connect=zk\n${text}`), 'f')).warnings.join();
  assert.match(
    warningsOf('log.flush.interval.ms=1000'),
    /log.flush.interval.ms has no effect without log.flush.scheduler.interval.ms/,
  );
  assert.equal(warningsOf('log.flush.interval.ms=1000\nlog.flush.scheduler.interval.ms=1000'), '');
  assert.match(warningsOf('log.dirs=/a\nlog.dir=/b'), /^f, line 3: log.dir has no effect, because log.dirs/);
  assert.equal(warningsOf('log.dir=/a') + warningsOf('log.dirs=/a\nlog.dir=/a'), '');
  assert.match(warningsOf('# Must be\nunique'), /^f, line 3: .*if it is a comment, start it with #/);
});
