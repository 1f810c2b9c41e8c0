import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { splitFlags, systemProperties } from '../../../src/base/system-properties.ts';
import { describeFailure } from '../../../src/cli/common/failure.ts';
import { isOptionalFlag, javaProperties } from '../../../src/cli/common/java-flags.ts';
import { WorkerError } from '../../../src/connect/worker/worker-api.ts';
import { MemoryDisk } from '../../../src/env/memory/memory-disk.ts';
import { loadServerConfig } from '../../../src/zookeeper/server/config/config-file.ts';

const clock = { nowMs: () => 0, monotonicMs: () => 0 };

function diskWith(files: Record<string, string>) {
  const disk = new MemoryDisk(clock);
  disk.makeDirectory('/conf');
  for (const [name, text] of Object.entries(files)) {
    const file = disk.open(`/conf/${name}`, 'create');
    file.write([Buffer.from(text)], 0);
    file.close();
  }
  return disk;
}

const AUTH = 'zookeeper.sessionRequireClientSASLAuth';
const FLAG = `-D${AUTH}=true`;

describe('JVM flags', () => {
  const disk = diskWith({
    args: `# it's a comment\n-Xmx1g "-Da=b \\\n  c\\\\d" ${FLAG} # -Dx=y\n-XX:VMOptionsFile=/conf/options`,
    options: "-De='f g'",
    loop: '@/conf/loop',
    'zoo.cfg': 'dataDir=/data',
  });
  const ofJava = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', '_JAVA_OPTIONS'];
  const ofKafka = ['HEAP_', 'JVM_PERFORMANCE_', 'GC_LOG_', 'JMX_', 'LOG4J_', ''].map(
    (part) => `KAFKA_${part}OPTS`,
  );
  for (const [script, names] of [
    ['zookeeper-server-start', [...ofKafka, 'EXTRA_ARGS']],
    ['kafka-server-start', [...ofKafka, 'EXTRA_ARGS']],
    ['kafka-run-class', ofKafka],
    ['zookeeper-shell', ofKafka],
    ['zkServer', ['SERVER_JVMFLAGS', 'JVMFLAGS']],
    ['zkCli', ['CLIENT_JVMFLAGS', 'JVMFLAGS']],
  ] as const) {
    it(`reach ${script} through every variable`, () => {
      for (const name of [...names, ...ofJava])
        assert.equal(javaProperties(disk, script, { [name]: `-Xmx1g ${FLAG}` }).get(AUTH), 'true', name);
    });
  }

  it("override each other in Java's order", () => {
    const order = ['JAVA_TOOL_OPTIONS', 'JDK_JAVA_OPTIONS', ...ofKafka, 'EXTRA_ARGS', '_JAVA_OPTIONS'];
    const environment: Record<string, string> = {};
    for (const name of order) {
      environment[name] = `-Da=${name}`;
      assert.equal(javaProperties(disk, 'kafka-server-start', environment).get('a'), name);
    }
  });

  it('come from option files, and may be quoted where Java splits them', () => {
    const environment = { KAFKA_OPTS: '@/conf/args', JAVA_TOOL_OPTIONS: '"-Dh=i j"' };
    assert.deepEqual(Object.fromEntries(javaProperties(disk, 'kafka-run-class', environment)), {
      a: 'b c\\d',
      [AUTH]: 'true',
      e: 'f g',
      h: 'i j',
    });
  });

  it('accept ordinary values', () => {
    const environment = {
      EXTRA_ARGS: '-name zookeeper -loggc -javaagent:/jmx.jar=7071:/etc/zookeeper.auth.yml',
      KAFKA_JVM_PERFORMANCE_OPTS: "-server -XX:OnOutOfMemoryError='kill -9 %p'",
      JAVA_TOOL_OPTIONS: '-Dhttp.nonProxyHosts="a|b"',
    };
    assert.deepEqual(
      [...javaProperties(disk, 'zookeeper-server-start', environment).keys()],
      ['http.nonProxyHosts'],
    );
  });

  for (const [name, value, message] of [
    ['KAFKA_OPTS', `"${FLAG}"`, /KAFKA_OPTS has a security setting that is not a flag/],
    ['KAFKA_OPTS', `-D ${AUTH}=true`, /KAFKA_OPTS has a security setting that is not a flag/],
    ['KAFKA_OPTS', '@/conf', /KAFKA_OPTS names the option file \/conf, which cannot be read/],
  ] as const) {
    it(`refuse ${name}=${value}`, () => {
      assert.throws(() => javaProperties(disk, 'zookeeper-server-start', { [name]: value }), message);
    });
  }

  it('apply beside a missing or recursive option file and an unmatched quote', (t) => {
    const warn = t.mock.method(console, 'error', () => {});
    for (const value of [`@/conf/none ${FLAG}`, `@/conf/loop ${FLAG}`, `-Da=O'Brien ${FLAG}`, `${FLAG}"`])
      assert.equal(javaProperties(disk, 'zkServer', { JDK_JAVA_OPTIONS: value }).get(AUTH), 'true', value);
    assert.match(warn.mock.calls[0]?.arguments[0], /option file \/conf\/none/);
  });

  it('with an invalid value are ignored, unless they are direct or about security', () => {
    const load = (flag: string, direct: string) =>
      loadServerConfig(disk, '/conf/zoo.cfg', systemProperties([flag]), isOptionalFlag(direct));
    const flag = '-Dzookeeper.snapCount=many';
    assert.match(load(flag, '').warnings.join(), /snapCount=many .* ignored/);
    assert.throws(() => load(flag, flag), /snapCount=many/);
    assert.throws(() => load('-Dzookeeper.DigestAuthenticationProvider.superDigest=x', ''), /superDigest/);
  });

  it('gives the last of the -D flags of a name, without those of the virtual machine', () => {
    const flags = splitFlags(' -Xmx1g -Dzookeeper.a=1  -Db -Dzookeeper.a=2=3 ');
    assert.deepEqual(
      [...systemProperties(flags)],
      [
        ['zookeeper.a', '2=3'],
        ['b', ''],
      ],
    );
  });
});

describe('a failure', () => {
  const system = (code: string) => Object.assign(new Error(`${code}: no, open '/x'`), { code });
  for (const [code, remedy] of [
    ['EACCES', /^EACCES: no, open '\/x': grant this user permission, or choose another path$/],
    ['ENOSPC', /the disk is full: free some space, or choose another path.* 24 MiB .* loses records/],
    ['EROFS', /the file system is read-only: choose another path$/],
  ] as const) {
    it(`of the system (${code}) is one line with the remedy`, () => {
      assert.match(describeFailure(system(code)), remedy);
    });
  }

  it('of a Connect worker is one line', () => {
    const message = 'Cannot write to topic connect-configs: earlier writes took too long';
    assert.equal(describeFailure(new WorkerError('UNAVAILABLE', message)), message);
  });

  it('that is a bug keeps its stack', () => {
    assert.match(describeFailure(new TypeError('x is not a function')), /\n\s+at /);
  });
});
