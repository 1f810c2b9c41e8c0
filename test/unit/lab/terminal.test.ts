import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ToolEnv } from '../../../src/cli/common/tool-env.ts';
import { parseChanges } from '../../../src/cli/kafka/alter-configs.ts';
import { kafkaConfigsOptions } from '../../../src/cli/options/kafka-configs.ts';
import { parseToolArgs } from '../../../src/cli/tool/tool.ts';
import { Addresses } from '../../../src/lab/terminal/addresses.ts';
import { argumentHint, unknownCommandHint } from '../../../src/lab/terminal/hints.ts';
import { Screen } from '../../../src/lab/terminal/screen.ts';
import { lineOf, wordsOf } from '../../../src/lab/terminal/shell-line.ts';
import { collectGarbage } from '../../support/memory-left.ts';

const addresses = new Addresses([
  { role: 'zookeeper', id: 1, address: '127.0.0.1:4000', state: 'running' },
  { role: 'broker', id: 1, address: '127.0.0.1:4001', state: 'down' },
  { role: 'broker', id: 2, address: '127.0.0.1:4002', state: 'running' },
]);

test("a pasted line loses its prompt and the command's directory", () => {
  for (const start of [
    '',
    '$ ./',
    '> bin/',
    '[me@hadoop102 kafka]$ bin/',
    'root@host:/opt# ',
    '$KAFKA_HOME/bin/',
    'C:\\kafka>.\\bin\\windows\\',
  ])
    assert.deepEqual(wordsOf(`${start}zkCli.sh ls /a/b`), ['zkCli.sh', 'ls', '/a/b'], start);
});

test('a leading # starts a comment, with a hint if a script follows it', () => {
  for (const line of ['#', '#!/bin/sh', '# Run kafka-topics.sh --list', '# 启动zkCli.sh', '$ # zkCli.sh'])
    assert.deepEqual(wordsOf(line), [], line);
  for (const line of ['kafka-topics --list', './zkCli.sh', '$KAFKA_HOME/bin/kafka-topics.sh --delete'])
    assert.deepEqual(wordsOf(`# ${line}`), { code: 'comment', suggestions: [line] });
});

test('quotes, escapes and comments work as in a shell', () => {
  const words = ['a', 'b | c', 'k="\\t', "it's", '', 'x#y'];
  assert.deepEqual(wordsOf(String.raw`a 'b | c' k="\"\t" it\'s "" x#y # it's > nothing`), words);
  assert.deepEqual(wordsOf(lineOf(words)), words);
});

test('pipes, redirections, variables and open quotes get a hint', () => {
  for (const subject of ['|', '<', '>>', '&', ';', '$BROKER'])
    assert.deepEqual(wordsOf(`a ${subject} b`), { code: 'shellSyntax', subject });
  assert.deepEqual(wordsOf('a "b'), { code: 'openQuote', subject: '"' });
});

test('an unknown command gets a line to try instead', () => {
  for (const [line, code, suggestion] of [
    ['kafka-topic.sh --list', 'unknownCommand', 'kafka-topics.sh --list'],
    ['docker exec -it kafka kafka-topics --list', 'unknownCommand', 'kafka-topics --list'],
    ['cd kafka', 'unknownCommand', 'help'],
    ['get /controller', 'zkCliCommand', 'zkCli.sh get /controller'],
    ['kafka-server-start.sh', 'serverCommand', undefined],
  ] as const) {
    const hint = unknownCommandHint(line.split(' '));
    assert.deepEqual([hint.code, hint.suggestions?.[0]], [code, suggestion]);
  }
});

test('an address gets a hint unless it includes a running server of the right kind', () => {
  for (const [line, code, suggestion] of [
    ['zkServer.sh start', 'serverCommand', 'zkServer.sh status'],
    ['x --zookeeper hadoop102:2181,[2001:db8::1]:2181'],
    ['x --zookeeper hadoop102:2281/kafka --list', 'unknownAddress', 'x --zookeeper localhost:2181 --list'],
    ['x --bootstrap-server=localhost:2181', 'unknownAddress', 'x --bootstrap-server=localhost:9093'],
    ['zookeeper-shell zk:2281 ls /', 'unknownAddress', 'zookeeper-shell localhost:2181 ls /'],
    ['x --broker-list localhost:9092', 'serverDown', 'x --broker-list localhost:9093'],
    ['x --broker-list kafka1:9092', 'serverDown', 'x --broker-list localhost:9093'],
    ['x --broker-list kafka1:9092,PLAINTEXT://kafka2:9092'],
    ['x --partitions 101', 'tooManyPartitions'],
    ['x --partitions= 101', 'tooManyPartitions'],
    ['x --topic --partitions 1 --partitions 101', 'tooManyPartitions'],
    [`x --replica-assignment ${Array(101).fill('1:2')}`, 'tooManyPartitions'],
    [`x --replica-assignment ${Array(100).fill('1:2')}`],
    ['x --broker-list localhost:9092,PLAINTEXT://127.0.0.1:4002 --partitions 100'],
    ['x -server localhost/app'],
  ] as const) {
    const hint = argumentHint(line.split(' '), addresses);
    assert.deepEqual([hint?.code, hint?.suggestions?.[0]], [code, suggestion], line);
  }
});

test('kafka-configs trims a setting, and rejects one with a full line of spaces without hanging', () => {
  const added = (text: string) => [
    ...parseChanges({} as ToolEnv, parseToolArgs(kafkaConfigsOptions, '', ['--add-config', text])).added,
  ];
  assert.deepEqual(added('a = 1, b = [ c = d,e ],f= '), [
    ['a', '1'],
    ['b', 'c = d,e'],
    ['f', ''],
  ]);
  const spaces = ' '.repeat(8000);
  assert.throws(() => added(`a${spaces}=${spaces}]`), /KEY=VALUE/);
});

test('a tab keeps only the shown part of large records in memory', async () => {
  const screen = new Screen(() => 1);
  await collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let count = 0; count < 100; count++) screen.write(`a short first line\n${'x'.repeat(500_000)}\n`);
  await collectGarbage();
  const bytes = process.memoryUsage().heapUsed - before;
  assert.ok(bytes < 10_000_000, `${bytes} bytes`);
  assert.equal(screen.read(undefined).lines.length, 200);
});
