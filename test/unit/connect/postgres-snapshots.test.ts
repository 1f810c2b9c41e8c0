import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  ChunkMerge,
  type MergedRow,
  type StreamedChange,
  Visibility,
} from '../../../src/connect/connectors/postgres-source/snapshot/chunk-merge.ts';
import type {
  TableDescription,
  TextRow,
} from '../../../src/connect/connectors/postgres-source/tables/table-events.ts';
import { SimRandom } from '../../../src/env/sim/sim-random.ts';

const TABLE: TableDescription = {
  schema: 'public',
  name: 'items',
  key: ['id'],
  columns: ['id', 'version', 'large'].map((name) => ({
    name,
    type: { name: 'text', modifier: -1 },
    isOptional: false,
    default: null,
  })),
};
const KEYS = 12;

/** Writes, streams and reads chunks in a random order. Updates omit the column `large`, as they do with TOAST values. */
function snapshotUnderWrites(seed: number): void {
  const random = new SimRandom(seed);
  const merge = new ChunkMerge();
  const table = new Map<string, TextRow>();
  for (let id = 0; id < KEYS; id++)
    if (random.chance(0.7)) table.set(`${id}`, { id: `${id}`, version: '0', large: `${id}` });
  const copy = new Map<string, TextRow>();
  const inserted = new Set<string>();
  const log: StreamedChange[] = [];
  // The ids wrap around during the run.
  const firstTxId = 2 ** 32 - 10;
  let streamed = 0;
  let nextKey = 0;
  let heldUntil: number | undefined;

  const write = (): void => {
    const id = `${random.below(KEYS)}`;
    const version = `${log.length + 1}`;
    const change = { oid: 1, table: TABLE, txId: (firstTxId + log.length) >>> 0, old: null, row: null };
    if (random.chance(0.02)) {
      table.clear();
      log.push({ ...change, operation: 'truncate' });
    } else if (!table.has(id)) {
      const row = { id, version, large: `new ${version}` };
      table.set(id, row);
      log.push({ ...change, operation: 'insert', row });
    } else if (random.chance(0.3)) {
      table.delete(id);
      log.push({ ...change, operation: 'delete', old: { id } });
    } else {
      table.set(id, { ...table.get(id), version });
      log.push({ ...change, operation: 'update', row: { id, version, large: undefined } });
    }
  };
  const read = (rows: readonly MergedRow[]): void => {
    for (const { values: row } of rows.filter(({ streamed }) => streamed !== 'current')) {
      const id = `${row['id']}`;
      assert.ok(!inserted.has(id), `seed ${seed}: row ${id} is read after its insert`);
      assert.ok(
        Number(row['version']) >= Number(copy.get(id)?.['version'] ?? 0),
        `seed ${seed}: row ${id} is stale`,
      );
      copy.set(id, row);
    }
  };
  const stream = (): void => {
    const change = log[streamed];
    if (change === undefined) return;
    streamed++;
    merge.noteTransaction(change.txId);
    read(merge.before(change, true));
    const { operation, old, row } = change;
    const id = `${(row ?? old)?.['id']}`;
    if (operation === 'insert') {
      assert.ok(!copy.has(id), `seed ${seed}: row ${id} is inserted after it was read`);
      inserted.add(id);
    }
    for (const rows of [copy, inserted]) {
      if (operation === 'truncate') rows.clear();
      if (operation === 'delete') rows.delete(id);
    }
    if (row !== null) copy.set(id, { ...row, large: row['large'] ?? copy.get(id)?.['large'] });
  };
  const snapshot = (): void => {
    if (heldUntil === undefined) {
      const visibility = new Visibility(`1:${firstTxId + log.length}:`);
      assert.ok(merge.seesStream(visibility));
      const rows = [...table.values()]
        .filter(({ id }) => Number(id) >= nextKey && Number(id) < nextKey + 3)
        .map((values) => ({ values, xmin: 0 }));
      merge.hold({ oid: 1, table: TABLE, isKeyUnique: true, visibility, rows });
      // Other transactions commit before the position is read.
      while (random.chance(0.6)) write();
      heldUntil = log.length;
    } else if (streamed >= heldUntil) {
      read(merge.release());
      heldUntil = undefined;
      nextKey += 3;
    }
  };

  while (nextKey < KEYS) [write, stream, stream, snapshot][random.below(4)]?.();
  while (streamed < log.length) stream();
  assert.deepEqual(copy, table, `seed ${seed}`);
}

it('chunks beside the stream give an equal copy, without stale or repeated rows', () => {
  for (let seed = 1; seed <= 500; seed++) snapshotUnderWrites(seed);
});

const streamed = (operation: StreamedChange['operation'], id: string): StreamedChange => ({
  oid: 1,
  table: TABLE,
  txId: 5,
  operation,
  old: operation === 'delete' ? { id } : null,
  row: operation === 'delete' ? null : { id, version: '0', large: '' },
});

it('a snapshot has a row whose insert was streamed, but whose update was not', () => {
  const merge = new ChunkMerge();
  for (const id of ['1', '2']) merge.before(streamed('insert', id), true);
  const [same, updated] = [
    { id: '1', version: '0', large: '' },
    { id: '2', version: '1', large: '' },
  ];
  const rows = [same, updated].map((values) => ({ values, xmin: 0 }));
  merge.hold({ oid: 1, table: TABLE, isKeyUnique: true, visibility: new Visibility('9:9:'), rows });
  assert.deepEqual(
    merge.release().map((row) => [row.values, row.streamed]),
    [
      [same, 'current'],
      [updated, 'stale'],
    ],
  );
});

it('an insert that was streamed under the former name of a table does not replace its snapshot row', () => {
  const merge = new ChunkMerge();
  merge.before(streamed('insert', '1'), true);
  const values = { id: '1', version: '0', large: '' };
  const table = { ...TABLE, name: 'renamed' };
  merge.hold({
    oid: 1,
    table,
    isKeyUnique: true,
    visibility: new Visibility('9:9:'),
    rows: [{ values, xmin: 0 }],
  });
  assert.deepEqual(
    merge.release().map((row) => [row.values, row.streamed]),
    [[values, undefined]],
  );
});

it('a snapshot has the row of a deferrable key, although its insert was streamed', () => {
  const merge = new ChunkMerge();
  merge.before({ ...streamed('insert', '1'), table: { ...TABLE, isKeyDeferrable: true } }, true);
  const rows = [{ values: { id: '1', version: '0', large: '' }, xmin: 0 }];
  merge.hold({ oid: 1, table: TABLE, isKeyUnique: true, visibility: new Visibility('9:9:'), rows });
  assert.equal(merge.release()[0]?.streamed, undefined);
});

it('an inserted row stays known after an update that sends its old values', () => {
  const merge = new ChunkMerge();
  const insert = streamed('insert', '1');
  const values = { ...insert.row, version: '1' };
  merge.before(insert, true);
  merge.before({ ...insert, operation: 'update', old: insert.row, row: values }, true);
  const rows = [{ values, xmin: 0 }];
  merge.hold({ oid: 1, table: TABLE, isKeyUnique: true, visibility: new Visibility('9:9:'), rows });
  assert.equal(merge.release()[0]?.streamed, 'current');
});

const KEYLESS = { ...TABLE, key: [] };
const ROW = { id: '1', version: '1', large: '' };

it('without a key, an update that sends the whole row replaces one row of the snapshot', () => {
  const marks = (...changes: Partial<StreamedChange>[]) => {
    const merge = new ChunkMerge();
    const update = { ...streamed('update', '1'), table: KEYLESS, old: { ...ROW, version: '0' }, row: ROW };
    for (const change of changes) merge.before({ ...update, ...change }, true);
    const rows = [5, 5].map((xmin) => ({ values: ROW, xmin }));
    merge.hold({ oid: 1, table: KEYLESS, isKeyUnique: false, visibility: new Visibility('9:9:'), rows });
    return merge.release().map((row) => row.streamed);
  };
  assert.deepEqual(marks({}), ['current', undefined]);
  assert.deepEqual(marks({}, { old: ROW }), ['current', undefined], 'the same row is updated again');
  assert.deepEqual(marks({ row: { ...ROW, large: undefined } }), [undefined, undefined]);
  assert.deepEqual(marks({ table: { ...KEYLESS, identity: ['id'] } }), [undefined, undefined]);
});

it('without a key, an update that overtakes a chunk does not repeat the rows that were streamed', () => {
  const merge = new ChunkMerge();
  const rows = [3, 7].map((xmin) => ({ values: { ...ROW, id: `${xmin}` }, xmin }));
  merge.hold({ oid: 1, table: KEYLESS, isKeyUnique: false, visibility: new Visibility('9:9:'), rows }, 5);
  const update = { ...streamed('update', '1'), table: KEYLESS, txId: 9, old: ROW };
  assert.deepEqual(
    merge.before(update, true).map((row) => row.streamed),
    [undefined, 'current'],
  );
});

it('a chunk is refused until it sees all streamed transactions', () => {
  const merge = new ChunkMerge();
  merge.noteTransaction(7);
  assert.equal(merge.seesStream(new Visibility('7:9:7')), false);
  assert.equal(merge.seesStream(new Visibility('6:9:', true)), false);
  assert.equal(merge.seesStream(new Visibility('6:9:6')), true);
});

it('a chunk does not wait for a transaction that was streamed billions of ids ago', () => {
  const merge = new ChunkMerge();
  merge.noteTransaction(7);
  assert.equal(merge.seesStream(new Visibility('3000000000:3000000000:')), true);
});
