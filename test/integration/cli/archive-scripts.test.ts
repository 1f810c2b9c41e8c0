import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { shellScript } from '../../../tools/archive/shell-script.ts';

const options = { skip: process.platform !== 'linux' && 'the archive is built on Linux' };

/** An installation with these lines in its scripts. Its `node` prints its arguments and some variables. */
function install(t: TestContext, lines: Record<string, string>, variables: string) {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'archive scripts ')));
  t.after(() => rmSync(home, { recursive: true }));
  mkdirSync(join(home, 'bin'));
  writeFileSync(join(home, 'node'), `#!/bin/sh\nprintf '%s|' "$@" "${variables}"`, { mode: 0o755 });
  for (const [command, line] of Object.entries(lines)) {
    const script = shellScript(command).replace(/^exec /m, () => `${line}\nexec `);
    writeFileSync(join(home, 'bin', command), '');
    writeFileSync(join(home, 'bin', `${command}.sh`), script, { mode: 0o755 });
  }
  return (script: string, ...args: string[]) =>
    execFileSync(join(home, 'bin', script), args, { encoding: 'utf8', env: {} }).replaceAll(home, 'HOME');
}

test("lines in kafka-run-class.sh reach Kafka's scripts, and base_dir is as in Apache's", options, (t) => {
  const lines = {
    'kafka-run-class': 'source /dev/null && [[ -z $LOG_DIR ]] && LOG_DIR=$base_dir/log',
    'kafka-server-start': 'KAFKA_OPTS=-Dfile=$base_dir/../config/jaas.conf',
  };
  const run = install(t, lines, '$LOG_DIR $KAFKA_OPTS');
  assert.equal(
    run('kafka-server-start.sh', 'a b', ''),
    'HOME/bin/kafka-server-start|a b||HOME/log -Dfile=HOME/bin/../config/jaas.conf|',
  );
  assert.equal(run('kafka-run-class.sh', 'kafka.Kafka'), 'HOME/bin/kafka-run-class|kafka.Kafka|HOME/log |');
});

test('zkServer.sh passes on its variables without export', options, (t) => {
  const lines = { zkServer: 'JVMFLAGS=-Da=$ZOOBINDIR; ZOOMAIN="-Db=1 $ZOOMAIN"' };
  const run = install(t, lines, '$JVMFLAGS $ZOOMAIN');
  assert.equal(run('zkServer.sh', 'start'), 'HOME/bin/zkServer|start|-Da=HOME/bin -Db=1 |');
});
