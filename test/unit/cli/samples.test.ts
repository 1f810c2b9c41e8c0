import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { expandHome, expandLogDirs } from '../../../src/cli/common/home-paths.ts';
import { loadZooCfg } from '../../../src/cli/common/load-zoo-cfg.ts';
import { serveBroker } from '../../../src/cli/process/broker-foreground.ts';
import { refuseNewSampleDirectory } from '../../../src/cli/process/temporary-data.ts';
import { serveZooKeeper } from '../../../src/cli/process/zookeeper-foreground.ts';
import { nodesOf } from '../../../src/cli/subcommands/migrate-sources.ts';
import { loadBrokerConfig, readServerProperties } from '../../../src/kafka/config/broker-config.ts';
import { replaceFile } from '../../../src/storage/replace-file.ts';
import { completeConfig } from '../../../src/zookeeper/server/config/config.ts';
import { imageSample } from '../../../tools/image/samples.ts';
import { putFile, recordingEnv } from '../../support/kafka/log-bed.ts';
import { repositoryPath } from '../../support/paths.ts';

const sample = (name: string) => readFileSync(repositoryPath('config', name), 'utf8');
const NO_FILES = { stat: () => undefined };

function broker(text: string, ...lines: string[]) {
  const { config, warnings } = loadBrokerConfig(
    readServerProperties(Buffer.from([text, ...lines].join('\n')), 'file'),
  );
  const { endpoints, advertised } = config.resolvedListeners;
  return { hosts: [endpoints[0]?.host, advertised[0]?.host], logDirs: config.logDirs, warnings };
}

function zooKeeper(text: string, ...lines: string[]) {
  const readFile = (path: string) => Buffer.from(path.endsWith('myid') ? '1' : [text, ...lines].join('\n'));
  const { options, warnings } = loadZooCfg({ ...NO_FILES, readFile }, 'zoo.cfg');
  const { clientPortAddress, adminAddress, metricsHost, secureClientPortAddress, dataDir } =
    completeConfig(options);
  return {
    hosts: [clientPortAddress, adminAddress, metricsHost],
    secureClientPortAddress,
    dataDir,
    warnings,
  };
}

describe("the broker's sample", () => {
  const text = sample('server.properties');

  it('listens on loopback, and keeps its data in the home directory', () => {
    const logDirs = '~/streamkeeper-data/kafka-logs';
    assert.deepEqual(broker(text), { hosts: ['127.0.0.1', '127.0.0.1'], logDirs, warnings: [] });
  });

  it('keeps its address and its directory in a conversion for Apache Kafka', () => {
    const env = recordingEnv();
    replaceFile(env.disk, '/server.properties', Buffer.from(text));
    const [node] = nodesOf(env, 'to-kraft', { config: ['/server.properties'] });
    assert.equal(node?.properties.get('listeners'), 'PLAINTEXT://127.0.0.1:9092');
    assert.deepEqual(node?.logDirs, [join(homedir(), 'streamkeeper-data/kafka-logs')]);
  });

  it('keeps its own listeners in a conversion', () => {
    const env = recordingEnv();
    replaceFile(env.disk, '/server.properties', Buffer.from(`${text}\nlisteners=PLAINTEXT://one:9094`));
    const [node] = nodesOf(env, 'to-kraft', { config: ['/server.properties'] });
    assert.equal(node?.properties.get('listeners'), 'PLAINTEXT://one:9094');
  });

  for (const [line, ...hosts] of [
    ['zookeeper.connect=127.0.0.1:2181, [::1]:2182,localhost/kafka', '127.0.0.1', '127.0.0.1'],
    ['host.name=localhost', '127.0.0.1', '127.0.0.1'],
    ['zookeeper.connect=localhost:2181,two:2181,three:2181/kafka', '', ''],
    ['listeners=PLAINTEXT://:9092', '', ''],
    ['listeners=PLAINTEXT://one:9092', 'one', 'one'],
    ['advertised.listeners=PLAINTEXT://localhost:29092', '', 'localhost'],
    ['advertised.host.name=one', '', ''],
    ['streamkeeper.loopback.by.default=false', '', ''],
  ])
    it(`listens on ${hosts[0] || 'every interface'} with ${line}`, () =>
      assert.deepEqual(broker(text, line ?? '').hosts, hosts));
});

describe("ZooKeeper's samples", () => {
  const [LOCAL, OPEN] = [Array(3).fill('127.0.0.1'), [undefined, '0.0.0.0', '0.0.0.0']];
  const text = sample('zoo_sample.cfg');
  const servers = (...hosts: string[]) =>
    hosts.map((host, at) => `server.${at + 1}=${host}:288${at}:388${at}`);

  for (const name of ['zookeeper.properties', 'zoo_sample.cfg'])
    it(`${name} listens on loopback, and keeps its data in the home directory`, () => {
      const { hosts, dataDir, warnings } = zooKeeper(sample(name));
      assert.deepEqual(
        [hosts, dataDir, warnings],
        [LOCAL, join(homedir(), 'streamkeeper-data/zookeeper'), []],
      );
    });

  it('keep an ensemble on one machine on loopback, and open one on three', () => {
    assert.deepEqual(zooKeeper(text, ...servers('localhost', '127.0.0.1', '[::1]')).hosts, LOCAL);
    assert.deepEqual(zooKeeper(text, ...servers('one', 'two', 'three')).hosts, OPEN);
    assert.deepEqual(zooKeeper(text, ...servers('0.0.0.0', 'two', 'three')).hosts, OPEN);
  });

  it('use the addresses that are set', () => {
    assert.deepEqual(zooKeeper(text, 'clientPortAddress=0.0.0.0').hosts, Array(3).fill('0.0.0.0'));
    assert.deepEqual(zooKeeper(text, 'clientPortAddress=127.0.0.1').hosts, LOCAL);
    assert.deepEqual(zooKeeper(text, 'metricsProvider.httpHost=one').hosts, [
      '127.0.0.1',
      '127.0.0.1',
      'one',
    ]);
  });

  it('put the TLS port on loopback too', () => {
    const tls = [
      'secureClientPort=2281',
      'ssl.keyStore.location=/key.pem',
      'ssl.trustStore.location=/ca.pem',
    ];
    assert.equal(zooKeeper(text, ...tls).secureClientPortAddress, '127.0.0.1');
  });

  it("are Apache's in the images, as is the broker's", () => {
    const inImage = (name: string) => imageSample(repositoryPath(), name);
    assert.deepEqual(broker(inImage('server.properties')), {
      hosts: ['', ''],
      logDirs: '/tmp/kafka-logs',
      warnings: [],
    });
    for (const name of ['zookeeper.properties', 'zoo_sample.cfg']) {
      const { hosts, dataDir } = zooKeeper(inImage(name));
      assert.deepEqual([hosts, dataDir], [OPEN, '/tmp/zookeeper']);
    }
  });
});

describe('a data directory that starts with ~/', () => {
  it('is in the home directory, also in a list', () => {
    const listed = expandLogDirs(NO_FILES, 'log.dirs', '/a/~/b, ~/c,~d');
    assert.equal(listed, `/a/~/b, ${join(homedir(), 'c')},~d`);
    assert.equal(expandLogDirs(NO_FILES, 'ssl.key.password', '~/c'), '~/c');
  });

  it('is refused in a list if the home directory has a comma', (t) => {
    const name = process.platform === 'win32' ? 'USERPROFILE' : 'HOME';
    const before = process.env[name];
    t.after(() => {
      if (before === undefined) delete process.env[name];
      else process.env[name] = before;
    });
    process.env[name] = join(homedir(), 'a,b');
    assert.throws(() => expandLogDirs(NO_FILES, 'log.dirs', '~/c'), {
      key: 'log.dirs',
      message: /has a comma/,
    });
  });

  it('stays in a directory named ~ if an earlier start has created it there', () => {
    const { disk } = recordingEnv();
    disk.makeDirectory('~/data');
    assert.equal(expandHome(disk, '~/data'), '~/data');
  });
});

describe('the first start from the samples after an upgrade from 0.12.0', () => {
  for (const [name, ownFile, apacheFile] of [
    ['kafka-logs', '.cluster-events', 'meta.properties'],
    ['zookeeper', 'version-2/.cluster-events', 'version-2/snapshot.0'],
  ] as const) {
    it(`is refused while the data is in /tmp/${name}, unless it is Apache's or the new directory exists`, () => {
      const { disk } = recordingEnv();
      const directory = join(homedir(), 'streamkeeper-data', name);
      const start = (path = directory) => refuseNewSampleDirectory(disk, name, [path]);
      putFile(disk, `/tmp/${name}/${apacheFile}`);
      start();
      putFile(disk, `/tmp/${name}/${ownFile}`);
      assert.throws(start, new RegExp(`move /tmp/${name} into it. To start empty, create .*${name}$`));
      start(`/var/streamkeeper-data/${name}`);
      disk.makeDirectory(directory);
      start();
      refuseNewSampleDirectory(disk, name, ['/data']);
    });
  }

  it('is refused by both servers', async () => {
    const env = recordingEnv();
    putFile(env.disk, '/tmp/zookeeper/version-2/.cluster-events');
    putFile(env.disk, '/zoo.cfg', sample('zoo_sample.cfg'));
    await assert.rejects(serveZooKeeper(env, loadZooCfg(env.disk, '/zoo.cfg')), /move \/tmp\/zookeeper into/);
    putFile(env.disk, '/tmp/kafka-logs/.cluster-events');
    // A broker without process.roles would change the engine's flags for this process.
    const node = [
      'process.roles=broker,controller',
      'node.id=1',
      'listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:9093',
      'controller.listener.names=CONTROLLER',
      'controller.quorum.voters=1@127.0.0.1:9093',
      'log.dirs=~/streamkeeper-data/kafka-logs',
    ];
    putFile(env.disk, '/server.properties', node.join('\n'));
    await assert.rejects(serveBroker(env, '/server.properties'), /move \/tmp\/kafka-logs into/);
  });
});
