import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoredRecord } from '../../../src/clients/kafka/consumer/record-json.ts';
import { FORMATS } from '../../../src/console/server/areas/records/export.ts';

test('a formula behind millions of blanks is exported, and stays text', () => {
  const blanks = ' '.repeat(10_000_000);
  const record: Partial<StoredRecord> = {
    partition: 0,
    offset: 0,
    timestamp: -1,
    key: Buffer.from(`${blanks}=中`),
    value: Buffer.from(`a;${blanks}=1`),
    headers: [],
  };
  const line = FORMATS.csv.line(record as StoredRecord, undefined, undefined);
  assert.equal(line.split(blanks).join('_'), `0,0,,"'_=中","a;'_=1","",text,text\r\n`);
});

test('a timestamp is exported as a date until the year 9999, and then as a number', () => {
  const cellOf = (timestamp: number) => {
    const record: Partial<StoredRecord> = { timestamp, key: null, value: null, headers: [] };
    return FORMATS.csv.line(record as StoredRecord, undefined, undefined).split(',')[2];
  };
  const firstMs = Date.UTC(10_000, 0);
  assert.deepEqual([cellOf(firstMs - 1), cellOf(firstMs)], ['9999-12-31T23:59:59.999Z', `${firstMs}`]);
});
