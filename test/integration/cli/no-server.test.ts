import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { launcher } from '../../support/command.ts';

const NOBODY = '127.0.0.1:1';

/** Starts a command that waits for servers, and signals it to exit once it reports that it is waiting. */
async function stopped(command: string, args: readonly string[], input: string) {
  const child = spawn(process.execPath, [launcher(command), ...args], { stdio: 'pipe' });
  child.stdin.end(input);
  let stderr = '';
  const told = new Promise<void>((resolve) => {
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text;
      if (stderr.includes('\n')) resolve();
    });
  });
  const ended = once(child, 'close');
  await told;
  child.kill('SIGTERM');
  const [code] = await ended;
  return { code, stderr };
}

describe('commands whose servers do not respond', { timeout: 60_000 }, () => {
  for (const [command, args, said] of [
    [
      'streamkeeper',
      ['topic', 'list', '-b', NOBODY],
      /^warning: 127\.0\.0\.1:1 is not reachable \(ECONNREFUSED\)/,
    ],
    [
      'streamkeeper',
      ['zk', 'ls', '-z', NOBODY],
      /^warning: 127\.0\.0\.1:1 is not reachable \(ECONNREFUSED\)/,
    ],
    [
      'streamkeeper',
      ['start', '--memory', '--kafka-port', '0', '--zookeeper-connect', NOBODY],
      /"level":"warn".*"text":"waiting for ZooKeeper: check that it is running and that zookeeper\.connect is correct \(.*ECONNREFUSED/,
    ],
    [
      'kafka-topics.sh',
      ['--list', '--bootstrap-server', NOBODY],
      / WARN \[AdminClient clientId=adminclient-1\] Connection to node \(127\.0\.0\.1:1\) could not be established\./,
    ],
  ] as const) {
    it(`${command} ${args[0]} says so soon`, async () => {
      assert.match((await stopped(command, args, '')).stderr, said);
    });
  }

  it('start names the remedy when it times out', async () => {
    const connection = ['--zookeeper-connect', NOBODY, '--override', 'zookeeper.connection.timeout.ms=300'];
    const { stderr } = await stopped('streamkeeper', ['start', '--memory', ...connection], '');
    assert.match(
      stderr,
      /^error: CONNECTIONLOSS: .* 300 ms \(ECONNREFUSED.*\): check the address, and that ZooKeeper runs there$/m,
    );
  });

  it('start lists the valid log levels for an invalid one', async () => {
    const args = ['start', '--memory', '--zookeeper-connect', NOBODY, '--log-level', 'warning'];
    const { stderr } = await stopped('streamkeeper', args, '');
    assert.match(
      stderr,
      /^error: .*'warning' is invalid\. Specify trace, debug, info, warn, error or silent\.$/m,
    );
  });

  it("start refuses a registry's address without a scheme", async () => {
    const args = ['start', '--memory', '--zookeeper-connect', NOBODY, '--schema-registry', NOBODY];
    const { stderr } = await stopped('streamkeeper', args, '');
    assert.match(stderr, /^error: the schema registry URL must have the form http/);
  });

  it('produce exits soon when signaled, and reports the unsent records', async () => {
    const { code, stderr } = await stopped('streamkeeper', ['produce', 't', '-b', NOBODY], '1\n2\n3\n');
    assert.equal(code, 1);
    const [, error, sum] = stderr.split('\n');
    assert.equal(error, 'error: the producer was closed before the record was acknowledged');
    assert.equal(sum, 'sent 0 records to t, 3 failed');
  });

  it('so does the console producer', async () => {
    const args = ['--topic', 't', '--bootstrap-server', NOBODY];
    const { code, stderr } = await stopped('kafka-console-producer.sh', args, '1\n');
    assert.equal(code, 143);
    assert.match(stderr, /^org\.apache\.kafka\.common\.KafkaException: the producer was closed before/m);
  });
});
