import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutUnit } from '../../../src/base/config-units.ts';
import { bytesOf, bytesPerSecondOf } from '../../../src/base/size.ts';
import { timestampOf } from '../../../src/base/time.ts';

test('sizes have decimal and binary units', () => {
  const sizes = ['0', '12 B', '1.5kb', '2 KiB', '10MB', '1Gi'].map((text) => bytesOf(text, 'size'));
  assert.deepEqual(sizes, [0, 12, 1500, 2048, 10_000_000, 2 ** 30]);
  assert.equal(bytesPerSecondOf('1 MiB/s', 'rate'), 2 ** 20);
  for (const text of ['', '10M', '1.5', '-1', '1 MB/s', '9999 PB', '1e3'])
    assert.throws(() => bytesOf(text, '--limit'), /^RangeError: --limit is .* not a size/, text);
});

test('config values are converted to the unit in their name', () => {
  for (const [name, typed, value] of [
    ['retention.ms', '7d', '604800000'],
    ['retention.ms', '1h30m', '5400000'],
    ['retention.ms', 'PT1S', '1000'],
    ['retention.ms', '-1', '-1'],
    ['retention.ms', '9223372036854775807', '9223372036854775807'],
    ['log.retention.hours', '2 days', '48'],
    ['segment.bytes', '1 GiB', '1073741824'],
    ['leader.replication.throttled.rate', '5MB/s', '5000000'],
    ['ssl.key.password', '7d', '7d'],
  ] as const)
    assert.equal(withoutUnit(name, typed), value);
  assert.throws(() => withoutUnit('log.retention.hours', '90m'), /whole number/);
  assert.throws(() => withoutUnit('retention.ms', '1M'), /not a duration/);
  assert.throws(() => withoutUnit('retention.bytes', '7d'), /not a size/);
});

test('a time is a date, an epoch time in any unit, or a duration before now', () => {
  const noon = Date.UTC(2026, 0, 31, 12);
  const dates = ['2026-01-31T12:00:00Z', '2026-01-31 13:00+01:00'];
  const epochs = [`${noon / 1000}`, `${noon}`, `${noon}000`, `${noon}000000`];
  for (const text of [...dates, ...epochs, '-1h30m', '90 min ago'])
    assert.equal(timestampOf(text, 'time', noon + 5_400_000), noon, text);
  assert.deepEqual([timestampOf('0', 'time', noon), timestampOf('now', 'time', noon)], [0, noon]);
});

test('a time whose meaning would be a guess is refused', () => {
  const numbers = ['5', '-5', '20260131', '202601311200', '20260131120000'];
  for (const text of [...numbers, '', '30m', '01/02/2026', '2026-02-31', 'Jan 31', 'offset 12', '1960-01-01'])
    assert.throws(() => timestampOf(text, '--to', 0), /^RangeError: --to is .* not a time/, text);
});

test('a date may start with its month if that cannot be the day', () => {
  assert.equal(timestampOf('12/31/2025', 'time', 0), new Date(2025, 11, 31).getTime());
  assert.equal(timestampOf('12/31/2025, 1:30 PM', 'time', 0), new Date(2025, 11, 31, 13, 30).getTime());
  assert.equal(timestampOf('1/1/2026 10:00 UTC', 'time', 0), Date.UTC(2026, 0, 1, 10));
  for (const text of ['12/11/2025', '02/31/2025', '13/13/2025', '31/12/2025', '00/13/2025'])
    assert.throws(() => timestampOf(text, 'time', 0), /not a time/, text);
});

test('a date needs a year of four digits, and a month and a day in digits', () => {
  for (const text of ['2026', '2026-02', '12/31/25', '2025.12.31', '31 Dec 2025', 'Dec 31 10:00'])
    assert.throws(() => timestampOf(text, 'time', 0), /not a time/, text);
});
