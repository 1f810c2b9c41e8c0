import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { splitFlags, systemProperties } from '../../../src/base/system-properties.ts';
import { describeFailure } from '../../../src/cli/failure.ts';
import { javaProperties } from '../../../src/cli/java-flags.ts';
import { readEnvironment } from '../../../src/cli/shell-files.ts';
import { MemoryDisk } from '../../../src/env/memory/memory-disk.ts';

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

function environmentOf(lines: string, own: Record<string, string> = {}) {
  const disk = diskWith({ 'java.env': lines, 'more.sh': `JVMFLAGS="$JVMFLAGS ${FLAG}"` });
  const warnings: string[] = [];
  const refusals: string[] = [];
  const environment = readEnvironment(disk, '/conf', own, {
    script: 'zkServer',
    warn: (text) => warnings.push(text),
    refuse: (text) => refusals.push(text),
  });
  return { environment, warnings, refusals, properties: javaProperties(disk, 'zkServer', environment) };
}

describe('JVM flags', () => {
  const disk = diskWith({
    args: `# it's a comment\n-Xmx1g "-Da=b \\\n  c\\\\d" ${FLAG} # -Dx=y\n-XX:VMOptionsFile=/conf/options`,
    options: "-De='f g'",
    loop: '@/conf/loop',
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
    ['KAFKA_OPTS', '@/conf/none', /KAFKA_OPTS names the option file \/conf\/none/],
    ['KAFKA_OPTS', '@/conf/loop', /nested too deeply/],
    ['JAVA_TOOL_OPTIONS', `"${FLAG}`, /JAVA_TOOL_OPTIONS has an unmatched quote/],
  ] as const) {
    it(`refuse ${name}=${value}`, () => {
      assert.throws(() => javaProperties(disk, 'zookeeper-server-start', { [name]: value }), message);
    });
  }
});

describe('a security setting in java.env', () => {
  for (const lines of [
    `# don't\nJVMFLAGS="-Xmx1g\n  ${FLAG}"`,
    `JVMFLAGS="-Xmx1g \\\n  ${FLAG}"`,
    `JVMFLAGS=-Xmx1g\nJVMFLAGS+=" ${FLAG}"`,
    `JVMFLAGS="-Xloggc:gc-$(date "+%F").log ${FLAG}"`,
    `GC="-Xloggc:\`date\`"\nJVMFLAGS="$GC ${FLAG}"`,
    '. "$ZOOCFGDIR/more.sh"',
    '[ -f /conf/more.sh ] && source /conf/more.sh',
    `if [ -f x ]; then\n  JVMFLAGS="$JVMFLAGS ${FLAG}"\nfi`,
    `if [ -f x ]; then\n  JVMFLAGS=-Xmx1g\nfi\nJVMFLAGS="${FLAG} -Dzookeeper.skipACL=no"`,
    `JVMFLAGS=${FLAG}\n[ -f x ] && JVMFLAGS="$JVMFLAGS -Xmx1g"\necho $JVMFLAGS`,
  ]) {
    it(`holds: ${JSON.stringify(lines)}`, () => {
      const { properties, refusals } = environmentOf(lines);
      assert.deepEqual(refusals, []);
      assert.equal(properties.get(AUTH), 'true');
    });
  }

  for (const lines of [
    'JVMFLAGS="$(cat flags)"',
    'MORE=`cat flags`\nSERVER_JVMFLAGS="-Xmx1g $MORE"',
    'JVMFLAGS="-Dzookeeper.ssl.keyStore.password=$(cat file)"',
    `[ -f x ] && JVMFLAGS=${FLAG}`,
    `export A=1 JVMFLAGS=${FLAG}`,
    `A=${FLAG}\n[ -f x ] && JVMFLAGS="$JVMFLAGS $A"`,
    `if [ -f x ]; then\n  JVMFLAGS=${FLAG}\nelse\n  JVMFLAGS=-Xmx1g\nfi`,
    'if [ -n "$DEBUG" ]; then\n  JVMFLAGS=-Dzookeeper.skipACL=yes\nfi',
    'JVMFLAGS=-Dzookeeper.skipACL=yes\nunset JVMFLAGS',
    'for f in /conf/*.sh; do . $f; done',
    'eval "$(flags)"',
    '. /conf/java.env',
  ]) {
    it(`is refused: ${JSON.stringify(lines)}`, () => {
      assert.match(
        environmentOf(lines).refusals[0] ?? '',
        /^\/conf\/java.env, line \d may hold a security setting/,
      );
    });
  }
});

describe('java.env', () => {
  const table: [line: string, value: string][] = [
    ['FLAGS=-Xmx1g', '-Xmx1g'],
    ['export FLAGS="-Xmx1g -Da=b"', '-Xmx1g -Da=b'],
    ["FLAGS='-Da=$HOME'", '-Da=$HOME'],
    ['FLAGS="$BEFORE -Da=b"', '-Dbefore -Da=b'],
    [`FLAGS="$${'{BEFORE}'} $${'{NONE:-x}'}"`, '-Dbefore x'],
    ['  FLAGS="a b"\' c\'d   # a comment', 'a b cd'],
    ['FLAGS="say \\"no\\""', 'say "no"'],
    ['FLAGS=', ''],
  ];
  for (const [line, value] of table) {
    it(line, () => {
      const { environment, warnings } = environmentOf(`# flags\n\n${line}\nexport FLAGS\n`, {
        BEFORE: '-Dbefore',
      });
      assert.equal(environment['FLAGS'], value);
      assert.deepEqual(warnings, []);
    });
  }

  for (const line of ['FLAGS=$(date)', 'if [ -f x ]; then', 'FLAGS=`date`', '. other.sh']) {
    it(`warns of ${line}`, () => {
      const { environment, warnings } = environmentOf(line);
      assert.equal(environment['FLAGS'], undefined);
      assert.deepEqual(warnings, [`/conf/java.env, line 1 is no plain NAME=value and is ignored: ${line}`]);
    });
  }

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
    ['EACCES', /^EACCES: no, open '\/x': give this user the right, or name another place$/],
    ['ENOSPC', /the disk is full: free some space, or name another place$/],
    ['EROFS', /the file system is read-only: name another place$/],
  ] as const) {
    it(`of the system (${code}) is one line with the remedy`, () => {
      assert.match(describeFailure(system(code)), remedy);
    });
  }

  it('that is a bug keeps its stack', () => {
    assert.match(describeFailure(new TypeError('x is not a function')), /\n\s+at /);
  });
});
