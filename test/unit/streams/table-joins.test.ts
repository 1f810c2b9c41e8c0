import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Serde, stringSerde } from '../../../src/clients/kafka/common/serde.ts';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';
import type { InputRecord, OutputRecord } from '../../../src/streams/core/record.ts';
import { Graph } from '../../../src/streams/graph/graph.ts';
import type { StreamNode, TableNode } from '../../../src/streams/graph/nodes.ts';
import { joinOnForeignKey } from '../../../src/streams/operators/tables/foreign-key-join.ts';
import { countTable, groupTable } from '../../../src/streams/operators/tables/grouped-table.ts';
import { tableSource } from '../../../src/streams/operators/tables/sources.ts';
import { joinStreamTable } from '../../../src/streams/operators/tables/stream-join.ts';
import { joinTables } from '../../../src/streams/operators/tables/table-join.ts';
import {
  filterTable,
  mapTableValues,
  tableToStream,
} from '../../../src/streams/operators/tables/transforms.ts';
import { valueHash } from '../../../src/streams/operators/tables/value-hash.ts';
import { MemoryBytes } from '../../../src/streams/state/memory-bytes.ts';
import { Task } from '../../../src/streams/task/task.ts';
import { seedRange, sweep } from '../../support/seeds.ts';

const text = stringSerde as Serde<unknown>;
const serdes = { key: text, value: text };
const pair = (left: unknown, right: unknown) => `${left}&${right}`;
const table = (graph: Graph, name: string, options = {}) => tableSource(graph, { name, ...serdes }, options);
type Rows = Map<string, string>;

function output({ graph, name }: StreamNode) {
  const value = { ...text, serialize: (value: unknown) => Buffer.from(String(value)) };
  graph.addSink({ name: 'sink', parents: [name], topic: 'out', internal: false, key: text, value });
}

/** Tasks with write caches on two partitions. The test decides when each partition's next record arrives. */
class Tasks {
  readonly logs = new Map<string, InputRecord[]>();
  readonly out: [string | undefined, string | undefined][] = [];
  readonly inputs: { task: Task; topic: string; log: InputRecord[]; next: number }[] = [];
  readonly tasks: Task[] = [];
  now = 0;

  constructor(graph: Graph, restoreFrom?: Tasks) {
    for (const subtopology of graph.build().subtopologies) {
      for (const partition of [0, 1]) {
        const task = new Task({
          applicationId: 'app',
          subtopology,
          partition,
          processing: { idleTimeoutMs: 1000 },
          cacheEntries: 100,
          collector: { send: (record) => this.append(record), partitionCount: () => 2 },
          wallClock: () => this.now,
          openBytes: () => new MemoryBytes(),
          globalStore: () => undefined,
          wake() {},
        });
        for (const [name, { changelogTopic = '' }] of task.stores)
          task.restore(name, restoreFrom?.log(changelogTopic, partition) ?? []);
        task.start([]);
        this.tasks.push(task);
        for (const topic of task.topics)
          this.inputs.push({ task, topic, log: this.log(topic, partition), next: 0 });
      }
    }
  }

  log(topic: string, partition: number) {
    const log = this.logs.get(`${topic}/${partition}`) ?? [];
    this.logs.set(`${topic}/${partition}`, log);
    return log;
  }

  append(record: OutputRecord) {
    if (record.topic === 'out') this.out.push([record.key?.toString(), record.value?.toString()]);
    const partition = record.partition ?? (record.key?.[0] ?? 0) % 2;
    const log = this.log(record.topic, partition);
    log.push({ ...record, partition, offset: log.length, timestamp: record.timestamp ?? 0 });
  }

  send(topic: string, key: string | null, value: string | null, timestamp = 1) {
    const bytes = (part: string | null) => (part === null ? null : Buffer.from(part));
    this.append({
      topic,
      partition: undefined,
      key: bytes(key),
      value: bytes(value),
      timestamp,
      headers: [],
    });
  }

  deliver(choose = (_count: number) => 0) {
    const ready = this.inputs.filter(({ log, next }) => next < log.length);
    const input = ready.length === 0 ? undefined : ready[choose(ready.length)];
    input?.task.add(input.topic, input.log.slice(input.next, ++input.next));
    input?.task.process(1);
    return input !== undefined;
  }

  async flush() {
    for (const task of this.tasks) await task.flush();
  }

  async settle(choose?: (count: number) => number) {
    do {
      while (this.deliver(choose));
      await this.flush();
    } while (this.deliver(choose));
  }
}

/** Compares the last result of each key with `expected`, after random updates in a random order of arrival. */
async function converges(
  build: (graph: Graph) => TableNode,
  expected: (a: Rows, b: Rows) => [string, string][],
) {
  for (const seed of sweep(seedRange(1, 40), 15)) {
    const random = new SimRandom(seed);
    const choose = (count: number) => random.below(count);
    const graph = new Graph();
    output(tableToStream(build(graph)));
    const tasks = new Tasks(graph);
    const rows = { a: new Map<string, string>(), b: new Map<string, string>() };
    for (let step = 0; step < 24; step++) {
      const topic = choose(2) === 0 ? 'a' : 'b';
      const key = 'xy'.charAt(choose(2));
      const value = choose(3) === 0 ? null : `${'xyz'.charAt(choose(3))}${choose(2)}`;
      if (value === null) rows[topic].delete(key);
      else rows[topic].set(key, value);
      tasks.send(topic, key, value);
      for (let count = choose(5); count > 0; count--) tasks.deliver(choose);
      if (choose(8) === 0) await tasks.flush();
    }
    await tasks.settle(choose);
    const results = [...new Map(tasks.out)].filter(([, value]) => value !== undefined && value !== '0');
    assert.deepEqual(results.sort(), expected(rows.a, rows.b).sort(), `seed ${seed}`);
  }
}

const reference = (value: unknown) => (String(value).startsWith('z') ? null : String(value).charAt(0));
const countBy = (rows: TableNode, group: (value: unknown) => unknown) =>
  countTable(groupTable(rows, (_key, value) => ({ key: group(value), value: '' }), serdes));

function counts(groups: (string | null)[]): [string, string][] {
  const named = groups.filter((group) => group !== null);
  return [...new Set(named)].map((group) => [group, String(named.filter((other) => other === group).length)]);
}

for (const kind of ['inner', 'left'] as const) {
  test(`a foreign-key join (${kind}) ends with the join of the latest rows, in any order of arrival`, () =>
    converges(
      (graph) =>
        joinOnForeignKey(table(graph, 'a'), table(graph, 'b'), kind, (_key, value) => reference(value), pair),
      (a, b) =>
        [...a].flatMap(([key, value]): [string, string][] => {
          const right = b.get(reference(value) ?? '') ?? null;
          return right === null && kind === 'inner' ? [] : [[key, pair(value, right)]];
        }),
    ));
}

test('a foreign-key join repeats no result for a right row that a filter never let through', async () => {
  const graph = new Graph();
  const right = filterTable(table(graph, 'b'), (_key, value) => value !== 'hidden');
  output(tableToStream(joinOnForeignKey(table(graph, 'a'), right, 'left', (_key, value) => value, pair)));
  const tasks = new Tasks(graph);
  tasks.send('a', 'k', 'x');
  await tasks.settle();
  tasks.send('b', 'x', 'hidden');
  await tasks.settle();
  assert.deepEqual(tasks.out, [['k', 'x&null']]);
});

test('an aggregation over a join of cached aggregations subtracts what it added', () =>
  converges(
    (graph) => {
      const [left, right] = [countBy(table(graph, 'a'), reference), countBy(table(graph, 'b'), reference)];
      const both = joinTables(left, right, 'inner', (x, y) => (x === 0n || y === 0n ? null : pair(x, y)));
      return countBy(both, String);
    },
    (a, b) => {
      const right = new Map(counts([...b.values()].map(reference)));
      const left = counts([...a.values()].map(reference));
      return counts(left.map(([key, count]) => (right.has(key) ? pair(count, right.get(key)) : null)));
    },
  ));

function selfJoin(graph: Graph, options = {}) {
  const rows = table(graph, 'a');
  const referring = filterTable(rows, (_key, value) => reference(value) !== null);
  const lengths = mapTableValues(rows, (_key, value) => String(value).length);
  return joinTables(referring, lengths, 'inner', pair, options);
}
const selfJoined = (a: Rows) =>
  [...a]
    .filter(([, value]) => reference(value) !== null)
    .map(([key, value]): [string, string] => [key, pair(value, 2)]);

test('a join of two views of one table deletes its rows', () => converges(selfJoin, selfJoined));

test('a join of two views of one table is grouped only with a store', async () => {
  assert.throws(() => countBy(selfJoin(new Graph()), String), /pass store and value in the join's options/);
  await converges(
    (graph) => countBy(selfJoin(graph, { store: 'joined', value: text }), String),
    (a) => counts(selfJoined(a).map(([, value]) => value)),
  );
});

function graceJoin(historyMs: number | undefined) {
  const graph = new Graph();
  graph.addSource({ name: 'source', topic: 'a', internal: false, ...serdes });
  const stream = { graph, name: 'source', repartitionRequired: false, ...serdes };
  output(joinStreamTable(stream, table(graph, 'b', { historyMs }), 'left', pair, { graceMs: 10 }));
  return graph;
}

test('a join with a grace period keeps restored records, and releases them after the idle timeout', async () => {
  const before = new Tasks(graceJoin(100));
  before.send('a', 'x', 'first', 50);
  before.send('a', null, 'no key', 50);
  await before.settle();
  assert.deepEqual(before.out, [[undefined, 'no key&null']]);

  const after = new Tasks(graceJoin(100), before);
  after.send('a', 'x', 'second', 50);
  after.send('b', 'x', 'row', 45);
  await after.settle();
  assert.deepEqual(after.out, []);
  after.now = 1000;
  for (const task of after.tasks) task.punctuate();
  assert.deepEqual(after.out, [
    ['x', 'first&row'],
    ['x', 'second&row'],
  ]);
});

test('a grace period needs a table with at least that much history', () => {
  for (const historyMs of [undefined, 9])
    assert.throws(() => graceJoin(historyMs), /historyMs of at least 10/);
});

test('the hash of a left value equals that of Kafka Streams 3.9.2', () => {
  const hashes = [0, 9, 16, 43].map((length) =>
    valueHash(Buffer.alloc(length, 'f0e1d2', 'hex')).toString('hex'),
  );
  assert.deepEqual(hashes, [
    '9d2764a018e329428c3cf3b035938518',
    '07de2e52688358e0e4f32736ddbea0e3',
    'f168df5aae05db0cf538b922907f952b',
    '185dfcc5f7e807af930ab8c5427b1b1b',
  ]);
});
