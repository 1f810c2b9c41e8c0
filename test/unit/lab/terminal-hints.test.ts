import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adviceFor, withoutChroot } from '../../../src/lab/terminal/hints.ts';
import { wordsOf } from '../../../src/lab/terminal/shell-line.ts';

test("the hint for a line from a container's shell names the variable in its arguments", () => {
  assert.deepEqual(wordsOf('bash-4.4# $KAFKA_HOME/bin/kafka-topics.sh --zookeeper=$ZK'), {
    code: 'shellSyntax',
    subject: '$ZK',
  });
});

test('an option gets a hint if it names a file', () => {
  const hintFor = (...args: string[]) => adviceFor(['x', ...args], false);
  assert.deepEqual(hintFor('--consumer.config', 'a.properties'), {
    code: 'noFiles',
    subject: '--consumer.config',
  });
  assert.equal(hintFor('--config', 'retention.ms=1'), undefined);
});

test('--zookeeper loses its chroot', () => {
  assert.deepEqual(withoutChroot(['x', '--zookeeper=a:2181,b:2181/kafka']), {
    words: ['x', '--zookeeper=a:2181,b:2181'],
    chroot: '/kafka',
  });
  assert.equal(withoutChroot(['x', '--zookeeper', 'localhost:2181/']).chroot, undefined);
});

test('a producer gets a hint about sticky partitioning unless it sets keys or the batch size', () => {
  assert.deepEqual(adviceFor(['x', '--topic', 'first'], true), { code: 'stickyPartition' });
  for (const args of ['--batch-size 1', '--property parse.key=true', '--producer-property batch.size=1'])
    assert.equal(adviceFor(['x', ...args.split(' ')], true), undefined, args);
});

test("only ZooKeeper's shells get the hint about a chroot in their address", () => {
  const hintFor = (command: string) => adviceFor([command, 'localhost:2181/kafka'], false)?.code;
  assert.deepEqual(['zkCli.sh', 'zookeeper-shell.sh', 'kafka-topics.sh'].map(hintFor), [
    'chrootInPath',
    'chrootInPath',
    undefined,
  ]);
});
