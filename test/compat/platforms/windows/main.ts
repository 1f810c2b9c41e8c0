/**
 * Follows a Windows tutorial with only the batch files of the clone or unpacked package that the argument names.
 * Node for Windows runs it from source, where the default ports are free and `C:\tmp` is empty.
 */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { until } from '../../../../tools/until.ts';
import { enter, TypedLine } from './command-prompt.ts';

const README = new URL('../../../../README.md', import.meta.url);
// The samples keep their data in the home directory.
process.env['USERPROFILE'] = 'C:\\tmp';
const LOG_DIRECTORY = 'C:/tmp/streamkeeper-data/kafka-logs';
const BROKER_SETTINGS = [
  'log.initial.task.delay.ms=100',
  'log.retention.check.interval.ms=300',
  'log.cleaner.backoff.ms=300',
  'log.segment.delete.delay.ms=200',
  'offsets.topic.num.partitions=1',
];
const SMALL_SEGMENTS = '--config segment.bytes=1024';
const RETENTION_BYTES = 8000;
/** A record of `EVENTS` in a batch of its own is smaller than this. */
const MAX_EVENT_BYTES = 200;
const EVENTS = Array.from({ length: 120 }, (_, index) => `event ${index} `.padEnd(100, 'x'));
const UPDATES = Array.from({ length: 50 }, (_, index) => `key ${index % 5}:${index}`);
/** It needs a new segment, so that the cleaner can compact all updates. */
const LAST_UPDATE = `last:${'x'.repeat(900)}`;

const kafka = (name: string, args: string): string =>
  `.\\bin\\windows\\kafka-${name}.bat --bootstrap-server localhost:9092 ${args}`;

async function create(topic: string, flags = ''): Promise<void> {
  assert.deepEqual(await enter(kafka('topics', `--create --topic ${topic} ${flags}`)), [
    `Created topic ${topic}.`,
  ]);
}

/** With `--sync`, the exit code 0 means that the broker has acknowledged each record. */
async function produce(topic: string, lines: readonly string[], flags = ''): Promise<void> {
  const input = lines.map((line) => `${line}\r\n`).join('');
  await enter(kafka('console-producer', `--topic ${topic} --sync --timeout 0 ${flags}`), { input });
}

async function assertRecords(topic: string, expected: readonly string[], flags = ''): Promise<void> {
  const args = `--topic ${topic} --from-beginning --max-messages ${expected.length} ${flags}`;
  assert.deepEqual(await enter(kafka('console-consumer', args)), expected);
}

async function offsetOf(topic: string, time: 'earliest' | 'latest'): Promise<number> {
  const [line = ''] = await enter(kafka('get-offsets', `--topic ${topic} --time ${time}`));
  return Number(line.split(':')[2]);
}

/** Ends the process of the server that listens on `port`. */
async function taskkill(server: TypedLine, port: number): Promise<void> {
  const lines = await enter('bin\\streamkeeper.cmd ps');
  const pid = lines.find((line) => new RegExp(`[ ,]${port}[ ,]`).test(line))?.match(/^\s*\d+/)?.[0];
  assert.ok(pid !== undefined, `ps lists port ${port}:\n${lines.join('\n')}`);
  await enter(`taskkill /f /pid ${pid}`);
  assert.notEqual((await server.ends()).code, 0);
}

async function checkWithoutNode(): Promise<void> {
  const { code, output } = await new TypedLine(`set PATH=C:\\windows& ${kafka('topics', '--list')}`).ends();
  assert.match(output, /^.*needs Node.*\r\n$/);
  assert.equal(code, 1);
}

/** A double click runs `zkServer.cmd` without arguments, in `bin`. */
async function followZooKeeperTutorial(): Promise<void> {
  const sample = readFileSync('conf/zoo_sample.cfg', 'utf8');
  writeFileSync('conf/zoo.cfg', sample.replace(/^dataDir=.*/m, 'dataDir=../data'));
  const inBin = { cwd: 'bin' };
  const server = await new TypedLine('zkServer.cmd', inBin).shows(/^Ready in/m);
  await enter('zkCli.cmd create /greeting "hello & 你好"', inBin);
  assert.ok(
    (await enter('zkCli.cmd', { ...inBin, input: 'get /greeting\r\nquit\r\n' })).includes('hello & 你好'),
  );
  assert.ok(readdirSync('data/version-2').some((name) => name.startsWith('log.')));
  await taskkill(server, 2181);
}

async function startZooKeeper(): Promise<TypedLine> {
  const start = '.\\bin\\windows\\zookeeper-server-start.bat .\\config\\zookeeper.properties';
  const server = await new TypedLine(
    `set KAFKA_OPTS=-Dzookeeper.4lw.commands.whitelist=ruok& ${start}`,
  ).shows(/^Ready in/m);
  const socket = connect(2181, '127.0.0.1');
  socket.write('ruok');
  assert.equal(await text(socket), 'imok', 'KAFKA_OPTS allows the command');
  return server;
}

function startBroker(): Promise<TypedLine> {
  const start = '.\\bin\\windows\\kafka-server-start.bat .\\config\\server.properties';
  return new TypedLine(start).shows(/\[KafkaServer id=0\] started/);
}

async function followReadme(): Promise<void> {
  const block = readFileSync(README, 'utf8').match(/^```bat\n(.*?)\n```/ms)?.[1];
  assert.ok(block !== undefined, 'the README has commands for Windows');
  let printed: string[] = [];
  for (const line of block.split('\n')) printed = await enter(line);
  assert.deepEqual(printed, ['hello']);
}

async function checkOtherDirectory(): Promise<void> {
  const topics = `"${resolve('bin/windows/kafka-topics.bat')}" --bootstrap-server localhost:9092`;
  assert.ok((await enter(`${topics} --list`, { cwd: 'C:\\' })).includes('greetings'));
  const { code, output } = await new TypedLine(`${topics} --create --topic greetings`, {
    cwd: 'C:\\',
  }).ends();
  assert.match(output, /already exists/);
  assert.equal(code, 1);
}

async function runRetention(): Promise<void> {
  await create('events', `${SMALL_SEGMENTS} --config retention.bytes=${RETENTION_BYTES}`);
  const hasFirstSegment = (): boolean =>
    readdirSync(`${LOG_DIRECTORY}/events-0`).some((name) => name.startsWith(`${'0'.repeat(20)}.log`));
  await until('the first segment exists', () => existsSync(`${LOG_DIRECTORY}/events-0`) && hasFirstSegment());
  await produce('events', EVENTS.slice(0, -20));
  await until('retention deletes the first segment', () => !hasFirstSegment());
}

/** Resolves to the number of records that retention has kept. */
async function assertRetained(): Promise<number> {
  assert.equal(await offsetOf('events', 'latest'), EVENTS.length);
  const earliest = await offsetOf('events', 'earliest');
  const kept = EVENTS.slice(earliest);
  assert.ok(
    earliest > 0 && kept.length >= RETENTION_BYTES / MAX_EVENT_BYTES,
    `the log starts at ${earliest}`,
  );
  await assertRecords('events', kept);
  return kept.length;
}

function assertCompacted(): Promise<void> {
  const flags = '--property print.key=true --property "key.separator=:"';
  return assertRecords('latest', [...UPDATES.slice(-5), LAST_UPDATE], flags);
}

async function runCompaction(): Promise<void> {
  await create(
    'latest',
    `${SMALL_SEGMENTS} --config cleanup.policy=compact --config min.cleanable.dirty.ratio=0`,
  );
  await produce(
    'latest',
    [...UPDATES, LAST_UPDATE],
    '--property parse.key=true --property "key.separator=:"',
  );
  const checkpoint = `${LOG_DIRECTORY}/cleaner-offset-checkpoint`;
  await until(
    'the cleaner has compacted all updates',
    () => existsSync(checkpoint) && readFileSync(checkpoint, 'utf8').includes(`latest 0 ${UPDATES.length}`),
  );
  await assertCompacted();
}

async function recreateTopic(): Promise<void> {
  await enter(kafka('topics', '--delete --topic greetings'));
  await until(
    'the files are deleted',
    () => !readdirSync(LOG_DIRECTORY).some((name) => name.startsWith('greetings')),
  );
  await create('greetings');
  await produce('greetings', ['你好 again']);
}

async function stop(name: 'kafka' | 'zookeeper', server: TypedLine): Promise<void> {
  await enter(`.\\bin\\windows\\${name}-server-stop.bat`);
  assert.equal((await server.ends()).code, 0, server.output);
}

process.chdir(process.argv[2] ?? '.');
await checkWithoutNode();
await followZooKeeperTutorial();

appendFileSync('config/server.properties', BROKER_SETTINGS.map((line) => `${line}\r\n`).join(''));
const zookeeper = await startZooKeeper();
const broker = await startBroker();
await followReadme();
await checkOtherDirectory();
await runRetention();
await runCompaction();
await recreateTopic();
await produce('events', EVENTS.slice(-20));
await taskkill(broker, 9092);

const restarted = await startBroker();
await assertCompacted();
await assertRecords('greetings', ['你好 again']);
const kept = await assertRetained();
await stop('kafka', restarted);
await stop('zookeeper', zookeeper);
console.log(`read the ${kept} of ${EVENTS.length} records that retention kept`);
