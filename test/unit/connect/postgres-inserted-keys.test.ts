import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { StreamedChange } from '../../../src/connect/connectors/postgres-source/snapshot/chunk-merge.ts';
import {
  insertedKeysAfter,
  isFull,
  recognizeInserts,
} from '../../../src/connect/connectors/postgres-source/snapshot/inserted-keys.ts';
import {
  decodeState,
  encodeState,
} from '../../../src/connect/connectors/postgres-source/snapshot/table-state.ts';
import type { TableDescription } from '../../../src/connect/connectors/postgres-source/tables/table-events.ts';

const tableWith = (...key: string[]) => ({ key }) as unknown as TableDescription;
const change = (operation: string, from?: string, to?: string) =>
  ({
    table: tableWith('id'),
    operation,
    old: from ? { id: from } : null,
    row: to ? { id: to } : null,
  }) as StreamedChange;
const insert = (id: string) => change('insert', undefined, id);

it('a restarted snapshot recognizes the rows whose inserts were sent, until their keys are removed', () => {
  const changes = [
    ...['1', '2', '3', '4'].map(insert),
    change('delete', '2'),
    change('update', '3', '5'),
    change('update', '4', '4'),
  ];
  const keys = changes.reduce((before, each) => insertedKeysAfter(before, each, true), '');
  const { scan } = decodeState(encodeState(decodeState({ status: 'pending', inserted_keys: keys }))).phase;
  const rows = ['1', '2', '3', '4', '5'].map((id) => ({ values: { id, added: id }, xmin: 1 }));
  const recognized = (key: string) =>
    recognizeInserts(scan?.insertedKeys ?? '', tableWith(key), rows).flatMap((row) =>
      row.streamed ? row.values['id'] : [],
    );
  assert.deepEqual(recognized('id'), ['1', '4']);
  assert.deepEqual(recognized('added'), []);
  assert.equal(insertedKeysAfter(keys, change('truncate'), true), '');
});

it('the key of an insert is not stored if the insert is skipped or the limit is reached', () => {
  assert.equal(insertedKeysAfter('', insert('1'), false), '');
  const long = insert('1'.repeat(20_000));
  const keys = insertedKeysAfter('', long, true);
  assert.deepEqual([keys, insertedKeysAfter(keys, long, true)], ['full\n', 'full\n']);
  assert.ok(isFull(insertedKeysAfter(keys, insert('2'), true)));
});
